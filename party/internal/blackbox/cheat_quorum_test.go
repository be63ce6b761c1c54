package blackbox_test

import (
	"slices"
	"testing"

	"riskprop/party"
	"riskprop/party/partytest"
	"riskprop/schema"
)

// TestCheatsWithQuorum has bob sign an invalid head, page or vote after some members have sent
// valid heads. Alice, charlie and an auditor must report the same error. They must continue if the
// round tolerates absent members, and stop otherwise.
func TestCheatsWithQuorum(t *testing.T) {
	vote := func(absent ...string) func(*world) schema.Head {
		return func(w *world) schema.Head {
			return schema.Head{Transcript: w.transcript(), Kind: schema.Vote, Absent: absent}
		}
	}
	head := func(w *world) schema.Head { return schema.Head{Transcript: w.transcript()} }
	other := func(*world) schema.Head { return schema.Head{Kind: schema.Vote} }
	page := func(before byte, parts int) func(*world) schema.Head {
		return func(w *world) schema.Head {
			return schema.Head{Transcript: w.transcript(), Kind: schema.Page, Before: [32]byte{before},
				Parts: slices.Repeat([]schema.Ref{{To: schema.All, Size: 1}}, parts)}
		}
	}
	all := partytest.Vote{Before: 1}
	for _, c := range []struct {
		name    string
		vote    partytest.Vote
		senders []int
		round   int
		head    func(w *world) schema.Head
		want    string
		is      error // expected sentinel error; nil means bob must be blamed
	}{
		{"votes without the others", partytest.Vote{}, []int{1}, 1, vote(),
			"a head of bob for round 1 arrived while round 0 is missing the heads of [alice charlie]", party.ErrSplit},
		{"votes before it has sent its head", partytest.Vote{}, []int{0, 2}, 1, vote(),
			"a head of bob for round 1 arrived while round 0 is not complete", party.ErrSplit},
		{"votes a second time first", partytest.Vote{}, []int{0, 1}, 2, vote("charlie"),
			"a head of bob for round 2 arrived while round 0 is not complete", party.ErrSplit},
		{"votes with another transcript", partytest.Vote{}, []int{0, 1}, 1, other,
			"in round 0 (vote) bob signs the transcript 000000000000", party.ErrSplit},
		{"votes in place of its head", partytest.Vote{}, []int{0, 2}, 0, vote(),
			"it votes in place of its head", nil},
		{"votes against all others", partytest.Vote{}, []int{0, 1}, 1,
			vote("alice", "charlie"), "its vote omits 2 members, leaving no majority", nil},
		{"goes on before the round is closed", partytest.Vote{}, []int{0, 1}, 4, head,
			"a head of bob for round 4 arrived while round 0 is not complete", party.ErrSplit},
		{"sends a second head", partytest.Vote{}, []int{0, 1}, 1, head,
			"a head of bob for round 1 arrived while round 0 is not complete", party.ErrSplit},
		{"sends a head without its part", partytest.Vote{}, []int{0}, 0, head,
			"0 parts for all, expected 1 to 1", nil},
		{"begins with the second page", partytest.Vote{}, []int{0}, 0, page(1, 1),
			"a head of bob for round 0 arrived while the page before it is missing", party.ErrSplit},
		{"signs a page of the next round", partytest.Vote{}, []int{0}, 4, page(0, 1),
			"a head of bob for round 4 arrived while round 0 is not complete", party.ErrSplit},
		{"lists too many parts on a page", partytest.Vote{}, []int{0}, 0, page(0, 2),
			"2 parts for all, expected 1 to 1", nil},
		{"signs a wrong page in a round that needs all", all, []int{0}, 0, page(0, 2),
			"2 parts for all, expected 1 to 1", nil},
		{"votes in a round that needs all", all, []int{0, 1}, 1, vote(),
			"a head of bob for round 1 arrived while round 0 is not complete", party.ErrSplit},
		{"votes in place of its head in a round that needs all", all, []int{0, 2}, 0, vote(),
			"it votes in place of its head", nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(t)
			for _, i := range c.senders {
				w.send(t, w.voterOf(t, i, c.vote).Machine)
			}
			slot, head := headSlot(c.round, "bob"), c.head(w)
			if head.Kind == schema.Page {
				slot.Page = 1
			}
			if err := w.log.Put(slot.Subject(), partytest.SignHead(slot, head)); err != nil {
				t.Fatal(err)
			}
			want := "02"
			if slices.Contains(c.senders, 1) { // bob's earlier, valid message is still included
				want = "012"
			}
			honest := []*partytest.Reader{w.voterOf(t, 0, c.vote), w.voterOf(t, 2, c.vote), w.voterOf(t, -1, c.vote)}
			errs := runErrors(honest...)
			for i, r := range honest {
				if c.vote.Before > 0 {
					checkHeadError(t, errs[i], slot, c.want, c.is)
					continue
				}
				if errs[i] != nil || votes(t, r.Machine) != want {
					t.Errorf("%q: %v", r.Machine.Self(), errs[i])
					continue
				}
				checkHeadError(t, r.Machine.LeaveReasons()[0], slot, c.want, c.is)
			}
		})
	}
}
