package node_test

import (
	"bytes"
	"context"
	"encoding/json"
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
	"riskprop/bus/mem"
	"riskprop/party"
	"riskprop/party/internal/logtest"
	"riskprop/party/node"
	"riskprop/party/node/internal/nodetest"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

const testWindow = 4

// remoteLog is a bus.Remote that takes about a second of synctest time to transfer a part. Later
// parts are slightly faster, so transfers complete out of order.
type remoteLog struct {
	bus.Log
	failSuffix    string // if non-empty, appends to subjects with this suffix fail
	reads, writes traffic
}

// traffic counts the parts read from, or written to, a remoteLog.
type traffic struct {
	mu                        sync.Mutex
	inFlight, peak, completed int
}

func (c *traffic) transmit(subject string, do func() error) error {
	slot, _ := schema.ParseSubject(subject)
	c.mu.Lock()
	defer c.mu.Unlock()
	if slot.Part == schema.HeadPart {
		if c.inFlight > 0 {
			return errors.New("a head overtakes its parts")
		}
		return do()
	}
	c.inFlight++
	c.peak = max(c.peak, c.inFlight)
	c.mu.Unlock()
	time.Sleep(time.Second - time.Duration(slot.Part)*time.Millisecond)
	c.mu.Lock()
	c.inFlight--
	err := do()
	if err == nil {
		c.completed++
	}
	return err
}

func (c *traffic) count() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.completed
}

func (l *remoteLog) Window() (reads, writes int) { return testWindow, testWindow }

func (l *remoteLog) Append(ctx context.Context, subject string, data []byte) error {
	return l.writes.transmit(subject, func() error {
		if l.failSuffix != "" && strings.HasSuffix(subject, l.failSuffix) {
			return errWrite
		}
		return l.Log.Append(ctx, subject, data)
	})
}

func (l *remoteLog) Get(ctx context.Context, subject string) (data []byte, err error) {
	err = l.reads.transmit(subject, func() (err error) {
		data, err = l.Log.Get(ctx, subject)
		return err
	})
	return data, err
}

// runRemote runs round with alice on a remoteLog, checks that the error matches want, and returns
// her log. Bob and charlie run only if want is nil.
func (w *world) runRemote(t *testing.T, round transfer, failing string, want error) *remoteLog {
	t.Helper()
	configs := w.transferNodes(t, &round)
	log := &remoteLog{Log: configs[0].Log, failSuffix: failing}
	configs[0].ReadAheadDir = t.TempDir()
	if configs[0].Log = log; want != nil {
		configs = configs[:1]
	}
	if _, errs := nodetest.RunAll(t.Context(), configs); !errors.Is(errors.Join(errs...), want) {
		t.Fatalf("%v, want %v", errs, want)
	}
	return log
}

// The number of parts in flight peaks at the window size plus one, for the next part that is ready.
// Parts with fresh random data are written one at a time.
func TestWindow(t *testing.T) {
	for fresh, peak := range map[bool]int{false: testWindow + 1, true: 1} {
		synctest.Test(t, func(t *testing.T) {
			log := newWorld(t).runRemote(t, transfer{bulk: bulk{parts: 12}, fresh: fresh}, "", nil)
			if log.writes.peak != peak || log.reads.peak != testWindow+1 || log.writes.completed != 12 || log.reads.completed != 12 {
				t.Errorf("fresh %t: writes %+v, reads %+v", fresh, &log.writes, &log.reads)
			}
		})
	}
}

// If a failed write leaves a gap in a message, a restart fills it without uploading or downloading
// any part twice.
func TestRestartFillsAHole(t *testing.T) {
	holes := []int{0, 3, 7}
	if !long.Sampled() {
		holes = []int{0, 1, 2, 3, 4, 5, 6, 7}
	}
	for _, hole := range holes {
		synctest.Test(t, func(t *testing.T) {
			w, round := newWorld(t), transfer{bulk: bulk{parts: 8}}
			first := w.runRemote(t, round, fmt.Sprint(".", hole), errWrite)
			second := w.runRemote(t, round, "", nil)
			if first.writes.completed+second.writes.completed != 8 || second.reads.completed != 8 {
				t.Errorf("hole %d: %d and %d parts written, %d read", hole, first.writes.completed, second.writes.completed, second.reads.completed)
			}
		})
	}
}

// A party restarted with changed input writes nothing, so the session can still resume with the
// original input.
func TestChangedInputWritesNothing(t *testing.T) {
	for _, to := range []int{1, party.Everybody} {
		synctest.Test(t, func(t *testing.T) {
			w, round := newWorld(t), transfer{bulk: bulk{parts: 12}, to: to}
			w.runRemote(t, round, ".1", errWrite)
			changed := round
			changed.fill = 1
			if log := w.runRemote(t, changed, "", party.ErrInput); log.writes.completed > 0 {
				t.Errorf("to %d: %d parts of the changed input were written", to, log.writes.completed)
			}
			w.runRemote(t, round, "", nil)
		})
	}
}

// While bob waits for charlie, he keeps prefetching on each tick until he has all of alice's parts.
func TestPrefetchContinuesOnTicks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const parts = 40
		configs := newWorld(t).transferNodes(t, &transfer{bulk: bulk{parts: parts}, to: 1})
		log, ticks := &remoteLog{Log: configs[1].Log}, make(chan time.Time)
		configs[1].Log, configs[1].Ticks = log, ticks
		go nodetest.RunAll(t.Context(), []node.Config{configs[0], configs[1]})
		for range 5 {
			time.Sleep(time.Minute)
			ticks <- time.Now()
		}
		synctest.Wait()
		if log.reads.completed != parts {
			t.Errorf("%d of %d parts were prefetched", log.reads.completed, parts)
		}
	})
}

// votedBulk is a bulk round that is completed by majority vote.
type votedBulk struct{ bulk }

func (r *votedBulk) Plan() party.Plan {
	plan := r.bulk.Plan()
	plan.Majority = true
	return plan
}

// slowReads is a log on which each read exceeds the node's prefetch time limit. It corrupts the
// parts of the member named by garbled.
type slowReads struct {
	bus.Log
	garbled string
	err     error // returned with corrupted parts; bus.ErrNone simulates oversized ones
}

func (l slowReads) Get(ctx context.Context, subject string) ([]byte, error) {
	time.Sleep(4 * time.Second)
	if slot, _ := schema.ParseSubject(subject); slot.From == l.garbled {
		return []byte("other bytes"), l.err
	}
	return l.Log.Get(ctx, subject)
}

// votedAbsent runs a majority round on logs wrapped by wrap, with a grace period shorter than any
// download. It returns the members that alice's first vote lists as absent.
func votedAbsent(t *testing.T, parts int, wrap func(bus.Log) bus.Log) []string {
	t.Helper()
	w := newWorld(t)
	ticks := make(chan time.Time)
	for i := range 3 {
		config := w.bulkNode(t, i, &votedBulk{bulk{parts: parts, compute: func(int) {}}})
		config.Log, config.Grace = wrap(logtest.WithoutVotes(config.Log, w.roster)), time.Second
		if i == 0 {
			config.Ticks = ticks
		}
		go node.Run(t.Context(), config)
		time.Sleep(time.Minute)
	}
	for range 30 {
		time.Sleep(time.Minute)
		select {
		case ticks <- time.Now():
		default: // alice has already finished
		}
	}
	time.Sleep(time.Minute)
	for _, r := range w.store.Records() {
		event, err := schema.Open(r.Subject, r.Data, w.roster)
		if err == nil && event.Sender == 0 && event.Head != nil && event.Head.Kind == schema.Vote {
			return event.Head.Absent
		}
	}
	t.Fatal("alice has not voted")
	return nil
}

// A party on a slow link must not vote a member absent because its own download is unfinished. One
// member's corrupt parts must not keep it from reading the other members' parts.
func TestSlowReaderVotesFairly(t *testing.T) {
	for _, fault := range []slowReads{{}, {garbled: "bob"}, {garbled: "bob", err: bus.ErrNone}} {
		synctest.Test(t, func(t *testing.T) {
			absent := votedAbsent(t, 3, func(log bus.Log) bus.Log { return slowReads{log, fault.garbled, fault.err} })
			if !slices.Equal(absent, strings.Fields(fault.garbled)) {
				t.Errorf("garbled %q: alice votes without %v", fault.garbled, absent)
			}
		})
	}
}

// laggingReads simulates a lagging replica. It reports charlie's parts numbered first or higher as
// missing, until the misses counter runs out.
type laggingReads struct {
	bus.Log
	first, misses int
}

func (l *laggingReads) Get(ctx context.Context, subject string) ([]byte, error) {
	if slot, _ := schema.ParseSubject(subject); slot.From == "charlie" && int(slot.Part) >= l.first && l.misses > 0 {
		l.misses--
		return nil, bus.ErrNone
	}
	return l.Log.Get(ctx, subject)
}

// A sender must not be voted absent because a lagging replica interrupts the download of its
// message.
func TestLaggingReplicaDoesNotExcludeSender(t *testing.T) {
	const parts = 6
	for first := range parts {
		for misses := 1; misses <= 3; misses++ {
			if long.Sampled() && misses != 1+first%3 {
				continue
			}
			synctest.Test(t, func(t *testing.T) {
				absent := votedAbsent(t, parts, func(log bus.Log) bus.Log { return &laggingReads{slowReads{Log: log}, first, misses} })
				if len(absent) > 0 {
					t.Errorf("%d misses from part %d: alice votes without %v", misses, first, absent)
				}
			})
		}
	}
}

// A party that restarts after the deadline still waits for a lagging replica, but only up to
// PartTimeout.
func TestLaggingReplicaAfterTheDeadline(t *testing.T) {
	w := newWorld(t)
	member := func(i int) node.Config { return w.bulkNode(t, i, &votedBulk{bulk{parts: 1, compute: func(int) {}}}) }
	_, errs := nodetest.RunAll(t.Context(), []node.Config{member(0), member(1), member(2)})
	if errors.Join(errs...) != nil {
		t.Fatal(errs)
	}
	// unusedMisses restarts alice and returns the number of simulated read failures left over. If
	// any remain, she gave up on charlie's part and has no result, since the majority voted to
	// include it.
	unusedMisses := func(misses int, timeout time.Duration, want error) int {
		config := member(0)
		log := &laggingReads{Log: config.Log, misses: misses}
		config.Log, config.PartTimeout = log, timeout
		config.Ticks, config.Deadline = time.Tick(time.Millisecond), midnight
		if _, err := node.Run(t.Context(), config); !errors.Is(err, want) {
			t.Error(err)
		}
		return log.misses
	}
	if n := unusedMisses(10, time.Hour, nil); n > 0 {
		t.Errorf("gave up on a late part %d attempts early", n)
	}
	if unusedMisses(100, time.Millisecond, party.ErrMissing) == 0 {
		t.Error("waited beyond PartTimeout and the deadline")
	}
}

// A signed part that is missing from the log causes a single warning with its subject, before
// PartTimeout ends the session.
func TestMissingPartWarnsOnce(t *testing.T) {
	for to, name := range map[int]string{1: "bob", party.Everybody: schema.All} {
		synctest.Test(t, func(t *testing.T) {
			w, round := newWorld(t), transfer{bulk: bulk{parts: 2}, to: to}
			w.runRemote(t, round, "", nil)
			subject := schema.Slot{Session: "s", Proto: schema.Keygen, To: name, From: "alice", Part: 1}.Subject()
			var logged bytes.Buffer
			config := w.transferNodes(t, &round)[1]
			config.Logger = zerolog.New(&logged).Level(zerolog.WarnLevel)
			config.Log = w.store.Open(func(step mem.Step) error {
				if step.Subject == subject {
					return bus.ErrNone
				}
				return nil
			})
			ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
			defer cancel()
			if _, err := node.Run(ctx, config); !errors.Is(err, context.DeadlineExceeded) {
				t.Error(err)
			}
			var warning struct{ Subject string }
			if err := json.Unmarshal(logged.Bytes(), &warning); err != nil || warning.Subject != subject {
				t.Errorf("%v: %s", err, &logged)
			}
		})
	}
}

// A replica that lags before and after a long outage neither ends the session nor causes a warning.
func TestOutageDoesNotCountTowardsPartTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, round := newWorld(t), transfer{bulk: bulk{parts: 1}, to: 1}
		w.runRemote(t, round, "", nil)
		var logged bytes.Buffer
		config, gets := w.transferNodes(t, &round)[1], 0
		config.Logger = zerolog.New(&logged).Level(zerolog.WarnLevel)
		config.Log = w.store.Open(func(step mem.Step) error {
			if step.Op != mem.Get || gets == 6 {
				return nil
			}
			if gets++; gets == 2 {
				time.Sleep(time.Hour)
			}
			return bus.ErrNone
		})
		if _, err := node.Run(t.Context(), config); err != nil || logged.Len() > 0 {
			t.Errorf("%v: %s", err, &logged)
		}
	})
}
