package audit

import (
	"fmt"
	"strings"
	"testing"

	"riskprop/party"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/party/partytest/testbed"
	"riskprop/party/session"
	"riskprop/schema"
)

// Whatever point the others have reached when a bank withdraws, the attempt passes verification and
// nobody is blamed.
func TestWithdrawalPassesAudit(t *testing.T) {
	long.Test(t)
	s := newFixture(t)
	terms := s.Terms(s.Invite(""), "2026-01")
	s.BeginAttempt(terms, 1)
	s.Play(testbed.Everybody(6))
	played, named := s.Log, party.Session{Proto: schema.Propagate, ID: terms.Session.ID, Roster: s.Consortium.Roster()}
	for last, subject := range played.Order {
		if !strings.Contains(subject, ".all.") || !strings.Contains(strings.Join(played.Order[:last+1], ""), ".head") {
			continue
		}
		for _, name := range []string{"alice", "charlie"} {
			s.Log = partytest.NewLog(named.Roster) // no replay: this test audits the log itself
			for _, kept := range played.Order[:last+1] {
				s.put(kept, string(played.Records[kept]))
			}
			s.Withdraw(terms, named.ID, name)
			file := s.exportOnly(fmt.Sprint(name, last), "audrey", named)
			r, err := Verify(t.Context(), Options{Files: []string{file}, Month: terms.Month})
			if r == nil {
				t.Fatal(err)
			}
			if got := r.Sessions[0].status; err != nil || got.State != session.Aborted || got.Culprit != "" {
				t.Errorf("%s withdraws after %s: %s, %s", name, subject, got.State, r.Verdict)
			}
		}
	}
}

// Charlie withdraws in each round before the scores, after the others have sent in that round. If
// the round before it has withheld parts, the replay ends there. The attempt must pass the audit.
// None of its rounds may be taken for the first with scores, which would use up the month's run.
func TestWithdrawalSendsNoScores(t *testing.T) {
	long.Test(t)
	s := newFixture(t)
	terms := s.Terms(s.Invite(""), "2026-01")
	s.BeginAttempt(terms, 1)
	s.Play(testbed.Everybody(toTheEnd))
	played, named := s.Log, party.Session{Proto: schema.Propagate, ID: terms.Session.ID, Roster: s.Consortium.Roster()}
	described, err := session.Describe(t.Context(), s.Store().Open(nil), named)
	noError(t, err)
	scores, err := described.EncryptionRound(t.Context(), s.Store().Open(nil))
	noError(t, err)
	for round := 1; round < scores; round++ {
		if round > 8 && round < scores-13 { // the search repeats its rounds
			continue
		}
		s.Log = partytest.NewLog(named.Roster) // no replay: this test audits the log itself
		for _, subject := range played.Order {
			slot, err := schema.ParseSubject(subject)
			noError(t, err)
			if slot.Round < round || (slot.Round == round && slot.From != "charlie") {
				s.put(subject, string(played.Records[subject]))
			}
		}
		s.Withdraw(terms, named.ID, "charlie")
		first, err := described.EncryptionRound(t.Context(), s.Store().Open(nil))
		if err != nil || first <= round || first > scores {
			t.Errorf("round %d: got round %d for the scores, which began in %d: %v", round, first, scores, err)
		}
		file := s.exportOnly(fmt.Sprint(round), "audrey", named)
		if _, err := Verify(t.Context(), Options{Files: []string{file}, Month: terms.Month}); err != nil {
			t.Errorf("round %d: %v", round, err)
		}
	}
}
