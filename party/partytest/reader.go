package partytest

import (
	"errors"
	"fmt"
	"iter"

	"riskprop/party"
	"riskprop/schema"
)

// Op identifies a kind of [Reader] operation.
type Op string

// The operations of a reader.
const (
	Fold   Op = "fold"   // apply the next head
	Fetch  Op = "fetch"  // fetch and apply a message part
	Append Op = "append" // write a part or a head
	Lookup Op = "look"   // restore a part that was written before a restart
)

// Step identifies the point just before or just after a reader's operation.
type Step struct {
	Op      Op
	Subject string
	After   bool
}

// Reader drives one party's machine, performing one operation per call to Step, so that a test can
// interleave parties as finely as real processes.
type Reader struct {
	Machine *party.Machine
	// Fault, if not nil, is called before each operation, and again if the operation succeeds. If
	// it returns an error, the step fails. An error from the second call simulates an operation
	// that succeeded but was reported as failed.
	Fault func(Step) error
	// NoPrefetch stops the reader from fetching parts until their round is complete. This also
	// keeps it from voting in a round that has parts to fetch.
	NoPrefetch bool

	log         *Log
	read        int           // number of heads applied or ignored so far
	visible     int           // number of heads delivered to this reader, or -1 for all
	withheld    *party.Effect // pending fetch of a part that its sender has not written yet
	next        func() (party.Effect, error, bool)
	stop        func()
	sending     bool                // the current effects write this party's messages and its head
	prefetching bool                // the current effects fetch parts of an incomplete round, and may fail
	failedAt    map[schema.Slot]int // length of the log when each part's prefetch last failed
	sent        int                 // one more than the last round in which this reader has sent its head
	voted       int                 // Slot.Round of the last FirstWins record written; prevents duplicate votes
	ignored     int
	err         error // error returned by the last step
}

// NewReader returns a reader that drives m from the beginning of log.
func NewReader(log *Log, m *party.Machine) *Reader {
	r := &Reader{Machine: m, log: log, visible: -1, failedAt: make(map[schema.Slot]int)}
	if _, cheats := m.Round().(*cheat); log.Started != nil && !cheats {
		log.Started(r)
	}
	return r
}

// Err returns the error of the last step.
func (r *Reader) Err() error { return r.err }

// Noise returns the number of heads that were ignored.
func (r *Reader) Noise() int { return r.ignored }

// Close drops the effects that the reader has not performed yet, as a crash would. It does nothing
// if r is nil, as it is after a failed restart.
func (r *Reader) Close() {
	if r != nil && r.stop != nil {
		r.stop()
		r.next = nil
		r.stop = nil
		r.prefetching = false
		r.withheld = nil
	}
}

// Step performs one operation and reports whether there was one to perform.
func (r *Reader) Step() (bool, error) {
	stepped, err := r.step()
	r.err = err
	return stepped, err
}

func (r *Reader) step() (bool, error) {
	if r.next == nil && !r.begin() {
		return false, nil
	}
	if r.next == nil {
		return true, r.fold()
	}
	if r.withheld != nil {
		effect := *r.withheld
		if r.log.Records[effect.Slot.Subject()] == nil {
			return false, nil
		}
		r.withheld = nil
		return true, r.perform(effect)
	}
	effect, err, more := r.next()
	for more && err == nil && effect.Op == party.Lookup && r.log.Records[effect.Slot.Subject()] == nil {
		effect, err, more = r.next() // there is nothing to restore
	}
	if !more {
		r.Close()
		if r.sending {
			r.sent = r.Machine.Number() + 1
		}
		return true, nil
	}
	if err != nil {
		return true, err
	}
	if effect.Withheld && r.log.Records[effect.Slot.Subject()] == nil {
		r.withheld = &effect
		return false, nil
	}
	return true, r.perform(effect)
}

// begin selects the reader's next task and reports whether there is one. In order of priority, the
// tasks are: fetch the parts of a complete round, apply the next head, send this party's messages,
// prefetch, and vote. It sets r.next to iterate over the task's effects, or leaves it nil if the
// task is to apply a head.
func (r *Reader) begin() bool {
	m := r.Machine
	unread := r.read < len(r.log.Heads) && (r.visible < 0 || r.read < r.visible)
	switch {
	case m.Done():
		return false
	case m.HeadsComplete():
		if m.Round().Plan().Majority {
			return r.beginFetch()
		}
		r.sending = false
	case unread:
		return true
	case r.sent > m.Number():
		return r.beginPrefetch() || r.beginVote(false)
	default:
		r.sending = true
	}
	r.next, r.stop = iter.Pull2(m.Ready())
	return true
}

// beginFetch queues fetches for a round that was decided by vote, skipping parts that are not yet
// on the log.
func (r *Reader) beginFetch() bool {
	var effects []party.Effect
	for effect := range r.Machine.Ready() {
		if r.log.Records[effect.Slot.Subject()] != nil {
			effects = append(effects, effect)
		}
	}
	return r.queue(effects)
}

// beginPrefetch queues fetches for the parts listed in the heads of an incomplete round. A failed
// prefetch is retried once the log has grown.
func (r *Reader) beginPrefetch() bool {
	var effects []party.Effect
	for _, slot := range r.Machine.Prefetch() {
		if r.failedAt[slot] < len(r.log.Order) && !r.NoPrefetch {
			effects = append(effects, party.Effect{Op: party.Fetch, Slot: slot})
		}
	}
	r.prefetching = r.queue(effects)
	return r.prefetching
}

// beginVote queues the machine's vote, if it has a new one, and reports whether it did.
func (r *Reader) beginVote(overdue bool) bool {
	effect, due := r.Machine.Vote(overdue)
	return due && effect.Slot.Round > r.voted && r.queue([]party.Effect{effect})
}

// queue makes the given effects the reader's pending work. It returns false if there are none.
func (r *Reader) queue(effects []party.Effect) bool {
	if len(effects) == 0 {
		return false
	}
	r.sending = false
	r.next, r.stop = iter.Pull2(func(yield func(party.Effect, error) bool) {
		for _, effect := range effects {
			if !yield(effect, nil) {
				return
			}
		}
	})
	return true
}

// Settle votes to continue without the missing members, as package node does after its grace
// period. It reports whether a vote was possible. The vote takes effect when the reader reads it
// back from the log.
func (r *Reader) Settle() (bool, error) {
	r.Close()
	if !r.beginVote(true) {
		return false, nil
	}
	_, err := r.Step()
	r.Close()
	return true, err
}

// withFault runs effect, calling r.Fault before and after it.
func (r *Reader) withFault(op Op, subject string, effect func() error) error {
	if r.Fault == nil {
		return effect()
	}
	if err := r.Fault(Step{op, subject, false}); err != nil {
		return err
	}
	if err := effect(); err != nil {
		return err
	}
	return r.Fault(Step{op, subject, true})
}

func (r *Reader) perform(effect party.Effect) error {
	subject := effect.Slot.Subject()
	switch effect.Op {
	case party.Append:
		return r.withFault(Append, subject, func() error {
			err := r.log.Append(effect)
			if errors.Is(err, ErrTaken) {
				err = r.resolveConflict(effect, err)
			}
			if err == nil && effect.FirstWins {
				r.voted = effect.Slot.Round
			}
			return err
		})
	case party.Lookup:
		return r.withFault(Lookup, subject, func() error {
			r.Machine.Restore(effect.Slot, r.log.Records[subject])
			return nil
		})
	case party.Fetch:
		return r.withFault(Fetch, subject, func() error {
			event, err := r.log.Event(subject)
			if err == nil {
				err = r.Machine.Apply(event)
			}
			if err != nil && r.prefetching {
				r.failedAt[effect.Slot] = len(r.log.Order)
				return nil
			}
			return err
		})
	}
	return nil
}

// resolveConflict handles an append whose slot already holds a different record. It returns nil if
// that record is an acceptable substitute, a [party.Aborted] if it is this party's abort, and err
// otherwise. If the machine adopts the record, the next step restarts the round.
func (r *Reader) resolveConflict(effect party.Effect, err error) error {
	resolution := r.Machine.ResolveConflict(effect, r.log.Records[effect.Slot.Subject()])
	var aborted *party.Aborted
	if errors.Is(resolution, party.ErrAdopted) {
		r.Close()
		return nil
	}
	if resolution == nil || errors.As(resolution, &aborted) {
		return resolution
	}
	return err
}

// fold applies the next head. Untrusted and stale heads are counted and skipped. After any other
// error, the next call retries the same head.
func (r *Reader) fold() error {
	subject := r.log.Heads[r.read]
	err := r.withFault(Fold, subject, func() error {
		event, err := r.log.Event(subject)
		if err == nil {
			err = r.Machine.Apply(event)
		}
		if errors.Is(err, schema.ErrUntrusted) || errors.Is(err, party.ErrStale) {
			r.ignored++
			return nil
		}
		return err
	})
	if err == nil {
		r.read++
	}
	return err
}

// errStall indicates that the session is unfinished but no party can make progress.
var errStall = errors.New("the session stands still")

// stallError wraps errStall with m's current round and the members it is waiting for.
func stallError(m *party.Machine) error {
	return fmt.Errorf("%w in round %d (%s), waiting for %v", errStall, m.Number(), m.Name(), m.Waiting())
}
