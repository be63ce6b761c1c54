package client

import (
	"context"
	"fmt"
	"sync"

	"riskprop/bus"
	"riskprop/party/session"
	"riskprop/schema"
)

// Reader wraps log to avoid timeouts when reading sessions with past or future members. A log has
// no streams for members who left before it began or joined after it ended, and requests to missing
// streams time out. The wrapper's Get therefore requests a first-round head only if the common
// stream already has one from that sender, and otherwise returns [bus.ErrNone].
func Reader(log bus.Log) bus.Log { return &reader{Log: log} }

type reader struct {
	bus.Log
	senders sync.Map // set of members with a first-round head in the common stream
}

// Window implements bus.Remote.
func (r *reader) Window() (reads, writes int) { return bus.Window(r.Log) }

// Get implements bus.Log.
func (r *reader) Get(ctx context.Context, subject string) ([]byte, error) {
	slot, err := schema.ParseSubject(subject)
	if err != nil || !bus.Match(schema.FirstHeads, subject) || r.hasSender(slot.From) {
		return r.Log.Get(ctx, subject)
	}
	if err := (session.Catalogue{Log: r.Log}).Each(ctx, r.recordSender); err != nil {
		return nil, err
	}
	if !r.hasSender(slot.From) {
		return nil, fmt.Errorf("get %s: %w", subject, bus.ErrNone)
	}
	return r.Log.Get(ctx, subject)
}

func (r *reader) hasSender(sender string) bool {
	_, known := r.senders.Load(sender)
	return known
}

func (r *reader) recordSender(e session.Entry) error {
	r.senders.Store(e.Slot.From, true)
	return nil
}
