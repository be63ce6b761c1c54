package monitor

import (
	"errors"
	"fmt"

	"riskprop/party/config"
)

// ErrNoInvitation means that a party knows sessions, but no months.
var ErrNoInvitation = errors.New("names no invitation, and so no months")

// Invitation reads the present invitation of a configuration, for a command that is connected to a
// log.
func Invitation(configFile, log string) (*config.Invitation, error) {
	p, err := config.Load(configFile, config.ParseParty)
	if err != nil {
		return nil, err
	}
	if p.Log != log {
		return nil, fmt.Errorf("%s now names the log %s: start this command again", configFile, p.Log)
	}
	c, err := config.Load(p.Consortium, config.ParseConsortium)
	if err != nil {
		return nil, err
	}
	if c.Invitation == nil {
		return nil, fmt.Errorf("%s %w", configFile, ErrNoInvitation)
	}
	return c.Invitation, nil
}
