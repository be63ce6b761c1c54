package node

import (
	"context"
	"time"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/schema"
)

const (
	// MinReadAheadParts is the minimum number of parts that a message must have to be read ahead.
	// For shorter messages, polling costs more than it saves.
	MinReadAheadParts = 16
	// pollInterval is the shortest delay between requests for a part that has not been written yet.
	// The delay grows to 1/pollBackoff of the time for which the sender has been silent.
	pollInterval, pollBackoff = 250 * time.Millisecond, 16
)

// aheadReader downloads a round's long messages into a spool while their senders are still writing
// them. The heads that authenticate the parts may not exist yet, so the parts are stored as the log
// holds them, without being verified or decrypted. The node gets them by using the aheadReader as
// its log, and then verifies them like any other part.
type aheadReader struct {
	bus.Log
	cancel    context.CancelFunc
	spool     *spool
	downloads map[schema.Slot]*download // by the slot of the message's first part
}

// download is the read-ahead of one message.
type download struct {
	next schema.Slot // first part that is not stored yet
	end  schema.Part // number of parts that the plan allows
	// threshold is a part that must be on the log before any is stored, because the plan does not
	// show that the message is long. It is 0 if the plan does.
	threshold schema.Part

	stopped context.Context // done once no more reads may start; those in flight still finish
	stop    context.CancelFunc
	done    chan struct{} // closed when the last read has finished
}

// readAhead starts downloading the current round's long messages, unless it already has. It needs a
// folder, and a log that is a [bus.Remote].
func (n *node) readAhead() {
	if reads, _ := bus.Window(n.Log); reads == 0 || n.ReadAheadDir == "" || n.ahead != nil {
		return
	}
	ctx, cancel := context.WithCancel(bus.Speculative(n.ctx))
	a := &aheadReader{n.Log, cancel, newSpool(n.ReadAheadDir), make(map[schema.Slot]*download)}
	n.ahead = a
	for _, m := range n.Machine.Round().Plan().Messages {
		parts := schema.Parts(m.Max, m.Width)
		if !n.canRead(m) || m.Withheld || parts < MinReadAheadParts {
			continue
		}
		d := &download{next: n.partSlot(m, 0), end: schema.Part(parts), done: make(chan struct{})}
		a.downloads[d.next] = d
		if schema.Parts(m.Min, m.Width) < MinReadAheadParts {
			d.threshold = MinReadAheadParts - 1
		}
		for n.cache[d.next].data != nil {
			d.next.Part++
		}
		d.stopped, d.stop = context.WithCancel(ctx)
		go a.poll(ctx, d)
	}
}

// endReadAhead cancels the round's downloads and frees their disk space. It warns once per run if
// parts could not be stored.
func (n *node) endReadAhead() {
	a := n.ahead
	if a == nil {
		return
	}
	n.ahead = nil
	a.cancel()
	for _, d := range a.downloads {
		<-d.done
	}
	if err := a.spool.close(); err != nil && !n.warnedSpool {
		n.warnedSpool = true
		n.Logger.Warn().Msgf("cannot prefetch to disk, so a large round took longer: %v", err)
	}
}

// poll stores d's parts as they appear on the log. It stops on an oversized part or a full disk,
// leaving the remaining parts to the regular fetch.
func (a *aheadReader) poll(ctx context.Context, d *download) {
	defer close(d.done)
	for lastFound := time.Now(); d.next.Part < d.end; {
		select {
		case <-d.stopped.Done():
			return
		case <-time.After(max(pollInterval, time.Since(lastFound)/pollBackoff)):
		}
		// Probe with a single request. If that part exists, fetch the rest concurrently.
		probe := max(d.next.Part, d.threshold)
		found, err := a.storeParts(ctx, d, probe, probe+1)
		if found && err == nil {
			_, err = a.storeParts(ctx, d, d.next.Part, d.end)
		}
		if err != nil {
			return
		}
		for ; a.spool.has(d.next); d.next.Part++ {
			lastFound = time.Now()
		}
	}
}

// storeParts downloads d's parts in [from, to) into the spool, and reports whether it found all
// that it requested. It makes no further requests once a part is missing or d is stopped.
func (a *aheadReader) storeParts(ctx context.Context, d *download, from, to schema.Part) (found bool, err error) {
	found = true
	slots := func(yield func(schema.Slot) bool) {
		slot := d.next
		for slot.Part = from; slot.Part < to && found && d.stopped.Err() == nil; slot.Part++ {
			if !a.spool.has(slot) && !yield(slot) {
				return
			}
		}
	}
	err = bus.GetEach(ctx, a.Log, slots, func(slot schema.Slot, data []byte, err error) error {
		switch {
		case err != nil: // if the part is needed and the log still fails, the regular fetch reports it
			found = false
			return nil
		case len(data) > schema.MaxRecord:
			return bus.ErrInvalid
		}
		return a.spool.put(slot, data)
	})
	return found, err
}

// Get returns a part from the spool if possible, and from the log otherwise. The node asks for a
// part only after its sender's head has arrived, so Get first ends the download of that message.
func (a *aheadReader) Get(ctx context.Context, subject string) ([]byte, error) {
	slot, err := schema.ParseSubject(subject)
	if err != nil {
		return nil, err
	}
	first := slot
	first.Part = 0
	if d := a.downloads[first]; d != nil {
		d.stop()
		select {
		case <-d.done:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	if data := a.spool.take(slot); data != nil {
		return data, nil
	}
	return a.Log.Get(ctx, subject)
}

// Window implements [bus.Remote].
func (a *aheadReader) Window() (reads, writes int) { return bus.Window(a.Log) }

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
