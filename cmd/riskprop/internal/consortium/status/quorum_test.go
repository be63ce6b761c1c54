package status

import (
	"slices"
	"strings"
	"testing"
	"time"

	lookup "riskprop/party/session"

	"riskprop/party/partytest/testbed"
	"riskprop/schema"
)

// beforeOpen returns a fixture in which all scores have been sent. The next round, "open", can
// complete with one member missing.
func beforeOpen(t *testing.T) *sessions {
	t.Helper()
	s := afterKeygen(t)
	s.BeginRun()
	s.Play(testbed.Everybody(6))
	return s
}

// TestLateHead checks that a member is reported as absent from a round if its head arrives after
// the others voted to continue.
func TestLateHead(t *testing.T) {
	s := beforeOpen(t)
	charlie := s.Reader("charlie")
	part := schema.Slot{Session: "run-2026", Proto: schema.Propagate, Round: 6, To: "charlie", From: "charlie"}
	head := part
	head.To, head.Part = schema.All, schema.HeadPart
	step := func(until schema.Slot) {
		for s.Log.Records[until.Subject()] == nil {
			if _, err := charlie.Step(); err != nil {
				t.Fatal(err)
			}
		}
	}
	step(part)
	s.Play(map[string]int{"charlie": 0})
	s.Settle("alice", "bob")
	step(head)
	s.Play(map[string]int{"charlie": 0})
	rounds := s.report(s.Run()).Rounds
	at := slices.IndexFunc(rounds, func(r lookup.Round) bool { return r.Name == "open" })
	if at < 0 {
		t.Fatalf("no round open in %+v", rounds)
	}
	if r := rounds[at]; !slices.Equal(r.Absent, []string{"charlie"}) || len(r.Heads) != 2 {
		t.Errorf("%+v", r)
	}
}

// TestPages checks that pages are not counted as heads, and that the parts they list are attributed
// to the sender's head.
func TestPages(t *testing.T) {
	s := newSessions(t)
	s.PerPage = map[string]int{"bob": 1}
	s.BeginKeys()
	s.Play(testbed.Everybody(1))
	bob := s.Reader("bob")
	for s.Log.Records["risk.keys-2026.keygen.1-2.all.bob.head"] == nil {
		if _, err := bob.Step(); err != nil {
			t.Fatal(err)
		}
	}
	if report := s.report(s.Keys()); len(report.Rounds) != 1 || report.Rounds[0].Parts != 6 || len(report.Awaited) != 3 {
		t.Errorf("%+v", report)
	}
	s.Play(testbed.Everybody(2))
	r := s.report(s.Keys()).Rounds[1]
	if len(r.Heads) != 3 || r.Heads[1].Parts != 3 || r.Heads[1].Bytes <= r.Heads[0].Bytes || r.Parts != 6 {
		t.Errorf("%+v", r)
	}
}

// TestDeadlineWithQuorum checks that, after the deadline, status predicts a vote instead of an
// abort if the session can continue without the missing member.
func TestDeadlineWithQuorum(t *testing.T) {
	s := beforeOpen(t)
	s.Play(map[string]int{"charlie": 6})
	s.elapsed = 48 * time.Hour
	text := s.show(s.Run(), Options{})
	if !strings.Contains(text, "will vote to continue at once") || strings.Contains(text, "will abort the session") {
		t.Error(text)
	}
}

// TestWithheld checks that status reports waiting for a member that has sent its head but not yet
// published the values it committed to.
func TestWithheld(t *testing.T) {
	s := newSessions(t)
	s.BeginKeys()
	s.Until("moduli")
	charlie := s.Reader("charlie")
	for head := "risk.keys-2026.keygen.3.all.charlie.head"; s.Log.Records[head] == nil; {
		if _, err := charlie.Step(); err != nil {
			t.Fatal(err)
		}
	}
	s.Play(map[string]int{"charlie": 3})
	text := s.show(s.Keys(), Options{})
	if !strings.Contains(text, "alice, bob and charlie; waiting for charlie") || !strings.Contains(text, "Waiting for charlie in round 3 (moduli).") {
		t.Error(text)
	}
}

// TestAbortWithQuorum checks that an abort is not reported as ending the session if the other
// members continued.
func TestAbortWithQuorum(t *testing.T) {
	s := beforeOpen(t)
	s.Abort("charlie", "bob", "x") // sent instead of charlie's head for the "open" round
	s.Play(map[string]int{"charlie": 0})
	text := s.show(s.Run(), Options{})
	if !strings.Contains(text, "charlie aborted, the others continued") || strings.Contains(text, "aborted the session") ||
		!strings.Contains(text, "The session ended with a result") {
		t.Error(text)
	}
}
