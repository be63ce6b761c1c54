package headorder_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"riskprop/bus"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/cmd/riskprop/internal/engine/headorder"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// wantIntact checks that heads count as ordered, and that a restore would not move them.
func (h history) wantIntact(t *testing.T, heads []bus.Record) {
	t.Helper()
	if err := h.check(heads); err != nil {
		t.Error(err)
	}
	streams := h.streams(heads, rand.New(rand.NewPCG(1, 0)), 0)
	if headorder.Rebuild([]*schema.Roster{h.roster}, heads, streams) != nil {
		t.Error("the heads are reordered")
	}
}

// Whatever bob signs for the rounds of finished sessions, their heads stay in order.
func TestLateHeads(t *testing.T) {
	key := clitest.SigningKey(t, "bob")
	for _, late := range []bool{false, true} {
		h := play(t, late)
		for seed := range uint64(long.Count(40)) {
			random := rand.New(rand.NewPCG(seed, 0))
			heads := slices.Clone(h.heads)
			copied := h.heads[random.IntN(len(h.heads))]
			event, err := schema.Open(copied.Subject, copied.Data, h.roster)
			if err != nil {
				t.Fatal(err)
			}
			at := event.Slot
			at.From = "bob"
			for i := range 12 {
				at.Round = 1000 + i
				head := schema.Head{Protocol: event.Head.Protocol, Transcript: event.Head.Transcript}
				switch random.IntN(6) {
				case 0:
				case 1:
					head.Abort = &schema.Abort{Reason: "x"}
				default:
					head.Kind = schema.Vote
					head.Absent = [][]string{nil, {"alice"}, {"nobody"}}[random.IntN(3)]
				}
				heads = append(heads, bus.Record{Subject: at.Subject(), Data: schema.SignHead(at, head, key)})
			}
			h.wantIntact(t, heads)
		}
	}
}

// bob leaves a voting round without a head, so the others' votes do not list him. He writes that
// head once they have finished.
func TestHeadAfterLeaving(t *testing.T) {
	long.Gate(t)
	abort := schema.Head{Protocol: schema.Protocol8, Abort: &schema.Abort{Reason: "x"}}
	foreign := schema.Head{Protocol: schema.Protocol6, Kind: schema.Vote}
	for name, c := range map[string]struct {
		leave schema.Head
		later bool // bob first takes part in the next month
	}{
		"abort":                        {abort, false},
		"abort, next month":            {abort, true},
		"another protocol, next month": {foreign, true},
	} {
		t.Run(name, func(t *testing.T) {
			s := month(t)
			last, transcript := s.Reader("bob").Machine.Position()
			at := bobsHead(last + 1)
			if err := s.Log.Put(at.Subject(), schema.SignHead(at, c.leave, clitest.SigningKey(t, "bob"))); err != nil {
				t.Fatal(err)
			}
			s.Play(map[string]int{"bob": 0})
			if !s.Reader("alice").Machine.Done() {
				t.Fatal("the month has not finished")
			}
			if c.later {
				s.BeginAttempt(s.Terms(s.Invite(""), "2026-02"), 1)
				s.Play(nil)
			}
			sign(t, s, bobsHead(last), schema.Head{Transcript: transcript})
			var heads []bus.Record
			for _, subject := range s.Log.Heads {
				heads = append(heads, bus.Record{Subject: subject, Data: s.Log.Records[subject]})
			}
			history{roster: s.Consortium.Roster()}.wantIntact(t, heads)
		})
	}
}
