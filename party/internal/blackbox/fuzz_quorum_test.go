package blackbox_test

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"

	"riskprop/party"
	"riskprop/party/partytest"
	"riskprop/schema"
)

// voteSetup holds initial machines for the partytest.Vote protocol: one per member, then an
// auditor's. Sessions use shallow copies, which is safe because a machine never modifies the data
// it points to.
type voteSetup struct {
	roster   *schema.Roster
	vote     partytest.Vote
	machines []*party.Machine
}

func newVoteSetup(t testing.TB, vote partytest.Vote) *voteSetup {
	t.Helper()
	roster, identities, err := partytest.Identities([]string{"alice", "bob", "charlie", "dora", "erin"}[:vote.Members]...)
	if err != nil {
		t.Fatal(err)
	}
	e := &voteSetup{roster: roster, vote: vote}
	for _, identity := range append(identities, nil) {
		m, err := party.NewMachine(party.Session{Proto: schema.Keygen, ID: "s", Roster: roster}, identity, [32]byte{}, &vote)
		if err != nil {
			t.Fatal(err)
		}
		e.machines = append(e.machines, m)
	}
	return e
}

// voteParty is one party of a fuzzed session.
type voteParty struct {
	*party.Machine
	member int // roster index; the auditor comes after the last member
	read   int // number of heads that were applied
	sent   int // last round in which the party sent its head, plus one
	voted  int // round number in the slot of the party's latest vote
	ended  error
}

func (e *voteSetup) newParty(member int) *voteParty {
	fresh := *e.machines[member]
	return &voteParty{Machine: &fresh, member: member}
}

// errMissing indicates that a part is missing from the log or does not match its signed digest.
var errMissing = errors.New("the log does not hold what was signed")

// voteSession is a session driven by fuzz input. One member cheats, sending whatever the input
// dictates. The others follow the log honestly, as package node does.
type voteSession struct {
	*voteSetup
	*fuzzInput
	t       *testing.T
	log     *partytest.Log
	parties []*voteParty
	cheat   int
	cheated bool // whether the cheater has written a fuzzed head
	aborted bool // whether any member has aborted
	done    map[int]*voteParty
	opened  map[string]schema.Event // verified heads, by subject
}

// apply applies event to p and checks that a rejected event leaves the state unchanged.
func (v *voteSession) apply(p *voteParty, event schema.Event) error {
	before, beside := stateDigest(p.Machine), digestBesideObjections(p.Machine)
	err := p.Apply(event)
	isNoise := errors.Is(err, schema.ErrUntrusted) && !errors.Is(err, party.ErrInput)
	ignored := errors.Is(err, party.ErrStale) || isNoise
	if (ignored && stateDigest(p.Machine) != before) || (err != nil && digestBesideObjections(p.Machine) != beside) {
		v.t.Fatalf("member %d: %v: the state has changed", p.member, err)
	}
	if p.member != v.cheat && !p.Done() && !p.HeadsComplete() && len(p.Waiting()) == 0 {
		v.t.Fatalf("member %d: in round %d (%s) nobody is awaited", p.member, p.Number(), p.Name())
	}
	return err
}

// step performs p's next action: applying a head, fetching parts, sending messages or voting. It
// reports whether p made progress.
func (v *voteSession) step(p *voteParty) bool {
	if p.ended != nil || p.Done() {
		return false
	}
	switch {
	case p.HeadsComplete():
		var fetched bool
		if fetched, p.ended = v.fetch(p); !fetched {
			return false
		}
	case p.read < len(v.log.Heads):
		p.ended = v.applyNextHead(p)
	case p.member < v.vote.Members && p.sent <= p.Number():
		p.ended = v.send(p)
	default:
		return v.prefetch(p) || v.castVote(p, false)
	}
	if p.ended != nil {
		v.checkError(p)
		if abort, due := p.AbortFor(p.ended); due {
			v.appendAbort(abort)
		}
	}
	return true
}

// head returns the verified head stored under subject, caching the result.
func (v *voteSession) head(subject string) (schema.Event, error) {
	if event, there := v.opened[subject]; there {
		return event, nil
	}
	event, err := v.log.Event(subject)
	if err == nil {
		v.opened[subject] = event
	}
	return event, err
}

// appendAbort writes an abort to the log, unless its slot is taken.
func (v *voteSession) appendAbort(effect party.Effect) {
	v.aborted = v.log.Append(effect) == nil || v.aborted
}

// applyNextHead applies p's next unread head, ignoring a stale or untrusted one.
func (v *voteSession) applyNextHead(p *voteParty) error {
	event, err := v.head(v.log.Heads[p.read])
	p.read++
	if err != nil {
		return nil // ignore records that fail verification
	}
	err = v.apply(p, event)
	if errors.Is(err, party.ErrStale) || errors.Is(err, schema.ErrUntrusted) {
		return nil
	}
	return err
}

// prefetch applies the parts already available in p's unfinished round, and reports whether it
// applied any.
func (v *voteSession) prefetch(p *voteParty) bool {
	fetched := false
	for _, slot := range p.Prefetch() {
		event, err := v.log.Event(slot.Subject())
		fetched = (err == nil && v.apply(p, event) == nil) || fetched
	}
	return fetched
}

// castVote writes p's next vote and reports whether it had one to cast. If overdue is set, p stops
// waiting for missing members.
func (v *voteSession) castVote(p *voteParty, overdue bool) bool {
	effect, due := p.Vote(overdue)
	if !due || effect.Slot.Round <= p.voted {
		return false
	}
	p.voted = effect.Slot.Round
	_ = v.log.Append(effect) // another instance of the member may have taken the slot
	return true
}

// fetch applies the parts of a round whose heads are complete. It returns false if p must wait for
// a missing part, which happens only in rounds decided by votes.
func (v *voteSession) fetch(p *voteParty) (bool, error) {
	var slots []schema.Slot
	for effect, err := range p.Ready() {
		if err != nil || effect.Op != party.Fetch {
			v.t.Fatalf("member %d: %v of a complete round, %v", p.member, effect.Op, err)
		}
		slots = append(slots, effect.Slot)
	}
	for _, slot := range slots {
		event, err := v.log.Event(slot.Subject())
		if err == nil {
			err = v.apply(p, event)
		}
		if errors.Is(err, schema.ErrUntrusted) && p.UsesVotes() {
			return false, nil
		}
		if errors.Is(err, schema.ErrUntrusted) {
			return true, fmt.Errorf("%w: %s", errMissing, slot.Subject())
		}
		if err != nil {
			return true, err
		}
	}
	return true, nil
}

// send writes p's parts and head for the current round.
func (v *voteSession) send(p *voteParty) error {
	number := p.Number()
	for effect, err := range p.Ready() {
		if err != nil {
			return err
		}
		if effect.Op != party.Append {
			continue
		}
		if there, taken := v.log.Records[effect.Slot.Subject()]; taken && !bytes.Equal(there, effect.Data) {
			if err := p.ResolveConflict(effect, there); err != nil {
				return err
			}
			continue
		}
		if err := v.log.Append(effect); err != nil {
			return err
		}
	}
	p.sent = number + 1
	return nil
}

// checkError validates the error that stopped an honest party. It must not blame an honest member
// or be ErrInput. If nobody has cheated, it must be an abort.
func (v *voteSession) checkError(p *voteParty) {
	if p.member == v.cheat {
		return
	}
	var blame *party.Blame
	var aborted *party.Aborted
	cheat := v.roster.Member(v.cheat).Name
	switch err := p.ended; {
	case errors.Is(err, party.ErrInput):
		v.t.Fatalf("member %d does not recognize its own records: %v", p.member, err)
	case errors.As(err, &blame) && blame.Party != cheat:
		v.t.Fatalf("member %d blames an honest one: %v", p.member, err)
	case errors.As(err, &aborted) && aborted.By != cheat && aborted.Culprit != "" && aborted.Culprit != cheat:
		v.t.Fatalf("an honest one is blamed: %v", err)
	case countNonAborts(p.LeaveReasons()) > 1:
		v.t.Fatalf("member %d goes on without two members that have not aborted: %v", p.member, p.LeaveReasons())
	case !errors.As(err, &aborted) && !v.cheated:
		v.t.Fatalf("member %d, where all are honest: %v", p.member, err)
	case errors.As(err, &aborted) && !v.aborted:
		v.t.Fatalf("member %d, where nobody has ended the session: %v", p.member, err)
	}
}

// countNonAborts returns the number of errors in reasons that are not aborts.
func countNonAborts(reasons []error) int {
	count := 0
	for _, err := range reasons {
		if aborter(err) == "" {
			count++
		}
	}
	return count
}

// settle makes p vote to continue without the missing members, as package node does after its grace
// period. It does nothing unless p has read every head on the log.
func (v *voteSession) settle(p *voteParty) {
	if p.ended != nil || p.read < len(v.log.Heads) || p.HeadsComplete() {
		return
	}
	v.castVote(p, true)
}

// giveUp simulates a timeout: p aborts if it is blocked waiting for other members.
func (v *voteSession) giveUp(p *voteParty) {
	if p.ended != nil || p.Done() || p.HeadsComplete() || p.read < len(v.log.Heads) || p.HasEnoughHeads() ||
		p.sent <= p.Number() || p.member == v.vote.Members {
		return
	}
	if effect, due := p.Abort("", "the deadline has passed"); due {
		v.appendAbort(effect)
	}
}

// cheatOnce writes a fuzzed head, page, vote or abort for the cheater, with an arbitrary round and
// parts. The transcript is usually valid.
func (v *voteSession) cheatOnce() {
	kind, slot := v.next(), headSlot(v.next()%(v.vote.Before+(v.vote.Again+2)*(v.vote.Members+1)), v.roster.Member(v.cheat).Name)
	auditor := v.replay(v.vote.Members, len(v.log.Heads))
	head := schema.Head{Transcript: transcriptOf(auditor.Machine)}
	if kind&6 == 6 {
		head.Transcript[0] ^= 1
	}
	switch {
	case kind&24 == 24:
		head.Abort = &schema.Abort{Reason: "a reason"}
		if culprit := v.next() % (v.roster.Len() + 1); culprit < v.roster.Len() {
			head.Abort.Culprit = v.roster.Member(culprit).Name
		}
	case kind&1 != 0:
		head.Kind = schema.Vote
		set := v.next()
		for i, name := range v.roster.Names() {
			if set>>i&1 == 1 && i != v.cheat {
				head.Absent = append(head.Absent, name)
			}
		}
	case kind&32 == 0:
		part := slot
		part.Part = 0
		raw, there := v.log.Records[part.Subject()]
		if !there {
			raw = schema.Encode(schema.PartBody{Width: 4, Data: v.bytes(4)}) // up to four bytes
			if kind&64 == 0 {
				_ = v.log.Put(part.Subject(), raw) // cannot fail: the subject is unused
			}
		}
		head.Parts = append(head.Parts, schema.NewRef(schema.All, raw))
		if kind&128 != 0 {
			head.Parts = append(head.Parts, schema.NewRef(schema.All, []byte("more")))
		}
		pages, last, joined := pagesOf(auditor.Machine, v.cheat)
		head.Before, head.First = last, uint32(len(joined.Parts))
		if kind&16 != 0 {
			head.Kind, slot.Page = schema.Page, pages+1
		}
	}
	if _, taken := v.log.Records[slot.Subject()]; taken {
		return
	}
	_ = v.log.Put(slot.Subject(), partytest.SignHead(slot, head)) // cannot fail: the subject is unused
	v.cheated, v.aborted = true, v.aborted || head.Abort != nil
}

// stepCheat performs one honest step for the cheater. It recovers from panics, because a machine
// assumes that its own messages are valid.
func (v *voteSession) stepCheat(p *voteParty) {
	defer func() {
		if recover() != nil {
			p.ended = errCheaterPanicked
		}
	}()
	v.step(p)
}

// perform decodes and executes the next operation in the fuzz input.
func (v *voteSession) perform() {
	op, who := v.next(), v.next()
	at := who % len(v.parties)
	p := v.parties[at]
	steps := []int{1, 2, 5, 50}[op>>3%4]
	switch op % 8 {
	case 0:
		v.cheatOnce()
		return
	case 1:
		v.giveUp(p)
		return
	case 2:
		v.parties[at] = v.newParty(p.member)
		return
	case 3, 4:
		v.settle(p)
	}
	for ; steps > 0; steps-- {
		if p.member == v.cheat {
			v.stepCheat(p)
		} else if !v.step(p) {
			break
		}
	}
	if p.Done() && p.member != v.cheat && p.member < v.vote.Members {
		v.done[p.member] = p
	}
}

// replay returns a restarted party that has applied the given number of heads and sent nothing.
func (v *voteSession) replay(member, heads int) *voteParty {
	p := v.newParty(member)
	for p.ended == nil && !p.Done() {
		switch {
		case p.HeadsComplete():
			var fetched bool
			if fetched, p.ended = v.fetch(p); !fetched {
				return p
			}
		case p.read < heads:
			p.ended = v.applyNextHead(p)
		default:
			return p
		}
	}
	if p.ended != nil {
		v.checkError(p)
	}
	return p
}

// state formats p's round, transcript, received messages and error for comparison with other
// parties.
func (p *voteParty) state() string {
	text := fmt.Sprintf("in round %d (%s) with transcript %x, without %v, waiting for %v, with the votes %s",
		p.Number(), p.Name(), transcriptOf(p.Machine), p.Excluded(), p.Waiting(), p.received())
	if p.ended != nil {
		text = fmt.Sprintf("%s, ended by %v", text, p.ended)
	}
	return text
}

// received formats p's inboxes from all completed rounds.
func (p *voteParty) received() string {
	text := ""
	for _, in := range p.Round().(*partytest.Vote).Inboxes {
		text += fmt.Sprintf("%x %b %v;", in.Broadcast, in.Absent, in.Left)
	}
	return text
}

// finish runs the honest parties until they are idle, making them vote whenever they stall. Unless
// someone aborted or an honest member was excluded, none may be stuck in a round that tolerates
// absent members.
func (v *voteSession) finish() {
	honest := slices.DeleteFunc(slices.Clone(v.parties), func(p *voteParty) bool { return p.member == v.cheat })
	for moved := true; moved; {
		moved = false
		for _, p := range honest {
			for v.step(p) {
				moved = true
			}
		}
		for i := 0; !moved && i < len(honest); i++ {
			moved = honest[i].ended == nil && v.castVote(honest[i], true)
		}
	}
	for _, p := range honest {
		honestExcluded := slices.ContainsFunc(p.Excluded(), func(name string) bool { return name != v.roster.Member(v.cheat).Name })
		if p.ended == nil && !p.Done() && p.UsesVotes() && !v.aborted && !honestExcluded {
			v.t.Fatalf("member %d stands still: %s", p.member, p.state())
		}
	}
}

// checkReplays replays the whole log for each honest member. A member that had finished must reach
// the same state again, and any that has not aborted must match the auditor.
func (v *voteSession) checkReplays() {
	for _, member := range slices.Sorted(maps.Keys(v.done)) {
		was := v.done[member]
		if replayed := v.replay(member, len(v.log.Heads)); replayed.state() != was.state() {
			v.t.Fatalf("member %d was %s, and is now %s", member, was.state(), replayed.state())
		}
	}
	want := v.replay(v.vote.Members, len(v.log.Heads)).state()
	for member := range v.vote.Members {
		if member == v.cheat || v.hasLeft(member) {
			continue
		}
		if got := v.replay(member, len(v.log.Heads)).state(); got != want {
			v.t.Fatalf("member %d is %s; the auditor is %s", member, got, want)
		}
	}
}

// hasLeft reports whether a member has aborted.
func (v *voteSession) hasLeft(member int) bool {
	return slices.ContainsFunc(v.log.Heads, func(subject string) bool {
		event, err := v.head(subject)
		return err == nil && event.Sender == member && event.Head.Abort != nil
	})
}

// FuzzQuorum runs sessions that tolerate absent members. Parties lag, restart, vote or time out,
// while one cheater sends arbitrary heads at arbitrary times. It checks that:
//
//   - no honest party panics or is blamed;
//   - a rejected event leaves the state unchanged;
//   - a finished party reaches the same result on replay;
//   - parties that read the same log reach the same state; and
//   - the cheater cannot stall the others.
func FuzzQuorum(f *testing.F) {
	setups := []*voteSetup{
		newVoteSetup(f, partytest.Vote{Members: 3}),
		newVoteSetup(f, partytest.Vote{Members: 3, Before: 1}),
		newVoteSetup(f, partytest.Vote{Members: 5}),
		newVoteSetup(f, partytest.Vote{Members: 5, Again: 2}),
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		s := &fuzzInput{data[:min(len(data), 400)]}
		v := &voteSession{voteSetup: setups[s.next()%len(setups)], fuzzInput: s, t: t,
			done: make(map[int]*voteParty), opened: make(map[string]schema.Event)}
		v.log = partytest.NewLog(v.roster) // no replay: this test replays the log itself
		v.cheat = s.next() % v.vote.Members
		for i := range 2*v.vote.Members + 1 { // two instances of each member, plus an auditor
			v.parties = append(v.parties, v.newParty(min(i/2, v.vote.Members)))
		}
		for len(s.data) > 0 {
			v.perform()
		}
		v.finish()
		v.checkReplays()
	})
}
