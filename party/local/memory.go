package local

import (
	"context"
	"sync"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/internal/evidence"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// discardPrivate frees a part that a member has applied, unless the evidence includes it. Any other
// part has a single recipient, whose node would read it again only after a restart.
func (c *Consortium) discardPrivate(r bus.Record, e schema.Event, err error) {
	if err == nil && !evidence.MayRead(e.Slot, auditorName) {
		c.store.Discard(r.Subject)
	}
}

// turnLog makes the members take turns in the rounds that send scores, in which each can use all
// cores. A member frees the previous round's scores once it has sent the new ones, so only one
// member at a time then holds both.
type turnLog struct {
	bus.Log
	machine *party.Machine
	turn    *sync.Mutex // shared by all members
}

// Tail holds l.turn while it calls caughtUp, in which a node computes and sends its messages. The
// node never waits for another member during that call, so this cannot deadlock.
func (l turnLog) Tail(ctx context.Context, after uint64, filter string,
	record func(bus.Record) error, caughtUp func() error) error {
	return l.Log.Tail(ctx, after, filter, record, func() error {
		if propagate.SendsScores(l.machine.Name()) {
			l.turn.Lock()
			defer l.turn.Unlock()
		}
		return caughtUp()
	})
}
