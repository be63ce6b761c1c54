package party

import (
	"slices"

	"riskprop/schema"
)

// proceed closes the round if possible, and then tries to start the next one. An ordinary round
// closes when all awaited heads have arrived. A round decided by votes closes when a majority
// agrees on which members to omit.
func (m *Machine) proceed() error {
	if m.Done() {
		return nil
	}
	absent := m.heads.missing()
	closed := absent.Without(m.gone()) == 0
	if m.plan.Majority {
		if !m.hasMajorityWithout(m.left) {
			return errTooFew(m.reasons)
		}
		absent, closed = m.decision()
	}
	if !closed {
		return nil
	}
	m.absent, m.closed = absent, true
	m.objections.decided = m.plan.Majority
	return m.nextRound()
}

// nextRound advances from a closed round to the next one. It does nothing until this party has read
// all parts addressed to it, other than those of absent members.
func (m *Machine) nextRound() error {
	if m.heads.unread().Without(m.absent) != 0 {
		return nil
	}
	next := m.transitionWithout(m.absent)
	if next.err != nil {
		return next.err
	}
	m.advance(next)
	return m.proceed()
}

// transition is the result of completing a round: the next round, or an error.
type transition struct {
	omitted    Set // members the caller asked to omit (cache key)
	numReasons int // length of Machine.reasons when the transition was computed (cache key)
	absent     Set // members in omitted, plus the senders of invalid broadcasts
	reasons    []error
	keys       SessionKeys
	round      Round
	err        error
}

// transitionWithout computes the result of completing the round without the members in absent. It
// caches the last result because the computation can be expensive.
func (m *Machine) transitionWithout(absent Set) *transition {
	if next := m.next; next != nil && next.omitted == absent && next.numReasons == len(m.reasons) {
		return next
	}
	next := &transition{omitted: absent, numReasons: len(m.reasons), absent: absent, reasons: slices.Clip(m.reasons)}
	m.next = next
	inbox, err := m.newInbox(next)
	if err != nil {
		next.err = err
		return next
	}
	next.keys = m.nextKeys(inbox)
	if next.round, err = m.round.Next(inbox); err != nil {
		next.err = m.roundError(err)
	}
	return next
}

// advance applies the transition to m and starts next.round.
func (m *Machine) advance(next *transition) {
	transcript := m.heads.transcriptAfter(m.number, next.absent)
	m.excluded = next.absent
	// Members that sent an invalid broadcast leave for good.
	m.left |= next.absent.Without(next.omitted)
	m.reasons = next.reasons
	m.keys = next.keys
	if m.plan.hybrid && !m.isAuditor() {
		// A log can accept this machine's secrets, and yet show an earlier head of the party.
		m.resumed = !m.computed.noneRestored || !slices.Equal(m.computed.refs, m.heads.byMember[m.self].head.Parts)
	}
	m.number += m.roundSpan()
	m.enter(next.round, transcript)
}

// enter starts the given round and resets the per-round state. The transcript argument is the hash
// chain over all earlier rounds.
func (m *Machine) enter(round Round, transcript [32]byte) {
	members := m.session.Roster.Len()
	m.current = current{round: round, plan: round.Plan(), unfetched: make(map[schema.Slot]int)}
	m.heads = roundHeads{transcript: transcript, byMember: make([]signedHead, members), votes: make([]vote, members)}
}
