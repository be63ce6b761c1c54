package audit

import (
	"errors"
	"slices"
	"testing"
	"time"

	"riskprop/bus"
	"riskprop/bus/mem"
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
