package audit

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"riskprop/party"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// Replaying a bank's side exposes cheating that, according to party/SECURITY.md, the other banks
// cannot detect.
func TestCheats(t *testing.T) {
	long.Gate(t)
	one := func(data []byte) []byte { // sets the first element to 1, which is invertible for any modulus
		clear(data[:min(len(data), 64)])
		data[min(len(data), 64)-1] = 1
		return data
	}
	last := func(data []byte) []byte { data[len(data)-1] ^= 1; return data }
	const alice, bob = 0, 1
	for name, c := range map[string]struct {
		proto, round string
		to           int
		change       func([]byte) []byte
		until        int
		subject      string
	}{
		"another residue in place of its own": {schema.Propagate, "final", party.Everybody, one, 6, "risk.run-2026.propagate.5.all.alice.0"},
		"false scores for another bank":       {schema.Propagate, "scores.0.1", bob, one, 3, "risk.run-2026.propagate.2.bob.alice.0"},
		"false scores of its own":             {schema.Propagate, "scores.1.0", alice, one, 4, "risk.run-2026.propagate.3.alice.alice.0"},
		"units that it has chosen":            {schema.Keygen, "sieve", bob, last, 2, "risk.keys-2026.keygen.1.bob.alice.0"},
		"pieces of p and q that it has chosen": {schema.Keygen, "candidates", alice, last, 3,
			"risk.keys-2026.keygen.2.alice.alice.0"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newFixture(t)
			cheat := altering("alice", c.round, c.to, c.change)
			if c.proto == schema.Keygen {
				s.Alter = cheat
				s.BeginKeys()
			} else {
				s.BeginKeys()
				s.Play(nil)
				s.Alter = cheat
				s.BeginRun()
			}
			s.Play(map[string]int{"alice": c.until, "bob": c.until, "charlie": c.until})
			checkExposed(t, []string{s.export("alice.rplog", "alice")}, regexp.QuoteMeta(c.subject)+" in round")
		})
		// In version 4, which has no sieve, the members stop in the round after the false message.
		stop, exists := map[string]string{"candidates": "moduli", "scores.0.1": "scores.1.0",
			"scores.1.0": "scores.1.1", "final": "mask"}[c.round]
		if !exists {
			continue
		}
		t.Run(name+", version 4", func(t *testing.T) {
			s := newFixture(t)
			s.Alter = altering("alice", c.round, c.to, c.change)
			as, _ := s.playOwnKeyUntil(schema.ManifestVersion4, 2, stop)
			// Round numbers depend on the search for the key, so match the round's name.
			slot, err := schema.ParseSubject(c.subject)
			noError(t, err)
			checkExposed(t, as.File, fmt.Sprintf(`\S+\.%s\.alice\.0 in round \d+ \(%s\)`, slot.To, c.round))
		})
	}
}

// checkExposed checks that a replay of alice's side finds the false record that pattern describes,
// and that an audit without her secrets does not.
func checkExposed(t *testing.T, files []string, pattern string) {
	t.Helper()
	want := regexp.MustCompile("alice sent a record that does not follow from its data: " + pattern)
	text, err := run(t, request{File: files, As: "alice", Config: "alice.yaml"})
	if !errors.Is(err, ErrRefuted) || !want.MatchString(text) {
		t.Errorf("%v, want %s in %s", err, want, text)
	}
	if text, _ = run(t, request{File: files}); strings.Contains(text, "does not follow from") {
		t.Errorf("it was found without the bank: %s", text)
	}
}

// A problem found by a replay fails the audit even while a session is still running.
func TestCheatBeforeEnd(t *testing.T) {
	running := &Session{Unfinished: true}
	for want, sessions := range map[string][]*Session{
		"The log is verified, but the bank's files do not match it": {{Unfinished: true, Bank: &Bank{Difference: "a part"}}},
		"Verification failed": {running, {Problem: "a part is missing"}},
	} {
		if r := (&Report{live: true, Sessions: sessions}); !errors.Is(r.err(), ErrRefuted) || r.headline() != want {
			t.Errorf("%v and %q, want %q", r.err(), r.headline(), want)
		}
	}
	if err := (&Report{live: true, Sessions: []*Session{running}}).err(); !errors.Is(err, ErrUnfinished) {
		t.Error(err)
	}
}
