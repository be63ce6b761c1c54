package status

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"riskprop/bus/jet"
	"riskprop/bus/mem"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/config"
	"riskprop/party/partytest/testbed"
)

// watch runs status --watch on a copy of the log and returns the output. After the first table is
// printed, it calls afterTable, which can call add to append the members' new records to the copy.
func (s *sessions) watch(
	ctx context.Context, session *config.Session, terminal bool, afterTable func(add func()),
) (string, error) {
	s.T.Helper()
	store := s.Store()
	stored := len(s.Log.Order)
	add := func() {
		for _, subject := range s.Log.Order[stored:] {
			if err := store.Open(nil).Append(s.T.Context(), subject, s.Log.Records[subject]); err != nil {
				s.T.Error(err)
			}
		}
		stored = len(s.Log.Order)
	}
	stdout := &testbed.Trigger{Text: "Waiting for", Do: func() error { afterTable(add); return nil }}
	u := ui.New(stdout, new(bytes.Buffer), nil)
	u.SetLive(terminal)
	r := s.run(store, u, Options{Watch: true})
	r.screen.Ticks, r.screen.Outage = s.ticks, s.outage
	err := r.showFile(ctx, session, s.Consortium)
	return stdout.Seen.String(), err
}

// TestWatch checks the output without a terminal: one table, a line per head or vote, and the
// session's outcome.
func TestWatch(t *testing.T) {
	s := beforeOpen(t)
	got, err := s.watch(t.Context(), s.Run(), false, func(add func()) {
		s.Play(map[string]int{"bob": 6})
		s.Settle("alice", "charlie")
		s.Play(map[string]int{"bob": 6})
		add()
	})
	if err != nil {
		t.Fatal(err)
	}
	table, rest, _ := strings.Cut(got, "There is no estimate for them.\n")
	const waiting = "\nWaiting for alice, bob and charlie in round 6 (open).\n"
	if strings.Count(table, "\n") != 10 || !strings.Contains(table, waiting) {
		t.Errorf("the table: %s", table)
	}
	var lines []string
	for line := range strings.Lines(rest) {
		_, text, _ := strings.Cut(line, " UTC  ")
		lines = append(lines, text)
	}
	const vote = "; now the members vote to complete the round\n"
	want := []string{
		"round 6 (open): alice sent 2 parts, 513 B; waiting for bob and charlie\n",
		"round 6 (open): charlie sent 2 parts, 515 B; waiting for bob\n",
		"alice voted to continue without bob\n",
		"charlie voted to continue without bob\n",
		"round 10 (stand-in.1): alice sent 1 part, 368 B; waiting for charlie\n",
		"round 10 (stand-in.1): charlie sent 0 parts, 144 B" + vote,
		"charlie voted to continue without bob\n",
		"alice voted to continue without bob\n",
		"",
	}
	const end = "\nThe session ended with a result after 8 rounds, at 2026-12-30 12:"
	if !slices.Equal(lines, want) || !strings.Contains(rest, end) {
		t.Error(rest)
	}
}

// TestWatchAbort checks that an abort is printed both as an event and as the session's outcome.
func TestWatchAbort(t *testing.T) {
	s := newSessions(t)
	s.BeginKeys()
	s.Play(testbed.Everybody(2))
	got, err := s.watch(t.Context(), s.Keys(), false, func(add func()) {
		s.Abort("bob", "", "no more")
		add()
	})
	const want = " round 2 (candidates): bob aborted the session\n" +
		"bob aborted the session in round 2 (candidates): no more\n"
	if err != nil || !strings.HasSuffix(got, want) {
		t.Errorf("%v %s", err, got)
	}
}

// TestWatchOnTerminal checks that the table is redrawn on every change and tick, with any log
// outage reported above it.
func TestWatchOnTerminal(t *testing.T) {
	s := newSessions(t)
	s.BeginKeys()
	s.Play(testbed.Everybody(2))
	s.ticks = make(chan time.Time)
	var calls atomic.Int32
	since := epoch.Add(time.Duration(len(s.Log.Order))*time.Second + s.elapsed - time.Minute)
	s.outage = func() (jet.Outage, bool) { // report an outage on the first draw only
		return jet.Outage{Err: testbed.ErrBroken, Since: since}, calls.Add(1) == 1
	}
	got, err := s.watch(t.Context(), s.Keys(), true, func(add func()) {
		go func() {
			s.ticks <- time.Time{}
			s.ticks <- time.Time{}
			s.Play(nil)
			add()
		}()
	})
	if err != nil {
		t.Fatal(err)
	}
	screens := strings.Split(got, "\x1b[H\x1b[2J")
	const outage = "The log has not answered for 1 min 0 s: the disk is broken\nThe table may be out of date.\n\n"
	if len(screens) < 5 || screens[0] != "" || !strings.HasPrefix(screens[1], outage+"Key generation") ||
		!strings.Contains(screens[2], " in round 2 (candidates).\n") ||
		!strings.HasPrefix(screens[3], "Key generation keys-2026") ||
		!strings.Contains(screens[len(screens)-1], "The session ended with a result") {
		t.Errorf("%d screens: %q", len(screens), screens)
	}
}

// TestWatchKeyGeneration checks that watching a propagation whose key is not ready shows the key
// generation first.
func TestWatchKeyGeneration(t *testing.T) {
	s := newSessions(t)
	s.BeginKeys()
	s.Play(testbed.Everybody(2))
	got, err := s.watch(t.Context(), s.Run(), false, func(add func()) {
		s.Play(nil)
		s.BeginRun()
		s.Play(nil)
		add()
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"The key for this propagation is still being generated.\nKey generation keys-2026 of",
		"round 3 (moduli): bob sent ", "The session ended with a result after 15 rounds",
		"Propagation run-2026 of", "The session ended with a result after 7 rounds",
	} {
		at := strings.Index(got, want)
		if at < 0 {
			t.Fatalf("no %q in %s", want, got)
		}
		got = got[at:]
	}
}

// TestWatchError checks that --watch stops on an interrupt or a log error.
func TestWatchError(t *testing.T) {
	s := newSessions(t)
	s.BeginKeys()
	s.Play(testbed.Everybody(2))
	ctx, cancel := context.WithCancel(t.Context())
	if _, err := s.watch(ctx, s.Keys(), false, func(func()) { cancel() }); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
	s.hook = func(step mem.Step) error {
		if step.Op == mem.Deliver && strings.Contains(step.Subject, ".2.all.bob") {
			return testbed.ErrBroken
		}
		return nil
	}
	_, err := s.watch(t.Context(), s.Keys(), false, func(add func()) { s.Play(testbed.Everybody(3)); add() })
	if !errors.Is(err, testbed.ErrBroken) {
		t.Error(err)
	}
}
