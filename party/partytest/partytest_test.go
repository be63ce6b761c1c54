package partytest_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"iter"
	"strings"
	"testing"

	"riskprop/party"
	"riskprop/party/partytest"
	"riskprop/schema"
)

// randomRound is a two-round protocol for testing partytest's determinism checks (rules). In each
// round, every member broadcasts a random value and sends one to each member. Setting sabotage
// makes the protocol nondeterministic, which the rules must detect.
type randomRound struct {
	sabotage string
	entropy  *byte    // simulates unreproducible randomness; incremented on each use
	sends    *int     // number of calls to Send; simulates state that is lost on restart
	received [][]byte // concatenated messages received in each round
}

// Values for the sabotage field, each a different source of nondeterminism.
const (
	freshRandomness = "draws fresh randomness"
	sendsMemory     = "sends what it remembers"
	keepsMemory     = "ends with what it remembers"
)

func (r *randomRound) Plan() party.Plan {
	if len(r.received) == 2 {
		return party.Ended{}.Plan()
	}
	messages := append(party.EachToAll(3, 8, 1), party.EachToEach(3, 3, 8, 1)...)
	return party.Plan{Name: fmt.Sprintf("throw %d", len(r.received)), Messages: messages}
}

func (r *randomRound) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	return func(yield func(party.Chunk, error) bool) {
		*r.sends++
		for _, to := range []int{party.Everybody, 0, 1, 2} {
			data := make([]byte, 8)
			if _, err := io.ReadFull(s.Stream(fmt.Sprint(to)), data); err != nil {
				panic(err)
			}
			switch r.sabotage {
			case freshRandomness:
				*r.entropy++
				data[0] = *r.entropy
			case sendsMemory:
				data[0] = byte(*r.sends)
			}
			if !yield(party.Chunk{To: to, Data: data}, nil) {
				return
			}
		}
	}
}

func (r *randomRound) Verify(party.Message, []byte) error { return nil }

func (r *randomRound) Next(in party.Inbox) (party.Round, error) {
	next := *r
	received := bytes.Join(append(in.Broadcast, in.Private...), nil)
	if r.sabotage == keepsMemory {
		received = append(received, byte(*r.sends))
	}
	next.received = append(append([][]byte{}, r.received...), received)
	return &next, nil
}

func session(t *testing.T, sabotage string) partytest.Session {
	t.Helper()
	roster, ids, err := partytest.Identities("alice", "bob", "charlie")
	if err != nil {
		t.Fatal(err)
	}
	entropy := new(byte)
	return partytest.Session{
		Roster: roster,
		Start: func(member int) (*party.Machine, error) {
			var id *party.Identity
			if member >= 0 {
				id = ids[member]
			}
			return party.NewMachine(party.Session{Proto: schema.Keygen, ID: "s", Roster: roster}, id, [32]byte{},
				&randomRound{sabotage: sabotage, entropy: entropy, sends: new(int)})
		},
		Result: func(r party.Round) string { return fmt.Sprintf("%x", r.(*randomRound).received) },
	}
}

// rules returns the determinism checks by name. Checks that disturb a single member target bob.
func rules() map[string]func(*partytest.Reference) error {
	seeds := func(count uint64, rule func(uint64) error) error {
		for seed := range count {
			if err := rule(seed); err != nil {
				return err
			}
		}
		return nil
	}
	return map[string]func(*partytest.Reference) error{
		"crash live": func(ref *partytest.Reference) error { return requireRuns(ref.CrashEverywhere(1, partytest.Live, 1)) },
		"crash recorded": func(ref *partytest.Reference) error {
			return requireRuns(ref.CrashEverywhere(1, partytest.Recorded, 1))
		},
		"crash again": func(ref *partytest.Reference) error { return requireRuns(ref.CrashAgainAndAgain(1, partytest.Live)) },
		"retry":       func(ref *partytest.Reference) error { return ref.FailAndRetry(1) },
		"take over":   func(ref *partytest.Reference) error { return requireRuns(ref.TakeOver(1)) },
		"twins":       func(ref *partytest.Reference) error { return seeds(10, ref.Twins) },
		"schedule":    func(ref *partytest.Reference) error { return seeds(50, ref.Schedule) },
	}
}

// requireRuns returns err if it is non-nil, or an error if runs is less than 20.
func requireRuns(runs int, err error) error {
	if err == nil && runs < 20 {
		return fmt.Errorf("only %d runs", runs)
	}
	return err
}

// TestRules checks that a deterministic protocol passes every rule and that the rules detect
// nondeterminism. Only rules that restart a party can detect a dependence on in-memory state.
func TestRules(t *testing.T) {
	for name, rule := range rules() {
		for _, sabotage := range []string{"", freshRandomness, sendsMemory, keepsMemory} {
			restarts := name != "twins" && name != "take over"
			ref, err := session(t, sabotage).Run()
			if err != nil {
				t.Fatal(err)
			}
			err = rule(ref)
			switch {
			case sabotage == "" && err != nil:
				t.Errorf("%s of an honest protocol: %v", name, err)
			case sabotage == freshRandomness || (sabotage != "" && restarts):
				if !errors.Is(err, partytest.ErrDiffers) && !errors.Is(err, partytest.ErrTaken) && !errors.Is(err, party.ErrSplit) {
					t.Errorf("%s of a protocol that %s: %v", name, sabotage, err)
				}
			}
		}
	}
}

// TestInterruptionPoints checks that the rules interrupt a member both before and after each
// operation.
func TestInterruptionPoints(t *testing.T) {
	ref, err := session(t, "").Run()
	if err != nil {
		t.Fatal(err)
	}
	// Each of the two rounds has 5 records to write, 3 heads to apply and 6 parts to fetch.
	if runs, err := ref.CrashEverywhere(2, partytest.Recorded, 1); err != nil || runs != 2*2*(5+3+6) {
		t.Errorf("%d runs, %v", runs, err)
	}
	if runs, err := ref.TakeOver(2); err != nil || runs != 2*2*5 {
		t.Errorf("%d runs, %v", runs, err)
	}
}

// TestShuffle checks that the seed determines the order of the records on the log.
func TestShuffle(t *testing.T) {
	order := func(seed uint64) string {
		s := session(t, "")
		log := partytest.NewLog(s.Roster)
		var readers []*partytest.Reader
		for member := range 3 {
			m, err := s.Start(member)
			if err != nil {
				t.Fatal(err)
			}
			readers = append(readers, partytest.NewReader(log, m))
		}
		if err := partytest.Shuffle(seed, readers...); err != nil {
			t.Fatal(err)
		}
		return strings.Join(log.Order, "\n")
	}
	orders := make(map[string]bool)
	for seed := range uint64(10) {
		first := order(seed)
		if order(seed) != first {
			t.Errorf("seed %d gives two orders", seed)
		}
		orders[first] = true
	}
	if len(orders) < 10 {
		t.Errorf("10 seeds give %d orders", len(orders))
	}
}

// TestStalledSession checks that the error for a stalled session names the missing members.
func TestStalledSession(t *testing.T) {
	s := session(t, "")
	log := partytest.NewLog(s.Roster)
	alice, err := s.Start(0)
	if err != nil {
		t.Fatal(err)
	}
	for how, err := range map[string]error{
		"in turn":  partytest.Run(log, alice),
		"shuffled": partytest.Shuffle(1, partytest.NewReader(log, alice)),
	} {
		if err == nil || !strings.Contains(err.Error(), "stands still in round 0 (throw 0), waiting for [bob charlie]") {
			t.Errorf("%s: %v", how, err)
		}
	}
}

// TestLog checks that subjects are write-once, that identical writes are idempotent, and that Equal
// ignores record order.
func TestLog(t *testing.T) {
	s := session(t, "")
	log, other := partytest.NewLog(s.Roster), partytest.NewLog(s.Roster)
	slot := schema.Slot{Session: "s", Proto: schema.Keygen, To: schema.All, From: "bob", Part: schema.HeadPart}
	head := partytest.SignHead(slot, schema.Head{Transcript: [32]byte{1}})
	for _, step := range []struct {
		subject, data string
		want          error
	}{
		{slot.Subject(), string(head), nil}, {slot.Subject(), string(head), nil},
		{slot.Subject(), "other", partytest.ErrTaken}, {"anywhere", "x", nil},
	} {
		if err := log.Put(step.subject, []byte(step.data)); !errors.Is(err, step.want) {
			t.Errorf("%s: %v, want %v", step.subject, err, step.want)
		}
	}
	if fmt.Sprint(log.Heads, log.Order) != fmt.Sprintf("[%s] [%s anywhere]", slot.Subject(), slot.Subject()) {
		t.Errorf("heads %v, order %v", log.Heads, log.Order)
	}
	event, err := log.Event(slot.Subject())
	if err != nil || event.Head == nil || event.Head.Transcript != [32]byte{1} || event.Slot != slot {
		t.Errorf("%+v %v", event, err)
	}
	for _, data := range []string{"other", "x"} {
		if log.Equal(other) {
			t.Errorf("equal, %d records to %d", len(log.Order), len(other.Order))
		}
		other = partytest.NewLog(s.Roster)
		if err := errors.Join(other.Put("anywhere", []byte(data)), other.Put(slot.Subject(), head)); err != nil {
			t.Fatal(err)
		}
	}
	if !log.Equal(other) {
		t.Error("logs with the same records in another order are not equal")
	}
}

// TestCheat checks that a message altered by Cheat is accepted by all parties.
func TestCheat(t *testing.T) {
	s := session(t, "")
	var machines []*party.Machine
	for member := range 3 {
		m, err := s.Start(member)
		if member == 1 {
			id := identity(t, "bob")
			m, err = party.NewMachine(party.Session{Proto: schema.Keygen, ID: "s", Roster: s.Roster}, id, [32]byte{},
				partytest.Cheat(m.Round(), func(round string, chunk party.Chunk) party.Chunk {
					if round == "throw 1" && chunk.To == party.Everybody {
						chunk.Data = []byte("deadbeef")
					}
					return chunk
				}))
		}
		if err != nil {
			t.Fatal(err)
		}
		machines = append(machines, m)
	}
	if err := partytest.Run(partytest.NewLog(s.Roster), machines...); err != nil {
		t.Fatal(err)
	}
	for i, m := range machines {
		for round, received := range m.Round().(*randomRound).received {
			if got := string(received[8:16]) == "deadbeef"; got != (round == 1) {
				t.Errorf("machine %d received %q from bob in round %d", i, received[8:16], round)
			}
		}
	}
}

func identity(t *testing.T, name string) *party.Identity {
	t.Helper()
	roster, ids, err := partytest.Identities("alice", "bob", "charlie")
	if err != nil {
		t.Fatal(err)
	}
	i, ok := roster.Index(name)
	if !ok {
		t.Fatalf("%s is not a member", name)
	}
	return ids[i]
}

// TestNoise checks that a record that nobody signed is counted and changes nothing.
func TestNoise(t *testing.T) {
	ref, err := session(t, "").Run()
	if err != nil {
		t.Fatal(err)
	}
	s := session(t, "")
	log := partytest.NewLog(s.Roster)
	if err := log.Put("risk.s.keygen.1.all.mallory.head", []byte("x")); err != nil {
		t.Fatal(err)
	}
	for _, subject := range ref.Log.Order {
		if err := log.Put(subject, ref.Log.Records[subject]); err != nil {
			t.Fatal(err)
		}
	}
	m, err := s.Start(-1)
	if err != nil {
		t.Fatal(err)
	}
	r := partytest.NewReader(log, m)
	if err := partytest.RunReaders(r); err != nil || r.Noise() != 1 || s.Result(m.Round()) != ref.Results[3] {
		t.Errorf("%v, noise %d", err, r.Noise())
	}
}

// TestCases checks that malformed regression seed files are rejected, and that Try runs regression
// seeds first.
func TestCases(t *testing.T) {
	const header = "rule,seed,reason\n"
	good := []byte(header + "a,1,early, in round 2\nb,18446744073709551615,x\na,7,y\n")
	if seeds, err := partytest.Cases(good, "a"); err != nil || fmt.Sprint(seeds) != "[1 7]" {
		t.Errorf("%v %v", seeds, err)
	}
	for file, want := range map[string]string{
		"": "line 1", "a,1,x\n": "line 1", header: "no case", header + "b,1,x\n": "no case",
		header + "a,1\n": "line 2", header + "a,-1,x\n": "line 2: seed",
		header + "a,1, \n": "line 2", header + "\na,1,x\n": "line 2",
	} {
		if _, err := partytest.Cases([]byte(file), "a"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want an error about %q", file, err, want)
		}
	}
	var tried []uint64
	err := partytest.Try(good, "a", []uint64{8, 9}, func(seed uint64) error {
		if tried = append(tried, seed); seed == 8 {
			return io.EOF
		}
		return nil
	})
	if !errors.Is(err, io.EOF) || !strings.Contains(err.Error(), `"a,8,<what was wrong>"`) ||
		fmt.Sprint(tried) != "[1 7 8]" {
		t.Errorf("%v after %v", err, tried)
	}
	if err := partytest.Try(nil, "a", []uint64{8}, nil); err == nil {
		t.Error("Try accepts an empty file of cases")
	}
}

// If a crashed member cannot be restarted, the check must return that error.
func TestFailingRestart(t *testing.T) {
	s, errStart := session(t, ""), errors.New("cannot start")
	start, started := s.Start, make(map[int]bool)
	s.Start = func(member int) (*party.Machine, error) {
		if started[member] {
			return nil, errStart
		}
		started[member] = true
		return start(member)
	}
	ref, err := s.Run()
	if err != nil {
		t.Fatal(err)
	}
	clear(started)
	if _, err := ref.CrashAgainAndAgain(1, partytest.Live); !errors.Is(err, errStart) {
		t.Errorf("CrashAgainAndAgain: %v", err)
	}
	clear(started)
	if err := ref.Schedule(1); !errors.Is(err, errStart) {
		t.Errorf("Schedule: %v", err)
	}
}
