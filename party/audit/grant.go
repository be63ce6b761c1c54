package audit

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"riskprop/party"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/keygen"
	"riskprop/party/propagate"
	"riskprop/party/session"
	"riskprop/schema"
)

// Grant returns the keys of the member of o.Config for o.Session or o.Month, to be written with
// [config.WriteGrant]. With the member's evidence and data, they let a supervisor replay its side.
// A grant for a key generation, or for a session of version 3, includes the member's share of the key.
func Grant(ctx context.Context, o Options) (config.Grant, error) {
	p, err := config.Load(o.Config, config.ParseParty)
	if err != nil {
		return config.Grant{}, err
	}
	o.As, o.Grant = p.Name, ""
	a := newAudit(o)
	defer a.close()
	if err := a.open(ctx); err != nil {
		return config.Grant{}, markDamaged(err)
	}
	log := a.sourceWith(a.Session)
	found, err := log.find(ctx, a.Session)
	if err != nil {
		return config.Grant{}, err
	}
	if len(found) != 1 {
		return config.Grant{}, fmt.Errorf("there are %d sessions %s in %s", len(found), a.Session, log.name)
	}
	grant, err := a.grant(ctx, log, found[0])
	if s := found[0]; err == nil && s.KeySession().ID == "" { // it has generated a key
		a.Hooks.Notify(client.Warning, "this includes the share of the key of %s: "+
			"whoever gets grants for %s from %d members can decrypt all scores",
			grant.Name, a.Session, max(s.Keygen.Threshold, s.Propagate.Threshold)+1)
	}
	return grant, err
}

// sourceWith returns the file that has a session with an id, or else the first source.
func (a *audit) sourceWith(id string) *source {
	for _, s := range a.sources {
		if slices.ContainsFunc(s.sessions, func(one party.Session) bool { return one.ID == id }) {
			return s
		}
	}
	return a.sources[0]
}

// grant returns the member's keys for a session. They depend on the data with which the member has taken
// part, so a replay of the first round must find these first.
func (a *audit) grant(ctx context.Context, log *source, s *session.Description) (config.Grant, error) {
	if err := a.bank.checkIdentity(s); err != nil {
		return config.Grant{}, err
	}
	input := keygen.Input(s.Keygen)
	if s.Proto == schema.Propagate {
		a.bank.absent = log.consortium.Absent
		l, err := a.bank.readLedger(s)
		if err != nil {
			return config.Grant{}, err
		}
		input = propagate.Config{Manifest: s.Propagate, Ledger: l}.Input()
	}
	keys, err := a.bank.sessionKeys(s, input)
	if err != nil {
		return config.Grant{}, err
	}
	first := &Bank{Party: a.bank.name}
	if _, _, err := a.runBank(ctx, log, first, s, true); err != nil {
		return config.Grant{}, err
	}
	if first.Difference != "" {
		return config.Grant{}, errors.New(first.problem())
	}
	return config.Grant{Name: a.bank.name, Session: s.Session, Keys: keys}, nil
}
