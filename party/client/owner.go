package client

import (
	"context"
	"encoding/hex"
	"errors"
	"slices"
	"time"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/party/config"
	"riskprop/schema"
)

// Owner returns the data used to tell a consortium's logs from those of other consortia. files
// holds the parsed invitation or consortium file, and any earlier versions.
func Owner(files ...*config.Consortium) *jet.Owner {
	owner := new(jet.Owner)
	var rosters []*schema.Roster
	for _, file := range files {
		if file.Invitation != nil {
			owner.Invitations = append(owner.Invitations, file.Invitation.ID())
		}
		for _, c := range file.All() {
			keys := []string{keyID([]byte(c.Operator.NKey))}
			for _, member := range c.Members {
				keys = append(keys, keyID(member.Sign[:]))
			}
			owner.Keys = append(owner.Keys, keys)
			owner.Members = append(owner.Members, c.Roster().Names()...)
		}
		rosters = append(rosters, file.Rosters()...)
	}
	slices.Sort(owner.Members)
	owner.Members = slices.Compact(owner.Members)
	owner.Signed = func(head bus.Record) bool {
		_, err := schema.OpenAny(head.Subject, head.Data, rosters)
		return err == nil
	}
	return owner
}

// keyID returns a short id of a public key. It only has to prevent accidental collisions.
func keyID(key []byte) string {
	digest := schema.Digest("riskprop/v1 owner key", key)
	return hex.EncodeToString(digest[:8])
}

// ownerOf returns the expected owner of p's log. It returns nil if the parties have separate NATS
// accounts, because members then cannot inspect streams. It also returns nil if the consortium file
// is unreadable. That is not an error here: a command that writes would already have failed, and a
// read-only command may be using a different file.
func ownerOf(p *config.Party) *jet.Owner {
	if !p.SharedAccount {
		return nil
	}
	if p.Invitation != nil { // no need to read the consortium file again
		c := p.Invitation.Consortium()
		c.Invitation = p.Invitation
		return Owner(c)
	}
	c, err := config.Load(p.Consortium, config.ParseConsortium)
	if err != nil {
		return nil
	}
	return Owner(c)
}

// checkNotForeign returns an error if the servers report within five seconds that log belongs to
// another consortium. Other failures are ignored, since Append repeats the check.
func checkNotForeign(ctx context.Context, log *jet.Log) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	if err := log.CheckOwner(ctx); errors.Is(err, jet.ErrOtherOwner) {
		return err
	}
	return nil
}
