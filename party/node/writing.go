package node

import (
	"context"
	"crypto/sha256"
	"slices"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/schema"
)

// writeWindow tracks the parts being written to the log while the machine computes the next one.
//
// A crash can leave gaps in a message. That is safe: the head is written after all parts, and a
// restarted party restores the parts before the first gap and recomputes identical bytes for the
// rest.
type writeWindow struct {
	node    *node
	ctx     context.Context
	cancel  context.CancelFunc
	pending []write // writes in flight, oldest first; an exclusive write runs alone
}

type write struct {
	effect    party.Effect
	exclusive bool
	result    chan error
}

// begin waits until another concurrent write is allowed, then writes effect's part in the
// background. It skips a part known to be on the log already.
func (w *writeWindow) begin(effect party.Effect) error {
	n, slot := w.node, effect.Slot
	cached, found := n.cache[slot]
	if found && cached.digest == sha256.Sum256(effect.Data) {
		return n.checkAppend(effect, nil)
	}
	// If a part may conflict with a record on the log, write it alone. Otherwise later parts could
	// permanently fill their slots with wrong data before the conflict is noticed. Random data may
	// conflict because another instance of this party may have written first. Other parts may
	// conflict because the input changed across a restart.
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
func (w *writeWindow) drainTo(limit int) error {
	for len(w.pending) > limit {
		oldest := w.pending[0]
		w.pending = slices.Delete(w.pending, 0, 1)
		if err := w.node.checkAppend(oldest.effect, <-oldest.result); err != nil {
			return err
		}
	}
	return nil
}

// close cancels the pending writes and waits for them to return.
func (w *writeWindow) close() {
	w.cancel()
	for _, abandoned := range w.pending {
		<-abandoned.result
	}
}
