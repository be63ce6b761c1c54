package party

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"riskprop/party/parallel"
	"riskprop/schema"
)

// incomingPart is a part that this party can read, listed by its sender's head.
type incomingPart struct {
	slot    schema.Slot
	ref     schema.Ref
	message int              // index in the plan
	body    *schema.PartBody // nil until the part has been read. With a collector its data are there
	count   int              // elements
	written bool             // a withheld part of this party is on the log
	err     error            // why the part is wrong; only in a round that is decided by votes
}

// expectParts notes the parts that a member's head lists for this party.
func (m *Machine) expectParts(member int) {
	for i, message := range m.plan.Messages {
		if message.From != member || !m.canRead(message) {
			continue
		}
		to := recipient(m.session.Roster, message.To)
		for part, ref := range m.heads.byMember[member].head.For(to) {
			slot := m.slot(member, to, schema.Part(part))
			m.unfetched[slot] = len(m.parts)
			m.heads.byMember[member].unread++
			m.parts = append(m.parts, incomingPart{slot: slot, ref: ref, message: i})
		}
	}
}

// Prefetch lists the parts that may be fetched and applied although the round still waits for heads
// or votes. There are none while this party's own head is due, unless the round can do without it.
// An error about such a part has no consequence: the part may be fetched again, and is due when the
// round is complete.
func (m *Machine) Prefetch() []schema.Slot {
	if m.Done() || !m.plan.Majority && (m.closed || m.MustSend()) {
		return nil
	}
	return m.unfetchedSlots()
}

// unfetchedSlots lists the parts that have not been read, in order, without those of absent
// members, and without those that nobody can have written yet.
func (m *Machine) unfetchedSlots() []schema.Slot {
	var slots []schema.Slot
	for _, p := range m.parts {
		message := &m.plan.Messages[p.message]
		if p.body == nil && p.err == nil && !m.absent.Has(message.From) && (m.closed || !message.Withheld) {
			slots = append(slots, p.slot)
		}
	}
	return slots
}

func (m *Machine) applyPart(event schema.Event) error {
	at, awaited := m.unfetched[event.Slot]
	if !awaited {
		return ErrStale
	}
	p := &m.parts[at]
	body, found := m.takeUnsealed(event)
	var err error
	if !found {
		if err := p.ref.Verify(event.Raw); err != nil {
			return err
		}
		body, err = m.openPart(event.Sender, event)
	}
	if err == nil {
		err = m.store(at, &body)
	}
	if err != nil {
		err = m.blame(m.plan.Messages[p.message], err)
		if !m.plan.Majority {
			return err
		}
		p.err = err // its sender leaves when the round is decided
	}
	delete(m.unfetched, event.Slot)
	m.heads.byMember[event.Sender].unread--
	if !m.closed || m.heads.unread().Without(m.absent) != 0 {
		return nil
	}
	trial := m.clone()
	if err := trial.nextRound(); err != nil {
		p.body = nil
		p.count = 0
		p.err = nil
		m.unfetched[event.Slot] = at
		m.heads.byMember[event.Sender].unread++
		return err
	}
	*m = *trial
	return nil
}

// unsealedPart is a part that is as its sender has signed it, and has been opened.
type unsealedPart struct {
	slot schema.Slot
	raw  []byte
	body schema.PartBody
}

// Unseal verifies and opens parts on all processors, which [Machine.Apply] otherwise does one at a
// time. Calling it changes no result. It uses only the slot and the record of each event, and
// forgets the parts of the call before.
func (m *Machine) Unseal(parts []schema.Event) {
	m.unsealed = make([]unsealedPart, len(parts))
	parallel.For(len(parts), func(i int) {
		event := parts[i]
		at, awaited := m.unfetched[event.Slot]
		if !awaited || m.parts[at].ref.Verify(event.Raw) != nil {
			return
		}
		if body, err := m.openPart(m.plan.Messages[m.parts[at].message].From, event); err == nil {
			m.unsealed[i] = unsealedPart{event.Slot, event.Raw, body}
		}
	})
}

// takeUnsealed returns the content of a part if Unseal has opened this very record.
func (m *Machine) takeUnsealed(event schema.Event) (schema.PartBody, bool) {
	for i, part := range m.unsealed {
		if part.slot == event.Slot && bytes.Equal(part.raw, event.Raw) {
			m.unsealed[i] = unsealedPart{}
			return part.body, true
		}
	}
	return schema.PartBody{}, false
}

// openPart unseals and decodes a part whose digest its sender has signed.
func (m *Machine) openPart(sender int, event schema.Event) (schema.PartBody, error) {
	if event.Slot.To != schema.All {
		return m.keys.Open(sender, event.Slot, m.heads.transcript, event.Raw)
	}
	return schema.Decode[schema.PartBody](event.Raw, schema.MaxRecord)
}

// store keeps the data of a part, or hands them to the collector.
func (m *Machine) store(at int, body *schema.PartBody) error {
	p := &m.parts[at]
	message := m.plan.Messages[p.message]
	count, err := body.Count(message.Width)
	if err != nil {
		return err
	}
	if m.collects() && !message.Whole {
		if last := int64(body.First) + int64(count); last > int64(message.Max) {
			return fmt.Errorf("%d elements, %d to %d are due", last, message.Min, message.Max)
		}
		if err := m.collector.Add(message, int(body.First), body.Data); err != nil {
			return err
		}
		body.Data = nil
	} else {
		body.Data = m.place(at, body.Data)
	}
	p.body, p.count = body, count
	return nil
}

// place moves the data of a part behind those of the part before, so that join finds the message in
// one piece and does not hold it twice. The first part brings the room for all, as far as it does
// not rest on another member's word. A part that comes out of order stays where it is.
func (m *Machine) place(at int, data []byte) []byte {
	p := &m.parts[at]
	if p.slot.Part == 0 {
		room := 0
		for ; at < len(m.parts) && m.parts[at].message == p.message; at++ {
			room += int(m.parts[at].ref.Size)
		}
		if message := m.plan.Messages[p.message]; message.From != m.self {
			room = min(room, message.Min*message.Width)
		}
		return append(make([]byte, 0, room), data...)
	}
	if before := m.parts[at-1].body; before != nil && cap(before.Data)-len(before.Data) >= len(data) {
		return append(before.Data[len(before.Data):], data...)
	}
	return data
}

// collects reports whether the round has a collector, which it makes if need be. An auditor has
// none.
func (m *Machine) collects() bool {
	if m.plan.Collect != nil && m.collector == nil && m.self >= 0 {
		m.collector = m.plan.Collect()
	}
	return m.collector != nil
}

// newInbox joins the parts of every message that this party can read, and verifies the messages. In
// a round that is decided by votes, a broadcast that is wrong makes its sender absent, with a
// reason.
func (m *Machine) newInbox(next *following) (Inbox, error) {
	members := m.session.Roster.Len()
	inbox := Inbox{Self: m.self, Transcript: m.heads.transcript,
		Broadcast: make([][]byte, members), Private: make([][]byte, members)}
	if m.collects() {
		inbox.Collected = m.collector
	}
	var differences []string
	for i, message := range m.plan.Messages {
		if !m.canRead(message) || next.absent.Has(message.From) {
			continue
		}
		data, err := m.verified(i, message)
		var one *schema.Disagreement
		switch {
		case err != nil && m.plan.Majority && message.To == Everybody && message.From != m.self:
			next.absent |= SetOf(message.From)
			next.reasons = append(next.reasons, err)
		case errors.As(err, &one) && message.From != m.self:
			differences = append(differences, one.Differences...) // of all members, not only the first
		case err != nil:
			return Inbox{}, err
		case message.To == Everybody:
			inbox.Broadcast[message.From] = data
		default:
			inbox.Private[message.From] = data
		}
	}
	if differences != nil {
		return Inbox{}, &schema.Disagreement{Differences: differences}
	}
	if m.plan.Majority && !m.isMajority(next.absent) {
		return Inbox{}, errTooFew(next.reasons)
	}
	for i := range members {
		if next.absent.Has(i) {
			inbox.Broadcast[i], inbox.Private[i] = nil, nil
		}
	}
	inbox.Absent = next.absent
	inbox.Lost = m.objections.split & m.heads.missing()
	inbox.Left = next.reasons
	return inbox, nil
}

// verified returns the elements of message i, or the error that its sender has made. Of a collected
// message it only counts them.
func (m *Machine) verified(i int, message Message) ([]byte, error) {
	for _, p := range m.parts {
		if p.message == i && p.err != nil {
			return nil, p.err
		}
	}
	if m.collects() && !message.Whole {
		_, err := m.count(i, message)
		return nil, err
	}
	data, err := m.join(i, message)
	if err != nil {
		return nil, err
	}
	if err := m.round.Verify(message, data); err != nil {
		return nil, m.blame(message, err)
	}
	return data, nil
}

// count returns the number of elements of message i. Its parts must follow one another, and have as
// many elements as planned.
func (m *Machine) count(i int, message Message) (total int, err error) {
	for _, p := range m.parts {
		if p.message != i {
			continue
		}
		if err := p.body.Follows(total); err != nil {
			return 0, m.blame(message, err)
		}
		total += p.count
	}
	if total < message.Min || total > message.Max {
		return 0, m.blame(message, fmt.Errorf("%d elements, %d to %d are due", total, message.Min, message.Max))
	}
	return total, nil
}

// join returns the elements of message i. Its parts share their memory from then on.
func (m *Machine) join(i int, message Message) ([]byte, error) {
	total, err := m.count(i, message)
	if err != nil {
		return nil, err
	}
	data := []byte{}
	for _, p := range m.parts {
		if p.message != i {
			continue
		}
		if p.slot.Part == 0 {
			data = slices.Grow(p.body.Data[:0], total*message.Width) // see place
		}
		at := len(data)
		data = append(data, p.body.Data...)
		p.body.Data = data[at:]
	}
	return slices.Clip(data), nil
}
