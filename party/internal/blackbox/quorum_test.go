package blackbox_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"riskprop/party"
	"riskprop/party/internal/replaytest"
	"riskprop/party/partytest"
	"riskprop/schema"
)

// votes lists the members whose broadcasts m received in each round but the last, for example "012
// 01". It checks that all other members are marked absent and stay absent.
func votes(t *testing.T, m *party.Machine) string {
	t.Helper()
	if !m.Done() {
		t.Fatalf("not done: in round %d (%s), waiting for %v", m.Number(), m.Name(), m.Waiting())
	}
	inboxes := m.Round().(*partytest.Vote).Inboxes
	var texts []string
	for k, in := range inboxes[:len(inboxes)-1] {
		text := ""
		for i, vote := range in.Broadcast {
			if (vote == nil) != (in.Absent.Has(i)) {
				t.Fatalf("member %d: vote %v, absent %b", i, vote, in.Absent)
			}
			if vote != nil {
				text += fmt.Sprint(i)
			}
		}
		if k > 0 && in.Absent&inboxes[k-1].Absent != inboxes[k-1].Absent {
			t.Fatalf("absent are first %b, then %b", inboxes[k-1].Absent, in.Absent)
		}
		texts = append(texts, text)
	}
	return strings.Join(texts, " ")
}

// voter returns a reader for member i in a session of partytest.Vote, or for an auditor if i is -1.
func (w *world) voter(t *testing.T, i int) *partytest.Reader {
	t.Helper()
	return w.voterOf(t, i, partytest.Vote{})
}

// voterOf is like voter, but takes the protocol's configuration from vote.
func (w *world) voterOf(t *testing.T, i int, vote partytest.Vote) *partytest.Reader {
	t.Helper()
	var identity *party.Identity
	if i >= 0 {
		identity = w.identities[i]
	}
	vote.Members = w.roster.Len()
	m, err := party.NewMachine(w.session(), identity, [32]byte{}, &vote)
	if err != nil {
		t.Fatal(err)
	}
	return partytest.NewReader(w.log, m)
}

// run steps the readers until none has anything to do.
func run(t *testing.T, readers ...*partytest.Reader) {
	t.Helper()
	if err := errors.Join(runErrors(readers...)...); err != nil {
		t.Fatal(err)
	}
}

// settle asks each reader to vote to continue without the missing members, and checks that it votes
// if and only if want is true.
func settle(t *testing.T, want bool, readers ...*partytest.Reader) {
	t.Helper()
	for _, r := range readers {
		before := stateDigest(r.Machine)
		if did, err := r.Settle(); err != nil || did != want {
			t.Fatalf("%s, in round %d (%s): voted: %t, %v", r.Machine.Self(), r.Machine.Number(), r.Machine.Name(), did, err)
		}
		if stateDigest(r.Machine) != before {
			t.Fatal("the vote has changed the state before it was applied")
		}
	}
}

// sendHead steps r until its head for round is on the log.
func (w *world) sendHead(t *testing.T, r *partytest.Reader, round int) {
	t.Helper()
	for w.log.Records[headSlot(round, r.Machine.Self()).Subject()] == nil {
		if stepped, err := r.Step(); err != nil || !stepped {
			t.Fatalf("%s sends no head in round %d: %v", r.Machine.Self(), round, err)
		}
	}
}

// TestQuorum checks that completing a round without charlie takes votes from both alice and bob.
// Charlie later gets the same result from the log without sending anything, as do an auditor and
// every restarted party.
func TestQuorum(t *testing.T) {
	w := newWorld(t)
	alice, bob, auditor := w.voter(t, 0), w.voter(t, 1), w.voter(t, -1)
	settle(t, false, alice) // there is no head yet
	run(t, alice)
	settle(t, false, alice) // one head is not enough
	run(t, alice, bob, auditor)
	if got := strings.Join(alice.Machine.Waiting(), " "); got != "charlie" {
		t.Errorf("alice waits for %s", got)
	}
	settle(t, true, alice)
	run(t, alice, bob, auditor)
	settle(t, false, alice) // alice does not repeat an unchanged vote
	if alice.Machine.Number() != 0 || auditor.Machine.Number() != 0 {
		t.Fatal("alice alone has completed the round")
	}
	settle(t, true, bob)
	run(t, alice, bob, auditor)
	if excluded := strings.Join(bob.Machine.Excluded(), " "); excluded != "charlie" {
		t.Errorf("excluded: %s", excluded)
	}
	charlie := w.voter(t, 2)
	run(t, charlie)
	for who, r := range map[string]*partytest.Reader{"alice": alice, "bob": bob, "charlie": charlie, "auditor": auditor} {
		if got := votes(t, r.Machine); got != "01" {
			t.Errorf("%s has the votes %s", who, got)
		}
	}
	for _, member := range []int{0, 1, 2, -1} { // restart every member and the auditor
		restarted := w.voter(t, member)
		run(t, restarted)
		if got := votes(t, restarted.Machine); got != "01" || transcriptOf(restarted.Machine) != transcriptOf(alice.Machine) {
			t.Errorf("member %d has the votes %s after a restart", member, got)
		}
	}
	if records := len(w.log.Order); records != 2*(3+2) { // alice and bob each wrote one part, two heads and two votes
		t.Errorf("%d records", records)
	}
}

// TestAuditorDoesNotVote checks that an auditor does not vote, even when it sees that the round
// could complete without charlie.
func TestAuditorDoesNotVote(t *testing.T) {
	w := newWorld(t)
	alice, bob, auditor := w.voter(t, 0), w.voter(t, 1), w.voter(t, -1)
	run(t, alice, bob, auditor)
	if did, err := auditor.Settle(); did || err != nil || !auditor.Machine.HasEnoughHeads() {
		t.Errorf("voted: %t, %v; there are enough heads: %t", did, err, auditor.Machine.HasEnoughHeads())
	}
}

// TestLateHeadRacesVotes writes charlie's head either between alice's and bob's votes or just after
// them. For every party, the log order determines whether his message is included.
func TestLateHeadRacesVotes(t *testing.T) {
	for want, charlieFirst := range map[string]bool{"012": true, "01": false} {
		w := newWorld(t)
		alice, bob, charlie := w.voter(t, 0), w.voter(t, 1), w.voter(t, 2)
		part := headSlot(0, "charlie")
		part.Part = 0
		// Pause charlie just before his head, so that he later writes it without reading the votes.
		for w.log.Records[part.Subject()] == nil {
			if _, err := charlie.Step(); err != nil {
				t.Fatal(err)
			}
		}
		run(t, alice, bob)
		settle(t, true, alice)
		if !charlieFirst {
			settle(t, true, bob)
		}
		w.sendHead(t, charlie, 0)
		restarted, auditor := w.voter(t, 0), w.voter(t, -1)
		run(t, alice, bob, charlie, restarted, auditor)
		for who, r := range map[string]*partytest.Reader{"alice": alice, "bob": bob, "charlie": charlie,
			"alice, restarted": restarted, "auditor": auditor} {
			if got := votes(t, r.Machine); got != want {
				t.Errorf("%s has the votes %s, want %s", who, got, want)
			}
		}
	}
}

// TestQuorumTwins has bob and two instances of alice vote at the same time.
func TestQuorumTwins(t *testing.T) {
	w := newWorld(t)
	one, two, bob := w.voter(t, 0), w.voter(t, 0), w.voter(t, 1)
	run(t, one, two, bob)
	settle(t, true, one, two, bob)
	run(t, one, two, bob)
	if a, b, c := votes(t, one.Machine), votes(t, two.Machine), votes(t, bob.Machine); a != "01" || b != "01" ||
		c != "01" {
		t.Errorf("the votes are %s, %s and %s", a, b, c)
	}
}

// TestTwinsDisagree has one instance of alice vote to omit charlie while another votes to include
// him. The first vote on the log takes effect; if it omits charlie, alice votes again.
func TestTwinsDisagree(t *testing.T) {
	w := newWorld(t)
	one, two, bob, charlie := w.voter(t, 0), w.voter(t, 0), w.voter(t, 1), w.voter(t, 2)
	run(t, one, bob)
	first, due := one.Machine.Vote(true)
	if !due {
		t.Fatal("alice cannot vote without charlie")
	}
	w.sendHead(t, charlie, 0)
	runUntilVoted(t, w, two, first.Slot)
	if err := w.log.Append(first); !errors.Is(err, partytest.ErrTaken) {
		t.Fatalf("both copies vote alike: %v", err)
	}
	if err := one.Machine.ResolveConflict(first, w.log.Records[first.Slot.Subject()]); err != nil {
		t.Error(err)
	}
	run(t, one, two, bob, charlie)
	if got := votes(t, one.Machine); got != "012" {
		t.Error(got)
	}
	w = newWorld(t) // this time, the vote to omit charlie is written first
	one, bob = w.voter(t, 0), w.voter(t, 1)
	run(t, one, bob)
	settle(t, true, one)
	run(t, w.voter(t, 0), bob, w.voter(t, 2), one)
	if got := votes(t, one.Machine); got != "012" {
		t.Error(got)
	}
}

// runUntilVoted steps r until the log holds a vote in slot.
func runUntilVoted(t *testing.T, w *world, r *partytest.Reader, slot schema.Slot) {
	t.Helper()
	for w.log.Records[slot.Subject()] == nil {
		if stepped, err := r.Step(); err != nil || !stepped {
			t.Fatalf("%s does not vote: %v", r.Machine.Self(), err)
		}
	}
}

// TestQuorumAwaitsRevision has bob vote to omit charlie, who then sends his head and aborts. Alice
// reads the head and votes to include charlie, so bob must vote again.
func TestQuorumAwaitsRevision(t *testing.T) {
	w := newWorld(t)
	alice, bob, charlie := w.voter(t, 0), w.voter(t, 1), w.voter(t, 2)
	run(t, alice, bob)
	settle(t, true, bob)
	w.sendHead(t, charlie, 0)
	abort, due := charlie.Machine.Abort("", "a reason")
	if !due {
		t.Fatal("charlie cannot abort")
	}
	if err := w.log.Append(abort); err != nil {
		t.Fatal(err)
	}
	run(t, alice)
	if got := strings.Join(alice.Machine.Waiting(), " "); got != "bob" {
		t.Errorf("alice waits for %q", got)
	}
	run(t, alice, bob)
	if got := votes(t, bob.Machine); got != "012" {
		t.Error(got)
	}
}

// TestQuorumStale checks that duplicate heads, and late heads from an excluded member, leave the
// state unchanged.
func TestQuorumStale(t *testing.T) {
	w := newWorld(t)
	alice, bob := w.voter(t, 0), w.voter(t, 1)
	run(t, alice, bob)
	stale := func(event schema.Event) {
		t.Helper()
		before := stateDigest(alice.Machine)
		if err := alice.Machine.Apply(event); !errors.Is(err, party.ErrStale) || stateDigest(alice.Machine) != before {
			t.Errorf("%s: %v", event.Slot.Subject(), err)
		}
	}
	settle(t, true, bob)
	run(t, alice)
	stale(w.event(t, headSlot(0, "bob")))
	stale(w.event(t, headSlot(1, "bob")))
	settle(t, true, alice)
	runUntil(t, 4, alice)
	stale(w.event(t, headSlot(0, "bob")))
	stale(w.event(t, headSlot(1, "bob")))
	stale(w.signed(t, headSlot(2, "bob"), schema.Head{Transcript: w.transcript(), Kind: schema.Vote}))
	stale(w.signed(t, headSlot(0, "charlie"),
		schema.Head{Transcript: w.transcript(), Parts: []schema.Ref{{To: schema.All, Size: 1}}}))
	stale(w.signed(t, headSlot(1, "charlie"), schema.Head{Transcript: w.transcript(), Kind: schema.Vote}))
}

// TestMembersStopOneByOne stops two of five members in consecutive rounds, either before or after
// they send their heads. The others must continue without them.
func TestMembersStopOneByOne(t *testing.T) {
	names := []string{"alice", "bob", "charlie", "dave", "erin"}
	for want, sent := range map[string]bool{"0123 012 012": false, "01234 0123 012": true} {
		w := newWorldOf(t, names...)
		vote := partytest.Vote{Again: 2}
		var readers []*partytest.Reader
		for i := range names {
			readers = append(readers, w.voterOf(t, i, vote))
		}
		for _, round := range []int{0, 6} {
			runUntil(t, round, readers...)
			last := len(readers) - 1
			if sent {
				w.sendHead(t, readers[last], round)
			}
			readers[last].Close()
			readers = readers[:last]
			runUntil(t, round+6, readers...)
			if !sent {
				settle(t, true, readers[:3]...)
			}
		}
		run(t, readers...)
		for range 2 {
			if sent { // a member that stops after its head is not missed until the next round
				settle(t, true, readers[:3]...)
				run(t, readers...)
			}
		}
		for i := range names {
			restarted := w.voterOf(t, i, vote)
			run(t, restarted)
			if got := votes(t, restarted.Machine); got != want {
				t.Errorf("%s has the votes %s, want %s", names[i], got, want)
			}
		}
	}
}

// newWorldOf is like newWorld, but uses the given member names.
func newWorldOf(t *testing.T, names ...string) *world {
	t.Helper()
	roster, identities, err := partytest.Identities(names...)
	if err != nil {
		t.Fatal(err)
	}
	return &world{roster, identities, replaytest.NewLog(t, roster)}
}

// runUntil steps each reader until it reaches round or can make no progress.
func runUntil(t *testing.T, round int, readers ...*partytest.Reader) {
	t.Helper()
	for moved := true; moved; {
		moved = false
		for _, r := range readers {
			if r.Machine.Number() >= round {
				continue
			}
			stepped, err := r.Step()
			if err != nil {
				t.Fatal(err)
			}
			moved = moved || stepped
		}
	}
}

// TestExcludedAborts checks that an excluded member may rejoin in the next round. If it aborts
// instead, the others report the abort and continue.
func TestExcludedAborts(t *testing.T) {
	w := newWorld(t)
	alice, bob, charlie := w.voter(t, 0), w.voter(t, 1), w.voter(t, 2)
	run(t, alice, bob)
	settle(t, true, alice, bob)
	runUntil(t, 4, alice, bob)
	for charlie.Machine.Number() < 4 {
		if _, err := charlie.Step(); err != nil {
			t.Fatal(err)
		}
	}
	if charlie.Machine.Observing() || !charlie.Machine.MustSend() {
		t.Error("charlie cannot come back")
	}
	abort, due := charlie.Machine.Abort("", "a reason")
	if !due || abort.Slot != headSlot(7, "charlie") {
		t.Fatalf("an abort is possible: %t, in %s", due, abort.Slot.Subject())
	}
	if err := w.log.Append(abort); err != nil {
		t.Fatal(err)
	}
	run(t, alice, bob)
	for _, r := range []*partytest.Reader{alice, bob} {
		if left := lastInbox(r).Left; votes(t, r.Machine) != "01" || len(left) != 1 || aborter(left[0]) != "charlie" {
			t.Errorf("%s has the reasons %v", r.Machine.Self(), left)
		}
	}
	restarted := w.voter(t, 2) // an excluded member can still read
	run(t, restarted)
	if !restarted.Machine.Observing() || votes(t, restarted.Machine) != "01" {
		t.Errorf("charlie has the votes %s after a restart", votes(t, restarted.Machine))
	}
}

// lastInbox returns r's inbox from the last completed round.
func lastInbox(r *partytest.Reader) party.Inbox {
	inboxes := r.Machine.Round().(*partytest.Vote).Inboxes
	return inboxes[len(inboxes)-1]
}

// aborter returns the name of the member that aborted, or "" if err is not an abort.
func aborter(err error) string {
	var aborted *party.Aborted
	if !errors.As(err, &aborted) {
		return ""
	}
	return aborted.By
}

// TestAbortedPartyKeepsReading checks that alice keeps reading after she aborts, and gets the same
// result as the members that continue. If two of the three members abort, the session ends for
// everyone.
func TestAbortedPartyKeepsReading(t *testing.T) {
	for name, want := range map[string]string{"after her head": "012", "before her head": "12"} {
		w := newWorld(t)
		alice, bob, charlie := w.voter(t, 0), w.voter(t, 1), w.voter(t, 2)
		if name == "after her head" {
			run(t, alice)
		}
		abort, _ := alice.Machine.Abort("", "the deadline has passed")
		if err := w.log.Append(abort); err != nil {
			t.Fatal(err)
		}
		alice.Close()
		run(t, alice)
		if !alice.Machine.Observing() || alice.Machine.Done() {
			t.Errorf("%s: alice is observing: %t, done: %t", name, alice.Machine.Observing(), alice.Machine.Done())
		}
		run(t, bob, charlie, alice)
		for _, r := range []*partytest.Reader{alice, bob, charlie, w.voter(t, 0), w.voter(t, -1)} {
			run(t, r)
			if votes(t, r.Machine) != want || !slices.Equal(r.Machine.Excluded(), []string{"alice"}) {
				t.Errorf("%s: %s has the votes %s, excluded: %v", name, r.Machine.Self(), votes(t, r.Machine), r.Machine.Excluded())
			}
		}
	}
	w := newWorld(t)
	for i := range 2 { // two of the three members abort
		abort, _ := w.voter(t, i).Machine.Abort("", "the deadline has passed")
		if err := w.log.Append(abort); err != nil {
			t.Fatal(err)
		}
	}
	for i, err := range runErrors(w.voter(t, 0), w.voter(t, 1), w.voter(t, 2)) {
		if aborter(err) != "bob" || !strings.Contains(err.Error(), "before that, alice aborted the session") {
			t.Errorf("member %d: %v", i, err)
		}
	}
}

// TestAbortAfterDecision has alice abort after a round is decided, but before she reads the
// deciding votes or the round's parts. The others must see the abort and continue.
func TestAbortAfterDecision(t *testing.T) {
	for _, decided := range []bool{true, false} {
		w := newWorldOf(t, "alice", "bob", "charlie", "dave")
		alice, others := w.voter(t, 0), []*partytest.Reader{w.voter(t, 1), w.voter(t, 2), w.voter(t, 3)}
		alice.NoPrefetch = true
		w.sendHead(t, alice, 0)
		run(t, others...)
		for decided && !alice.Machine.HeadsComplete() {
			if _, err := alice.Step(); err != nil {
				t.Fatal(err)
			}
		}
		alice.Close()
		abort, due := alice.Machine.AbortFor(errors.New("no"))
		if !due {
			t.Fatal("alice cannot abort")
		}
		if err := w.log.Append(abort); err != nil {
			t.Fatal(err)
		}
		run(t, others...)
		for _, r := range others {
			if left := lastInbox(r).Left; len(left) != 1 || aborter(left[0]) != "alice" || votes(t, r.Machine) != "0123" {
				t.Errorf("%s has the reasons %v", r.Machine.Self(), left)
			}
		}
	}
}

// TestTooFewForTheNextRound excludes charlie and has bob abort in the next round. The session
// continues, because charlie could rejoin. Once charlie aborts too, no majority remains and the
// session ends.
func TestTooFewForTheNextRound(t *testing.T) {
	w := newWorld(t)
	vote := partytest.Vote{Again: 1}
	alice, bob, auditor := w.voterOf(t, 0, vote), w.voterOf(t, 1, vote), w.voterOf(t, -1, vote)
	run(t, alice, bob)
	settle(t, true, alice, bob)
	runUntil(t, 4, bob)
	charlie := w.voterOf(t, 2, vote)
	runUntil(t, 4, charlie)
	for _, r := range []*partytest.Reader{bob, charlie} {
		for _, err := range runErrors(alice, auditor) {
			if err != nil {
				t.Errorf("before %s aborts: %v", r.Machine.Self(), err)
			}
		}
		abort, _ := r.Machine.Abort("", "a reason")
		if err := w.log.Append(abort); err != nil {
			t.Fatal(err)
		}
	}
	for _, err := range runErrors(alice, auditor) {
		if aborter(err) == "" || !strings.Contains(err.Error(), "bob aborted the session") || !strings.Contains(err.Error(), "charlie aborted the session") {
			t.Error(err)
		}
	}
}
