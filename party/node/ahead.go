package node

import (
	"context"
	"errors"
	"math"
	"runtime/debug"
	"runtime/metrics"
	"slices"
	"sync"
	"time"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/schema"
)

const (
	// minReadAheadParts is the minimum number of parts that a message must have to be read ahead.
	// For shorter messages, polling costs more than it saves.
	minReadAheadParts = 16
	// pollInterval is the delay between requests for a part that has not been written yet.
	pollInterval = 250 * time.Millisecond
	// defaultAheadBudget is the read-ahead limit, in bytes, if the process has no memory limit.
	defaultAheadBudget = 1 << 30
)

// aheadReader downloads incoming parts while this party computes and uploads its own. The heads
// that authenticate the parts may not exist yet, so they are cached without being verified or
// decrypted. A cached part is verified when it is used, like any other part.
type aheadReader struct {
	node    *node
	cancel  context.CancelFunc
	ended   chan struct{}
	running sync.WaitGroup
	read    []map[schema.Slot][]byte // downloaded records, one map per message
}

// readAhead starts downloading the current round's long messages, each up to the minimum size given
// in the round's plan. If they exceed the memory budget, it reads the same fraction of each. It
// does nothing unless the log is a [bus.Remote].
func (n *node) readAhead() *aheadReader {
	ctx, cancel := context.WithCancel(n.ctx)
	a := &aheadReader{node: n, cancel: cancel, ended: make(chan struct{})}
	if reads, _ := bus.Window(n.Log); reads == 0 {
		return a
	}
	messages := slices.DeleteFunc(slices.Clone(n.Machine.Round().Plan().Messages), func(m party.Message) bool {
		return !n.canRead(m) || m.Withheld || schema.Parts(m.Min, m.Width) < minReadAheadParts
	})
	total := 0.0
	for _, m := range messages {
		total += float64(schema.Parts(m.Min, m.Width)) * schema.MaxRecord
	}
	share := min(1, aheadBudget()/total)
	for _, m := range messages {
		var slots []schema.Slot
		for part := range int(share * float64(schema.Parts(m.Min, m.Width))) {
			if slot := n.partSlot(m, part); n.cache[slot].data == nil {
				slots = append(slots, slot)
			}
		}
		read := make(map[schema.Slot][]byte)
		a.read = append(a.read, read)
		a.running.Go(func() { a.poll(ctx, slots, read) })
	}
	return a
}

// aheadBudget returns the number of bytes that may be read ahead: half of the memory still
// available under GOMEMLIMIT, or a default if there is no limit.
func aheadBudget() float64 {
	limit := debug.SetMemoryLimit(-1)
	if limit == math.MaxInt64 {
		return defaultAheadBudget
	}
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	return max(0, float64(limit)-float64(live[0].Value.Uint64())) / 2
}

// poll downloads the parts in slots as they appear on the log, and stores them in the read map. It
// stops silently on an oversized part or a log error, leaving the regular fetch to report the
// problem.
func (a *aheadReader) poll(ctx context.Context, slots []schema.Slot, read map[schema.Slot][]byte) {
	for len(slots) > 0 {
		select {
		case <-a.ended:
			return
		case <-time.After(pollInterval):
		}
		var absent []schema.Slot
		// Probe with a single request. If that part exists, fetch the rest concurrently until one
		// is missing.
		for _, limit := range []int{1, len(slots)} {
			requests := func(yield func(schema.Slot) bool) {
				for ; limit > 0 && len(slots) > 0 && absent == nil && !a.hasEnded(); limit-- {
					slot := slots[0]
					slots = slots[1:]
					if !yield(slot) {
						return
					}
				}
			}
			err := bus.GetEach(ctx, a.node.Log, requests, func(slot schema.Slot, data []byte, err error) error {
				if errors.Is(err, bus.ErrNone) {
					absent = append(absent, slot)
					return nil
				}
				if len(data) > schema.MaxRecord {
					return bus.ErrInvalid
				}
				read[slot] = data
				return err
			})
			if err != nil {
				return
			}
		}
		slots = append(absent, slots...)
	}
}

func (a *aheadReader) hasEnded() bool {
	select {
	case <-a.ended:
		return true
	default:
		return false
	}
}

// stop ends the read-ahead. If written is true, meaning that the party's own writes succeeded, it
// waits for the reads in flight and adds all results to the node's cache. Otherwise it discards
// them.
func (a *aheadReader) stop(written bool) {
	defer a.running.Wait()
	defer a.cancel()
	close(a.ended)
	if !written {
		return
	}
	a.running.Wait()
	for _, read := range a.read {
		for slot, data := range read {
			a.node.cache[slot] = cachedPart{data: data}
		}
	}
}

// canRead reports whether message is a broadcast or is addressed to this party. The servers deny
// access to messages between other members.
func (n *node) canRead(message party.Message) bool {
	return message.To == party.Everybody || n.Roster.Member(message.To).Name == n.Machine.Self()
}

// partSlot returns the slot of the given part of message in the current round.
func (n *node) partSlot(message party.Message, part int) schema.Slot {
	slot := n.Machine.Session().HeadSlot(n.Machine.Number(), n.Roster.Member(message.From).Name)
	slot.Part = schema.Part(part)
	if message.To != party.Everybody {
		slot.To = n.Roster.Member(message.To).Name
	}
	return slot
}
