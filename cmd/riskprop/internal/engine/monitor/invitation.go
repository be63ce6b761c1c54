package monitor

import (
	"errors"
	"fmt"

	"riskprop/party/config"
)

// ErrNoInvitation means that a party is configured without an invitation, so it has sessions but no
// months.
var ErrNoInvitation = errors.New("has no invitation, so there are no months to show")

// Invitation reloads configFile and returns the party's configuration and current invitation.
func Invitation(configFile string) (*config.Party, *config.Invitation, error) {
	p, err := config.Load(configFile, config.ParseParty)
	if err != nil {
		return nil, nil, err
	}
	if p.Invitation != nil {
		return p, p.Invitation, nil
	}
	c, err := config.Load(p.Consortium, config.ParseConsortium)
	if err != nil {
		return nil, nil, err
	}
	if c.Invitation == nil {
		return nil, nil, fmt.Errorf("%s %w", configFile, ErrNoInvitation)
	}
	return p, c.Invitation, nil
}
