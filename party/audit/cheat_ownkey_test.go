package audit

import (
	"crypto/mlkem"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"

	"riskprop/party"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/party/partytest/testbed"
	"riskprop/party/propagate"
	"riskprop/party/session"
	"riskprop/schema"
)

// playOwnKey runs a session of the given version with the alterations in s.Alter, until no member
// can make progress. It returns requests that replay alice's side with her identity and her grant.
func (s *fixture) playOwnKey(version uint8) (as, grant request) {
	s.T.Helper()
	return s.playOwnKeyUntil(version, 1, "")
}

// playOwnKeyUntil is like playOwnKey, but the session has size periods of size iterations each, and
// the members stop on reaching the round named stop.
func (s *fixture) playOwnKeyUntil(version uint8, size int, stop string) (as, grant request) {
	t := s.T
	t.Helper()
	ids, _ := testbed.KnownIdentities(t)
	roster := s.Consortium.Roster()
	session := party.Session{Proto: schema.Propagate, ID: "run-2026", Roster: roster}
	manifest := schema.PropagateManifest{Version: version, Session: session.ID, Roster: roster.Digest(),
		Periods: uint32(size), KeyBits: 256, Threshold: 1, MaxEdges: schema.MaxEdges1, AlertShare: 20_000, ScoreBits: 24,
		WeightBits: 28, Delta: slices.Repeat([]uint64{1 << 27}, size)}
	var readers []*partytest.Reader
	for i, name := range roster.Names() {
		rows := "id_source,bank_source,id_destination,bank_destination,amount\n"
		if name != "charlie" {
			rows += "x,alice,x,bob,10\n"
		}
		l, err := ledgertest.Read(propagate.Rules(manifest), name, roster.Names(),
			ledger.File{Data: []byte("id,risk_score\nx,0.5\n")}, ledger.File{Data: []byte(rows)})
		noError(t, err)
		c := propagate.Config{Manifest: manifest, Roster: roster, Ledger: l}
		first, err := propagate.Start(c)
		noError(t, err)
		if alter := s.Alter[name]; alter != nil {
			first = partytest.Cheat(first, alter)
		}
		id, err := ids[i].Party()
		noError(t, err)
		machine, err := party.NewMachine(session, id, c.Input(), first)
		noError(t, err)
		readers = append(readers, partytest.NewReader(s.Log, machine))
	}
	for moved := true; moved; {
		moved = false
		for _, r := range readers {
			// Alice runs until she must wait, so that she is the first to find an error.
			for again := r.Err() == nil; again && r.Machine.Name() != stop; {
				stepped, err := r.Step()
				if effect, due := r.Machine.AbortFor(err); due {
					noError(t, s.Log.Append(effect))
				}
				moved = moved || stepped
				again = stepped && err == nil && r == readers[0]
			}
		}
	}
	files := []string{s.exportOnly("alice.rplog", "alice", session)}
	keys, err := Grant(t.Context(), Options{Files: files, Config: "alice.yaml", Session: session.ID})
	noError(t, err)
	noError(t, config.WriteGrant("alice.grant", keys, []byte("correct horse")))
	s.write("passphrase", "correct horse\n")
	return request{File: files, As: "alice", Config: "alice.yaml"},
		request{File: files, Grant: "alice.grant", PassphraseFile: "passphrase", Data: "data"}
}

// A bank that lies in the key generation can learn the key, and no other reader notices. A replay
// of its side finds its first false message, with its identity or with its grant.
func TestReplayExposesFalseKeyGeneration(t *testing.T) {
	long.Gate(t)
	t.Run("version 3", func(t *testing.T) { testReplayExposesFalseKeyGeneration(t, schema.ManifestVersion3) })
	t.Run("version 4", func(t *testing.T) { testReplayExposesFalseKeyGeneration(t, schema.ManifestVersion4) })
}

func testReplayExposesFalseKeyGeneration(t *testing.T, version uint8) {
	const bob = 1
	flip := func(data []byte) []byte { data[len(data)-1] ^= 1; return data }
	for _, c := range []struct {
		round  string
		to     int
		change func([]byte) []byte
	}{
		{"sieve", bob, zero},
		{"candidates", bob, zero},
		{"biprime", party.Everybody, flip},
		{"confirm", party.Everybody, flip},
		{"share", bob, flip},
	} {
		if version == schema.ManifestVersion4 && (c.round == "sieve" || c.round == "confirm") {
			continue // protocol 7 has neither round; TestKeyVerification covers its new ones
		}
		s := newFixture(t)
		s.Alter = altering("alice", c.round, c.to, c.change)
		as, grant := s.playOwnKey(version)
		for _, o := range []request{as, grant} {
			o.JSON = true
			text, err := run(t, o)
			var r Report
			noError(t, json.Unmarshal([]byte(text), &r))
			if got := r.Sessions[0].Bank.Difference; !errors.Is(err, ErrRefuted) || !strings.Contains(got, c.round) {
				t.Errorf("%s to %d: got %v and the difference %q, want one in that round", c.round, c.to, err, got)
			}
		}
	}
}

// The report says whether the replay has verified the key. A failed verification is a session
// without a result that blames nobody. Replaying the cheat's side exposes it, and an honest side is
// clean.
func TestKeyVerification(t *testing.T) {
	long.Gate(t)
	flip := func(data []byte) []byte { data[len(data)-1] ^= 1; return data }
	invalid := func(data []byte) []byte { return fillBytes(data, 0xff) }
	for _, c := range []struct {
		version      uint8
		cheat, round string
		change       func([]byte) []byte
		want         string
	}{
		{3, "", "", nil, keyUnverified},
		{4, "", "", nil, keyPassed},
		{4, "alice", "respond", flip, keyFailed},
		{4, "bob", "respond", flip, keyFailed},
		{4, "bob", "check", flip, keyFailed},
		{4, "alice", "prove", flip, keyFailed},
		{4, "alice", "check", invalid, keyNotReached},
		{4, "alice", "release", flip, keyPassed},
	} {
		s := newFixture(t)
		if c.cheat != "" {
			s.Alter = altering(c.cheat, c.round, party.Everybody, c.change)
		}
		as, grant := s.playOwnKey(c.version)
		for i, o := range []request{{File: as.File}, as, grant} {
			o.JSON = true
			text, err := run(t, o)
			var r Report
			noError(t, json.Unmarshal([]byte(text), &r))
			got, exposed := r.Sessions[0], i > 0 && c.cheat == "alice"
			if got.KeyVerification != c.want || !got.Holds || (err != nil) != exposed {
				t.Fatalf("%+v, request %d: %v in %s", c, i, err, text)
			}
			if exposed && (!errors.Is(err, ErrRefuted) || !strings.Contains(got.Bank.Difference, c.round)) {
				t.Errorf("%+v, request %d: got %v and the difference %q", c, i, err, got.Bank.Difference)
			}
			if c.want == keyFailed && (got.State != session.Failed || strings.Contains(got.Outcome, c.cheat)) {
				t.Errorf("%+v, request %d: the session is %s: %s", c, i, got.State, got.Outcome)
			}
		}
	}
}

// The report drops its caveats about the key only for a verified key of at least 2048 bits.
func TestCaveatsAboutTheKey(t *testing.T) {
	for _, c := range []struct {
		verification string
		bits         int
		sound        bool
	}{{keyPassed, 2048, true}, {keyPassed, 2047, false}, {keyUnverified, 2048, false}} {
		s := &Session{KeyVerification: c.verification, KeyBits: c.bits, Threshold: 1}
		s.manifest.KeyBits = uint32(c.bits)
		r := &Report{Sessions: []*Session{s}}
		for _, text := range [][]string{{r.scope()}, r.limits(nil), s.disclosure()} {
			if all := strings.Join(text, " "); strings.Contains(all, "generat") == c.sound {
				t.Errorf("%+v: %s", c, all)
			}
		}
	}
}

// If a part does not open, either its sender has sent a false ML-KEM ciphertext, or its recipient
// has stored a false secret. The recipient's replay is the same in both cases, so it must neither
// confirm the accusation nor refute it.
func TestUnopenedPartIsNotAttributed(t *testing.T) {
	const alice = 0
	for cheat, offset := range map[string]int{
		"alice": mlkem.SharedKeySize + mlkem.CiphertextSize768, // her copy of the secret for bob
		"bob":   0,                                             // his ciphertext for alice
	} {
		s := newFixture(t)
		s.Alter = altering(cheat, "seal-secrets", alice, func(data []byte) []byte { data[offset] ^= 1; return data })
		as, grant := s.playOwnKey(schema.ManifestVersion4)
		for _, o := range []request{as, grant} {
			text, err := run(t, o)
			if !errors.Is(err, errUnattributable) || party.VerdictOf(err).Ended() || party.Culprit(err) != "" ||
				errors.Is(err, ErrRefuted) {
				t.Errorf("%s cheats: got %v, want only %v\n%s", cheat, err, errUnattributable, text)
			}
		}
		if _, err := run(t, request{File: as.File}); err != nil {
			t.Errorf("%s cheats: the log fails verification: %v", cheat, err)
		}
	}
}

// A part that opens was sealed with the pair's key, so a replay confirms that its content is
// invalid.
func TestInvalidContentIsAttributed(t *testing.T) {
	const alice = 0
	s := newFixture(t)
	s.Alter = altering("bob", "sieve", alice, func(data []byte) []byte { return fillBytes(data, 0xff) })
	as, _ := s.playOwnKey(schema.ManifestVersion3)
	if text, err := run(t, as); err != nil || !strings.Contains(text, "finds: bob broke the protocol") {
		t.Errorf("%v in %s", err, text)
	}
}
