package headorder_test

import (
	"crypto/ed25519"
	"crypto/sha256"
	"slices"
	"testing"

	"riskprop/bus"
	"riskprop/cmd/riskprop/internal/engine/headorder"
	"riskprop/party"
	"riskprop/party/client"
	"riskprop/schema"
)

// An absent member's heads neither hide an ordering error nor cause a false one. Rebuild puts the
// events that determine a session's roster before that session's first heads.
func TestAbsentMember(t *testing.T) {
	var members []schema.Member
	keys := make(map[string]ed25519.PrivateKey)
	for _, name := range []string{"a", "b", "c", "d"} {
		seed := sha256.Sum256([]byte(name))
		keys[name] = ed25519.NewKeyFromSeed(seed[:])
		members = append(members, schema.Member{Name: name, Sign: [32]byte(keys[name][32:]), Seal: seed})
	}
	all, _ := schema.NewRoster(members)
	present, _ := schema.NewRoster(members[:3])
	run := party.Session{Proto: schema.Propagate, ID: "run-2026-01"}
	transcript := schema.InitialTranscript(run.Proto, run.ID, present)
	var heads []bus.Record
	streams := make([][]bus.Record, len(members))
	sign := func(slot schema.Slot, head schema.Head) [32]byte {
		head.Protocol, head.Transcript = schema.Protocol6, transcript
		r := bus.Record{Subject: slot.Subject(), Data: schema.SignHead(slot, head, keys[slot.From])}
		i, _ := all.Index(slot.From)
		heads, streams[i] = append(heads, r), append(streams[i], r)
		return sha256.Sum256(r.Data)
	}
	sign(run.HeadSlot(0, "d"), schema.Head{})
	sign(run.HeadSlot(1, "d"), schema.Head{Kind: schema.Vote})
	for _, name := range present.Names() {
		sign(client.NoteSlot("note", name), schema.Head{Kind: schema.Noted, Month: &schema.MonthEvent{
			Month: "2026-01", State: schema.MonthStarting, Session: run.ID, Edition: 1, Time: 1, Absent: 8}})
	}
	for round := range 3 {
		var digests [][32]byte
		for _, name := range present.Names() {
			digests = append(digests, sign(run.HeadSlot(round, name), schema.Head{}))
		}
		transcript = schema.NextTranscript(transcript, round, digests)
	}
	h, refilled := history{roster: all}, slices.Concat(streams...)
	if err := h.check(heads); err != nil || h.check(refilled) == nil {
		t.Errorf("the refill passes, or the original gives %v", err)
	}
	rebuilt := headorder.Rebuild([]*schema.Roster{all}, refilled, streams)
	if want := slices.Concat(heads[2:], heads[:2]); !slices.Equal(subjects(rebuilt), subjects(want)) {
		t.Error(subjects(rebuilt))
	}
}
