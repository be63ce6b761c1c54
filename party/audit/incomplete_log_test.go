package audit

import (
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"riskprop/bus"
	"riskprop/bus/mem"
	"riskprop/party/config"
	"riskprop/party/partytest/long"
	"riskprop/party/session"
	"riskprop/schema"
)

// dropRecords removes the records whose subject matches filter from the log.
func (s *fixture) dropRecords(filter string) {
	s.T.Helper()
	before := len(s.Log.Order)
	s.Log.Order = slices.DeleteFunc(s.Log.Order, func(subject string) bool { return bus.Match(filter, subject) })
	if len(s.Log.Order) == before {
		s.T.Fatalf("no record matches %s", filter)
	}
}

// auditAs returns an audit that reads the fixture's log as the party named reader.
func (s *fixture) auditAs(reader string, hook mem.Hook) *audit {
	a := newAudit(Options{})
	a.replayer.partTimeout = time.Millisecond
	a.sources.list = []*source{{name: "the log", reader: reader, consortium: s.Consortium, log: s.Store().Open(hook)}}
	s.T.Cleanup(a.close)
	return a
}

// After "log retire", the export is the only copy of the parts. Exporting therefore fails if a part
// that the session needed is missing, although the file is still written. A member cannot cause
// this failure by signing an unneeded part.
func TestExportOfALostPart(t *testing.T) {
	long.Gate(t)
	const sealed = "risk.run-2026.propagate.2.bob.alice.0"
	aborted := func(t *testing.T) *fixture {
		s := newFixture(t)
		s.BeginKeys()
		s.Play(nil)
		s.BeginRun()
		s.Play(map[string]int{"alice": 3, "bob": 3, "charlie": 2})
		s.Abort("charlie", "", "the deadline has passed")
		return s
	}
	for name, c := range map[string]struct {
		play         func(*testing.T) *fixture
		lost, reader string
		alone        bool
		want         error
	}{
		"sealed":             {play: finishedFixture, lost: sealed, reader: "bob", want: ErrRefuted},
		"without its key":    {play: finishedFixture, lost: sealed, reader: "bob", alone: true, want: ErrRefuted},
		"sealed for another": {play: finishedFixture, lost: sealed, reader: "audrey"},
		"broadcast": {play: finishedFixture, lost: "risk.run-2026.propagate.0.all.bob.0",
			reader: "audrey", want: ErrRefuted},
		"of the key": {play: finishedFixture, lost: "risk.keys-2026.keygen.1.bob.alice.0",
			reader: "bob", want: ErrRefuted},
		"never needed": {play: aborted, lost: sealed, reader: "bob"},
	} {
		t.Run(name, func(t *testing.T) {
			s := c.play(t)
			s.dropRecords(c.lost)
			if err := s.auditAs(c.reader, nil).export(t.Context(), "run-2026", "run.rplog", c.alone); !errors.Is(err, c.want) {
				t.Errorf("export: %v, want %v", err, c.want)
			}
			files := []string{"run.rplog"}
			if c.alone {
				files = append(files, s.exportOnly("keys.rplog", c.reader, s.sessions()[0]))
			}
			if _, err := run(t, request{File: files}); !errors.Is(err, c.want) {
				t.Errorf("audit of the file: %v, want %v", err, c.want)
			}
		})
	}
}

// Sessions are discovered from their signed heads, so a session is listed even if all its manifests
// are lost.
func TestListWithoutManifests(t *testing.T) {
	s := finishedFixture(t)
	s.dropRecords("risk.run-2026.propagate.0.all.*.0")
	a := s.auditAs("audrey", nil)
	list, _, err := a.replayer.list(t.Context(), a.sources.first(), time.Time{})
	if err != nil || len(list) != 2 || !list[0].Holds || list[1].Holds || list[1].Session != "run-2026" {
		t.Errorf("%v:\n%s", err, sessionTable(nil, list))
	}
}

// If the log stops responding, listing returns the error rather than marking the session being
// replayed as invalid.
func TestListDuringAnOutage(t *testing.T) {
	s, outage := finishedFixture(t), errors.New("no server answers")
	for _, session := range []string{"keys-2026", "run-2026"} {
		a := s.auditAs("audrey", func(step mem.Step) error {
			if slot, _ := schema.ParseSubject(step.Subject); step.Op == mem.Get && slot.Session == session && slot.Round > 0 {
				return outage
			}
			return nil
		})
		if _, _, err := a.replayer.list(t.Context(), a.sources.first(), time.Time{}); !errors.Is(err, outage) {
			t.Errorf("%s: %v", session, err)
		}
	}
}

// failEachRead calls try repeatedly with an audit that replays alice's side of run-2026. In the
// n-th call, the n-th read of subject fails, and try must return that failure. The last call, in
// which no read fails, must succeed.
func (s *fixture) failEachRead(subject string, try func(*audit) error) {
	s.T.Helper()
	outage := errors.New("no server answers")
	alice, err := config.Load("alice.yaml", config.ParseParty)
	noError(s.T, err)
	for n := int32(1); ; n++ {
		var reads atomic.Int32
		a := s.auditAs("alice", func(step mem.Step) error {
			if step.Phase == mem.Before && step.Subject == subject && reads.Add(1) == n {
				return outage
			}
			return nil
		})
		a.Session, a.As = "run-2026", "alice"
		noError(s.T, a.loadMember(s.T.Context(), alice))
		err := try(a)
		if reads.Load() < n {
			if err != nil || n == 1 {
				s.T.Errorf("%s: got %v after %d reads, want success after at least one", subject, err, reads.Load())
			}
			return
		}
		if !errors.Is(err, outage) {
			s.T.Errorf("%s: read %d failed: got %v, want %v", subject, n, err, outage)
		}
	}
}

// An audit that misses records because a read fails must return the failure, not a verdict.
func TestAuditDuringAnOutage(t *testing.T) {
	s := finishedFixture(t)
	// Without the final votes, each replay fetches the last round's parts after it has ended.
	s.dropRecords("risk.run-2026.propagate.7.all.*.head")
	for _, subject := range []string{"risk.run-2026.propagate.6.all.bob.head", "risk.run-2026.propagate.6.all.bob.0"} {
		s.failEachRead(subject, func(a *audit) error {
			_, err := a.report(t.Context())
			return err
		})
	}
}

// A grant is issued only after a replay has shown that the bank's data are unchanged, so it must be
// refused if that replay cannot read the log.
func TestGrantDuringAnOutage(t *testing.T) {
	s := finishedFixture(t)
	described, err := session.Describe(t.Context(), s.Store().Open(nil), s.sessions()[1])
	noError(t, err)
	s.failEachRead("risk.run-2026.propagate.0.alice.alice.0", func(a *audit) error {
		_, err := a.bank.deriveGrant(t.Context(), a.sources.first(), described)
		return err
	})
}
