package blackbox_test

import (
	"errors"
	"fmt"
	"iter"
	"strings"
	"testing"

	"riskprop/party"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// ballot is a one-round test protocol that tolerates absent members. Each member broadcasts four
// bytes and sends a copy to itself. A message that starts with 255 is invalid. The result is the
// party's inbox.
type ballot struct {
	members   int
	nextCalls *int // counts calls to Next, if non-nil
}

type ballotResult struct {
	party.Ended
	party.Inbox
}

func (r *ballot) Plan() party.Plan {
	plan := party.Plan{Name: "ballot", Majority: true, Messages: party.EachToAll(r.members, 4, 1)}
	for i := range r.members {
		plan.Messages = append(plan.Messages, party.Message{From: i, To: i, Width: 4, Min: 1, Max: 1})
	}
	return plan
}

func (r *ballot) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	return func(yield func(party.Chunk, error) bool) {
		data := []byte{byte(s.Self()), 0, 0, 0}
		if yield(party.Chunk{To: party.Everybody, Data: data}, nil) {
			yield(party.Chunk{To: s.Self(), Data: data}, nil)
		}
	}
}

func (r *ballot) Verify(message party.Message, data []byte) error {
	if data[0] == 255 {
		return errTest
	}
	return nil
}

func (r *ballot) Next(in party.Inbox) (party.Round, error) {
	if r.nextCalls != nil {
		*r.nextCalls++
	}
	return &ballotResult{Inbox: in}, nil
}

// ballotWorld is a five-member fixture for the ballot protocol.
type ballotWorld struct{ *world }

func newBallot(t *testing.T) ballotWorld {
	t.Helper()
	return ballotWorld{newWorldOf(t, "alice", "bob", "charlie", "dave", "erin")}
}

// reader returns a new reader for member i, or for an auditor if i is -1.
func (w ballotWorld) reader(t *testing.T, i int) *partytest.Reader {
	t.Helper()
	var identity *party.Identity
	if i >= 0 {
		identity = w.identities[i]
	}
	m, err := party.NewMachine(w.session(), identity, [32]byte{}, &ballot{members: w.roster.Len()})
	if err != nil {
		t.Fatal(err)
	}
	return partytest.NewReader(w.log, m)
}

// readers returns a new reader for each index in members.
func (w ballotWorld) readers(t *testing.T, members ...int) []*partytest.Reader {
	t.Helper()
	var readers []*partytest.Reader
	for _, i := range members {
		readers = append(readers, w.reader(t, i))
	}
	return readers
}

// sendForged writes member i's parts and head, substituting record for its broadcast. If later is
// set, record is not written until the returned function is called.
func (w ballotWorld) sendForged(t *testing.T, i int, record []byte, later bool) func() {
	t.Helper()
	var refs []schema.Ref
	for effect, err := range w.reader(t, i).Machine.Ready() {
		switch {
		case err != nil:
			t.Fatal(err)
		case effect.Op != party.Append || effect.Slot.Part == schema.HeadPart || effect.Slot.To == schema.All:
			continue
		}
		refs = append(refs, schema.NewRef(effect.Slot.To, effect.Data))
		if err := w.log.Append(effect); err != nil {
			t.Fatal(err)
		}
	}
	slot := headSlot(0, w.roster.Member(i).Name)
	head := schema.Head{Transcript: w.transcript(), Parts: append([]schema.Ref{schema.NewRef(schema.All, record)}, refs...)}
	part := slot
	part.Part = 0
	write := func() {
		if err := w.log.Put(part.Subject(), record); err != nil {
			t.Fatal(err)
		}
	}
	if !later {
		write()
	}
	if err := w.log.Put(slot.Subject(), partytest.SignHead(slot, head)); err != nil {
		t.Fatal(err)
	}
	return write
}

// verdict formats r's error, result or progress as a string that can be compared across parties.
func verdict(r *partytest.Reader, err error) string {
	if err != nil {
		return fmt.Sprintf("%s: %v", party.VerdictOf(err), err)
	}
	result, done := r.Machine.Round().(*ballotResult)
	if !done {
		return fmt.Sprintf("in round %d, waiting for %v", r.Machine.Number(), r.Machine.Waiting())
	}
	return fmt.Sprintf("%x without %b: %v", result.Broadcast, result.Absent, result.Left)
}

// check runs readers, then replays the log as the first three members and as an auditor. All must
// reach the same verdict, which must contain want.
func (w ballotWorld) check(t *testing.T, what, want string, readers ...*partytest.Reader) {
	t.Helper()
	errs := runErrors(readers...)
	restarted := w.readers(t, 0, 1, 2, -1)
	first := ""
	for i, err := range append(errs, runErrors(restarted...)...) {
		got := verdict(append(readers, restarted...)[i], err)
		if first == "" {
			first = got
		}
		if got != first || !strings.Contains(got, want) {
			t.Errorf("%s: reader %d: %s, want %q and what the first one has: %s", what, i, got, want, first)
		}
	}
}

// encodePart returns a part record that holds data as four-byte elements.
func encodePart(data ...byte) []byte { return schema.Encode(schema.PartBody{Width: 4, Data: data}) }

// TestInvalidBroadcasts checks that the other parties blame a member who signs an invalid
// broadcast, and continue without that member.
func TestInvalidBroadcasts(t *testing.T) {
	for what, record := range map[string][]byte{
		"no part of a message": []byte("garbage"), "another width": schema.Encode(schema.PartBody{Width: 2, Data: []byte{1, 2}}),
		"refused by Verify": encodePart(255, 0, 0, 0), "too much": encodePart(1, 0, 0, 0, 2, 0, 0, 0),
	} {
		w := newBallot(t)
		w.sendForged(t, 4, record, false)
		w.check(t, what, "without 10000: [erin broke the protocol in risk.s.keygen.0.all.erin.head", w.readers(t, 0, 1, 2, 3, -1)...)
	}
}

// TestTooManyFaults has three of five members send invalid broadcasts. Every other party must fail
// with an error that blames all three.
func TestTooManyFaults(t *testing.T) {
	w := newBallot(t)
	readers := w.readers(t, 0, 1, -1)
	w.sendForged(t, 4, []byte("garbage"), false)
	w.sendForged(t, 3, []byte("garbage"), false)
	w.sendForged(t, 2, []byte("garbage"), false)
	run(t, readers...) // two votes are too few to decide the round
	slot := headSlot(1, "charlie")
	vote := schema.Head{Transcript: w.transcript(), Kind: schema.Vote}
	if err := w.log.Put(slot.Subject(), partytest.SignHead(slot, vote)); err != nil {
		t.Fatal(err)
	}
	for i, err := range runErrors(readers...) {
		var blame *party.Blame
		if !errors.As(err, &blame) || strings.Count(err.Error(), "broke the protocol") != 3 {
			t.Errorf("reader %d: %v", i, err)
		}
	}
}

// TestPartIsNeverWritten has erin sign a broadcast but never write it. The others time out and
// continue without her. They do not blame her, because the log could have lost the part.
func TestPartIsNeverWritten(t *testing.T) {
	w := newBallot(t)
	readers := w.readers(t, 0, 1, 2, 3, -1)
	w.sendForged(t, 4, encodePart(4, 0, 0, 0), true)
	run(t, readers...)
	if waiting := readers[0].Machine.Waiting(); readers[0].Machine.Done() || len(waiting) == 0 {
		t.Fatalf("waiting for %v", waiting)
	}
	settle(t, true, readers[:4]...)
	w.check(t, "never written", "without 10000: []", readers...)
}

// TestPartIsWrittenLate has erin write an already signed part at various points during the voting.
// Dave colludes by voting as if he had read the part before it is available. The honest parties
// must agree on the result.
func TestPartIsWrittenLate(t *testing.T) {
	outcomes := make(map[string]bool)
	stride := 9
	if long.Enabled() {
		stride = 3
	}
	for at := 0; at < 200; at += stride {
		w := newBallot(t)
		readers := w.readers(t, 0, 1, 2, -1)
		dave := w.reader(t, 3)
		w.sendHead(t, dave, 0)
		write := w.sendForged(t, 4, encodePart(4, 0, 0, 0), true)
		for _, name := range []string{"dave", "erin"} {
			slot := headSlot(1, name)
			vote := schema.Head{Transcript: w.transcript(), Kind: schema.Vote}
			for _, r := range readers[:3] {
				w.sendHead(t, r, 0)
			}
			if err := w.log.Put(slot.Subject(), partytest.SignHead(slot, vote)); err != nil {
				t.Fatal(err)
			}
		}
		steps := 0
		for moved := true; moved || steps <= at; {
			moved = false
			for i, r := range readers {
				if steps++; steps == at+1 {
					write()
				}
				stepped, err := r.Step()
				if err != nil {
					t.Fatal(err)
				}
				if !stepped && i < 3 {
					stepped, err = r.Settle()
					if err != nil {
						t.Fatal(err)
					}
				}
				moved = moved || stepped
			}
		}
		w.check(t, fmt.Sprintf("written at %d", at), "without", readers...)
		outcomes[verdict(readers[0], nil)] = true
	}
	if len(outcomes) != 2 { // erin is included in some runs and excluded in others
		t.Errorf("outcomes: %v", outcomes)
	}
}

// TestVotesForChangingSets has erin vote to omit dave, and then charlie instead. An honest member's
// list of absentees can only shrink, so the others must blame her and continue.
func TestVotesForChangingSets(t *testing.T) {
	w := newBallot(t)
	readers := w.readers(t, 0, 1, 2, 3, -1)
	erin := w.reader(t, 4)
	for _, r := range append(readers[:4:4], erin) {
		w.sendHead(t, r, 0)
	}
	erin.Close()
	for i, absent := range []string{"dave", "charlie"} {
		slot := headSlot(1+i, "erin")
		vote := schema.Head{Transcript: w.transcript(), Kind: schema.Vote, Absent: []string{absent}}
		if err := w.log.Put(slot.Subject(), partytest.SignHead(slot, vote)); err != nil {
			t.Fatal(err)
		}
	}
	w.check(t, "changing votes", "its vote omits 1 members, expected fewer than its previous 1", readers...)
}

// TestHeldResult stops everyone but alice after they send their heads. Alice cannot complete the
// round, but FinishAlone must give her the result, even after a restart or if a majority aborts. If
// nobody aborts, the others get the result when they return.
func TestHeldResult(t *testing.T) {
	for _, abort := range []bool{false, true} {
		w := newBallot(t)
		alice := w.reader(t, 0)
		for i := 1; i < 5; i++ {
			w.sendHead(t, w.reader(t, i), 0)
		}
		run(t, alice)
		if alice.Machine.Done() {
			t.Fatal("alice has completed the round alone")
		}
		for i := 1; abort && i < 4; i++ {
			effect, _ := w.reader(t, i).Machine.Abort("", "a reason")
			if err := w.log.Append(effect); err != nil {
				t.Fatal(err)
			}
		}
		for _, r := range []*partytest.Reader{alice, w.reader(t, 0), w.reader(t, -1)} {
			err := errors.Join(runErrors(r)...)
			if abort != (err != nil) {
				t.Error(err)
			}
			for _, slot := range r.Machine.Prefetch() {
				event, err := w.log.Event(slot.Subject())
				if err == nil {
					err = r.Machine.Apply(event)
				}
				if err != nil {
					t.Error(err)
				}
			}
			if !r.Machine.FinishAlone() || !strings.Contains(verdict(r, nil), "without 0") {
				t.Errorf("%q: %s", r.Machine.Self(), verdict(r, nil))
			}
		}
		if !abort {
			w.check(t, "the others come back", "without 0", w.readers(t, 1, 2, 3, 4)...)
		}
	}
}

// TestFinishAloneNeedsMajority checks that FinishAlone fails until the party has read messages from
// a majority.
func TestFinishAloneNeedsMajority(t *testing.T) {
	w := newBallot(t)
	alice, bob := w.reader(t, 0), w.reader(t, 1)
	run(t, alice, bob)
	if alice.Machine.FinishAlone() {
		t.Error("two of five are enough for a result")
	}
}

// TestResultIsComputedOnce checks that a party calls Next only once, although it needs the result
// both to vote and to finish.
func TestResultIsComputedOnce(t *testing.T) {
	w, calls := newBallot(t), 0
	m, err := party.NewMachine(w.session(), w.identities[0], [32]byte{}, &ballot{5, &calls})
	if err != nil {
		t.Fatal(err)
	}
	// Alice runs last, so she is the first to see all heads and vote.
	run(t, append(w.readers(t, 1, 2, 3, 4), partytest.NewReader(w.log, m))...)
	voted := w.log.Records[headSlot(1, "alice").Subject()] != nil
	if !m.Done() || calls != 1 || !voted {
		t.Errorf("done: %t, voted: %t, %d calls of Next", m.Done(), voted, calls)
	}
}
