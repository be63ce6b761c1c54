package audit

import (
	"errors"
	"slices"
	"testing"
	"testing/cryptotest"

	"riskprop/bus/mem"
	"riskprop/party"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// attempt is a month's session that a test steps through. It has four members, so that exactly half
// of them can abort.
type attempt struct {
	*monthFixture
	played  *partytest.Log
	readers []*partytest.Reader
}

// newAttempt starts a session. If alter is non-nil, the last member passes its messages through it.
func newAttempt(t *testing.T, alter func(round string, chunk party.Chunk) party.Chunk) *attempt {
	cryptotest.SetGlobalRandom(t, 1) // ML-KEM draws from the global source
	const members = "abcd"
	c := newMonthFixture(t, members, "")
	consortium := c.consortium(members, 0)
	a := &attempt{monthFixture: c}
	a.played = partytest.NewLog(consortium.Roster()) // no replay: these tests audit the log themselves
	for _, name := range members {
		m := c.machine(name, consortium)
		if name == 'd' && alter != nil {
			var err error
			m, err = party.NewMachine(m.Session(), c.party(name), [32]byte{}, partytest.Cheat(m.Round(), alter))
			noError(t, err)
		}
		a.readers = append(a.readers, partytest.NewReader(a.played, m))
	}
	return a
}

// advanceTo steps each member until it reaches the named round, fails or cannot continue.
func (a *attempt) advanceTo(round string) {
	for moved := true; moved; {
		moved = false
		for _, r := range a.readers {
			if r.Machine.Name() != round && r.Err() == nil {
				stepped, _ := r.Step() // r.Err keeps the error
				moved = moved || stepped
			}
		}
	}
}

// aborts returns the aborts that the first n members would publish if they now failed with err.
func (a *attempt) aborts(n int, err error) []party.Effect {
	a.Helper()
	var aborts []party.Effect
	for _, r := range a.readers[:n] {
		abort, ok := r.Machine.AbortFor(err)
		if !ok {
			a.Fatalf("%s cannot abort in round %s with %v", r.Machine.Self(), r.Machine.Name(), err)
		}
		aborts = append(aborts, abort)
	}
	return aborts
}

// checkVerdict audits the records played so far, followed by aborts. The session must pass
// verification if holds is true. Otherwise it must fail with an unknown outcome.
func (a *attempt) checkVerdict(name string, aborts []party.Effect, holds bool) {
	a.Helper()
	got := a.auditWith(aborts...)
	if got.Holds != holds || got.Unfinished || (got.Outcome != unknownOutcome) != holds {
		a.Errorf("%s: holds %t, want %t; unfinished %t, outcome %q, problem %q",
			name, got.Holds, holds, got.Unfinished, got.Outcome, got.Problem)
	}
}

// auditWith audits the records played so far, followed by heads.
func (a *attempt) auditWith(heads ...party.Effect) *Session {
	a.Helper()
	a.log = mem.NewStore().Open(nil)
	for _, subject := range a.played.Order {
		noError(a.T, a.log.Append(a.Context(), subject, a.played.Records[subject]))
	}
	for _, head := range heads {
		noError(a.T, a.log.Append(a.Context(), head.Slot.Subject(), head.Data))
	}
	r, err := a.logAudit().report(a.Context())
	noError(a.T, err)
	return r.Sessions[0]
}

// A head with another protocol number is an error in public data, which is accepted as the ending
// once a member has signed it. See PROTOCOL.md, section 1.10.
func TestHeadOfAnotherProtocol(t *testing.T) {
	a := newAttempt(t, nil)
	session := a.readers[3].Machine.Session()
	a.readers = a.readers[:3]
	a.advanceTo("seal-keys") // stops in round 0, which waits for d
	signed := func(abort *schema.Abort) party.Effect {
		slot := session.HeadSlot(0, "d")
		head := schema.Head{Protocol: schema.Protocol5, Abort: abort}
		record, err := a.party('d').SignNote(session.Roster, slot, head)
		noError(t, err)
		return party.Effect{Slot: slot, Data: record}
	}
	for name, c := range map[string]struct {
		heads []party.Effect
		holds bool
	}{
		"nobody signs the ending":   {[]party.Effect{signed(nil)}, false},
		"another member signs it":   {append([]party.Effect{signed(nil)}, a.aborts(1, schema.ErrDisagree)...), true},
		"the head itself, an abort": {[]party.Effect{signed(&schema.Abort{Reason: "no"})}, true},
	} {
		got := a.auditWith(c.heads...)
		if got.Holds != c.holds || got.Unfinished || got.State != "failed" {
			t.Errorf("%s: got holds %t in the state %s (%s), want holds %t in the state failed",
				name, got.Holds, got.State, got.Problem, c.holds)
		}
	}
}

// If half of the members sign that a voting round's messages are inconsistent, and the replay finds
// no inconsistency, the log is missing the records that they read. See PROTOCOL.md, section 1.10.
func TestUnconfirmedUnfitAborts(t *testing.T) {
	long.Test(t)
	unfit := &party.RoundError{Err: errors.New("the shares are inconsistent")}
	a := newAttempt(t, nil)

	a.advanceTo("mask")
	a.checkVerdict("half are unfit in a round without votes", a.aborts(2, unfit), true)

	a.advanceTo("release")
	halfUnfit, halfLate := a.aborts(2, unfit), a.aborts(2, party.ErrDeadline)
	a.checkVerdict("half are unfit in a voting round", halfUnfit, false)
	a.checkVerdict("half time out in a voting round", halfLate, true)
	a.checkVerdict("one is unfit and one times out", []party.Effect{halfUnfit[0], halfLate[1]}, true)

	a.advanceTo("done")
	a.checkVerdict("half are unfit despite a result", halfUnfit, false)
	a.checkVerdict("one is unfit despite a result", halfUnfit[:1], true)
	a.checkVerdict("half time out despite a result", halfLate, true)
}

// Aborts with the code "unfit" pass verification if the replay finds the same inconsistency.
func TestConfirmedUnfitAborts(t *testing.T) {
	long.Test(t)
	a := newAttempt(t, func(round string, chunk party.Chunk) party.Chunk {
		if round == "release" {
			chunk.Data = slices.Clone(chunk.Data)
			chunk.Data[0] ^= 1
		}
		return chunk
	})
	a.advanceTo("done")
	failure := a.readers[0].Err()
	if verdict := party.VerdictOf(failure); verdict != party.VerdictUnfit {
		t.Fatalf("verdict %s, want %s: %v", verdict, party.VerdictUnfit, failure)
	}
	a.checkVerdict("the honest members are unfit", a.aborts(3, failure), true)
}
