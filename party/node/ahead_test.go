package node_test

import (
	"context"
	"errors"
	"iter"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"riskprop/bus"
	"riskprop/bus/mem"
	"riskprop/party"
	"riskprop/party/node"
	"riskprop/schema"
)

const longMessage = 20 // parts

// timedTransfer is a transfer from alice to bob, who has a part of his own to write. Both take time
// to compute.
type timedTransfer struct {
	transfer
	perPart, bobTakes time.Duration
}

func (r *timedTransfer) Plan() party.Plan {
	plan := r.transfer.Plan()
	plan.Messages = append(plan.Messages, party.Message{From: 1, To: 2, Width: 1 << 18, Min: 1, Max: 1})
	return plan
}

func (r *timedTransfer) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	return func(yield func(party.Chunk, error) bool) {
		switch s.Self() {
		case 0:
			for chunk := range r.transfer.Send(s) {
				if time.Sleep(r.perPart); !yield(chunk, nil) {
					return
				}
			}
		case 1:
			if yield(party.Chunk{To: 2, Data: make([]byte, 1<<18)}, nil) {
				time.Sleep(r.bobTakes)
			}
		}
	}
}

// readAhead returns how many parts bob has read when he has sent his head, and in the end.
func readAhead(t *testing.T, round timedTransfer, wrap func(bus.Log) bus.Log) (early, all int, err error) {
	t.Helper()
	w := newWorld(t)
	round.transfer = transfer{bulk: bulk{parts: longMessage}, to: 1}
	configs := []node.Config{w.bulkNode(t, 0, &round), w.bulkNode(t, 1, &round), w.bulkNode(t, 2, &round)}
	log := &remoteLog{Log: wrap(configs[1].Log)}
	configs[1].Log, configs[1].Observe = log, func(e node.Event) {
		if e.Kind == node.Sent {
			early = log.reads.moved
		}
	}
	_, errs := runAll(t.Context(), configs)
	return early, log.reads.moved, errs[1]
}

func unwrapped(log bus.Log) bus.Log { return log }

// While bob computes, he downloads what alice has written, with or without her head, and no part
// twice.
func TestReadsAheadWhileItComputes(t *testing.T) {
	for _, c := range []struct {
		round       timedTransfer
		least, most int
	}{
		{timedTransfer{bobTakes: time.Minute}, longMessage, longMessage},
		{timedTransfer{perPart: 10 * time.Second, bobTakes: 105 * time.Second}, 10, 10},
		{timedTransfer{bobTakes: 3 * time.Second}, 2, longMessage - 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			early, all, err := readAhead(t, c.round, unwrapped)
			if err != nil || early < c.least || early > c.most || all != longMessage {
				t.Errorf("%v a part: %d parts read ahead, %d in all: %v", c.round.perPart, early, all, err)
			}
		})
	}
}

func TestReadingAheadKeepsToTheMemoryLimit(t *testing.T) {
	runtime.GC()
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(int64(live[0].Value.Uint64()) + 8<<20))
	synctest.Test(t, func(t *testing.T) {
		early, all, err := readAhead(t, timedTransfer{bobTakes: time.Minute}, unwrapped)
		if err != nil || early > 8 || all != longMessage {
			t.Errorf("%d parts read ahead, %d in all: %v", early, all, err)
		}
	})
}

// garbling is a log that changes one part.
type garbling struct {
	bus.Log
	suffix string
}

func (l garbling) Get(ctx context.Context, subject string) ([]byte, error) {
	data, err := l.Log.Get(ctx, subject)
	if err == nil && strings.HasSuffix(subject, l.suffix) {
		data[0]++
	}
	return data, err
}

// inflating is a log whose parts for bob are as large as the servers allow.
type inflating struct{ bus.Log }

func (l inflating) Get(ctx context.Context, subject string) ([]byte, error) {
	data, err := l.Log.Get(ctx, subject)
	if err == nil && strings.Contains(subject, ".bob.alice.") {
		data = make([]byte, bus.MaxRecord)
	}
	return data, err
}

// The budget counts parts of the largest proper size, so a sender must not make them larger.
func TestOversizedPartsAreNotReadAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		early, _, err := readAhead(t, timedTransfer{bobTakes: time.Minute}, func(log bus.Log) bus.Log { return inflating{log} })
		if early != 1 || !errors.Is(err, party.ErrMissing) {
			t.Errorf("%d parts read ahead: %v", early, err)
		}
	})
}

// A part that was read ahead counts only if its sender signs it. Nobody is blamed otherwise.
func TestPartsReadAheadAreVerified(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		garbled := func(log bus.Log) bus.Log { return garbling{log, ".alice.3"} }
		early, _, err := readAhead(t, timedTransfer{bobTakes: time.Minute}, garbled)
		if early != longMessage || !errors.Is(err, party.ErrMissing) || party.Culprit(err) != "" {
			t.Errorf("%d parts read ahead: %v", early, err)
		}
	})
}

// The grace is for silent members: one that keeps writing parts is awaited, up to the deadline.
func TestGraceAwaitsAMemberAtWork(t *testing.T) {
	const grace = time.Minute
	for name, c := range map[string]struct {
		parts, written int // by charlie, who then stops
		perPart        time.Duration
		absent         []string
		votesAfter     time.Duration
	}{
		"slow":         {6, 6, 50 * time.Second, nil, 300 * time.Second},
		"silent":       {6, 0, 0, []string{"charlie"}, grace},
		"falls silent": {6, 2, 50 * time.Second, []string{"charlie"}, 3 * grace},
		"dies early":   {6, 2, 0, []string{"charlie"}, grace},
		"small round":  {1, 0, 0, []string{"charlie"}, grace},
		"past the end": {12, 12, 55 * time.Second, []string{"charlie"}, 10 * time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			var configs []node.Config
			for i := range 3 {
				config := w.bulkNode(t, i, &votedBulk{bulk{parts: c.parts, compute: func(part int) {
					if i == 2 && part >= c.written {
						<-ctx.Done()
					} else if i == 2 {
						time.Sleep(c.perPart)
					}
				}}})
				config.Ticks, config.Grace, config.Deadline = time.Tick(time.Second), grace, midnight.Add(10*time.Minute)
				configs = append(configs, config)
			}
			configs[2].Ticks = nil // his clock would wait for a mutex, which stops that of synctest
			voted := false
			configs[0].Observe = func(e node.Event) {
				if e.Kind != node.Voted || voted {
					return
				}
				voted = true
				if took := time.Since(midnight); !slices.Equal(e.Awaited, c.absent) || (took-c.votesAfter).Abs() > 2*time.Second {
					t.Errorf("%s: the first vote is without %v after %v", name, e.Awaited, took)
				}
				cancel()
			}
			if runAll(ctx, configs); !voted {
				t.Errorf("%s: nobody has voted", name)
			}
		})
	}
}

// Long messages are sealed and opened in batches. A wrong part in one is found as without them.
func TestBatches(t *testing.T) {
	w, round := newWorld(t), &transfer{bulk: bulk{parts: 41}, to: 1}
	if _, errs := runAll(t.Context(), w.transferNodes(t, round)); errors.Join(errs...) != nil {
		t.Fatal(errs)
	}
	bob := w.transferNodes(t, round)[1]
	bob.Log, bob.ReadOnly = garbling{bob.Log, ".alice.38"}, true
	wrong := schema.Slot{Session: "s", Proto: schema.Keygen, To: "bob", From: "alice", Part: 38}
	if _, err := node.Run(t.Context(), bob); !errors.Is(err, party.ErrMissing) || !strings.Contains(err.Error(), wrong.Subject()) {
		t.Error(err)
	}
}

// votedOwn is votedBulk with a long message of charlie to himself.
type votedOwn struct{ votedBulk }

func (r *votedOwn) Plan() party.Plan {
	plan := r.votedBulk.Plan()
	plan.Messages = append(plan.Messages,
		party.Message{From: 2, To: 2, Width: schema.MaxRecord / 2, Min: longMessage, Max: longMessage})
	return plan
}

// The servers let a member read only what is addressed to it or to all.
func TestAsksForNoForeignPart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		var configs []node.Config
		for i := range 2 {
			config := w.bulkNode(t, i, &votedOwn{votedBulk{bulk{parts: 2, compute: func(int) { time.Sleep(time.Second / 3) }}}})
			config.Ticks, config.Grace = time.Tick(time.Second), time.Minute
			config.Log = readsAhead{w.store.Open(func(step mem.Step) error {
				if strings.Contains(step.Subject, ".charlie.charlie.") {
					t.Errorf("member %d asks for %s", i, step.Subject)
				}
				return nil
			})}
			configs = append(configs, config)
		}
		if _, errs := runAll(t.Context(), configs); errors.Join(errs...) != nil {
			t.Error(errs)
		}
	})
}

// readsAhead is a bus.Remote without delay.
type readsAhead struct{ bus.Log }

func (readsAhead) Window() (reads, writes int) { return testWindow, testWindow }
