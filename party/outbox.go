package party

import (
	"errors"
	"fmt"
	"iter"
	"slices"

	"riskprop/crypto/seal"
	"riskprop/schema"
)

// Op is the kind of an effect.
type Op int

// The kinds of effects.
const (
	Append Op = iota // write Data to Slot
	Fetch            // read Slot, and apply what it holds
	Lookup           // read Slot, and if it holds anything, hand it to Restore
	Finish           // the session has ended with a result
)

// Effect is something that the caller of the machine has to do.
type Effect struct {
	Op   Op
	Slot schema.Slot
	Data []byte
	// FirstWins is set for a record whose content does not follow from the log: a vote, an abort,
	// or new random data. If the slot holds another record of this party, from before a restart or
	// from a second copy of the party, that one counts, and there is no conflict.
	FirstWins bool
	// Withheld is set for the fetch of a part that its sender writes only when all heads are there.
	// It may come at any time. Until then it is skipped, and Ready yields it again.
	Withheld bool
}

// ErrAdopted is returned by ResolveConflict if the machine has taken over what the log holds. What
// it has yielded since the last call of Ready is out of date: call Ready again.
var ErrAdopted = errors.New("another instance of this party wrote the record first")

// Ready yields the effects that are due. If no head of the round is awaited any more, these are the
// withheld parts of this party, and then the parts to fetch. Otherwise they are this party's other
// parts and its head, in this order, unless the head is on the log. Called again, it yields the
// same.
//
// The party's messages are computed while they are yielded, which is where the heavy arithmetic
// takes place. The caller must not apply events to the machine while it is handed effects of kind
// Append.
//
// Effects of kind Lookup come first. They find what the party wrote before a restart, so that it
// need not be computed again. A caller that knows that there is nothing may skip them.
func (m *Machine) Ready() iter.Seq2[Effect, error] {
	return func(yield func(Effect, error) bool) {
		switch {
		case m.Done():
			yield(Effect{Op: Finish}, nil)
		case m.HeadsComplete():
			if !m.sendWithheld(yield) {
				return
			}
			for _, slot := range m.unfetchedSlots() {
				withheld := m.plan.Messages[m.parts[m.unfetched[slot]].message].Withheld
				if !yield(Effect{Op: Fetch, Slot: slot, Withheld: withheld}, nil) {
					return
				}
			}
		case m.MustSend():
			w := m.newWriter(yield)
			if !w.lookup(false) {
				return
			}
			if err := w.send(); err != nil {
				yield(Effect{}, &RoundError{m.number, m.plan.Name, err})
			}
		}
	}
}

// Position returns the round that the heads on the log lead to, and the transcript before it. If
// the heads of the current round are complete, that is the next round. It is meant for sessions
// whose rounds all need all members.
func (m *Machine) Position() (round int, transcript [32]byte) {
	if m.closed {
		return m.number + 1, m.heads.transcriptAfter(m.number, 0)
	}
	return m.number, m.heads.transcript
}

// Abort returns the effect that ends the session with this party's abort. The culprit may be empty.
// It returns false for an auditor, and after the end of the session.
//
// The abort takes the slot of this party's head in the current round, or the next one if that is
// taken. In a round that is decided by votes it has the last number, which no vote can have.
func (m *Machine) Abort(culprit, reason string) (Effect, bool) { return m.abort(culprit, reason, "") }

func (m *Machine) abort(culprit, reason, code string) (Effect, bool) {
	if m.self < 0 || m.Done() {
		return Effect{}, false
	}
	slot := m.slot(m.self, schema.All, schema.HeadPart)
	if m.plan.Majority {
		slot.Round += m.numbers() - 1
	} else if m.hasSent() {
		slot.Round++
	}
	abort := &schema.Abort{Culprit: culprit, Reason: schema.Printable(reason), Code: code}
	head := schema.Head{Transcript: m.heads.transcript, Abort: abort, Software: schema.Version(m.Software)}
	return Effect{Op: Append, Slot: slot, Data: m.signHead(slot, head), FirstWins: true}, true
}

// AbortFor returns the abort that is due after an error of Apply or Ready. It returns false after
// another member's abort, and if only this party's input is wrong. Of a [Refusal] the others learn
// the reason and nothing else.
func (m *Machine) AbortFor(err error) (Effect, bool) {
	var aborted *Aborted
	if err == nil || errors.As(err, &aborted) || errors.Is(err, ErrInput) {
		return Effect{}, false
	}
	reason := err.Error()
	var refusal *Refusal
	if errors.As(err, &refusal) {
		reason = refusal.Reason
	}
	code := string(VerdictOf(err))
	if errors.Is(err, ErrDeadline) {
		code = schema.AbortDeadline
	}
	return m.abort(Culprit(err), reason, code)
}

// ResolveConflict returns the error for an effect whose slot already holds another record. That is
// nil if the record serves as well; [ErrAdopted] if it is a part that counts in place of the
// effect's; an
// [Aborted] if it is this party's abort; [ErrInput] if it is another head or part of this party;
// and an error that wraps schema.ErrUntrusted if somebody else wrote it.
func (m *Machine) ResolveConflict(effect Effect, record []byte) error {
	event, err := schema.Open(effect.Slot.Subject(), record, m.session.Roster)
	switch {
	case err != nil:
		return err
	case effect.FirstWins && event.Head == nil && m.Restore(effect.Slot, record):
		return ErrAdopted
	case effect.FirstWins && event.Head != nil:
		return nil
	case event.Head != nil && event.Head.Abort != nil:
		return newAborted(event)
	case event.Head != nil && schema.SameHead(effect.Data, record):
		return nil // written by another version of this party's program
	}
	return ErrInput
}

// VerifyOwn computes again what this party sent in the current round, if its head is there, and
// returns
// [ErrInput] if the result differs. It is meant for the first round after a restart, where a
// changed input would otherwise show only when all heads are there. Later rounds follow from the
// log. It calls lookup for the parts that it cannot compute. That performs an effect of kind
// [Lookup].
func (m *Machine) VerifyOwn(lookup func(schema.Slot) error) error {
	if m.self < 0 || m.Done() || !m.hasHead(m.self) {
		return nil
	}
	var failure error
	w := m.newWriter(func(effect Effect, _ error) bool {
		if effect.Op == Lookup {
			failure = lookup(effect.Slot)
		}
		return failure == nil
	})
	if !w.lookup(true) {
		return failure
	}
	if err := w.send(); err != nil {
		return err
	}
	if !slices.Equal(w.refs, m.heads.byMember[m.self].head.Parts) {
		return fmt.Errorf("%w: its records in round %d (%s) do not match its current input: "+
			"restore the original files, or start a new session",
			ErrInput, m.number, m.plan.Name)
	}
	return nil
}

// Restore takes back a part that this party wrote before a restart, from the record that the log
// holds. The parts of a message are restored in order. It reports whether the record is such a
// part. Any other record is ignored here: writing to its slot will fail. Of a withheld part,
// Restore only notes that it need not be written.
func (m *Machine) Restore(slot schema.Slot, record []byte) bool {
	if at, listed := m.unfetched[slot]; listed && m.plan.Messages[m.parts[at].message].Withheld {
		m.parts[at].written = m.parts[at].ref.Verify(record) == nil
		return m.parts[at].written
	}
	to, member := m.session.Roster.Index(slot.To)
	if m.self < 0 || !member || slot != m.slot(m.self, slot.To, slot.Part) {
		return false
	}
	body, err := m.keys.Open(to, slot, m.heads.transcript, record)
	if err != nil || body.Mark != m.mark(slot, body.Data) {
		return false
	}
	for _, message := range m.plan.Messages {
		if message.From != m.self || message.To != to {
			continue
		}
		data := m.restored[to]
		if data == nil {
			data = make([]byte, 0, message.Min*message.Width)
		}
		data, err := schema.Join(data, body, message.Width)
		if err != nil || len(data) > message.Max*message.Width {
			return false
		}
		if m.restored == nil {
			m.restored = make(map[int][]byte)
		}
		m.restored[to] = data
		return true
	}
	return false
}

// mark returns the tag by which this party recognises a sealed part as its own. Only the party
// itself can compute it, while the recipient could have sealed the part as well.
func (m *Machine) mark(slot schema.Slot, data []byte) [16]byte {
	key := seal.Derive(m.keys.root[:], "riskprop/v1 mark", m.heads.transcript[:])
	return seal.Tag(key, []byte(slot.Subject()), data)
}
