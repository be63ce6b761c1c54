package party

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"riskprop/party/parallel"
	"riskprop/schema"
)

// writer turns the output of Round.Send into log records: parts, pages and the head.
type writer struct {
	machine *Machine
	yield   func(Effect, error) bool
	pending []pendingMessage // unfinished messages, by recipient; the last entry is the broadcast
	batch   []outgoingPart   // parts waiting to be sealed by flush
	refs    []schema.Ref     // sizes and digests of the parts flushed so far

	withheld []Effect // parts to write once all heads are on the log
}

// maxBatch is the largest number of parts that are sealed at once.
const maxBatch = 8

// outgoingPart is a part before it is sealed.
type outgoingPart struct {
	message Message
	slot    schema.Slot
	body    schema.PartBody
}

// pendingMessage tracks an outgoing message and buffers trailing data that does not yet fill a
// part.
type pendingMessage struct {
	data     []byte
	elements int // number of elements already assigned to parts
	parts    int
}

// computedParts caches the output of writer.send so that withheld parts need not be recomputed.
type computedParts struct {
	refs         []schema.Ref // refs of all parts, in the order the head lists them
	withheld     []Effect
	noneRestored bool // no part was restored from the log
}

func (m *Machine) newWriter(yield func(Effect, error) bool) *writer {
	return &writer{machine: m, yield: yield, pending: make([]pendingMessage, m.session.Roster.Len()+1)}
}

// firstWins reports whether a copy of the given part already on the log takes precedence over a
// newly computed one.
func (m Message) firstWins(part int) bool { return m.Fresh || (m.Pinned && part == 0) }

// lookup yields Lookup effects for sealed parts this party may already have written. The caller
// handles each effect by calling Restore. If a part cannot be restored, lookup skips the rest of
// that message. It returns false if the caller stops iterating.
//
// Broadcasts are not looked up: without a head, nothing proves who wrote them. If onlyFirstWins is
// set, lookup covers only parts that cannot be recomputed.
func (w *writer) lookup(onlyFirstWins bool) bool {
	m := w.machine
	for _, message := range m.plan.Messages {
		if message.From != m.self || message.To == Everybody {
			continue
		}
		to := recipient(m.session.Roster, message.To)
		for part := range schema.Parts(message.Max, message.Width) {
			if onlyFirstWins && !message.firstWins(part) {
				break
			}
			before := len(m.restored[message.To])
			slot := m.slot(m.self, to, schema.Part(part))
			if !w.yield(Effect{Op: Lookup, Slot: slot, FirstWins: message.firstWins(part)}, nil) {
				return false
			}
			if len(m.restored[message.To]) == before {
				break
			}
		}
	}
	return true
}

// send computes this party's messages and yields their parts (except withheld ones), then any
// pages, then the head. It returns nil if the caller stops iterating.
func (w *writer) send() error {
	m := w.machine
	for chunk, err := range m.round.Send(m.secrets()) {
		if err != nil {
			return err
		}
		if !w.add(w.message(chunk.To), chunk.Data) {
			return nil
		}
	}
	for _, message := range m.plan.Messages {
		if message.From == m.self && !w.end(message) {
			return nil
		}
	}
	slices.SortStableFunc(w.refs, func(a, b schema.Ref) int { return strings.Compare(a.To, b.To) })
	m.computed = computedParts{refs: w.refs, withheld: w.withheld, noneRestored: len(m.restored) == 0}
	w.sign()
	return nil
}

// sign yields the signed head, preceded by pages if the part list does not fit in the head.
func (w *writer) sign() {
	m := w.machine
	slot := m.slot(m.self, schema.All, schema.HeadPart)
	head := schema.Head{Transcript: m.heads.transcript, Kind: schema.Page}
	for at := 0; ; at += m.PerPage {
		slot.Page++
		if len(w.refs)-at <= m.PerPage {
			slot.Page = 0
			head.Kind = schema.Regular
			head.Software = schema.SanitizeSoftware(m.Software)
		}
		before := schema.Head{Parts: w.refs[:at]}
		head.Parts = w.refs[at:min(at+m.PerPage, len(w.refs))]
		if at > 0 {
			head.First = uint32(len(before.For(head.Parts[0].To)))
		}
		record := m.signHead(slot, head)
		if !w.yield(Effect{Op: Append, Slot: slot, Data: record}, nil) || slot.Page == 0 {
			return
		}
		head.Before = sha256.Sum256(record)
	}
}

// message returns the plan's entry for this party's message to a recipient.
func (w *writer) message(to int) Message {
	for _, message := range w.machine.plan.Messages {
		if message.From == w.machine.self && message.To == to {
			return message
		}
	}
	panic(fmt.Sprintf("party: round %s sends to recipient %d, which it did not plan", w.machine.plan.Name, to))
}

func (w *writer) pendingTo(to int) *pendingMessage {
	if to == Everybody {
		return &w.pending[len(w.pending)-1]
	}
	return &w.pending[to]
}

// add appends data to message and queues each full part. It copies the remainder so that data can
// be freed. It returns false if the caller stops iterating.
func (w *writer) add(message Message, data []byte) bool {
	pending := w.pendingTo(message.To)
	full := schema.PerPart(message.Width) * message.Width
	for len(pending.data)+len(data) >= full {
		taken := full - len(pending.data)
		part := data[:taken]
		if taken < full {
			part = append(pending.data, part...)
		}
		data, pending.data = data[taken:], nil
		if !w.writePart(message, part) {
			return false
		}
	}
	pending.data = append(pending.data, data...)
	return true
}

// end flushes the remaining parts of message. It returns false if the caller stops iterating.
func (w *writer) end(message Message) bool {
	pending := w.pendingTo(message.To)
	rest := pending.data
	pending.data = nil
	if len(rest) > 0 && !w.writePart(message, rest) {
		return false
	}
	if !w.flush() {
		return false
	}
	if pending.elements < message.Min || pending.elements > message.Max {
		panic(fmt.Sprintf("party: round %s sends %d elements, %d to %d were planned",
			w.machine.plan.Name, pending.elements, message.Min, message.Max))
	}
	return true
}

// writePart adds a part to the batch and flushes the batch when it is full. Batches start small to
// keep the delay low: the batch size is one sixteenth of the number of parts already flushed,
// clamped between 1 and maxBatch. writePart returns false if the caller stops iterating.
func (w *writer) writePart(message Message, data []byte) bool {
	pending := w.pendingTo(message.To)
	to := recipient(w.machine.session.Roster, message.To)
	w.batch = append(w.batch, outgoingPart{
		message: message,
		slot:    w.machine.slot(w.machine.self, to, schema.Part(pending.parts)),
		body:    schema.PartBody{First: uint32(pending.elements), Width: uint32(message.Width), Data: data},
	})
	pending.elements += len(data) / message.Width
	pending.parts++
	return len(w.batch) < min(len(w.refs)/16, maxBatch) || w.flush()
}

// flush encodes and seals the batched parts in parallel and yields an Append effect for each. Parts
// of a Withheld message are saved in w.withheld, and are yielded only if the round is closed. It
// returns false if the caller stops iterating.
func (w *writer) flush() bool {
	m, batch := w.machine, w.batch
	records, refs := make([][]byte, len(batch)), make([]schema.Ref, len(batch))
	parallel.For(len(batch), func(i int) {
		records[i] = m.sealPart(batch[i])
		refs[i] = schema.NewRef(batch[i].slot.To, records[i])
	})
	w.batch = nil
	w.refs = append(w.refs, refs...)
	for i, p := range batch {
		effect := Effect{Op: Append, Slot: p.slot, Data: records[i], FirstWins: p.message.firstWins(int(p.slot.Part))}
		if p.message.Withheld {
			w.withheld = append(w.withheld, effect)
		}
		if (!p.message.Withheld || m.closed) && !w.yield(effect, nil) {
			return false
		}
	}
	return true
}

// sealPart encodes p as a log record, sealing it unless it is a broadcast.
func (m *Machine) sealPart(p outgoingPart) []byte {
	if p.message.To == Everybody {
		if m.binds(p.message) {
			p.body.Mark = publicMark(p.slot)
		}
		return schema.Encode(p.body)
	}
	p.body.Mark = m.mark(p.slot, p.body.Data)
	return m.keys.pairs[p.message.To].Seal(schema.Encode(p.body), []byte(p.slot.Subject()), m.heads.transcript[:])
}

// binds reports whether the parts of message must carry their [publicMark].
func (m *Machine) binds(message Message) bool {
	return message.Withheld && schema.ProtocolFeatures(m.protocol).BoundParts
}

// publicMark returns the mark that binds a withheld part to its subject, which names the sender.
// Without it, a member could sign the digest in another's head, and later publish a copy of that
// member's part.
func publicMark(slot schema.Slot) [16]byte {
	digest := schema.Digest("riskprop/v1 withheld part", []byte(slot.Subject()))
	return [16]byte(digest[:16])
}

// sendWithheld yields the parts that this party held back until the round's heads were complete,
// unless they are all on the log already. It returns false if the caller stops iterating or an
// error was yielded.
func (m *Machine) sendWithheld(yield func(Effect, error) bool) bool {
	anyUnwritten := false
	for i := range m.parts {
		p := &m.parts[i]
		if message := m.plan.Messages[p.message]; !message.Withheld || message.From != m.self || p.body != nil {
			continue
		}
		if !p.written && !yield(Effect{Op: Lookup, Slot: p.slot}, nil) {
			return false
		}
		anyUnwritten = anyUnwritten || !p.written
	}
	if !anyUnwritten {
		return true
	}
	if !slices.Equal(m.computed.refs, m.heads.byMember[m.self].head.Parts) {
		return m.recomputeWithheld(yield)
	}
	for _, effect := range m.computed.withheld {
		if !yield(effect, nil) {
			return false
		}
	}
	return true
}

// recomputeWithheld recomputes and yields the withheld parts when they are not cached, because the
// head was written before a restart or by another instance of the party.
func (m *Machine) recomputeWithheld(yield func(Effect, error) bool) bool {
	w := m.newWriter(yield)
	for chunk, err := range m.round.Send(m.secrets()) {
		if err != nil {
			yield(Effect{}, &RoundError{m.number, m.plan.Name, err})
			return false
		}
		message := w.message(chunk.To)
		if !message.Withheld {
			continue
		}
		if !w.add(message, chunk.Data) {
			return false
		}
		pending := w.pendingTo(chunk.To)
		if pending.elements*message.Width+len(pending.data) == message.Max*message.Width {
			return w.end(message) // the other messages need not be computed
		}
	}
	for _, message := range m.plan.Messages {
		if message.From == m.self && message.Withheld && !w.end(message) {
			return false
		}
	}
	return true
}

// withholding returns the senders of Withheld messages that this party has not fully read. The set
// is empty until the round is closed.
func (m *Machine) withholding() Set {
	var set Set
	for _, p := range m.parts {
		if message := m.plan.Messages[p.message]; m.closed && message.Withheld && p.body == nil {
			set |= SetOf(message.From)
		}
	}
	return set
}
