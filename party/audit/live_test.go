package audit

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/bus/mem"
	"riskprop/party/partytest/testbed"
)

// auditLive audits session directly from log, without exporting it.
func (s *fixture) auditLive(session string, log bus.Log) *Report {
	s.T.Helper()
	a := newAudit(Options{Session: session})
	a.replayer.partTimeout = time.Millisecond
	a.sources.list = []*source{{name: "the log", reader: "audrey", consortium: s.Consortium, compared: true,
		log: testbed.Timed(log)}}
	r, err := a.report(s.T.Context())
	if err != nil {
		s.T.Fatal(err)
	}
	return r
}

// Auditing a live log gives the same results as auditing its export, and reads no part twice except
// the manifests.
func TestLive(t *testing.T) {
	plays := maps.Clone(goldenSessions())
	plays["a late head"] = playLateHead
	for name, play := range plays {
		t.Run(name, func(t *testing.T) {
			s := newFixture(t)
			play(s)
			path := s.export("x.rplog", "audrey")
			for _, session := range s.sessions() {
				read := make(map[string]int)
				fromLog := s.auditLive(session.ID, s.Store().Open(func(step mem.Step) error {
					if step.Op == mem.Get && step.Phase == mem.After && strings.HasPrefix(step.Subject, "risk."+session.ID+".") {
						read[step.Subject]++
					}
					return nil
				}))
				for subject, times := range read {
					if times > 1 && !strings.HasSuffix(subject, ".head") && !strings.Contains(subject, ".0.all.") {
						t.Errorf("%s was read %d times", subject, times)
					}
				}
				a := newAudit(Options{Session: session.ID, Files: []string{path}})
				defer a.close()
				fromFile, err := a.run(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				one, err := json.MarshalIndent(fromLog.Sessions, "", " ")
				if err != nil {
					t.Fatal(err)
				}
				other, err := json.MarshalIndent(fromFile.Sessions, "", " ")
				if err != nil || string(one) != string(other) {
					t.Errorf("%v: the log gives %s\nand the file %s", err, one, other)
				}
			}
		})
	}
}

// The error for an interrupted export tells the user how to resume it.
func TestInterruptedExport(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(errors.New("interrupt signal received"))
	err := errIncompleteExport(ctx, context.Canceled)
	if !errors.Is(err, context.Cause(ctx)) ||
		!strings.HasSuffix(err.Error(), "(run the same command to resume): interrupt signal received") {
		t.Error(err)
	}
}

// An export that was started from a different log cannot be resumed.
func TestResumeExportFromDifferentLog(t *testing.T) {
	err := errIncompleteExport(t.Context(), fmt.Errorf("x.rplog.part: risk.run.propagate.0.all.bob.head: %w", bus.ErrTaken))
	if !errors.Is(err, bus.ErrTaken) || !strings.HasPrefix(err.Error(), "cannot resume an export that was started from a different log (remove its .part file): x.rplog.part: ") {
		t.Error(err)
	}
}

// growingLog simulates a running session by appending more of the fixture's records on each call to
// Tail.
type growingLog struct {
	bus.Log
	s         *fixture
	next      *int // index in s.Log.Order of the next record to append
	batchSize int  // records to append per call to Tail
}

func (l growingLog) Tail(ctx context.Context, after uint64, filter string, record func(bus.Record) error, caughtUp func() error) error {
	if err := l.grow(ctx, l.batchSize); err != nil {
		return err
	}
	return l.Log.Tail(ctx, after, filter, record, caughtUp)
}

// grow appends up to n more records.
func (l growingLog) grow(ctx context.Context, n int) error {
	n = min(n, len(l.s.Log.Order)-*l.next)
	for _, subject := range l.s.Log.Order[*l.next : *l.next+n] {
		if err := l.Append(ctx, subject, l.s.Log.Records[subject]); err != nil {
			return err
		}
	}
	*l.next += n
	return nil
}

// A session that advances during the audit must not cause records to be reported as missing.
func TestLogGrowsDuringAudit(t *testing.T) {
	s := finishedFixture(t)
	log := growingLog{mem.NewStore().Open(nil), s, new(int), 25}
	if err := log.grow(t.Context(), 3); err != nil { // alice has begun the session
		t.Fatal(err)
	}
	r := s.auditLive("keys-2026", log)
	if one := r.Sessions[0]; !one.Unfinished || len(one.Findings) > 0 {
		t.Errorf("%+v", one)
	}
}

// With Options.Follow, the report includes every member's announcement, even if it was published
// after the audit started.
func TestFollow(t *testing.T) {
	s := finishedFixture(t)
	log := growingLog{mem.NewStore().Open(nil), s, new(int), len(s.Log.Order)}
	first := slices.Index(s.Log.Order, "risk.run-2026.propagate.0.all.alice.head")
	if err := log.grow(t.Context(), first+1); err != nil {
		t.Fatal(err)
	}
	a := newAudit(Options{Session: "run-2026", Follow: true})
	a.replayer.partTimeout = time.Millisecond
	a.sources.list = []*source{{consortium: s.Consortium, log: log,
		outage: func() (jet.Outage, bool) { return jet.Outage{}, false }}}
	r, err := a.report(t.Context())
	if err != nil || len(r.Sessions[0].Accounts) != 3 {
		t.Errorf("%v, %+v", err, r)
	}
}
