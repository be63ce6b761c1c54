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

const longMessage = 20 // length in parts; long enough to be read ahead

// timedTransfer is a transfer from alice to bob in which bob also writes one part. Both sleep to
// simulate computation.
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

// readAhead runs round and returns the number of parts that bob had read when he sent his head
// (early) and at the end (all).
func readAhead(t *testing.T, round timedTransfer, wrap func(bus.Log) bus.Log) (early, all int, err error) {
	t.Helper()
	w := newWorld(t)
	round.transfer = transfer{bulk: bulk{parts: longMessage}, to: 1}
	configs := []node.Config{w.bulkNode(t, 0, &round), w.bulkNode(t, 1, &round), w.bulkNode(t, 2, &round)}
	log := &remoteLog{Log: wrap(configs[1].Log)}
	configs[1].Log, configs[1].Observe = log, func(e node.Event) {
		if e.Kind == node.Sent {
			early = log.reads.completed
		}
	}
	_, errs := runAll(t.Context(), configs)
	return early, log.reads.completed, errs[1]
}

func unwrapped(log bus.Log) bus.Log { return log }

// While bob computes, he downloads each part that alice has written exactly once, even if her head
// is not on the log yet.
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

func TestReadAheadRespectsMemoryLimit(t *testing.T) {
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

// corruptingLog corrupts records whose subject ends in suffix when they are read.
type corruptingLog struct {
	bus.Log
	suffix string
}

func (l corruptingLog) Get(ctx context.Context, subject string) ([]byte, error) {
	data, err := l.Log.Get(ctx, subject)
	if err == nil && strings.HasSuffix(subject, l.suffix) {
		data[0]++
	}
	return data, err
}

// oversizedLog replaces alice's parts for bob with records of the largest size that the servers
// allow.
type oversizedLog struct{ bus.Log }

func (l oversizedLog) Get(ctx context.Context, subject string) ([]byte, error) {
	data, err := l.Log.Get(ctx, subject)
	if err == nil && strings.Contains(subject, ".bob.alice.") {
		data = make([]byte, bus.MaxRecord)
	}
	return data, err
}

// The read-ahead memory budget assumes parts of valid size, so an oversized part must stop the
// read-ahead.
func TestOversizedPartsAreNotReadAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		early, _, err := readAhead(t, timedTransfer{bobTakes: time.Minute}, func(log bus.Log) bus.Log { return oversizedLog{log} })
		if early != 1 || !errors.Is(err, party.ErrMissing) {
			t.Errorf("%d parts read ahead: %v", early, err)
		}
	})
}

// A part that was read ahead must match its sender's signed head. On a mismatch it is reported as
// missing, and nobody is blamed.
func TestPartsReadAheadAreVerified(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		garbled := func(log bus.Log) bus.Log { return corruptingLog{log, ".alice.3"} }
		early, _, err := readAhead(t, timedTransfer{bobTakes: time.Minute}, garbled)
		if early != longMessage || !errors.Is(err, party.ErrMissing) || party.Culprit(err) != "" {
			t.Errorf("%d parts read ahead: %v", early, err)
		}
	})
}

// The grace period is extended, up to the deadline, for a member that keeps writing parts.
func TestProgressExtendsGracePeriod(t *testing.T) {
	const grace = time.Minute
	for name, c := range map[string]struct {
		parts, written int // parts per message; parts that charlie writes before stalling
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
			// Charlie's tick goroutine would block on a mutex, which keeps synctest's clock from
			// advancing.
			configs[2].Ticks = nil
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

// Long messages are sealed and unsealed in batches. The error for a corrupt part in a batch must
// still identify that part.
func TestBatches(t *testing.T) {
	w, round := newWorld(t), &transfer{bulk: bulk{parts: 41}, to: 1}
	if _, errs := runAll(t.Context(), w.transferNodes(t, round)); errors.Join(errs...) != nil {
		t.Fatal(errs)
	}
	bob := w.transferNodes(t, round)[1]
	bob.Log, bob.ReadOnly = corruptingLog{bob.Log, ".alice.38"}, true
	wrong := schema.Slot{Session: "s", Proto: schema.Keygen, To: "bob", From: "alice", Part: 38}
	if _, err := node.Run(t.Context(), bob); !errors.Is(err, party.ErrMissing) || !strings.Contains(err.Error(), wrong.Subject()) {
		t.Error(err)
	}
}

// votedSelfMessage is a votedBulk in which charlie also has a long message addressed to himself.
type votedSelfMessage struct{ votedBulk }

func (r *votedSelfMessage) Plan() party.Plan {
	plan := r.votedBulk.Plan()
	plan.Messages = append(plan.Messages,
		party.Message{From: 2, To: 2, Width: schema.MaxRecord / 2, Min: longMessage, Max: longMessage})
	return plan
}

// A node must not request parts addressed to another member, because the servers deny access to
// them.
func TestDoesNotRequestPartsForOtherMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		var configs []node.Config
		for i := range 2 {
			config := w.bulkNode(t, i, &votedSelfMessage{votedBulk{bulk{parts: 2, compute: func(int) { time.Sleep(time.Second / 3) }}}})
			config.Ticks, config.Grace = time.Tick(time.Second), time.Minute
			config.Log = instantRemote{w.store.Open(func(step mem.Step) error {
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

// instantRemote is a bus.Remote with no latency.
type instantRemote struct{ bus.Log }

func (instantRemote) Window() (reads, writes int) { return testWindow, testWindow }
