package node_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/node"
	"riskprop/party/partytest"
	"riskprop/schema"
)

// midnight is when the clock of [synctest] starts. It advances only while all goroutines of the test
// wait.
var midnight = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)

// voter returns the configuration of member i in a session of partytest.Vote.
func (v *world) voter(t *testing.T, i int) node.Config {
	t.Helper()
	session := party.Session{Proto: schema.Keygen, ID: "s", Roster: v.roster}
	m, err := party.NewMachine(session, v.ids[i], [32]byte{}, &partytest.Vote{})
	if err != nil {
		t.Fatal(err)
	}
	return node.Config{Log: v.store.Open(nil), Roster: v.roster, Machine: m, Logger: zerolog.Nop(),
		Ticks: time.Tick(time.Second), Deadline: midnight.Add(time.Hour), Grace: time.Minute}
}

// TestWaiting checks that a waiting party reports for whom, in which round and for how long, every
// nine seconds.
func TestWaiting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		config := newWorld(t).voter(t, 0)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		var events []node.Event
		config.Observe = func(e node.Event) {
			if e.Kind == node.Waiting {
				if events = append(events, e); len(events) == 3 {
					cancel()
				}
			}
		}
		var log strings.Builder
		config.Logger = zerolog.New(&log)
		_, err := node.Run(ctx, config)
		if !errors.Is(err, context.Canceled) ||
			!strings.Contains(err.Error(), "in round 0 (vote), waiting for [bob charlie]") {
			t.Errorf("%v", err)
		}
		for i, e := range events {
			if want := time.Duration(i+1) * 9 * time.Second; e.Duration != want || e.Name != "vote" ||
				!slices.Equal(e.Awaited, []string{"bob", "charlie"}) {
				t.Errorf("event %d is %+v", i, e)
			}
		}
		const line = `"session":"s","protocol":"keygen","party":"alice","round":0,"name":"vote","awaited":["bob","charlie"],"seconds":18,"message":"waiting"`
		if !strings.Contains(log.String(), line) {
			t.Errorf("the log lacks %s:\n%s", line, &log)
		}
	})
}

// withoutVotes is a log that passes on no votes.
type withoutVotes struct {
	bus.Log
	roster *schema.Roster
}

func (l withoutVotes) Tail(ctx context.Context, after uint64, filter string, record func(bus.Record) error, caughtUp func() error) error {
	return l.Log.Tail(ctx, after, filter, func(r bus.Record) error {
		if event, err := schema.Open(r.Subject, r.Data, l.roster); err == nil && event.Head.Kind == schema.Vote {
			return nil
		}
		return record(r)
	}, caughtUp)
}

// TestNobodyWaitsForItself checks parties that have voted, and hear of no vote, not even their own.
func TestNobodyWaitsForItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		var awaited []string
		var all sync.WaitGroup
		for i := range 3 {
			config := w.voter(t, i)
			config.Log = withoutVotes{config.Log, w.roster}
			config.Observe = func(e node.Event) {
				if i == 0 && e.Kind == node.Waiting {
					awaited = e.Awaited
					cancel()
				}
			}
			all.Go(func() { _, _ = node.Run(ctx, config) })
		}
		all.Wait()
		if !slices.Equal(awaited, []string{"bob", "charlie"}) {
			t.Errorf("alice waits for %v", awaited)
		}
	})
}

// TestDeadline leaves out charlie. After the deadline the others abort. All parties must return the
// same error, also one without a clock and one that starts later.
func TestDeadline(t *testing.T) {
	for _, timed := range [][]int{{0}, {1}, {0, 1}} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			configs := []node.Config{w.config(t, 0, nil), w.config(t, 1, nil), w.config(t, -1, nil)}
			for _, i := range timed {
				configs[i].Deadline = midnight.Add(time.Hour)
				configs[i].Ticks = time.Tick(time.Second)
			}
			_, errs := w.runAll(t, t.Context(), configs)
			_, restarted := w.runAll(t, t.Context(), []node.Config{w.config(t, 2, nil)})
			for i, err := range append(errs, restarted...) {
				var aborted *party.Aborted
				if !errors.As(err, &aborted) || aborted.Culprit != "" ||
					aborted.Reason != "the deadline 2000-01-01T01:00:00Z has passed in round 0 (agree), waiting for charlie" {
					t.Errorf("timed %v, node %d: %v", timed, i, err)
				}
			}
		})
	}
}

// TestDeadlineTwice checks that a party that has aborted writes nothing new after a restart, and
// returns the same error.
func TestDeadlineTwice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		for range 2 {
			config := w.config(t, 0, nil)
			config.Deadline = midnight
			config.Ticks = time.Tick(time.Second)
			_, err := node.Run(t.Context(), config)
			var aborted *party.Aborted
			if !errors.As(err, &aborted) || aborted.By != "alice" {
				t.Fatalf("%v", err)
			}
			if records := len(w.store.Records()); records != 4 { // two parts, head, abort
				t.Errorf("%d records", records)
			}
		}
	})
}

// TestFailedAbort checks that a party reports an abort that it cannot write.
func TestFailedAbort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		config := newWorld(t).config(t, 0, nil)
		config.Log = &limited{Log: config.Log, after: 2}
		config.Deadline = midnight
		config.Ticks = time.Tick(time.Second)
		if _, err := node.Run(t.Context(), config); !errors.Is(err, errWrite) {
			t.Errorf("%v", err)
		}
	})
}

var errWrite = errors.New("cannot write")

// limited is a log that accepts a limited number of records.
type limited struct {
	bus.Log
	after int
}

func (m *limited) Append(ctx context.Context, subject string, data []byte) error {
	if m.after--; m.after < 0 {
		return errWrite
	}
	return m.Log.Append(ctx, subject, data)
}

// TestGrace stops charlie before a round with a quorum of two. The others must have their result
// after the grace, or at the deadline. Charlie gets his when he comes back.
func TestGrace(t *testing.T) {
	for name, grace := range map[string]time.Duration{"grace": time.Minute, "deadline": 100 * time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			configs := []node.Config{w.voter(t, 0), w.voter(t, 1)}
			for i := range configs {
				configs[i].Grace = grace
			}
			if _, errs := w.runAll(t, t.Context(), configs); errors.Join(errs...) != nil {
				t.Fatalf("%s: %v", name, errs)
			}
			restarted := []node.Config{w.voter(t, 2), w.voter(t, 0)} // and alice after a restart, with nothing left to send
			stats, errs := w.runAll(t, t.Context(), restarted)
			if errors.Join(errs...) != nil || stats[0].Records+stats[1].Records != 0 {
				t.Fatalf("%s: %v, %+v", name, errs, stats)
			}
			for i, c := range append(configs, restarted...) {
				vote := c.Machine.Round().(*partytest.Vote)
				if vote.Inboxes[0].Absent != 4 {
					t.Errorf("%s, node %d: absent are %b", name, i, vote.Inboxes[0].Absent)
				}
			}
		})
	}
}

// TestGraceOvertaken writes charlie's head just before alice votes to go on without him. She must
// vote again, and his head must count.
func TestGraceOvertaken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		configs := []node.Config{w.voter(t, 0), w.voter(t, 1)}
		log := &overtakenLog{Log: configs[0].Log, w: w, t: t}
		configs[0].Log = log
		configs[1].Grace = 10 * time.Minute
		voted := make(map[string]int)
		configs[1].Observe = func(e node.Event) {
			if e.Kind == node.Voted && e.Party == "alice" {
				voted[fmt.Sprintf("%d %s without %v", e.Round, e.Name, e.Awaited)]++
			}
		}
		if _, errs := w.runAll(t, t.Context(), configs); errors.Join(errs...) != nil {
			t.Fatal(errs)
		}
		for i, c := range configs {
			const charlie = 4
			if vote := c.Machine.Round().(*partytest.Vote); vote.Inboxes[0].Absent != 0 || vote.Inboxes[1].Absent != charlie {
				t.Errorf("node %d: absent are %b, then %b", i, vote.Inboxes[0].Absent, vote.Inboxes[1].Absent)
			}
		}
		if log.votes != 1 || voted["0 vote without [charlie]"] != 1 {
			t.Errorf("alice has first voted %d times; bob reports %v", log.votes, voted)
		}
	})
}

// overtakenLog is alice's log. Charlie sends his head just before her first vote.
type overtakenLog struct {
	bus.Log
	w     *world
	t     *testing.T
	votes int // number of times that she writes her first vote
}

func (l *overtakenLog) Append(ctx context.Context, subject string, data []byte) error {
	if subject == slotOf(1, "alice", schema.HeadPart).Subject() {
		l.votes++
		l.w.vote(l.t, "charlie", true)
	}
	return l.Log.Append(ctx, subject, data)
}

// TestVanishedBeforeVoting lets bob and charlie stop in the last round, when they have sent their
// heads and not voted yet. Alice must get her result without them, and again after a restart. They
// get theirs when they come back.
func TestVanishedBeforeVoting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		configs := []node.Config{w.voter(t, 0), w.voter(t, 1), w.voter(t, 2)}
		for i, name := range []string{"bob", "charlie"} {
			configs[1+i].Log = &deafLog{configs[1+i].Log, slotOf(5, name, schema.HeadPart).Subject()}
		}
		_, errs := w.runAll(t, t.Context(), configs)
		if errs[0] != nil || !errors.Is(errs[1], errWrite) || !errors.Is(errs[2], errWrite) {
			t.Fatal(errs)
		}
		restarted := w.voter(t, 0)
		if _, err := node.Run(t.Context(), restarted); err != nil {
			t.Error(err)
		}
		voters := []node.Config{w.voter(t, 1), w.voter(t, 2)}
		if _, errs := w.runAll(t, t.Context(), voters); errors.Join(errs...) != nil {
			t.Error(errs)
		}
	})
}

// deafLog does not accept one subject.
type deafLog struct {
	bus.Log
	subject string
}

func (l *deafLog) Append(ctx context.Context, subject string, data []byte) error {
	if subject == l.subject {
		return errWrite
	}
	return l.Log.Append(ctx, subject, data)
}

// TestClockAhead checks a party whose clock has passed the deadline when that of the log has not.
// It must wait on, warn once, and ask the log again from time to time. It aborts when the log's
// clock has passed the deadline too, or when the log does not tell its time any more.
func TestClockAhead(t *testing.T) {
	for name, then := range map[string]error{"agrees": nil, "does not tell": errWrite} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			config := w.voter(t, 0)
			config.Deadline = midnight.Add(time.Minute)
			asked, ticks := 0, 0
			config.Now = func(context.Context) (time.Time, error) {
				if asked++; asked < 10 {
					return midnight.Add(time.Duration(asked) * time.Second), nil
				}
				return config.Deadline, then
			}
			config.Observe = func(e node.Event) {
				if e.Kind == node.Waiting {
					ticks++
				}
			}
			var log strings.Builder
			config.Logger = zerolog.New(&log)
			_, err := node.Run(t.Context(), config)
			var aborted *party.Aborted
			if !errors.As(err, &aborted) || aborted.By != "alice" || asked != 10 {
				t.Errorf("%s: %v; asked %d times", name, err, asked)
			}
			if ticks < 5 { // it waits for 60 + 9·30 seconds
				t.Errorf("%s: alice has reported %d waits", name, ticks)
			}
			if n := strings.Count(log.String(), "this machine's clock is ahead of the log's"); n != 1 {
				t.Errorf("%s: %d warnings", name, n)
			}
		})
	}
}

// TestStartAhead checks that a party takes part if the deadline has passed only by its own clock.
func TestStartAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		config := w.voter(t, 0)
		config.Deadline, config.Start = midnight, midnight.Add(time.Hour)
		config.Now = func(context.Context) (time.Time, error) { return midnight.Add(-time.Minute), nil }
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		config.Observe = func(e node.Event) {
			if e.Kind == node.Received {
				cancel()
			}
		}
		if _, err := node.Run(ctx, config); !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	})
}

// TestDeadlineOfExcluded checks a party that was excluded, takes part again, and whose deadline
// passes while it waits for the others. It must end with an error. After a restart it gets its
// result if there is one by then.
func TestDeadlineOfExcluded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.vote(t, "alice", true)
		w.vote(t, "bob", true)
		for _, name := range []string{"alice", "bob"} {
			slot := slotOf(1, name, schema.HeadPart)
			head := partytest.SignHead(slot, schema.Head{Transcript: schema.InitialTranscript(schema.Keygen, "s", w.roster),
				Kind: schema.Vote, Absent: []string{"charlie"}})
			if err := w.store.Open(nil).Append(t.Context(), slot.Subject(), head); err != nil {
				t.Fatal(err)
			}
		}
		charlie := w.voter(t, 2)
		charlie.Deadline = midnight
		_, err := node.Run(t.Context(), charlie)
		var aborted *party.Aborted
		if !errors.As(err, &aborted) || aborted.By != "charlie" {
			t.Error(err)
		}
		restarted := []node.Config{w.voter(t, 0), w.voter(t, 1), w.voter(t, 2)}
		if _, errs := w.runAll(t, t.Context(), restarted); errors.Join(errs...) != nil {
			t.Errorf("in the end: %v", errs)
		}
	})
}

// TestDue checks that a wait is reported soon, then less and less often, and at least every hour.
func TestDue(t *testing.T) {
	var at []int // minutes
	reported := midnight
	for now := midnight; now.Before(midnight.Add(24 * time.Hour)); now = now.Add(time.Second) {
		if node.Due(midnight, reported, now) {
			reported = now
			at = append(at, int(now.Sub(midnight).Minutes()))
		}
	}
	if len(at) < 30 || len(at) > 50 || at[0] != 0 || at[len(at)-1] < 23*60 {
		t.Errorf("reports after %v minutes", at)
	}
}
