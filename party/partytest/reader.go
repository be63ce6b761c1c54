package partytest

import (
	"errors"
	"fmt"
	"iter"

	"riskprop/party"
	"riskprop/schema"
)

// Op is the kind of an operation of a reader.
type Op string

// The operations of a reader.
const (
	Fold   Op = "fold"   // apply the next head
	Fetch  Op = "fetch"  // apply a part of a complete round
	Append Op = "append" // write a part or a head
	Lookup Op = "look"   // restore a part that was written before a restart
)

// Step is an operation of a reader, before or after its effect.
type Step struct {
	Op      Op
	Subject string
	After   bool
}

// Reader is a party that does one operation in each call of Step, so that a test can interleave
// parties as finely as processes would be.
type Reader struct {
	Machine *party.Machine
	// Fault, if not nil, is called before and after every effect. Its error ends the step. An error
	// after the effect stands for an operation that had its effect, but was reported as failed.
	Fault func(Step) error
	// NoPrefetch is set if the reader does not fetch parts of a round that is not complete. So it
	// does not vote either, if there are any.
	NoPrefetch bool

	log         *Log
	read        int           // number of heads that were applied
	visible     int           // number of heads that have been delivered; -1: all
	withheld    *party.Effect // a part to fetch that its sender has not written yet
	next        func() (party.Effect, error, bool)
	stop        func()
	sending     bool                // the current effects write this party's messages and its head
	prefetching bool                // the current effects fetch parts of an incomplete round, and may fail
	refused     map[schema.Slot]int // parts that could not be prefetched, with the number of records at that time
	sent        int                 // one more than the last round in which this reader has sent its head
	voted       int                 // number of the last vote
	ignored     int
	err         error // of the last step
}

// NewReader returns a reader that is at the beginning of the log.
func NewReader(log *Log, m *party.Machine) *Reader {
	r := &Reader{Machine: m, log: log, visible: -1, refused: make(map[schema.Slot]int)}
	if _, cheats := m.Round().(*cheat); log.Started != nil && !cheats {
		log.Started(r)
	}
	return r
}

// Err returns the error of the last step.
func (r *Reader) Err() error { return r.err }

// Noise returns the number of heads that were ignored.
func (r *Reader) Noise() int { return r.ignored }

// Close drops the effects that the reader has not performed yet, as a crash would.
func (r *Reader) Close() {
	if r.stop != nil {
		r.stop()
		r.next = nil
		r.stop = nil
		r.prefetching = false
		r.withheld = nil
	}
}

// Step does one operation, and reports whether there was one to do.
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

// begin decides what to do next: fetch the parts of a complete round, else apply the next head,
// else send this party's messages, else prefetch, else vote. It returns false if there is nothing
// to do.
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

// beginFetch begins to fetch the parts of a round that was decided by votes, as far as they are
// there.
func (r *Reader) beginFetch() bool {
	var effects []party.Effect
	for effect := range r.Machine.Ready() {
		if r.log.Records[effect.Slot.Subject()] != nil {
			effects = append(effects, effect)
		}
	}
	return r.perhaps(effects)
}

// beginPrefetch begins to fetch the parts that heads of an incomplete round list. A part that was
// not there is tried again when the log has grown.
func (r *Reader) beginPrefetch() bool {
	var effects []party.Effect
	for _, slot := range r.Machine.Prefetch() {
		if r.refused[slot] < len(r.log.Order) && !r.NoPrefetch {
			effects = append(effects, party.Effect{Op: party.Fetch, Slot: slot})
		}
	}
	r.prefetching = r.perhaps(effects)
	return r.prefetching
}

// beginVote begins to vote, if that is due.
func (r *Reader) beginVote(overdue bool) bool {
	effect, due := r.Machine.Vote(overdue)
	return due && effect.Slot.Round > r.voted && r.perhaps([]party.Effect{effect})
}

// perhaps begins to perform some effects, and reports whether there are any.
func (r *Reader) perhaps(effects []party.Effect) bool {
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

// Settle votes to go on without the members that are missing, as package node does after its grace.
// It reports whether that was possible. The vote counts when the reader applies it.
func (r *Reader) Settle() (bool, error) {
	r.Close()
	if !r.beginVote(true) {
		return false, nil
	}
	_, err := r.Step()
	r.Close()
	return true, err
}

// around calls Fault before and after an effect.
func (r *Reader) around(op Op, subject string, effect func() error) error {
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
		return r.around(Append, subject, func() error {
			err := r.log.Append(effect)
			if errors.Is(err, ErrTaken) {
				err = r.conflict(effect, err)
			}
			if err == nil && effect.FirstWins {
				r.voted = effect.Slot.Round
			}
			return err
		})
	case party.Lookup:
		return r.around(Lookup, subject, func() error {
			r.Machine.Restore(effect.Slot, r.log.Records[subject])
			return nil
		})
	case party.Fetch:
		return r.around(Fetch, subject, func() error {
			event, err := r.log.Event(subject)
			if err == nil {
				err = r.Machine.Apply(event)
			}
			if err != nil && r.prefetching {
				r.refused[effect.Slot] = len(r.log.Order)
				return nil
			}
			return err
		})
	}
	return nil
}

// conflict returns the error for a slot of this party that holds another record: nil if that record
// serves as well, this party's abort, or err. If the machine has adopted the record, the next step
// begins the round again.
func (r *Reader) conflict(effect party.Effect, err error) error {
	judged := r.Machine.ResolveConflict(effect, r.log.Records[effect.Slot.Subject()])
	var aborted *party.Aborted
	if errors.Is(judged, party.ErrAdopted) {
		r.Close()
		return nil
	}
	if judged == nil || errors.As(judged, &aborted) {
		return judged
	}
	return err
}

// fold applies the next head, and counts those that it ignores. A head that fails stays the next one.
func (r *Reader) fold() error {
	subject := r.log.Heads[r.read]
	err := r.around(Fold, subject, func() error {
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

// errStall is wrapped when no party has anything to do and not all are done.
var errStall = errors.New("the session stands still")

// errStalled returns the error for a machine that waits in vain.
func errStalled(m *party.Machine) error {
	return fmt.Errorf("%w in round %d (%s), waiting for %v", errStall, m.Number(), m.Name(), m.Waiting())
}
