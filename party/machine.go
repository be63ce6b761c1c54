package party

import (
	"cmp"
	"crypto/ed25519"
	"errors"
	"fmt"
	"maps"
	"slices"

	"riskprop/schema"
)

// Session identifies what a machine takes part in.
type Session struct {
	Proto  string // schema.Keygen or schema.Propagate
	ID     string
	Roster *schema.Roster
}

// HeadSlot returns the slot of a member's head in a round. It is exported for riskprop's own
// commands.
func (s Session) HeadSlot(round int, member string) schema.Slot {
	return schema.Slot{Session: s.ID, Proto: s.Proto, Round: round, To: schema.All, From: member, Part: schema.HeadPart}
}

// Machine folds the log of one session. It is not safe for concurrent use.
type Machine struct {
	// Software is the version of this party's program. It stands in its heads, and has no other
	// effect.
	Software string
	// PerPage is the number of parts that a page of this party lists: schema.PerPage, except in
	// tests.
	PerPage int

	session  Session
	protocol uint8              // of every head that counts; never 0
	self     int                // index in the roster, or -1 for an auditor
	sign     ed25519.PrivateKey // nil for an auditor, and in a replay
	keys     SessionKeys        // zero for an auditor

	number int // of the current round
	current

	// Nobody waits for excluded members, nor for those that have left.
	excluded Set     // the last round was completed without them, but they can take part again
	left     Set     // they aborted or broke the protocol, and the session could go on without them
	reasons  []error // why these have left, in the order of the log
}

// current is the state that begins anew with each round.
type current struct {
	round   Round
	plan    Plan // of round
	heads   roundHeads
	skipped bool // the round before was skipped, so this party must not send in this one; see Skip

	objections objections // see Hold

	// closed: no more heads or votes are awaited. Before the next head, all listed parts must be
	// read, except those of absent members. Until closed is set, parts are only prefetched.
	closed    bool
	absent    Set                 // the members without which the round was closed
	next      *following          // the last result of follow
	parts     []incomingPart      // by sender in the order of the heads, then by message of the plan, then by number
	unfetched map[schema.Slot]int // the parts that have not been read: index in parts
	unsealed  []unsealedPart      // by the last call of Unseal, and not applied yet
	collector Collector           // nil until the first part is read; see Plan.Collect
	restored  map[int][]byte      // what the log holds of this party's own messages, by recipient; see Restore
	computed  computedParts
}

// NewMachine starts at the first round of a session. Input is the digest of everything that the
// party brings (its data and its manifest); its randomness depends on it. Without an identity the
// machine is an auditor's. An identity must be listed in the roster with the same keys.
func NewMachine(session Session, identity *Identity, input [32]byte, first Round) (*Machine, error) {
	if identity == nil {
		return newMachine(session, -1, SessionKeys{}, first)
	}
	self, ok := session.Roster.Index(identity.name)
	if !ok {
		return nil, fmt.Errorf("%s is not a member of the consortium (%v)", identity.name, session.Roster.Names())
	}
	if session.Roster.Member(self) != identity.Public() {
		return nil, fmt.Errorf("the consortium's keys for %s do not match its identity", identity.name)
	}
	newKeys := NewSessionKeys
	if schema.ProtocolFeatures(first.Plan().Protocol).Hybrid {
		newKeys = NewHybridKeys
	}
	keys, err := newKeys(identity, session, input)
	if err != nil {
		return nil, err
	}
	m, err := newMachine(session, self, keys, first)
	if err != nil {
		return nil, err
	}
	m.sign = identity.sign
	return m, nil
}

// NewReplay returns a machine that computes again what a member has sent in a session, with its
// keys of that session alone. Its heads have no signature.
func NewReplay(session Session, member int, keys SessionKeys, first Round) (*Machine, error) {
	if len(keys.pairs) != session.Roster.Len() {
		return nil, errors.New("the session keys are for a different number of members")
	}
	return newMachine(session, member, keys, first)
}

func newMachine(session Session, self int, keys SessionKeys, first Round) (*Machine, error) {
	if err := session.HeadSlot(0, session.Roster.Member(0).Name).Validate(); err != nil {
		return nil, err
	}
	m := &Machine{PerPage: schema.PerPage, session: session, self: self, keys: keys}
	m.enter(first, schema.InitialTranscript(session.Proto, session.ID, session.Roster))
	m.protocol = cmp.Or(m.plan.Protocol, schema.Protocol)
	return m, nil
}

// Session returns what the machine takes part in.
func (m *Machine) Session() Session { return m.session }

// Self returns the name of this party, or "" for an auditor.
func (m *Machine) Self() string {
	if m.self < 0 {
		return ""
	}
	return m.session.Roster.Member(m.self).Name
}

// Round returns the current round. After the session it is the final one, which holds the result.
func (m *Machine) Round() Round { return m.round }

// Number returns the number of the current round, from 0. A round that is decided by votes takes
// several numbers: one for its heads, and one for each member.
func (m *Machine) Number() int { return m.number }

// Name returns the name of the current round.
func (m *Machine) Name() string { return m.plan.Name }

// NameOf returns the name of the current round or of the one after it, as far as that is known, by
// its number; otherwise "".
func (m *Machine) NameOf(number int) string {
	switch {
	case number == m.number:
		return m.plan.Name
	case number == m.number+m.numbers() && !m.plan.Search && len(m.plan.Rest) > 0:
		return m.plan.Rest[0]
	}
	return ""
}

// Done reports whether the session has ended with a result.
func (m *Machine) Done() bool { return m.plan.Final }

// Waiting lists the members for which the current round waits: those whose head is missing; if
// there is none, those that have not voted; if there is none of these either, those that others
// lack; and then those whose vote can still change. If all heads are there, it lists those whose
// withheld parts have not been read.
func (m *Machine) Waiting() []string {
	if m.Done() || m.closed {
		return m.names(m.withholding())
	}
	awaited := m.heads.missing().Without(m.gone())
	if awaited != 0 || !m.plan.Majority {
		return m.names(awaited)
	}
	var without, listed, dissent Set
	for i, vote := range m.heads.votes {
		listed |= vote.absent
		if vote.count == 0 {
			without |= SetOf(i)
		}
		if vote.count == 0 || vote.absent.Without(m.silent()) != 0 {
			dissent |= SetOf(i)
		}
	}
	for _, awaited := range []Set{without.Without(m.gone()), listed.Without(m.gone()), dissent.Without(m.left)} {
		if awaited != 0 {
			return m.names(awaited)
		}
	}
	return nil
}

// Majority reports whether the session can go on without some members, as long as a majority is
// left. Then votes decide when the current round is complete.
func (m *Machine) Majority() bool { return m.plan.Majority }

// Left returns why members have left, in the order of the log, while the session went on.
func (m *Machine) Left() []error { return slices.Clone(m.reasons) }

// Excluded lists the members without which the last round was completed. They can take part again.
func (m *Machine) Excluded() []string { return m.names(m.excluded) }

// Observing reports whether the session goes on without this party. It sends nothing any more, but
// reads on.
func (m *Machine) Observing() bool { return m.self >= 0 && m.left.Has(m.self) }

// MustSend reports whether the messages and the head of this party are due.
func (m *Machine) MustSend() bool { return m.self >= 0 && !m.hasSent() && !m.Observing() }

// names lists the members of a set in the roster's order.
func (m *Machine) names(set Set) []string {
	var names []string
	for i, name := range m.session.Roster.Names() {
		if set.Has(i) {
			names = append(names, name)
		}
	}
	return names
}

// HeadsComplete reports whether the round is complete: it awaits no head and no vote any more. Its
// parts must then be applied before the next head.
func (m *Machine) HeadsComplete() bool { return m.closed && !m.Done() }

// Filter matches the subjects of the session's heads.
func (m *Machine) Filter() string { return schema.HeadFilter(m.session.ID, m.session.Proto) }

// Apply folds one event. It returns nil; [ErrStale] or an error that wraps schema.ErrUntrusted, for
// a record to be ignored; or an error that ends the session: [ErrSplit], a [Blame], an [Aborted],
// schema.ErrDisagree or a [RoundError]. After an error the state is as it was, except that
// [Machine.Hold] takes the event into account. Apply panics if it gets a head while HeadsComplete
// reports true, unless the head is stale.
func (m *Machine) Apply(event schema.Event) error {
	if event.Slot.Session != m.session.ID || event.Slot.Proto != m.session.Proto || m.Done() {
		return ErrStale
	}
	if event.Head == nil {
		return m.applyPart(event)
	}
	trial := m.clone()
	if err := trial.applyHead(event); err != nil {
		m.objections = trial.objections
		if trial.number > m.number { // the head has decided the round, and too few are left for the next
			m.objections.decided = m.plan.Majority
		}
		return err
	}
	*m = *trial
	return nil
}

// clone copies what folding a head may change.
func (m *Machine) clone() *Machine {
	copied := *m
	copied.heads = m.heads.clone()
	copied.unfetched = maps.Clone(m.unfetched)
	return &copied
}

// proceed closes the round if it waits for nobody any more, or if a majority has decided it.
func (m *Machine) proceed() error {
	if m.Done() {
		return nil
	}
	absent := m.heads.missing()
	closed := absent.Without(m.gone()) == 0
	if m.plan.Majority {
		if !m.isMajority(m.left) {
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

// nextRound goes on to the next round once every part that counts and that this party can read has
// been read.
func (m *Machine) nextRound() error {
	if m.heads.unread().Without(m.absent) != 0 {
		return nil
	}
	next := m.follow(m.absent)
	if next.err != nil {
		return next.err
	}
	m.advance(next)
	return m.proceed()
}

// following is what follows from a round without some members.
type following struct {
	given   Set // the members without which it was computed
	known   int // number of reasons at that time
	absent  Set // those given, and those whose messages are wrong
	reasons []error
	keys    SessionKeys
	round   Round
	err     error
}

// follow computes what follows from the messages of all but some members. It remembers the last
// result, since the computation can be heavy.
func (m *Machine) follow(absent Set) *following {
	if next := m.next; next != nil && next.given == absent && next.known == len(m.reasons) {
		return next
	}
	next := &following{given: absent, known: len(m.reasons), absent: absent, reasons: slices.Clip(m.reasons)}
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

// advance enters the next round.
func (m *Machine) advance(next *following) {
	transcript := m.heads.transcriptAfter(m.number, next.absent)
	m.excluded = next.absent
	m.left |= next.absent.Without(next.given)
	m.reasons = next.reasons
	m.keys = next.keys
	m.number += m.numbers()
	m.enter(next.round, transcript)
}

// enter begins a round.
func (m *Machine) enter(round Round, transcript [32]byte) {
	members := m.session.Roster.Len()
	m.current = current{round: round, plan: round.Plan(), unfetched: make(map[schema.Slot]int)}
	m.heads = roundHeads{transcript: transcript, byMember: make([]signedHead, members), votes: make([]vote, members)}
}

// canRead reports whether a message is addressed to this party or to all.
func (m *Machine) canRead(message Message) bool {
	return message.To == Everybody || message.To == m.self
}

// slot returns an address in the current round.
func (m *Machine) slot(from int, to string, part schema.Part) schema.Slot {
	return schema.Slot{
		Session: m.session.ID, Proto: m.session.Proto, Round: m.number,
		To: to, From: m.session.Roster.Member(from).Name, Part: part,
	}
}

// hasHead reports whether the round has a member's head.
func (m *Machine) hasHead(member int) bool { return m.heads.byMember[member].head != nil }
