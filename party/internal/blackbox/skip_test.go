package blackbox_test

import (
	"testing"

	"riskprop/party"
	"riskprop/party/partytest"
	"riskprop/schema"
)

// skippable wraps a protocol so that every round has a Skip method.
type skippable struct{ party.Round }

func (r skippable) Next(in party.Inbox) (party.Round, error) {
	next, err := r.Round.Next(in)
	return skippable{next}, err
}

func (r skippable) Skip() party.Round {
	next, _ := r.Next(party.Inbox{})
	return next
}

// restarted runs a session to completion, then returns a new machine that has read its log up to
// the last head of round. Rounds 0 to 2 require all members, and round 3 is decided by votes.
func restarted(t *testing.T, round int, machine func(*world, party.Round) (*party.Machine, error)) (*world, *party.Machine) {
	t.Helper()
	w, vote := newWorld(t), partytest.Vote{Before: 3}
	run(t, w.voterOf(t, 0, vote), w.voterOf(t, 1, vote), w.voterOf(t, 2, vote))
	m, err := machine(w, skippable{&vote})
	if err != nil {
		t.Fatal(err)
	}
	for r := partytest.NewReader(w.log, m); m.Number() < round || !m.HeadsComplete(); {
		if moved, err := r.Step(); !moved || err != nil {
			t.Fatalf("round %d: %v", m.Number(), err)
		}
	}
	return w, m
}

func asBob(w *world, first party.Round) (*party.Machine, error) {
	return party.NewMachine(w.session(), w.identities[1], [32]byte{}, first)
}

func TestSkipDependsOnRoleAndRound(t *testing.T) {
	auditor := func(w *world, first party.Round) (*party.Machine, error) {
		return party.NewMachine(w.session(), nil, [32]byte{}, first)
	}
	replay := func(w *world, first party.Round) (*party.Machine, error) {
		keys, err := party.NewSessionKeys(w.identities[1], w.session(), [32]byte{})
		if err != nil {
			return nil, err
		}
		return party.NewReplay(w.session(), 1, keys, first)
	}
	for name, c := range map[string]struct {
		round   int
		machine func(*world, party.Round) (*party.Machine, error)
		want    bool
	}{
		"member": {1, asBob, true}, "round 0": {0, asBob, false}, "voted round": {3, asBob, false},
		"auditor": {1, auditor, false}, "replay": {1, replay, false},
	} {
		w, m := restarted(t, c.round, c.machine)
		if got := m.Skip(func(slot schema.Slot) []byte { return w.log.Records[slot.Subject()] }); got != c.want {
			t.Errorf("%s: skipped %t", name, got)
		}
	}
}

// A party may skip a round only if its own regular head for the next round has the expected
// transcript, which proves that it already read the round.
func TestSkipNeedsOwnHead(t *testing.T) {
	w, m := restarted(t, 1, asBob)
	slot, before := headSlot(2, "bob"), stateDigest(m)
	_, transcript := m.Position()
	for name, record := range map[string][]byte{
		"nothing":          nil,
		"noise":            []byte("noise"),
		"alice's head":     w.log.Records[headSlot(2, "alice").Subject()],
		"earlier head":     w.log.Records[headSlot(1, "bob").Subject()],
		"unsigned":         schema.SignHead(slot, schema.Head{Transcript: transcript}, nil),
		"other transcript": partytest.SignHead(slot, schema.Head{Transcript: [32]byte{1}}),
		"other protocol":   partytest.SignHead(slot, schema.Head{Transcript: transcript, Protocol: schema.Protocol5}),
		"abort":            partytest.SignHead(slot, schema.Head{Transcript: transcript, Abort: &schema.Abort{}}),
		"vote":             partytest.SignHead(slot, schema.Head{Transcript: transcript, Kind: schema.Vote}),
	} {
		if m.Skip(func(schema.Slot) []byte { return record }) || stateDigest(m) != before {
			t.Fatalf("%s: the round was skipped", name)
		}
	}
	if !m.Skip(func(schema.Slot) []byte { return w.log.Records[slot.Subject()] }) || transcriptOf(m) != transcript {
		t.Fatal("the round was not skipped")
	}
	if abort, _ := m.Abort("", "deadline"); m.MustSend() || abort.Slot.Round != 3 {
		t.Errorf("before its head is applied: must send %t, aborts in round %d", m.MustSend(), abort.Slot.Round)
	}
}
