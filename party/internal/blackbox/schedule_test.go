package blackbox_test

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"iter"
	"math/rand/v2"
	"testing"

	"riskprop/party"
	"riskprop/party/internal/replaytest"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// echoReference returns a fault-free reference run of a two-round echo session, in which every
// member sends four parts per round. To avoid deriving keys repeatedly, its Start function makes
// shallow copies of unstarted machines. The copies are independent because a machine does not
// modify the data they share.
func echoReference(t *testing.T, perPage int) *partytest.Reference {
	t.Helper()
	w, first := newWorld(t), echo{rounds: 2, count: 1}
	machines := append(w.machines(t, first), w.machine(t, -1, 0, first))
	ref, err := partytest.Session{
		Watch:  replaytest.Watch(t),
		Roster: w.roster,
		Start: func(member int) (*party.Machine, error) {
			fresh := *machines[(member+len(machines))%len(machines)]
			fresh.PerPage = perPage
			return &fresh, nil
		},
		Result: func(r party.Round) string { return fmt.Sprintf("%x", r.(*echo).inboxes) },
	}.Run()
	if err != nil {
		t.Fatal(err)
	}
	return ref
}

// TestTwins runs two copies of every party under random schedules. It tries the regression seeds
// first, then fresh ones. If a fresh seed fails, add it to partytest/seeds.csv.
func TestTwins(t *testing.T) {
	if err := partytest.TryKept("echo twins", long.Count(300), rand.Uint64, echoReference(t, schema.PerPage).Twins); err != nil {
		t.Fatal(err)
	}
}

// TestSchedules runs the echo session under random schedules, with delays and crashes. It chooses
// seeds as TestTwins does.
func TestSchedules(t *testing.T) {
	long.NoRace(t)
	if err := partytest.TryKept("echo schedule", long.Count(2000), rand.Uint64, echoReference(t, schema.PerPage).Schedule); err != nil {
		t.Fatal(err)
	}
}

// bulk is a one-round protocol whose messages are too large for one part. Every member broadcasts
// six 100 kB elements and also sends them privately to alice.
type bulk struct {
	party.Ended
	digest [32]byte
}

func (r *bulk) Plan() party.Plan {
	if r.digest != [32]byte{} {
		return r.Ended.Plan()
	}
	plan := party.Plan{Name: "bulk", Messages: party.EachToAll(3, 100_000, 6)}
	for from := range 3 {
		plan.Messages = append(plan.Messages, party.Message{From: from, To: 0, Width: 100_000, Min: 6, Max: 6})
	}
	return plan
}

func (r *bulk) Send(*party.Secrets) iter.Seq2[party.Chunk, error] {
	return func(yield func(party.Chunk, error) bool) {
		for element := range byte(6) { // interleave the chunks of the two messages
			for _, to := range []int{party.Everybody, 0} {
				if !yield(party.Chunk{To: to, Data: bytes.Repeat([]byte{element}, 100_000)}, nil) {
					return
				}
			}
		}
	}
}

func (r *bulk) Verify(party.Message, []byte) error { return nil }

func (r *bulk) Next(in party.Inbox) (party.Round, error) {
	return &bulk{digest: sha256.Sum256(bytes.Join(append(in.Broadcast, in.Private...), nil))}, nil
}

// TestCrashBetweenParts crashes a party between the parts of a message. It also checks the part
// boundaries, which the protocol specifies: a party that split a message differently would write
// conflicting bytes to the same slots.
func TestCrashBetweenParts(t *testing.T) {
	long.NoRace(t)
	w := newWorld(t)
	ref, err := partytest.Session{
		Watch:  replaytest.Watch(t),
		Roster: w.roster,
		Start: func(member int) (*party.Machine, error) {
			var id *party.Identity
			if member >= 0 {
				id = w.identities[member]
			}
			return party.NewMachine(w.session(), id, [32]byte{}, &bulk{})
		},
		Result: func(r party.Round) string { return fmt.Sprintf("%x", r.(*bulk).digest) },
	}.Run()
	if err != nil {
		t.Fatal(err)
	}
	sizes := ""
	for _, subject := range ref.Log.Order {
		if slot, err := schema.ParseSubject(subject); err == nil && slot.From == "bob" {
			sizes += fmt.Sprintf("%s %d: %d, ", slot.To, slot.Part, len(ref.Log.Records[subject]))
		}
	}
	if want := "all 0: 500030, alice 0: 500078, all 1: 100030, alice 1: 100078, all -1: 324, "; sizes != want {
		t.Errorf("bob writes %s\nwant %s", sizes, want)
	}
	others := partytest.Recorded
	if long.Enabled() {
		others = partytest.Live
	}
	if runs, err := ref.CrashEverywhere(1, others, 1); err != nil {
		t.Error(err)
	} else if want := 2 * (5 + 3 + 6); runs != want { // 5 records to write, 3 heads to apply, 6 parts to fetch
		t.Errorf("%d runs, want %d", runs, want)
	}
}

// TestRestore checks that Restore accepts a part only if the party itself sealed it for that slot,
// and only in part order.
func TestRestore(t *testing.T) {
	w := newWorld(t)
	machine := func(i int) *party.Machine {
		m, err := party.NewMachine(w.session(), w.identities[i], [32]byte{}, &bulk{})
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	w.send(t, machine(1))
	slot := func(part schema.Part) schema.Slot {
		return schema.Slot{Session: "s", Proto: schema.Keygen, To: "alice", From: "bob", Part: part}
	}
	record := func(part schema.Part) []byte { return w.log.Records[slot(part).Subject()] }
	broadcast := slot(0)
	broadcast.To = schema.All
	head := slot(schema.HeadPart)
	head.To = schema.All
	other := slot(0)
	other.From = "charlie"
	later := slot(0)
	later.Round = 1
	foreign := slot(0)
	foreign.To = "charlie" // bob sends charlie no private message
	damaged := bytes.Clone(record(0))
	damaged[len(damaged)-1] ^= 1
	m := machine(1)
	for name, c := range map[string]struct {
		slot schema.Slot
		raw  []byte
	}{
		"a broadcast, which anybody could have written": {broadcast, w.log.Records[broadcast.Subject()]},
		"a head":                     {head, w.log.Records[head.Subject()]},
		"another's part":             {other, record(0)},
		"a part of another round":    {later, record(0)},
		"the second part first":      {slot(1), record(1)},
		"a part in another place":    {slot(0), record(1)},
		"a part for somebody else":   {foreign, record(0)},
		"a part that was damaged":    {slot(0), damaged},
		"nothing":                    {slot(0), nil},
		"a part without its sealing": {slot(0), schema.Encode(schema.PartBody{Width: 100_000, Data: make([]byte, 500_000)})},
	} {
		if m.Restore(c.slot, c.raw) {
			t.Errorf("%s is restored", name)
		}
	}
	if !m.Restore(slot(0), record(0)) || m.Restore(slot(0), record(0)) || !m.Restore(slot(1), record(1)) {
		t.Error("the party's own parts are not restored once each")
	}
	auditor, err := party.NewMachine(w.session(), nil, [32]byte{}, &bulk{})
	if err != nil {
		t.Fatal(err)
	}
	if auditor.Restore(slot(0), record(0)) {
		t.Error("an auditor restores a part")
	}
	var lookups []string
	for effect, err := range machine(1).Ready() {
		if err != nil || effect.Op != party.Lookup {
			break
		}
		lookups = append(lookups, effect.Slot.Subject())
	}
	if want := slot(0).Subject(); len(lookups) != 1 || lookups[0] != want {
		t.Errorf("a machine that restores nothing looks up %v, want only %s", lookups, want)
	}
}
