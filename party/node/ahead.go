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
	// A shorter message is not read ahead: asking for it would cost more than it saves.
	leastAhead = 16 // parts
	// aheadPause is the time between two requests for a part that has not been written yet.
	aheadPause = 250 * time.Millisecond
	// defaultAhead bounds the parts that are read ahead if the process has no memory limit.
	defaultAhead = 1 << 30 // bytes
)

// readingAhead downloads the parts for this party that members write while it is computing and
// uploading its own. Their heads may not exist yet, so the records are only kept, unopened. They
// take the place of a later Get, and are then verified like any other.
type readingAhead struct {
	node    *node
	cancel  context.CancelFunc
	ended   chan struct{}
	running sync.WaitGroup
	read    []map[schema.Slot][]byte // by message
}

// readAhead begins to read the long messages of the round whose size is known. If they exceed the
// budget, it reads the same share of each.
func (n *node) readAhead() *readingAhead {
	ctx, cancel := context.WithCancel(n.ctx)
	a := &readingAhead{node: n, cancel: cancel, ended: make(chan struct{})}
	if reads, _ := bus.Window(n.Log); reads == 0 {
		return a
	}
	messages := slices.DeleteFunc(slices.Clone(n.Machine.Round().Plan().Messages), func(m party.Message) bool {
		return !n.canRead(m) || m.Withheld || schema.Parts(m.Min, m.Width) < leastAhead
	})
	total := 0.0
	for _, m := range messages {
		total += float64(schema.Parts(m.Min, m.Width)) * schema.MaxRecord
	}
	share := min(1, aheadBudget()/total)
	for _, m := range messages {
		var slots []schema.Slot
		for part := range int(share * float64(schema.Parts(m.Min, m.Width))) {
			if slot := n.partOf(m, part); n.found[slot].data == nil {
				slots = append(slots, slot)
			}
		}
		read := make(map[schema.Slot][]byte)
		a.read = append(a.read, read)
		a.running.Go(func() { a.follow(ctx, slots, read) })
	}
	return a
}

// aheadBudget returns how many bytes may be read ahead: half of what is free under GOMEMLIMIT.
func aheadBudget() float64 {
	limit := debug.SetMemoryLimit(-1)
	if limit == math.MaxInt64 {
		return defaultAhead
	}
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	return max(0, float64(limit)-float64(live[0].Value.Uint64())) / 2
}

// follow reads the parts of a message as they appear. It gives up at an oversized part or an error
// of the log, which the node will meet by itself.
func (a *readingAhead) follow(ctx context.Context, slots []schema.Slot, read map[schema.Slot][]byte) {
	for len(slots) > 0 {
		select {
		case <-a.ended:
			return
		case <-time.After(aheadPause):
		}
		var absent []schema.Slot
		// Up to the first absent part; the window is opened only once the first one is there.
		for _, most := range []int{1, len(slots)} {
			due := func(yield func(schema.Slot) bool) {
				for ; most > 0 && len(slots) > 0 && absent == nil && !a.hasEnded(); most-- {
					slot := slots[0]
					slots = slots[1:]
					if !yield(slot) {
						return
					}
				}
			}
			err := bus.GetEach(ctx, a.node.Log, due, func(slot schema.Slot, data []byte, err error) error {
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

func (a *readingAhead) hasEnded() bool {
	select {
	case <-a.ended:
		return true
	default:
		return false
	}
}

// end stops reading ahead. If the party has written everything, it awaits the parts in flight, and
// hands all to the node.
func (a *readingAhead) end(written bool) {
	defer a.running.Wait()
	defer a.cancel()
	close(a.ended)
	if !written {
		return
	}
	a.running.Wait()
	for _, read := range a.read {
		for slot, data := range read {
			a.node.found[slot] = foundPart{data: data}
		}
	}
}

// canRead reports whether the servers let this party read a message from another member.
func (n *node) canRead(message party.Message) bool {
	return message.To == party.Everybody || n.Roster.Member(message.To).Name == n.Machine.Self()
}

// partOf returns the slot of a part of a message in the current round.
func (n *node) partOf(message party.Message, part int) schema.Slot {
	slot := n.Machine.Session().HeadSlot(n.Machine.Number(), n.Roster.Member(message.From).Name)
	slot.Part = schema.Part(part)
	if message.To != party.Everybody {
		slot.To = n.Roster.Member(message.To).Name
	}
	return slot
}
