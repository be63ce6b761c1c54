package node

import (
	"context"
	"crypto/sha256"
	"slices"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/schema"
)

// writing is the window of parts on their way to the log while the machine computes the next one.
//
// A crash can leave holes in a message. That is safe: the head follows all parts, a restart
// restores the parts before the first hole, and the others are computed to the same bytes.
type writing struct {
	node    *node
	ctx     context.Context
	cancel  context.CancelFunc
	pending []write // oldest first; an exclusive write is the only one
}

type write struct {
	effect    party.Effect
	exclusive bool
	result    chan error
}

// begin starts to write a part as soon as the window has room.
func (w *writing) begin(effect party.Effect) error {
	n, slot := w.node, effect.Slot
	there, found := n.found[slot]
	if found && there.digest == sha256.Sum256(effect.Data) {
		return n.checkAppend(effect, nil)
	}
	// Nothing may overtake a part that is likely to conflict: fresh randomness, which a twin may
	// have written first, or a part that reveals changed input after a restart. Later parts would
	// spoil their slots for the right data.
	exclusive := effect.FirstWins || found || (slot.Round == 0 && slot.To == schema.All)
	_, ahead := bus.Window(n.Log)
	if exclusive || (len(w.pending) > 0 && w.pending[0].exclusive) {
		ahead = 0
	}
	if err := w.drainTo(ahead); err != nil {
		return err
	}
	result := make(chan error, 1)
	w.pending = append(w.pending, write{effect, exclusive, result})
	go func() { result <- n.Log.Append(w.ctx, slot.Subject(), effect.Data) }()
	return nil
}

// drainTo waits until at most limit writes are pending, or one has failed.
func (w *writing) drainTo(limit int) error {
	for len(w.pending) > limit {
		oldest := w.pending[0]
		w.pending = slices.Delete(w.pending, 0, 1)
		if err := w.node.checkAppend(oldest.effect, <-oldest.result); err != nil {
			return err
		}
	}
	return nil
}

// close abandons the pending writes.
func (w *writing) close() {
	w.cancel()
	for _, abandoned := range w.pending {
		<-abandoned.result
	}
}
