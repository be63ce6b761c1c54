package audit

import (
	"context"
	"errors"
	"fmt"

	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/keygen"
	"riskprop/party/propagate"
	"riskprop/party/session"
	"riskprop/schema"
)

// Grant derives the session keys of the member configured in o.Config for o.Session or o.Month.
// Save them with [config.WriteGrant]. Together with the member's evidence and data, they let a
// supervisor replay the member's side. If the session generates a key, as key generations and
// propagations from protocol 6 on do, the grant also reveals the member's key share. Its holder
// then counts as a colluding member, so an unfinished session must not be resumed.
//
// Grant never selects a later attempt, since a member that means an abandoned key would disclose
// the one in use. It refuses a month that has several sessions.
func Grant(ctx context.Context, o Options) (config.Grant, error) {
	p, err := o.loadConfig()
	if err != nil {
		return config.Grant{}, err
	}
	o.As, o.Grant = p.Name, ""
	a := newAudit(o)
	defer a.close()
	a.exact = true
	if err := a.open(ctx); err != nil {
		return config.Grant{}, markDamaged(err)
	}
	log := a.sources.sourceOfID(a.Session)
	found, err := log.find(ctx, a.Session)
	if err != nil {
		return config.Grant{}, err
	}
	if len(found) != 1 {
		return config.Grant{}, fmt.Errorf("there are %d sessions named %s in %s", len(found), a.Session, log.name)
	}
	grant, err := a.bank.deriveGrant(ctx, log, found[0])
	if s := found[0]; err == nil && s.KeySession().ID == "" { // the session generated its own key
		a.Hooks.Notify(client.Warning, "the grant includes the key share of %s: "+
			"whoever gets grants for %s from %d members can decrypt all scores",
			grant.Name, a.Session, max(s.Keygen.Threshold, s.Propagate.Threshold)+1)
		// The warning is unconditional, because an ending in this copy of the log does not show
		// that the session has ended in every member's view.
		a.Hooks.Notify(client.Warning, "the holder of a grant counts as a colluding bank: "+
			"unless %s has ended with a result, never resume it", a.Session)
		a.nameSuccessor(ctx, log, s)
	}
	return grant, err
}

// deriveGrant returns the member's keys for a session. The keys depend on the data that the member
// used, so deriveGrant replays the first round to check that the data have not changed.
func (b *bank) deriveGrant(ctx context.Context, log *source, s *session.Description) (config.Grant, error) {
	if err := b.checkIdentity(s); err != nil {
		return config.Grant{}, err
	}
	input := keygen.Input(s.Keygen)
	if s.Proto == schema.Propagate {
		b.absent = log.consortium.Absent
		l, err := b.readLedger(s)
		if err != nil {
			return config.Grant{}, err
		}
		input = propagate.Config{Manifest: s.Propagate, Ledger: l}.Input()
	}
	keys, err := b.sessionKeys(s, input)
	if err != nil {
		return config.Grant{}, err
	}
	first := &Bank{Party: b.name}
	if _, _, err := b.run(ctx, log, first, s, true); err != nil {
		return config.Grant{}, err
	}
	if first.Difference != "" {
		return config.Grant{}, errors.New(first.problem())
	}
	return config.Grant{Name: b.name, Session: s.Session, Keys: keys}, nil
}
