package party

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"

	"riskprop/schema"
)

// roundHeads are the heads and votes of one round, and the transcript that they sign.
type roundHeads struct {
	transcript [32]byte     // over the rounds before
	byMember   []signedHead // without head for a member whose head is missing
	votes      []vote       // by member
}

// signedHead is a head and the digest of its record. While it is missing, there may be pages.
type signedHead struct {
	head   *schema.Head // with the parts that its pages list; nil if it is missing
	digest [32]byte
	unread int // number of the parts for this party that it has not read
	pages
}

// pages are the pages before a head that is missing.
type pages struct {
	count  int
	last   [32]byte    // digest of the record of the last one
	joined schema.Head // the parts that they list
}

// vote is what counts of a member's votes in a round.
type vote struct {
	count  int // number of votes so far
	absent Set // of the latest one
}

// add takes the next page, or the head, which completes the list.
func (s *signedHead) add(event schema.Event) {
	joined, digest := s.followedBy(event.Head), sha256.Sum256(event.Raw)
	if event.Head.Kind == schema.Page {
		s.pages = pages{s.count + 1, digest, joined}
		return
	}
	*s = signedHead{head: &joined, digest: digest}
}

// followedBy returns the next page or the head, with the whole list up to its end.
func (p *pages) followedBy(head *schema.Head) schema.Head {
	joined := *head
	joined.First = 0
	joined.Parts = append(p.joined.Parts, head.Parts...)
	return joined
}

// missing returns the members whose head is not there.
func (r *roundHeads) missing() Set {
	var set Set
	for i := range r.byMember {
		if r.byMember[i].head == nil {
			set |= SetOf(i)
		}
	}
	return set
}

// unread returns the members that have a part for this party which it has not read.
func (r *roundHeads) unread() Set {
	var set Set
	for i := range r.byMember {
		if r.byMember[i].unread > 0 {
			set |= SetOf(i)
		}
	}
	return set
}

// transcriptAfter returns the transcript after the round. An absent member's head has the digest 0.
func (r *roundHeads) transcriptAfter(number int, absent Set) [32]byte {
	digests := make([][32]byte, len(r.byMember))
	for i := range r.byMember {
		if !absent.Has(i) {
			digests[i] = r.byMember[i].digest
		}
	}
	return schema.NextTranscript(r.transcript, number, digests)
}

func (r *roundHeads) clone() roundHeads {
	copied := *r
	copied.byMember, copied.votes = slices.Clone(r.byMember), slices.Clone(r.votes)
	return copied
}

// applyHead folds a head. If the session can go on without some members, a head that makes no
// sense, and an abort, concern their sender alone.
func (m *Machine) applyHead(event schema.Event) error {
	if !m.Speaks(event.Head) { // its contents mean nothing in this session
		event.Head = &schema.Head{Protocol: cmp.Or(event.Head.Protocol, schema.Protocol)}
	}
	abort := event.Head.Abort != nil && event.Slot.Round <= m.number+m.numbers()
	switch {
	case m.left.Has(event.Sender), !abort && m.isOld(event.Slot, event.Sender):
		return ErrStale
	case abort && !m.plan.Majority:
		return newAborted(event)
	case m.closed:
		panic("party: the parts of a complete round must be applied before the next head")
	case abort:
		return m.leave(event.Sender, newAborted(event))
	}
	if err := m.checkHead(event); err != nil {
		if m.plan.Majority && event.Sender != m.self {
			return m.leave(event.Sender, err)
		}
		return err
	}
	if event.Head.Kind == schema.Vote {
		vote := &m.heads.votes[event.Sender]
		vote.count++
		vote.absent = m.setOf(event.Head.Absent)
		return m.proceed()
	}
	m.heads.byMember[event.Sender].add(event)
	if event.Head.Kind == schema.Page {
		return nil
	}
	m.expectParts(event.Sender)
	if event.Sender == m.self {
		m.release()
	}
	return m.proceed()
}

// release drops what this party needed to compute its messages, unless it may compute them again.
func (m *Machine) release() {
	if releaser, ok := m.round.(Releaser); ok {
		m.round = releaser.Release()
	}
	if !slices.ContainsFunc(m.plan.Messages, func(message Message) bool { return message.Withheld }) {
		m.restored = nil
	}
}

// Speaks reports whether a head is of the session's protocol.
func (m *Machine) Speaks(head *schema.Head) bool {
	return cmp.Or(head.Protocol, schema.Protocol) == m.protocol
}

// signHead returns the record of a head of this party.
func (m *Machine) signHead(slot schema.Slot, head schema.Head) []byte {
	head.Protocol = m.protocol
	return schema.SignHead(slot, head, m.sign)
}

// isOld reports whether a slot comes before the next one that is due from a member.
func (m *Machine) isOld(slot schema.Slot, member int) bool {
	due := m.due(member)
	return slot.Round < due || slot.Round == due && slot.Page > 0 && slot.Page <= m.heads.byMember[member].count
}

// checkHead returns the error for a head, a page or a vote that makes no sense.
func (m *Machine) checkHead(event schema.Event) error {
	vote, pages := event.Head.Kind == schema.Vote, m.heads.byMember[event.Sender].pages
	switch round := event.Slot.Round; {
	case !m.Speaks(event.Head):
		return m.errOtherProtocol(event)
	case round > m.number && (!vote || !m.plan.Majority || round != m.due(event.Sender)):
		return m.errOutOfOrder(event, fmt.Sprintf("round %d is not complete", m.number))
	case event.Head.Transcript != m.heads.transcript:
		return m.errOtherTranscript(event)
	case vote:
		return m.checkVote(event)
	case event.Slot.Page > pages.count+1 || event.Head.Before != pages.last:
		return m.errOutOfOrder(event, "the page before it is missing")
	}
	private, err := false, event.Head.Follows(&pages.joined)
	if err == nil {
		private, err = m.checkRefs(event.Sender, pages.followedBy(event.Head))
	}
	if err != nil {
		return m.blameHead(event, private, err)
	}
	return nil
}

// checkRefs compares the parts that a member has listed with the plan: every planned message must
// be there with its size, and no other. After a page, some can still be missing. With an error it
// reports whether the message concerned is for this party alone, so that the others may not see
// what is wrong.
func (m *Machine) checkRefs(sender int, head schema.Head) (private bool, err error) {
	planned := 0
	for _, message := range m.plan.Messages {
		if message.From != sender {
			continue
		}
		to := recipient(m.session.Roster, message.To)
		parts := len(head.For(to))
		low, high := schema.Parts(message.Min, message.Width), schema.Parts(message.Max, message.Width)
		if parts < low && head.Kind != schema.Page || parts > high {
			private = message.To != Everybody && message.To == m.self
			return private, fmt.Errorf("%d parts for %s, %d to %d are due", parts, to, low, high)
		}
		planned += parts
	}
	if planned != len(head.Parts) {
		return false, fmt.Errorf("%d parts for recipients that are not due any", len(head.Parts)-planned)
	}
	return false, nil
}
