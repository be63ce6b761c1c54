package audit

import (
	"bytes"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/internal/page/pagetest"
	"riskprop/party/keygen"
	"riskprop/schema"
)

// A successful session passes both the auditor's and the bank's audit, and the latter reproduces
// the bank's scores.
func TestFinished(t *testing.T) {
	s := finishedFixture(t)
	auditor, alice := s.export("auditor.rplog", "audrey"), s.export("alice.rplog", "alice")
	text, err := run(t, request{File: []string{auditor}, Consortium: "consortium.yaml"})
	if err != nil || !strings.HasPrefix(text,
		"Verified: the key generation keys-2026 and the propagation run-2026 are complete and unchanged.\n") {
		t.Errorf("%v in %s", err, text)
	}
	s.write("scores.csv", "id,initial_score,risk_score\nx,0.500000000000,0.031250000000\n")
	text, err = run(t, request{File: []string{alice}, As: "alice", Config: "alice.yaml", Scores: "scores.csv"})
	if err != nil || !strings.Contains(text, "Yes. scores.csv has the scores that run-2026 gave for all 1 accounts, digit by digit.") {
		t.Errorf("%v in %s", err, text)
	}
	s.write("scores.csv", "id,initial_score,risk_score\nx,0.500000000000,0.031250000001\n")
	text, err = run(t, request{File: []string{alice}, As: "alice", Config: "alice.yaml", Scores: "scores.csv"})
	if !errors.Is(err, ErrRefuted) || !strings.Contains(text, `The log is verified, but scores.csv is not what the session gave: scores.csv:2: found "x,0.500000000000,0.031250000001", but the session gave "x,0.500000000000,0.031250000000"`) {
		t.Errorf("%v in %s", err, text)
	}
	_, err = run(t, request{File: []string{auditor}, As: "alice", Config: "alice.yaml"})
	if err == nil || errors.Is(err, ErrRefuted) || !strings.Contains(err.Error(), "does not have the parts sealed for alice") {
		t.Error(err)
	}
}

// TestSessionOutcomes checks the report and the verdict for sessions that produce no result.
func TestSessionOutcomes(t *testing.T) {
	for name, c := range map[string]struct {
		play  func(s *fixture)
		holds bool
		want  string
	}{
		"aborted": {func(s *fixture) {
			s.Until("candidates")
			s.Abort("bob", "", "the deadline has passed, waiting for charlie")
		}, true, "keys-2026 gave no result: bob ended the session in round 2 (candidates), with the words \"the deadline has passed, waiting for charlie\""},
		"an accusation": {func(s *fixture) {
			s.Until("candidates")
			s.Abort("bob", "alice", "a part does not open")
		}, true, "bob blames alice. This replay has not come to the error; one of the side of bob can"},
		"unfinished": {func(s *fixture) { s.Play(map[string]int{"charlie": 2}) }, false,
			"The key generation keys-2026 has not ended, or the file is missing later records: it waits for charlie in round 2 (candidates)"},
		"split": {func(s *fixture) {
			s.Until("candidates")
			s.Split("charlie")
		}, false, "records are missing, or the members have seen different logs, or one has signed what it had not read: split view"},
		"a wrong value": {func(s *fixture) {
			s.Alter = altering("bob", "biprime", party.Everybody, zero)
			s.BeginKeys()
			s.PlayToTheEnd()
		}, true, "gave no result: bob broke the protocol in risk.keys-2026.keygen.4.all.bob.head: value for candidate 0 is not a unit"},
		"a manifest for another consortium": {func(s *fixture) {
			known := s.Consortium.Roster().Digest()
			s.Alter = altering("alice", "agree", party.Everybody, func(data []byte) []byte {
				return bytes.Replace(data, known[:], make([]byte, len(known)), 1)
			})
			s.BeginKeys()
			s.PlayToTheEnd()
		}, true, "keys-2026 gave no result: the parties describe the session differently: roster is "},
		"an invalid manifest": {func(s *fixture) {
			s.Alter = altering("alice", "agree", party.Everybody, func(data []byte) []byte {
				manifest, err := keygen.ReadManifest(data)
				if err != nil {
					s.T.Fatal(err)
				}
				rest := len(data) - len(schema.Encode(manifest))
				manifest.Batch = 0
				return append(data[:rest], schema.Encode(manifest)...)
			})
			s.BeginKeys()
			s.PlayToTheEnd()
		}, true, "keys-2026 gave no result: the parties describe the session differently: batch is 5 here and 0 at alice"},
		"another key": {func(s *fixture) {
			s.Play(nil)
			s.Alter = altering("alice", "agree", party.Everybody, func(data []byte) []byte {
				a, err := schema.Decode[schema.Announcement](data, len(data))
				if err != nil {
					s.T.Fatal(err)
				}
				a.Manifest.KeySession = "keys-2025"
				return schema.Encode(a)
			})
			s.BeginRun()
			s.PlayToTheEnd()
		}, true, "run-2026 gave no result: the parties describe the session differently: key_session is keys-2026 here and keys-2025 at alice"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newFixture(t)
			s.BeginKeys()
			c.play(s)
			text, err := run(t, request{File: []string{s.export("x.rplog", "audrey")}})
			if errors.Is(err, ErrRefuted) == c.holds || (err != nil && c.holds) || !strings.Contains(text, c.want) {
				t.Errorf("%v in %s", err, text)
			}
		})
	}
}

// Replaying a key generation does not need the bank's data files, and the report does not mention
// them.
func TestKeysWithoutData(t *testing.T) {
	s := newFixture(t)
	s.BeginKeys()
	s.Play(nil)
	if err := os.RemoveAll("data"); err != nil {
		t.Fatal(err)
	}
	text, err := run(t, request{File: []string{s.export("x.rplog", "alice")}, As: "alice", Config: "alice.yaml", JSON: true})
	if err != nil || strings.Contains(text, "accounts.csv") {
		t.Errorf("%v in %s", err, text)
	}
}

// The replay stops at a missing head, so members must not be reported as missing from later rounds.
func TestRoundsAfterMissingHead(t *testing.T) {
	path := finishedFixture(t).export("x.rplog", "audrey")
	all := records(t, path)
	i := slices.IndexFunc(all, func(r bus.Record) bool { return r.Subject == "risk.run-2026.propagate.2.all.alice.head" })
	text, err := run(t, request{File: []string{copyWithRecords(t, path, "gap.rplog", slices.Delete(all, i, i+1))}})
	if !errors.Is(err, ErrRefuted) || !strings.Contains(text, "bob and charlie; alice missing") || strings.Count(text, " missing\n") != 1 {
		t.Errorf("%v in %s", err, text)
	}
}

// The report names the member that the others were waiting for when the session was aborted, and
// omits rounds that never began.
func TestReportNamesAwaitedMember(t *testing.T) {
	s := newFixture(t)
	s.BeginKeys()
	s.Play(map[string]int{"charlie": 1})
	s.Abort("alice", "", "the deadline has passed")
	text, err := run(t, request{File: []string{s.export("x.rplog", "audrey")}, All: true, HTML: "page.html"})
	if err != nil || !strings.Contains(text, "charlie 4.0 s (longest in agree: 3.0 s)") {
		t.Errorf("%v in %s", err, text)
	}
	page, err := os.ReadFile("page.html")
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"alice aborted the session in round 1 (sieve)", "charlie had not sent in round 1 (sieve)"} {
		if shown := pagetest.Read(t, page).Text; !strings.Contains(shown, want) || strings.Contains(shown, "round 2") {
			t.Errorf("the page does not say %q: %s", want, shown)
		}
	}
	for _, bar := range []string{"M312 2v9", "M312 2v3"} { // charlie's delays: 3 s in round agree, 1 s in sieve
		if !strings.Contains(string(page), `class="awaited" d="`+bar+`"`) {
			t.Errorf("the diagram lacks the wait %s: %s", bar, page)
		}
	}
}

// A member that never sent anything is reported as having delayed the others, and has no announced
// account count.
func TestSilentMember(t *testing.T) {
	s := newFixture(t)
	s.BeginKeys()
	s.Play(nil)
	s.BeginRun()
	s.Play(map[string]int{"charlie": 0})
	s.Abort("alice", "", "the deadline has passed")
	text, err := run(t, request{File: []string{s.export("x.rplog", "audrey")}, All: true})
	for _, want := range []string{"charlie 1.0 s (longest in agree: 1.0 s)", "Accounts announced: alice 1, bob 1."} {
		if err != nil || !strings.Contains(text, want) {
			t.Errorf("%v, want %q in %s", err, want, text)
		}
	}
	if strings.Contains(text, "run-2026: no result: alice aborted the session in round 0 (agree) with the reason \"the deadline has passed\". All others waited for bob") {
		t.Errorf("charlie has not waited for bob: %s", text)
	}
}

// altering returns a value for Sessions.Alter that applies change to the named member's messages
// for the given round and recipient.
func altering(name, round string, to int, change func([]byte) []byte) map[string]func(string, party.Chunk) party.Chunk {
	return map[string]func(string, party.Chunk) party.Chunk{name: func(now string, chunk party.Chunk) party.Chunk {
		if now == round && chunk.To == to {
			chunk.Data = change(append([]byte{}, chunk.Data...))
		}
		return chunk
	}}
}

// zero clears data and returns it.
func zero(data []byte) []byte { clear(data); return data }

// The report warns that members may have received scores if they abort after another member has
// sent its partial decryptions.
func TestAbortDuringDecryption(t *testing.T) {
	s := newFixture(t)
	s.BeginKeys()
	s.Play(nil)
	s.BeginRun()
	s.Until("open")
	s.Play(map[string]int{"bob": 0, "charlie": 0})
	s.Abort("bob", "", "the deadline has passed")
	s.Abort("charlie", "", "the deadline has passed")
	text, err := run(t, request{File: []string{s.export("x.rplog", "audrey")}, All: true})
	if err != nil || !strings.Contains(text, "Decryption had begun, so members may have received scores. Accounts announced: ") {
		t.Errorf("%v in %s", err, text)
	}
}

// If a key generation fails verification, the report must not claim that no key exists.
func TestUnknownKey(t *testing.T) {
	path := finishedFixture(t).export("x.rplog", "audrey")
	rest := slices.DeleteFunc(records(t, path), func(r bus.Record) bool { return r.Subject == "risk.keys-2026.keygen.2.all.alice.head" })
	text, err := run(t, request{File: []string{copyWithRecords(t, path, "gap.rplog", rest)}, All: true})
	if !errors.Is(err, ErrRefuted) || strings.Contains(text, "nobody can decrypt") {
		t.Errorf("%v in %s", err, text)
	}
}

// A session whose final votes are missing still passes verification, since the members have their
// scores.
func TestMissingFinalVotes(t *testing.T) {
	path := finishedFixture(t).export("x.rplog", "audrey")
	path = copyWithRecords(t, path, "undecided.rplog", slices.DeleteFunc(records(t, path), isVote))
	a := newAudit(Options{Files: []string{path}})
	defer a.close()
	a.now = func() time.Time { return time.Date(2036, 1, 1, 0, 0, 0, 0, time.UTC) } // after the deadline
	a.replayer.now = a.now
	r, err := a.run(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if got := r.headline(); got != "The evidence is verified, but run-2026 has no common end" {
		t.Error(got)
	}
}
