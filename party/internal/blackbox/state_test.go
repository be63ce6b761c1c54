package blackbox_test

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"riskprop/party"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// TestStateAfterRefusal checks that a rejected event leaves the machine's state unchanged. In key
// generation and propagation, each machine is given a set of invalid events before every operation.
// The final log must match that of a fault-free run.
func TestStateAfterRefusal(t *testing.T) {
	long.Test(t)
	for name, begin := range sessions() {
		session, _ := begin(t)
		ref, err := session.Run()
		if err != nil {
			t.Fatal(err)
		}
		log := partytest.NewLog(session.Roster) // no replay: the invalid events bypass the log
		refused, events := 0, make(map[progressKey][]schema.Event)
		var readers []*partytest.Reader
		for member := -1; member < session.Roster.Len(); member++ {
			m, err := session.Start(member)
			if err != nil {
				t.Fatal(err)
			}
			r := partytest.NewReader(log, m)
			r.Fault = func(step partytest.Step) error {
				if step.After {
					return nil
				}
				at := progressKey{m.Number(), m.HeadsComplete(), strings.Join(m.Waiting(), " ")}
				if events[at] == nil {
					events[at] = invalidEvents(t, session.Roster, ref, m)
				}
				refused += refuseAll(t, m, events[at])
				return nil
			}
			readers = append(readers, r)
		}
		if err := partytest.RunReaders(readers...); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if !log.Equal(ref.Log) {
			t.Errorf("%s: the log is different", name)
		}
		t.Logf("%s: %d events refused", name, refused)
	}
}

type makeSession func(*testing.T) (partytest.Session, func(int, alteration) *party.Machine)

func sessions() map[string]makeSession {
	return map[string]makeSession{"keygen": keygenSession, "propagate": propagateSession, "protocol 5": propagateSession5}
}

// headAt is a head with its slot.
type headAt struct {
	slot schema.Slot
	head schema.Head
}

// progressKey identifies a machine's progress. It is the cache key for results of invalidEvents.
type progressKey struct {
	round         int
	headsComplete bool
	waiting       string // members the machine is waiting for, separated by spaces
}

// refuseAll checks that m rejects every event without changing state, and returns len(events).
func refuseAll(t *testing.T, m *party.Machine, events []schema.Event) int {
	t.Helper()
	before := stateDigest(m)
	for _, event := range events {
		if err := m.Apply(event); err == nil {
			t.Fatalf("%s is accepted in round %d", event.Slot.Subject(), m.Number())
		}
	}
	if stateDigest(m) != before {
		t.Fatalf("one of %d refused events has changed the state in round %d", len(events), m.Number())
	}
	return len(events)
}

// invalidEvents returns events that m must reject in its current state.
func invalidEvents(t *testing.T, roster *schema.Roster, ref *partytest.Reference, m *party.Machine) []schema.Event {
	t.Helper()
	var events []schema.Event
	for _, subject := range ref.Log.Order {
		event, err := ref.Log.Event(subject)
		if err != nil {
			t.Fatal(err)
		}
		if event.Slot.Round != m.Number() {
			if event.Slot.Round < m.Number() && event.Slot.From == "bob" {
				events = append(events, event) // stale event from an earlier round
			}
			continue
		}
		if event.Head == nil {
			events = append(events, corruptedPart(event))
			continue
		}
		session, protocol := event, event
		session.Slot.Session, protocol.Slot.Proto = "other", "other"
		events = append(events, session, protocol)
		if !slices.Contains(m.Waiting(), event.Slot.From) {
			events = append(events, event) // duplicate head
		}
		events = append(events, forgedHeads(t, roster, m, event)...)
	}
	return events
}

// corruptedPart returns a copy of event with one bit flipped, so that the part no longer matches
// its signed digest.
func corruptedPart(event schema.Event) schema.Event {
	event.Raw = slices.Clone(event.Raw)
	event.Raw[len(event.Raw)/2] ^= 1
	return event
}

// forgedHeads returns correctly signed heads that a malicious member could send instead of honest.
func forgedHeads(t *testing.T, roster *schema.Roster, m *party.Machine, honest schema.Event) []schema.Event {
	t.Helper()
	many := slices.Repeat([]schema.Ref{schema.NewRef("alice", []byte("x"))}, 1000)
	next := honest.Slot
	next.Round++
	heads := []headAt{
		{honest.Slot, schema.Head{Parts: honest.Head.Parts}}, // wrong transcript
		{honest.Slot, schema.Head{Transcript: honest.Head.Transcript, Parts: many}},
		{honest.Slot, schema.Head{Transcript: honest.Head.Transcript, Abort: &schema.Abort{Culprit: "bob", Reason: "x"}}},
		{next, schema.Head{Abort: &schema.Abort{Reason: "x"}}},
		{honest.Slot, schema.Head{Transcript: honest.Head.Transcript, Kind: schema.Vote}},
		{next, schema.Head{Kind: schema.Vote}},                  // wrong transcript
		{next, schema.Head{Transcript: honest.Head.Transcript}}, // next round's head, sent too early
	}
	if m.HeadsComplete() {
		// Omit the next round's vote and head: callers must apply this round's parts first.
		heads = heads[:len(heads)-2]
	}
	if m.UsesVotes() {
		// In a round decided by votes, such heads cause no error. Their sender leaves the session
		// instead; see TestCheatsWithQuorum.
		return nil
	}
	var events []schema.Event
	for _, h := range heads {
		h.head.Protocol = honest.Head.Protocol
		raw := partytest.SignHead(h.slot, h.head)
		event, err := schema.Open(h.slot.Subject(), raw, roster)
		if err != nil {
			t.Fatal(err)
		}
		events = append(events, event)
	}
	return events
}

// TestStateAfterCheat corrupts bob's messages one round at a time: first his broadcast, then his
// message to alice, then to charlie. For each round, at least one machine must reject the data
// without changing state.
func TestStateAfterCheat(t *testing.T) {
	long.Test(t)
	for name, begin := range sessions() {
		_, start := begin(t)
		var rounds []string
		for _, round := range roundsWithMessages(t, start) {
			refused := 0
			for _, to := range []int{party.Everybody, 0, 2} {
				refused += countRefusals(t, start, func(name string, chunk party.Chunk) party.Chunk {
					if name == round && chunk.To == to {
						chunk.Data = bytes.Repeat([]byte{0xff}, len(chunk.Data))
					}
					return chunk
				})
			}
			if refused > 0 {
				rounds = append(rounds, round)
			}
		}
		want := map[string]string{
			"keygen":     "agree sieve candidates moduli biprime confirm share product theta rescale product.2 theta.2 prove",
			"propagate":  "agree scores.0.0 scores.0.1 final open",
			"protocol 5": "agree scores.0.0 scores.0.1 final open",
		}[name]
		if got := strings.Join(rounds, " "); got != want {
			t.Errorf("%s: wrong data are refused in the rounds %q, want %q", name, got, want)
		}
	}
}

// TestStateAfterWrongValue has bob send values that are in range but incorrect, which can be
// detected only at the end of the round.
func TestStateAfterWrongValue(t *testing.T) {
	long.NoRace(t)
	_, start := keygenSession(t)
	for _, round := range []string{"moduli", "theta", "prove"} {
		refused := countRefusals(t, start, func(name string, chunk party.Chunk) party.Chunk {
			if name == round && chunk.To == party.Everybody {
				chunk.Data = slices.Clone(chunk.Data)
				chunk.Data[len(chunk.Data)-1] ^= 1
			}
			return chunk
		})
		if refused != 4 { // bob's own machine uses the wrong value as well
			t.Errorf("%d machines refuse a wrong value in %s, want all", refused, round)
		}
	}
}

// roundsWithMessages returns the names of the rounds in which bob sends a message.
func roundsWithMessages(t *testing.T, start func(int, alteration) *party.Machine) []string {
	t.Helper()
	var names []string
	countRefusals(t, start, func(name string, chunk party.Chunk) party.Chunk {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
		return chunk
	})
	return names
}

// countRefusals runs a session, with alter applied to bob's messages, until no party can make
// progress. It returns the number of machines that fail, and checks that the failing operation
// leaves their state unchanged.
func countRefusals(t *testing.T, start func(int, alteration) *party.Machine, alter alteration) int {
	t.Helper()
	machines := []*party.Machine{start(0, nil), start(1, alter), start(2, nil), start(-1, nil)}
	log, refused := partytest.NewLog(newWorld(t).roster), 0 // no replay: other tests cover these attacks
	readers, before := make([]*partytest.Reader, len(machines)), make([][32]byte, len(machines))
	state := func(m *party.Machine) [32]byte {
		// Ignore the collector: tags are checked only after it has received every part.
		if m.Name() == "agree" {
			return digestBesideCollector(m)
		}
		return digestBesideObjections(m)
	}
	last := make([]string, len(machines))
	for i, m := range machines {
		readers[i] = partytest.NewReader(log, m)
		readers[i].Fault = func(step partytest.Step) error {
			if !step.After {
				before[i], last[i] = state(m), step.Subject
			}
			return nil
		}
		defer readers[i].Close()
	}
	for moved := true; moved; {
		moved = false
		for i, r := range readers {
			if r == nil {
				continue
			}
			stepped, err := r.Step()
			moved = moved || stepped
			if err == nil {
				continue
			}
			if refused++; state(machines[i]) != before[i] {
				t.Errorf("machine %d: %v: the state has changed", i, err)
			}
			if machines[i].Name() == "agree" {
				event, _ := log.Event(last[i])
				if again := machines[i].Apply(event); again == nil || again.Error() != err.Error() {
					t.Errorf("machine %d: first %v, then %v", i, err, again)
				}
			}
			readers[i] = nil
		}
	}
	return refused
}

// emptyRound is a round without messages that ends with an error.
type emptyRound struct{ party.Ended }

func (emptyRound) Plan() party.Plan { return party.Plan{Name: "silent"} }

func (emptyRound) Next(party.Inbox) (party.Round, error) { return nil, errTest }

// TestStateAfterLastHead checks a round without parts, which ends with its last head. If the round
// then returns an error, the state must be as if that head had not been applied.
func TestStateAfterLastHead(t *testing.T) {
	long.NoRace(t)
	w := newWorld(t)
	m := w.begin(t, w.session(), 0, [32]byte{}, emptyRound{})
	for i, from := range w.roster.Names() {
		before := stateDigest(m)
		err := m.Apply(w.signed(t, headSlot(0, from), schema.Head{Transcript: w.transcript()}))
		if i < 2 && (err != nil || stateDigest(m) == before) {
			t.Errorf("head of %s: %v", from, err)
		}
		if i == 2 && (!errors.Is(err, errTest) || stateDigest(m) != before || m.HeadsComplete()) {
			t.Errorf("last head: %v, the round is complete: %t", err, m.HeadsComplete())
		}
	}
}

// TestStateDigest checks that the digest of the state changes with every operation that changes the
// state, and that machines that have read the same records have the same digest.
func TestStateDigest(t *testing.T) {
	session, start := keygenSession(t)
	ref, err := session.Run()
	if err != nil {
		t.Fatal(err)
	}
	one, other := start(1, nil), start(1, nil)
	digests := make(map[[32]byte]bool)
	readers := []*partytest.Reader{partytest.NewReader(ref.Log, one), partytest.NewReader(ref.Log, other)}
	for !one.Done() {
		if stateDigest(one) != stateDigest(other) {
			t.Fatalf("round %d (%s): machines that have read the same have different digests", one.Number(), one.Name())
		}
		digests[stateDigest(one)] = true
		for _, r := range readers {
			if _, err := r.Step(); err != nil {
				t.Fatal(err)
			}
		}
	}
	if len(digests) < 3*one.Number() {
		t.Errorf("only %d states in %d rounds", len(digests), one.Number())
	}
}
