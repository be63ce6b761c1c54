package blackbox_test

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
	"riskprop/party/internal/logtest"
	"riskprop/party/node"
	"riskprop/party/partytest"
	"riskprop/schema"
)

// midnight is the initial time of the [synctest] clock, which advances only when all of the test's
// goroutines are blocked.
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

// TestWaiting checks that a waiting party reports the missing members, the round and the time
// waited, initially every nine seconds.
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

// TestNobodyWaitsForItself checks that a party does not report itself as missing when the log has
// not delivered its own vote.
func TestNobodyWaitsForItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		var awaited []string
		var all sync.WaitGroup
		for i := range 3 {
			config := w.voter(t, i)
			config.Log = logtest.WithoutVotes(config.Log, w.roster)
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

// TestDeadline runs a session without charlie, so the others abort at the deadline. All parties
// must return the same error, including those that have no clock or start later.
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

// TestRestartAfterDeadlineAbort checks that a party that has aborted writes nothing new after a
// restart, and returns the same error.
func TestRestartAfterDeadlineAbort(t *testing.T) {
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

// TestFailedAbort checks that Run returns the write error if the party cannot write its abort.
func TestFailedAbort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		config := newWorld(t).config(t, 0, nil)
		config.Log = &limitedLog{Log: config.Log, remaining: 2}
		config.Deadline = midnight
		config.Ticks = time.Tick(time.Second)
		if _, err := node.Run(t.Context(), config); !errors.Is(err, errWrite) {
			t.Errorf("%v", err)
		}
	})
}

var errWrite = errors.New("cannot write")

// limitedLog accepts a fixed number of appends and then fails with errWrite.
type limitedLog struct {
	bus.Log
	remaining int
}

func (m *limitedLog) Append(ctx context.Context, subject string, data []byte) error {
	if m.remaining--; m.remaining < 0 {
		return errWrite
	}
	return m.Log.Append(ctx, subject, data)
}

// TestGrace omits charlie from a round that needs two of the three members. The others must finish
// after the grace period or the deadline, and charlie must get his result when he starts later.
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
			restarted := []node.Config{w.voter(t, 2), w.voter(t, 0)} // charlie starts late; alice restarts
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

// TestHeadArrivesBeforeVote writes charlie's head just before alice votes to continue without him.
// She must vote again, and the round must include his head.
func TestHeadArrivesBeforeVote(t *testing.T) {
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

// overtakenLog wraps alice's log and inserts charlie's head just before her first vote.
type overtakenLog struct {
	bus.Log
	w     *world
	t     *testing.T
	votes int // number of appends to the slot of alice's first vote
}

func (l *overtakenLog) Append(ctx context.Context, subject string, data []byte) error {
	if subject == slotOf(1, "alice", schema.HeadPart).Subject() {
		l.votes++
		l.w.writeFirstRound(l.t, "charlie", true)
	}
	return l.Log.Append(ctx, subject, data)
}

// TestCrashBeforeVoting stops bob and charlie in the last round, after they send their heads but
// before they vote. Alice must get her result without them, and again after a restart. They must
// get theirs when they restart.
func TestCrashBeforeVoting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		configs := []node.Config{w.voter(t, 0), w.voter(t, 1), w.voter(t, 2)}
		for i, name := range []string{"bob", "charlie"} {
			configs[1+i].Log = &rejectingLog{configs[1+i].Log, slotOf(5, name, schema.HeadPart).Subject()}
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

// rejectingLog fails every append to subject with errWrite.
type rejectingLog struct {
	bus.Log
	subject string
}

func (l *rejectingLog) Append(ctx context.Context, subject string, data []byte) error {
	if subject == l.subject {
		return errWrite
	}
	return l.Log.Append(ctx, subject, data)
}

// TestClockAhead checks that a party keeps waiting if the deadline has passed by its own clock but
// not by the log's. It must warn once, poll the log's clock, and abort when that clock reaches the
// deadline or becomes unavailable.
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
			if ticks < 5 { // alice waits 60 s for the deadline, then nine polling intervals of 30 s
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

// TestDeadlineOfExcluded starts a party that the others have voted to exclude. It must fail if its
// deadline passes while it waits for them, but still get its result after a restart once they
// finish.
func TestDeadlineOfExcluded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.writeFirstRound(t, "alice", true)
		w.writeFirstRound(t, "bob", true)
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
	var at []int // time of each report, in minutes since the wait began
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
