package audit

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"riskprop/bus"
	"riskprop/bus/mem"
	"riskprop/party"
	"riskprop/party/config"
	"riskprop/party/keygen"
	"riskprop/party/partytest/long"
	"riskprop/party/partytest/testbed"
	"riskprop/party/propagate"
	"riskprop/party/session"
	"riskprop/schema"
)

// grant writes member's grant for the named session, with its keys modified by change, and returns
// an audit request that uses it.
func (s *fixture) grant(member int, named party.Session, change func([]byte)) request {
	s.T.Helper()
	ids, _ := testbed.KnownIdentities(s.T)
	name := ids[member].Name
	id, err := ids[member].Party()
	if err != nil {
		s.T.Fatal(err)
	}
	manifest, err := s.Keys().KeygenManifest(s.Consortium)
	if err != nil {
		s.T.Fatal(err)
	}
	input := keygen.Input(manifest)
	if named.Proto == schema.Propagate {
		described, err := session.Describe(s.T.Context(), s.Store().Open(nil), named)
		if err != nil {
			s.T.Fatal(err)
		}
		l, err := (&bank{name: name, folder: "data"}).readLedger(described)
		if err != nil {
			s.T.Fatal(err)
		}
		input = propagate.Config{Manifest: described.Propagate, Ledger: l}.Input()
	}
	keys, err := party.NewSessionKeys(id, named, input)
	if err != nil {
		s.T.Fatal(err)
	}
	raw := keys.Bytes()
	change(raw)
	if keys, err = party.ParseSessionKeys(raw, named.Roster); err != nil {
		s.T.Fatal(err)
	}
	if err := config.WriteGrant(name+named.ID+".grant", config.Grant{Name: name, Session: named, Keys: keys}, []byte("correct horse")); err != nil {
		s.T.Fatal(err)
	}
	s.write("passphrase", "correct horse\n")
	return request{File: []string{s.export(name+named.ID+".rplog", name)}, Grant: name + named.ID + ".grant", PassphraseFile: "passphrase", Data: "data"}
}

// checkRefuted checks that the audit fails with ErrRefuted and reports want.
func checkRefuted(t *testing.T, o request, want string) {
	t.Helper()
	text, err := run(t, o)
	if !errors.Is(err, ErrRefuted) || !strings.Contains(text+err.Error(), want) {
		t.Errorf("%v, want %q in %s", err, want, text)
	}
}

// A bank fails the audit if its grant makes the replay end early, or if it submits scores that the
// session did not produce.
func TestCheatingWithGrant(t *testing.T) {
	long.NoRace(t)
	s := newFixture(t)
	s.BeginKeys()
	s.Play(nil)
	s.Alter = altering("alice", "open", 0, func(data []byte) []byte {
		clear(data)
		data[len(data)-1] = 1
		return data
	})
	s.BeginRun()
	s.PlayToTheEnd()
	honest := func([]byte) {}
	s.write("scores.csv", "id,initial_score,risk_score\nx,0.500000000000,0.999999999999\n")
	o := s.grant(0, s.sessions()[1], honest)
	o.Scores = "scores.csv"
	checkRefuted(t, o, "scores.csv is not what the session gave: run-2026 gave alice no scores")
	o.All = true
	if text, _ := run(t, o); strings.Contains(text, "were those of its own accounts") || strings.Contains(text, "if theirs is released: 0") {
		t.Errorf("the report describes scores, and there are none: %s", text)
	}
	if text, err := run(t, request{File: o.File}); err != nil || !strings.Contains(text, "run-2026: the scores were opened. Alice aborted with the reason ") {
		t.Errorf("%v in %s", err, text)
	}

	s = finishedFixture(t)
	o = s.grant(2, s.sessions()[0], func(keys []byte) { keys[32] ^= 1 }) // corrupt the key shared with alice
	checkRefuted(t, o, "charlie sent a record that does not follow from its data: its replay ends in round 1 (sieve), but the log shows that it continued: ")
	o = s.grant(0, s.sessions()[0], honest)
	o.Session = "run-2026"
	if _, err := run(t, o); err == nil || !strings.Contains(err.Error(), "alicekeys-2026.grant is for the session keys-2026, which is not among those that were audited") {
		t.Error(err)
	}
}

// Replaying an accusing bank's side of the session shows whether its accusation is true.
func TestAccusations(t *testing.T) {
	for _, guilty := range []bool{false, true} {
		s := newFixture(t)
		if guilty {
			s.Alter = altering("bob", "sieve", 0, func(data []byte) []byte { return fillBytes(data, 0xff) })
		}
		s.BeginKeys()
		if guilty {
			s.PlayToTheEnd()
		} else {
			s.Until("candidates")
			s.Abort("alice", "bob", "a part does not open")
		}
		o := request{File: []string{s.export("alice.rplog", "alice")}, As: "alice", Config: "alice.yaml"}
		if !guilty {
			checkRefuted(t, o, "in round 2 (candidates) it blames bob, but its replay finds no error")
		} else if text, err := run(t, o); err != nil || !strings.Contains(text, "alice blames bob. The replay of the side of alice finds: bob broke the protocol") {
			t.Errorf("%v in %s", err, text)
		}
	}
}

// A grant cannot confirm an accusation, because a wrong key in the grant makes even an honest
// bank's sealed parts fail to decrypt.
func TestGrantCannotConfirmAccusation(t *testing.T) {
	s := newFixture(t)
	s.BeginKeys()
	s.Until("candidates")
	s.Abort("charlie", "alice", "a part does not open")
	// Corrupt the key that charlie shares with alice.
	text, err := run(t, s.grant(2, s.sessions()[0], func(keys []byte) { keys[32] ^= 1 }))
	if err != nil || !strings.Contains(text, "charlie blames alice. A grant cannot confirm that") {
		t.Errorf("%v in %s", err, text)
	}
}

// The audit accepts a justified accusation, even in a round whose parts are published after all of
// its heads.
func TestTrueAccusations(t *testing.T) {
	const alice = 0
	for _, to := range []int{alice, party.Everybody} {
		s := newFixture(t)
		s.Alter = altering("bob", "moduli", to, func(data []byte) []byte { return fillBytes(data, 0xff) })
		s.BeginKeys()
		s.PlayToTheEnd()
		text, err := run(t, request{File: []string{s.export("alice.rplog", "alice")}, As: "alice", Config: "alice.yaml"})
		if err != nil || !strings.Contains(text, "alice blames bob") {
			t.Errorf("%v in %s", err, text)
		}
	}
}

// fillBytes sets every byte of data to b and returns data.
func fillBytes(data []byte, b byte) []byte {
	for i := range data {
		data[i] = b
	}
	return data
}

// A file that is incomplete, altered or from another consortium fails the audit even when given
// together with a valid file.
func TestInvalidSecondFile(t *testing.T) {
	s := finishedFixture(t)
	good := s.export("good.rplog", "audrey")
	all := records(t, good)
	short := copyWithRecords(t, good, "short.rplog", all[:len(all)-20])
	checkRefuted(t, request{File: []string{good, short}}, "run-2026: short.rplog is the beginning of good.rplog")
	for want, record := range map[string]int{
		"gap.rplog is missing head ":    slices.IndexFunc(all, func(r bus.Record) bool { return r.Seq > 0 }),
		"gap.rplog is missing a part (": slices.IndexFunc(all, func(r bus.Record) bool { return r.Seq == 0 }),
	} {
		copyWithRecords(t, good, "gap.rplog", slices.Delete(slices.Clone(all), record, record+1))
		checkRefuted(t, request{File: []string{good}, Compare: "gap.rplog"}, want)
		checkRefuted(t, request{File: []string{"gap.rplog"}, Compare: good}, want)
		all[record].Data = append([]byte{1}, all[record].Data...)
		checkRefuted(t, request{File: []string{good}, Compare: copyWithRecords(t, good, "changed.rplog", all)}, "changed.rplog")
		all[record].Data = all[record].Data[1:]
	}

	other := testbed.NewSessions(t)
	other.BeginKeys()
	other.Play(nil)
	foreign := &fixture{other}
	ids, _ := testbed.KnownIdentities(t)
	dave, err := config.NewIdentity("dave", config.Member, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	consortium, err := config.NewConsortium(append([]config.Public{dave.Public(), ids[3].Public()}, s.Consortium.Members...), 0)
	if err != nil {
		t.Fatal(err)
	}
	foreign.Consortium = consortium
	checkRefuted(t, request{File: []string{good, foreign.export("foreign.rplog", "audrey")}}, "foreign.rplog has the consortium fingerprint ")
}

// A propagation fails verification if its key generation is replaced by another with the same ID.
func TestOtherKeyGeneration(t *testing.T) {
	long.Gate(t)
	s := finishedFixture(t)
	good := s.export(filepath.Join(t.TempDir(), "good.rplog"), "audrey")
	other := newFixture(t)
	other.Alter = altering("alice", "agree", party.Everybody, func(data []byte) []byte { data[0] ^= 1; return data })
	other.BeginKeys()
	other.Play(nil)
	list := records(t, other.export("other.rplog", "audrey"))
	for _, r := range records(t, good) {
		if inSession(r.Subject, s.sessions()[1]) {
			if r.Seq > 0 {
				r.Seq += 10000
			}
			list = append(list, r)
		}
	}
	checkRefuted(t, request{File: []string{copyWithRecords(t, good, "mixed.rplog", list)}},
		"the key generation keys-2026 produced a different key")
}

// An export taken before the members published the parts they had signed is accepted as a prefix of
// a later export.
func TestEarlyCopy(t *testing.T) {
	s := newFixture(t)
	s.BeginKeys()
	s.Until("moduli")
	for _, name := range []string{"alice", "bob", "charlie"} {
		head := schema.Slot{Session: "keys-2026", Proto: schema.Keygen, Round: s.Reader(name).Machine.Number(), To: schema.All, From: name, Part: schema.HeadPart}
		s.stepUntil(name, head.Subject())
	}
	early := s.export("early.rplog", "audrey")
	s.Play(nil)
	late := s.export("late.rplog", "audrey")
	for _, o := range []request{{File: []string{early}, Compare: late}, {File: []string{late}, Compare: early}} {
		if text, err := run(t, o); err != nil || !strings.Contains(text, "early.rplog is the beginning of late.rplog, and is missing ") {
			t.Errorf("%v in %s", err, text)
		}
	}
}

// If the log loses a sealed part, the audit blames the log rather than the bank.
func TestLostRecords(t *testing.T) {
	s := finishedFixture(t)
	for _, lost := range []string{"1.alice.alice.0", "0.bob.alice.0", "0.alice.bob.0"} {
		store := mem.NewStore()
		log := store.Open(nil)
		for _, subject := range s.Log.Order {
			if subject == "risk.run-2026.propagate."+lost {
				continue
			}
			if err := log.Append(t.Context(), subject, s.Log.Records[subject]); err != nil {
				t.Fatal(err)
			}
		}
		a := newAudit(Options{Session: "run-2026", As: "alice", Config: "alice.yaml"})
		a.replayer.partTimeout = time.Millisecond
		a.sources.list = []*source{{name: "the log", reader: "alice", consortium: s.Consortium, compared: true,
			log: log}}
		p, err := config.Load(a.Config, config.ParseParty)
		if err == nil {
			err = a.loadMember(t.Context(), p)
		}
		if err != nil {
			t.Fatal(err)
		}
		r, err := a.report(t.Context())
		if err != nil || r.Holds || !strings.Contains(r.Verdict, "failed verification: the log does not hold what was signed: risk.run-2026.propagate."+lost) {
			t.Errorf("%s: %v, %+v", lost, err, r)
		}
		a.close()
	}
}

// Comparing two exports fails if they contain different bytes for the same sealed part.
func TestCompareDifferingSealedParts(t *testing.T) {
	const part = "risk.run-2026.propagate.1.bob.alice.0"
	s := finishedFixture(t)
	alice := s.export("alice.rplog", "alice")
	s.Log.Records[part] = []byte("something else")
	checkRefuted(t, request{File: []string{alice}, Compare: s.export("bob.rplog", "bob")}, part+" is not the same in alice.rplog and bob.rplog")
}

// The servers change a sealed part after bob has signed it, and alice aborts. Bob's replay must go
// by the digest that he signed, and not hold the changed bytes against him.
func TestChangedPartIsNotHeldAgainstItsSender(t *testing.T) {
	s := newFixture(t)
	s.BeginKeys()
	s.Until("candidates")
	s.stepUntil("bob", s.sessions()[0].HeadSlot(2, "bob").Subject())
	s.Log.Records["risk.keys-2026.keygen.2.alice.bob.0"] = []byte("something else")
	s.Abort("alice", "", "a part is not as signed")
	o := s.grant(1, s.sessions()[0], func([]byte) {})
	o.JSON = true
	text, err := run(t, o)
	var r Report
	noError(t, json.Unmarshal([]byte(text), &r))
	if got := r.Sessions[0]; err != nil || got.Bank.Difference != "" || len(got.Findings) != 1 {
		t.Errorf("got %v, the difference %q and %+v; want only a finding", err, got.Bank.Difference, got.Findings)
	}
}

// An abort does not sign the heads of its own round, so moving it before them hides the error that
// it reports. The audit must warn when a refutation rests on that order.
func TestRefutationWarnsOfUnsignedOrder(t *testing.T) {
	warnings := make(map[bool]int)
	for _, accuses := range []bool{false, true} {
		s := newFixture(t)
		s.BeginKeys()
		s.Until("candidates")
		culprit := ""
		if accuses {
			culprit = "bob"
		}
		s.Abort("alice", culprit, "a reason")
		r, err := Verify(t.Context(), Options{Files: []string{s.export("alice.rplog", "alice")}, As: "alice",
			Config: "alice.yaml"})
		if r == nil || errors.Is(err, ErrRefuted) != accuses {
			t.Fatalf("alice accuses bob: %t: %v", accuses, err)
		}
		warnings[accuses] = len(r.Warnings)
	}
	if warnings[true] != warnings[false]+1 {
		t.Errorf("got %d warnings with the refutation, and %d without", warnings[true], warnings[false])
	}
}
