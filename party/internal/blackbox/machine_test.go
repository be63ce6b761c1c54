// Package blackbox_test holds the tests of package party that replay and audit their logs.
// They import replaytest, which depends on party. In that package's own folder, go test would
// recompile the audit packages against its internal test files.
package blackbox_test

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"iter"
	"strings"
	"testing"

	"riskprop/party"
	"riskprop/party/internal/replaytest"
	"riskprop/party/partytest"
	"riskprop/schema"
)

// echo is a test protocol with a configurable number of rounds. In each, every member broadcasts
// one four-byte element and sends count elements to every member, including itself.
type echo struct {
	members, rounds, count int
	protocol               uint8 // 0 means schema.Protocol4
	inboxes                []party.Inbox
	verify                 func(party.Message, []byte) error
	next                   func(party.Inbox) error
	sendError              error // error for Send to yield, if non-nil
}

func (r *echo) Plan() party.Plan {
	if len(r.inboxes) == r.rounds {
		return party.Ended{}.Plan()
	}
	messages := append(party.EachToAll(r.members, 4, 1), party.EachToEach(r.members, r.members, 4, r.count)...)
	return party.Plan{Name: fmt.Sprintf("echo %d", len(r.inboxes)), Protocol: r.protocol, Messages: messages}
}

func (r *echo) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	return func(yield func(party.Chunk, error) bool) {
		if r.sendError != nil {
			yield(party.Chunk{}, r.sendError)
			return
		}
		random := make([]byte, 4)
		if _, err := s.Stream("broadcast").Read(random); err != nil {
			panic(err)
		}
		if !yield(party.Chunk{To: party.Everybody, Data: random}, nil) {
			return
		}
		for to := range r.members {
			for at := range r.count {
				if !yield(party.Chunk{To: to, Data: []byte{byte(s.Self()), byte(to), byte(at >> 8), byte(at)}}, nil) {
					return
				}
			}
		}
	}
}

func (r *echo) Verify(message party.Message, data []byte) error {
	if r.verify != nil {
		return r.verify(message, data)
	}
	return nil
}

func (r *echo) Next(in party.Inbox) (party.Round, error) {
	if r.next != nil {
		if err := r.next(in); err != nil {
			return nil, err
		}
	}
	next := *r
	next.inboxes = append(append([]party.Inbox{}, r.inboxes...), in)
	return &next, nil
}

// forOldestAndNewest runs test for protocols 4 and 7, whose heads and session keys differ.
func forOldestAndNewest(t *testing.T, test func(t *testing.T, protocol uint8)) {
	for _, protocol := range []uint8{schema.Protocol4, schema.Protocol7} {
		t.Run(fmt.Sprint("protocol ", protocol), func(t *testing.T) { test(t, protocol) })
	}
}

// world is a test fixture with a roster, its members' identities and a shared log.
type world struct {
	roster     *schema.Roster
	identities []*party.Identity
	log        *partytest.Log
}

func newWorld(t testing.TB) *world {
	t.Helper()
	roster, identities, err := partytest.Identities("alice", "bob", "charlie")
	if err != nil {
		t.Fatal(err)
	}
	return &world{roster, identities, replaytest.NewLog(t, roster)}
}

func (w *world) session() party.Session {
	return party.Session{Proto: schema.Keygen, ID: "s", Roster: w.roster}
}

// machine returns an echo machine for member i, or for an auditor if i is -1.
func (w *world) machine(t testing.TB, i int, input byte, first echo) *party.Machine {
	t.Helper()
	first.members = w.roster.Len()
	var identity *party.Identity
	if i >= 0 {
		identity = w.identities[i]
	}
	m, err := party.NewMachine(w.session(), identity, [32]byte{input}, &first)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func (w *world) machines(t testing.TB, first echo) []*party.Machine {
	var machines []*party.Machine
	for i := range w.roster.Len() {
		machines = append(machines, w.machine(t, i, 0, first))
	}
	return machines
}

// send writes all of m's pending records to the log.
func (w *world) send(t testing.TB, m *party.Machine) {
	t.Helper()
	for effect, err := range m.Ready() {
		if err != nil {
			t.Fatal(err)
		}
		if effect.Op == party.Append {
			if err := w.log.Append(effect); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// event returns the verified event for the record in slot.
func (w *world) event(t testing.TB, slot schema.Slot) schema.Event {
	t.Helper()
	event, err := schema.Open(slot.Subject(), w.log.Records[slot.Subject()], w.roster)
	if err != nil {
		t.Fatal(err)
	}
	return event
}

func headSlot(round int, from string) schema.Slot {
	return schema.Slot{Session: "s", Proto: schema.Keygen, Round: round, To: schema.All, From: from, Part: schema.HeadPart}
}

// TestSession runs a session with multi-part messages and checks the inboxes of every member and an
// auditor. Two members use small pages, so page boundaries can fall inside a message.
func TestSession(t *testing.T) {
	w := newWorld(t)
	count := 3*schema.PerPart(4) + 1 // four parts
	first := echo{rounds: 2, count: count}
	machines := append(w.machines(t, first), w.machine(t, -1, 0, first))
	machines[0].PerPage, machines[1].PerPage = 3, 5
	if err := partytest.Run(w.log, machines...); err != nil {
		t.Fatal(err)
	}
	public := machines[3].Round().(*echo).inboxes
	for i, m := range machines {
		if !m.Done() || m.HeadsComplete() || len(m.Waiting()) != 0 || m.Number() != 2 {
			t.Errorf("machine %d is not done", i)
		}
		for round, in := range m.Round().(*echo).inboxes {
			checkInbox(t, i, count, in, public[round])
		}
	}
	if bytes.Equal(public[0].Broadcast[0], public[1].Broadcast[0]) ||
		bytes.Equal(public[0].Broadcast[0], public[0].Broadcast[1]) {
		t.Error("streams of different rounds or parties agree")
	}
}

func checkInbox(t *testing.T, i, count int, in, public party.Inbox) {
	t.Helper()
	if (i == 3 && in.Self != -1) || (i < 3 && in.Self != i) {
		t.Errorf("machine %d has index %d in its inbox", i, in.Self)
	}
	for from := range 3 {
		if !bytes.Equal(in.Broadcast[from], public.Broadcast[from]) || len(in.Broadcast[from]) != 4 {
			t.Errorf("machine %d: broadcast of %d is %x, the auditor has %x", i, from, in.Broadcast[from],
				public.Broadcast[from])
		}
		if i == 3 {
			if in.Private[from] != nil {
				t.Errorf("the auditor reads a private message of %d", from)
			}
			continue
		}
		last := in.Private[from][len(in.Private[from])-4:]
		want := []byte{byte(from), byte(i), byte((count - 1) >> 8), byte(count - 1)}
		if len(in.Private[from]) != 4*count || !bytes.Equal(last, want) {
			t.Errorf("machine %d: private message of %d has %d bytes and ends in %x, want %x", i, from,
				len(in.Private[from]), last, want)
		}
	}
}

// interleavedEcho is a variant of echo whose chunks share one backing array, in which the
// recipients' elements are interleaved.
type interleavedEcho struct{ *echo }

func (r interleavedEcho) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	return func(yield func(party.Chunk, error) bool) {
		var all []byte
		for at := range r.count {
			for to := range r.members {
				all = append(all, byte(s.Self()), byte(to), 0, byte(at))
			}
		}
		more := yield(party.Chunk{To: party.Everybody, Data: all[:4]}, nil)
		for to := range r.members {
			for at := 4 * to; more && at < len(all); at += 4 * r.members {
				more = yield(party.Chunk{To: to, Data: all[at : at+4]}, nil)
			}
		}
	}
}

// TestChunksSharingAnArray checks that the machine does not write past the end of a chunk, where
// other members' elements may be stored.
func TestChunksSharingAnArray(t *testing.T) {
	w := newWorld(t)
	var machines []*party.Machine
	for _, identity := range w.identities {
		m, err := party.NewMachine(w.session(), identity, [32]byte{}, interleavedEcho{&echo{members: 3, rounds: 1, count: 3}})
		if err != nil {
			t.Fatal(err)
		}
		machines = append(machines, m)
	}
	if err := partytest.Run(w.log, machines...); err != nil {
		t.Fatal(err)
	}
	for i, m := range machines {
		for from, got := range m.Round().(*echo).inboxes[0].Private {
			a, b := byte(from), byte(i)
			if want := []byte{a, b, 0, 0, a, b, 0, 1, a, b, 0, 2}; !bytes.Equal(got, want) {
				t.Errorf("machine %d: the message of %d is %x, want %x", i, from, got, want)
			}
		}
	}
}

// TestSealed checks that private messages are not on the log in the clear.
func TestSealed(t *testing.T) { forOldestAndNewest(t, testSealed) }

func testSealed(t *testing.T, protocol uint8) {
	w := newWorld(t)
	machines := w.machines(t, echo{rounds: 1, count: 8, protocol: protocol})
	if err := partytest.Run(w.log, machines...); err != nil {
		t.Fatal(err)
	}
	plain := []byte{0, 1, 0, 0, 0, 1, 0, 1} // start of alice's message to bob
	for subject, raw := range w.log.Records {
		if bytes.Contains(raw, plain) {
			t.Errorf("%s holds a private message in the clear", subject)
		}
	}
}

// TestRestart checks that a restarted machine sends the same bytes unless its input has changed.
func TestRestart(t *testing.T) {
	w := newWorld(t)
	first := echo{rounds: 2, count: 2}
	w.send(t, w.machine(t, 0, 0, first))
	before := len(w.log.Records)
	w.send(t, w.machine(t, 0, 0, first)) // fails if any record differs from the one already stored
	if len(w.log.Records) != before {
		t.Error("a restarted machine wrote new records")
	}
	digest := func(input byte) (sum [32]byte) {
		h := sha256.New()
		for effect, err := range w.machine(t, 0, input, first).Ready() {
			if err != nil {
				t.Fatal(err)
			}
			h.Write(effect.Data)
		}
		return [32]byte(h.Sum(nil))
	}
	if once, repeated := digest(0), digest(0); once != repeated || once == digest(1) {
		t.Error("the messages do not follow from the input")
	}
}

// TestReadyStops checks that a caller can stop iterating over Ready after any effect and then start
// again.
func TestReadyStops(t *testing.T) {
	w := newWorld(t)
	m := w.machine(t, 0, 0, echo{rounds: 1, count: 2})
	for stop := 1; stop < 6; stop++ {
		count := 0
		for range m.Ready() {
			if count++; count == stop {
				break
			}
		}
		if want := min(stop, 5); count != want { // one broadcast, three private messages, the head
			t.Errorf("%d effects, want %d", count, want)
		}
	}
}

func TestNewMachineRefuses(t *testing.T) {
	w := newWorld(t)
	outsider, err := party.NewIdentity("mallory", [32]byte{1})
	if err != nil {
		t.Fatal(err)
	}
	impostor, err := party.NewIdentity("alice", [32]byte{1})
	if err != nil {
		t.Fatal(err)
	}
	good := w.session()
	for name, c := range map[string]struct {
		session party.Session
		id      *party.Identity
		want    string
	}{
		"outsider":  {good, outsider, "not a member"},
		"impostor":  {good, impostor, "do not match its identity"},
		"protocol":  {party.Session{Proto: "x", ID: "s", Roster: w.roster}, nil, "protocol"},
		"session":   {party.Session{Proto: schema.Keygen, ID: "a.b", Roster: w.roster}, nil, "session"},
		"noSession": {party.Session{Proto: schema.Keygen, Roster: w.roster}, nil, "session"},
	} {
		_, err := party.NewMachine(c.session, c.id, [32]byte{}, &echo{members: 3})
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want an error about %q", name, err, c.want)
		}
	}
	if _, err := party.NewIdentity("all", [32]byte{}); err == nil {
		t.Error("a party may be called all")
	}
}

// TestIdentityShowsNoSecret checks that formatting an identity gives only its name.
func TestIdentityShowsNoSecret(t *testing.T) {
	w := newWorld(t)
	for _, format := range []string{"%v", "%+v", "%s", "%#v", "%d", "%x"} {
		if got := fmt.Sprintf(format, w.identities[0]); got != "alice" {
			t.Errorf("%s shows %q", format, got)
		}
	}
}

var errTest = errors.New("test")
