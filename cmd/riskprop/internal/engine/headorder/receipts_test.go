package headorder_test

import (
	"crypto/sha256"
	"maps"
	"slices"
	"testing"

	"riskprop/bus"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/cmd/riskprop/internal/engine/headorder"
	"riskprop/party/partytest/long"
	"riskprop/party/partytest/testbed"
	"riskprop/schema"
)

// unconfirmed returns the parts for other members that the heads of s list, but no receipt
// confirms.
func unconfirmed(t *testing.T, s *testbed.Sessions) (parts []schema.Slot) {
	t.Helper()
	order := headorder.New(s.Consortium.Roster())
	for _, subject := range s.Log.Heads {
		order.Add(bus.Record{Subject: subject, Data: s.Log.Records[subject]})
	}
	receipts := order.Receipts()
	for _, subject := range s.Log.Heads {
		event, err := schema.Open(subject, s.Log.Records[subject], s.Consortium.Roster())
		if err != nil {
			t.Fatal(err)
		}
		for part := range event.Listed() {
			switch confirmed := receipts.Confirm(subject, part); {
			case part.To == part.From && confirmed:
				t.Errorf("%s is confirmed, but only its sender reads it", part.Subject())
			case part.To != part.From && !confirmed:
				parts = append(parts, part)
			}
		}
	}
	return parts
}

// month runs a month's session up to its last round, release. bob lists each part in a page.
func month(t *testing.T) *testbed.Sessions {
	s := testbed.NewSessions(t)
	s.BeginAttempt(s.Terms(s.Invite(""), "2026-01"), 1)
	s.Reader("bob").Machine.PerPage = 1
	s.Until("release")
	return s
}

// bobsHead returns the slot of bob's head in the given round of the month.
func bobsHead(round int) schema.Slot {
	return schema.Slot{Session: "run-2026-01", Proto: schema.Propagate, Round: round, To: schema.All, From: "bob",
		Part: schema.HeadPart}
}

func sign(t *testing.T, s *testbed.Sessions, at schema.Slot, head schema.Head) {
	t.Helper()
	head.Protocol = schema.Protocol8
	if err := s.Log.Put(at.Subject(), schema.SignHead(at, head, clitest.SigningKey(t, "bob"))); err != nil {
		t.Fatal(err)
	}
}

// In a finished session, every part for another member has a receipt, also in the last round.
// Heads that a member adds afterwards get none, and take none from the other members.
func TestReceiptsOfAFinishedSession(t *testing.T) {
	s := month(t)
	last, transcript := s.Reader("bob").Machine.Position()
	s.Play(nil)
	if parts := unconfirmed(t, s); parts != nil {
		t.Fatalf("no receipts for %v", parts)
	}
	page := bobsHead(0)
	page.Page = 9
	refs := []schema.Ref{schema.NewRef(schema.All, []byte("never written"))}
	sign(t, s, page, schema.Head{Kind: schema.Page, First: 7, Parts: refs})
	sign(t, s, bobsHead(last+2), schema.Head{Transcript: transcript, Parts: refs})
	rounds := make(map[int]bool)
	for _, part := range unconfirmed(t, s) {
		rounds[part.Round] = part.From == "bob"
	}
	if want := map[int]bool{0: true, last: true, last + 2: true}; !maps.Equal(rounds, want) {
		t.Errorf("unconfirmed rounds, and whether they are bob's: %v, want %v", rounds, want)
	}
}

// The others finish the last round without bob, who lists a broadcast that he never writes. However
// he drops out, their votes are no receipt for it.
func TestNoReceiptFromVotesWithoutTheSender(t *testing.T) {
	long.Gate(t)
	ref := schema.NewRef(schema.All, []byte("never written"))
	for name, records := range map[string][]schema.Head{
		"listed as absent": {{Parts: []schema.Ref{ref}}},
		"invalid head":     {{Parts: []schema.Ref{ref, ref}}},
		"abort first":      {{Abort: &schema.Abort{Reason: "x"}}, {Parts: []schema.Ref{ref}}},
	} {
		t.Run(name, func(t *testing.T) {
			s := month(t)
			last, transcript := s.Reader("bob").Machine.Position()
			for i, head := range records {
				head.Transcript = transcript
				sign(t, s, bobsHead(last+len(records)-1-i), head)
			}
			s.Play(map[string]int{"bob": 0})
			if !s.Reader("alice").Machine.Done() {
				s.Settle("alice", "charlie")
				s.Play(map[string]int{"bob": 0})
			}
			parts := unconfirmed(t, s)
			others := slices.ContainsFunc(parts, func(p schema.Slot) bool { return p.From != "bob" || p.Round != last })
			if !s.Reader("alice").Machine.Done() || others || len(parts) != len(records[len(records)-1].Parts) {
				t.Errorf("unconfirmed: %v", parts)
			}
		})
	}
}

// Only a member itself can put its heads in the wrong order, which is no damage to the log.
func TestOwnHeadsSwapped(t *testing.T) {
	s := testbed.NewSessions(t)
	sign(t, s, bobsHead(0), schema.Head{})
	first := s.Log.Records[bobsHead(0).Subject()]
	transcript := schema.NextTranscript([32]byte{}, 0, [][32]byte{sha256.Sum256(first)})
	sign(t, s, bobsHead(1), schema.Head{Transcript: transcript})
	order := headorder.New(s.Consortium.Roster())
	for _, subject := range slices.Backward(s.Log.Heads) {
		order.Add(bus.Record{Subject: subject, Data: s.Log.Records[subject]})
	}
	if err := order.Check(); err != nil {
		t.Error(err)
	}
}
