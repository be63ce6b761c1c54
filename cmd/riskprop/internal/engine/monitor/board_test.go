package monitor

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"riskprop/bus"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/partytest/long"
	"riskprop/party/partytest/testbed"
	"riskprop/schema"
)

// countingLog is a bus.Log that counts successful Get calls per subject.
type countingLog struct {
	bus.Log
	mu   sync.Mutex
	gets map[string]int
}

func (c *countingLog) Get(ctx context.Context, subject string) ([]byte, error) {
	data, err := c.Log.Get(ctx, subject)
	c.mu.Lock()
	defer c.mu.Unlock()
	if err == nil {
		c.gets[subject]++
	}
	return data, err
}

// summary returns one line per month on b, with the month's phase and the banks it is waiting for.
func summary(t *testing.T, b *board, v *config.Invitation) (lines []string) {
	t.Helper()
	months, err := b.Read(t.Context(), v, time.Date(2026, time.March, 31, 0, 0, 0, 0, time.UTC))
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range months {
		line := fmt.Sprint(m.Month, " ", m.Phase)
		for _, bank := range m.Banks {
			if bank.Awaited {
				line += " " + bank.Name
			}
		}
		lines = append(lines, line)
	}
	return lines
}

func TestOpenMonths(t *testing.T) {
	s := testbed.NewSessions(t)
	v := s.Invite("deadline: 200d after MONTH\n")
	for _, name := range []string{"2024-01", "2025-10"} { // an expired month and a completed one
		s.BeginAttempt(s.Terms(v, name), 1)
		s.Play(testbed.Everybody(2))
	}
	s.Announce(s.Terms(v, "2025-10"), schema.MonthDone, "alice", "bob")
	s.Announce(s.Terms(v, "2025-12"), schema.MonthReady, "alice", "bob")
	s.Announce(s.Terms(v, "2026-03"), schema.MonthReady, "bob")
	s.Announce(s.Terms(v, "2026-04"), schema.MonthReady, "bob")
	log := &countingLog{Log: s.Store().Open(nil), gets: make(map[string]int)}
	if err := log.Append(t.Context(), "risk.run-2026-01.propagate.0.all.bob.head", []byte("unsigned")); err != nil {
		t.Fatal(err)
	}
	b := newBoard(log)
	defer b.close()
	want := []string{"2025-12 waiting charlie", "2026-02 waiting alice bob charlie", "2026-03 waiting alice charlie"}
	for range 2 {
		if got := summary(t, b, v); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	for subject, count := range log.gets {
		if strings.Contains(subject, "2024-01") || count > 1 {
			t.Errorf("%s was read %d times", subject, count)
		}
	}
	v, err := v.Amend(config.Amendment{Repeat: "2023-05"})
	if err != nil {
		t.Fatal(err)
	}
	want = slices.Insert(want, 0, "2023-05 waiting alice bob charlie")
	if got := summary(t, b, v); !slices.Equal(got, want) {
		t.Errorf("with a repeat: got %q, want %q", got, want)
	}
}

// A month repeated under an unknown edition is listed once two banks announce it. One announcement
// is not enough, since that bank could be malicious.
func TestUnknownRepeat(t *testing.T) {
	s := testbed.NewSessions(t)
	v := s.Invite("deadline: 200d after MONTH\n")
	s.BeginAttempt(s.Terms(v, "2025-10"), 1)
	s.Play(nil)
	s.Announce(s.Terms(v, "2025-10"), schema.MonthDone, "alice", "bob", "charlie")
	for _, step := range []struct {
		bank string
		want []string
	}{
		{"alice", []string{"2026-02"}},
		{"bob", []string{"2024-01", "2025-10", "2026-02"}},
	} {
		for _, name := range []string{"2024-01", "2025-10"} {
			repeated, err := v.Amend(config.Amendment{Repeat: name})
			if err != nil {
				t.Fatal(err)
			}
			s.Announce(s.Terms(repeated, name), schema.MonthReady, step.bank)
		}
		b := newBoard(s.Store().Open(nil))
		if got := summary(t, b, v); !slices.EqualFunc(got, step.want, strings.HasPrefix) {
			t.Errorf("after the claim of %s: got %q, want %q", step.bank, got, step.want)
		}
		b.close()
	}
}

// Without month events, the board replays the session to find which bank it is waiting for. The
// same replay later finds the result.
func TestSessionWithoutEvents(t *testing.T) {
	s := testbed.NewSessions(t)
	v := s.Invite("")
	s.BeginAttempt(s.Terms(v, "2026-02"), 1)
	s.Play(map[string]int{"bob": 1})
	log := s.Store().Open(nil)
	b := newBoard(log)
	defer b.close()
	if got := summary(t, b, v); !slices.Equal(got, []string{"2026-02 running bob"}) {
		t.Fatal(got)
	}
	long.NoRace(t)
	s.Play(nil)
	for _, subject := range s.Log.Order {
		if err := log.Append(t.Context(), subject, s.Log.Records[subject]); err != nil {
			t.Fatal(err)
		}
	}
	first := b.entries["2026-02"].replay
	<-first.ended
	if got := summary(t, b, v); !slices.Equal(got, []string{"2026-02 done"}) || b.entries["2026-02"].replay != first {
		t.Error(got)
	}
}

// tailCounter is a bus.Log that counts the calls of Tail, and those that are still running.
type tailCounter struct {
	bus.Log
	calls, running atomic.Int64
}

func (c *tailCounter) Tail(
	ctx context.Context, after uint64, filter string, record func(bus.Record) error, caughtUp func() error,
) error {
	c.calls.Add(1)
	c.running.Add(1)
	defer c.running.Add(-1)
	return c.Log.Tail(ctx, after, filter, record, caughtUp)
}

// One member names more and more months, with noise and with sessions that it begins alone. The
// board lists the open ones, but reads the log no more often and keeps no subscription for them.
func TestManyMonths(t *testing.T) {
	s := testbed.NewSessions(t)
	v := s.Invite("")
	var calls []int64
	for _, months := range []int{2 * maxLoneReplays, 4 * maxLoneReplays} {
		for i := len(calls) * months / 2; i < months; i++ {
			s.BeginAttempt(s.Terms(v, dates.AddMonths("2026-02", -i)), 1)
			s.Play(map[string]int{"alice": 0, "charlie": 0})
			noise := fmt.Sprintf("risk.%s_%s.propagate.0.all.bob.head",
				dates.AddMonths("2020-01", i), dates.AddMonths("2010-01", i))
			if err := s.Log.Put(noise, []byte("x")); err != nil {
				t.Fatal(err)
			}
		}
		log := &tailCounter{Log: s.Store().Open(nil)}
		b := newBoard(log)
		got := summary(t, b, v)
		if len(got) != months || got[months-1] != "2026-02 waiting alice charlie" || !slices.IsSorted(got) {
			t.Errorf("%d months: %q", months, got)
		}
		if n := log.running.Load(); n > 0 {
			t.Errorf("%d months: %d readers are left", months, n)
		}
		calls = append(calls, log.calls.Load())
		b.close()
	}
	if calls[0] != calls[1] {
		t.Errorf("the log was read %d times, and %d times with twice the months", calls[0], calls[1])
	}
}
