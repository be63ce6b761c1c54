package riskprop

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/keygen"
	"riskprop/party/node"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// A Party does not start sessions of versions 1 to 3, or of version 4 with alerts, so the helpers
// in this file write them with the reducer alone. They leave no watermarks, run records or results.

// earlierSession returns a session file of version 1 to 4 with the id "run". Version 4 has alerts.
func earlierSession(version int) string {
	key := "key_session: keys"
	switch version {
	case 3:
		key = "key_bits: 256"
	case 4:
		key = "key_bits: 256\nalert_share: 1"
	}
	return fmt.Sprintf("version: %d\nkind: propagate\nsession: run\n%s\nperiods: 1\ndelta: [0.5, 0.25]\n"+
		"covers: Q4\nmax_runs: 1\n", version, key)
}

var afterKeys snapshot

// newEarlierBanks returns banks that have completed the key generation keys.yaml, and whose
// run.yaml has the given version. It is not safe for parallel tests.
func newEarlierBanks(t *testing.T, version int) *banks {
	t.Helper()
	b := afterKeys.restore(t, func() *banks {
		b := newBanks(t)
		b.write(t, "keys.yaml", "version: 1\nkind: keygen\nsession: keys\nkey_bits: 256\nbatch: 128\ntrial_to: 4096\n")
		b.runEarlier(t, "keys.yaml", nil)
		return b
	})
	b.write(t, "run.yaml", earlierSession(version))
	return b
}

var beforeEarlierScores [4]snapshot

// forEarlierVersions runs test for each of the versions 1 to 4, with banks that have run run.yaml
// until just before its first scores.
func forEarlierVersions(t *testing.T, test func(*testing.T, *banks)) {
	for i := range beforeEarlierScores {
		t.Run(fmt.Sprint("version ", i+1), func(t *testing.T) {
			test(t, beforeEarlierScores[i].restore(t, func() *banks {
				b := newEarlierBanks(t, i+1)
				b.runEarlier(t, "run.yaml", before(firstScores))
				return b
			}))
		})
	}
}

// A stopRule reports whether a member stops instead of writing to slot in the named round. A nil
// rule never stops it.
type stopRule func(round string, slot schema.Slot) bool

// stopsAt stops every member before its first record in the named round that matches.
func stopsAt(name string, matches func(schema.Slot) bool) stopRule {
	return func(round string, slot schema.Slot) bool { return round == name && matches(slot) }
}

// before stops every member before it writes anything in the named round.
func before(name string) stopRule { return stopsAt(name, isAny) }

var errStopped = errors.New("stopped by the test")

// runEarlier continues the session in file at every member, until it ends or stop applies.
func (b *banks) runEarlier(t *testing.T, file string, stop stopRule) {
	t.Helper()
	if err := b.runReducers(t, b.forAll(file), stop); err != nil {
		t.Fatal(err)
	}
}

// runReducers is like runEarlier, but takes each member's session file and returns their errors.
func (b *banks) runReducers(t *testing.T, files map[string]string, stop stopRule) error {
	errs := make([]error, len(b.names))
	var all sync.WaitGroup
	for i, name := range b.names {
		all.Go(func() {
			r, err := b.open(t.Context(), name, files[name], Hooks{})
			if err == nil {
				err = r.runReducer(t.Context(), b.store.Open(nil), stop)
			}
			errs[i] = err
		})
	}
	all.Wait()
	return errors.Join(errs...)
}

// runReducer takes part in r's session without the checks of a Party.
func (r *run) runReducer(ctx context.Context, log bus.Log, stop stopRule) error {
	machine, err := r.bareMachine(ctx, log)
	if err != nil {
		return err
	}
	_, err = node.Run(ctx, node.Config{Log: stoppingLog{log, machine, stop}, Roster: r.roster(), Machine: machine})
	if errors.Is(err, errStopped) {
		return nil
	}
	return err
}

func (r *run) bareMachine(ctx context.Context, log bus.Log) (*party.Machine, error) {
	if r.session.Kind == schema.Keygen {
		manifest, err := r.session.KeygenManifest(r.Consortium)
		if err != nil {
			return nil, err
		}
		return keygen.NewMachine(manifest, r.roster(), r.identity, [32]byte{})
	}
	if err := r.prepare(); err != nil {
		return nil, err
	}
	setup, err := r.setup(ctx, log)
	if err != nil {
		return nil, err
	}
	return propagate.NewMachine(setup, r.identity)
}

// stoppingLog fails the appends to which stop applies.
type stoppingLog struct {
	bus.Log
	machine *party.Machine // the node does not modify it during a write
	stop    stopRule
}

func (l stoppingLog) Append(ctx context.Context, subject string, data []byte) error {
	if slot, _ := schema.ParseSubject(subject); l.stop != nil && l.stop(l.machine.Name(), slot) {
		return errStopped
	}
	return l.Log.Append(ctx, subject, data)
}

// runReading runs one party, and fails the test if it tries to write to the log.
func (b *banks) runReading(t *testing.T, name, session string) attempt {
	t.Helper()
	b.hook = failAppends(errStopped)
	defer func() { b.hook = nil }()
	a := b.runParty(t.Context(), name, session, nil)
	if errors.Is(a.err, errStopped) {
		t.Fatalf("%s tries to write: %v", name, a.err)
	}
	return a
}
