package audit

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/party/keygen"
	"riskprop/party/node"
	"riskprop/party/partytest/testbed"
	"riskprop/schema"
)

// The audit accepts parts listed in pages just like parts listed in heads.
func TestPages(t *testing.T) {
	s := newFixture(t)
	s.PerPage = map[string]int{"bob": 1, "charlie": 2}
	s.BeginKeys()
	s.Play(nil)
	s.BeginRun()
	s.Play(nil)
	for _, as := range []string{"", "alice"} {
		text, err := run(t, request{File: []string{s.export("log"+as, "alice")}, As: as, Config: "alice.yaml"})
		if err != nil || !strings.Contains(text,
			"Verified: the key generation keys-2026 and the propagation run-2026 are complete and unchanged.") {
			t.Errorf("%v in %s", err, text)
		}
	}
}

// A missing page is reported as a finding and does not prevent the rest of the audit.
func TestMissingPages(t *testing.T) {
	s := newFixture(t)
	s.PerPage = map[string]int{"alice": 1}
	s.BeginKeys()
	s.Play(nil)
	path := s.export("alice.rplog", "alice")
	all := records(t, path)
	i := slices.IndexFunc(all, func(r bus.Record) bool { return r.Subject == "risk.keys-2026.keygen.0-1.all.alice.head" })
	checkRefuted(t, request{File: []string{copyWithRecords(t, path, "changed.rplog", slices.Delete(all, i, i+1))}},
		"a head of alice for round 0 arrived while the page before it is missing")
}

// A replayed party writes the same pages as in the original session.
func TestReplayWithPages(t *testing.T) {
	s := newFixture(t)
	s.PerPage = map[string]int{"alice": 1}
	s.BeginKeys()
	s.Play(nil)
	manifest, err := s.Keys().KeygenManifest(s.Consortium)
	if err != nil {
		t.Fatal(err)
	}
	ids, _ := testbed.KnownIdentities(t)
	id, err := ids[0].Party()
	if err != nil {
		t.Fatal(err)
	}
	machine, err := keygen.NewMachine(manifest, s.Consortium.Roster(), id, [32]byte{})
	if err != nil {
		t.Fatal(err)
	}
	machine.PerPage = 1
	w := &witness{Log: testbed.Timed(s.Store().Open(nil)), machine: machine}
	_, err = node.Run(t.Context(), node.Config{Log: w, Roster: s.Consortium.Roster(), Machine: machine, Logger: zerolog.Nop()})
	written := 0
	for subject := range s.Log.Records {
		if slot, err := schema.ParseSubject(subject); err == nil && slot.From == "alice" {
			written++
		}
	}
	if (err != nil && !errors.Is(err, errReplayed)) || w.difference != "" || w.records != written || !machine.Done() {
		t.Errorf("%v, %q, %d of %d records, done: %t", err, w.difference, w.records, written, machine.Done())
	}
}
