package audit

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/bus/archive"
	"riskprop/party/client"
	"riskprop/party/internal/evidence"
	"riskprop/party/partytest/long"
	"riskprop/party/partytest/testbed"
	"riskprop/schema"
)

// copyWithRecords copies an export, replacing its records with list, and returns the destination
// path.
func copyWithRecords(t *testing.T, from, to string, list []bus.Record) string {
	t.Helper()
	if err := os.RemoveAll(to); err != nil {
		t.Fatal(err)
	}
	f, err := evidence.Open(from, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Log.Close()
	var documents []archive.Document
	for _, name := range []string{"consortium.yaml", "evidence.json"} {
		documents = append(documents, archive.Document{Name: name, Data: f.Log.Document(name)})
	}
	w, err := archive.Create(to, documents)
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range list {
		if err := w.Add(r); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Finish(); err != nil {
		t.Fatal(err)
	}
	return to
}

// TestTampering alters and removes records of alice's export, one at a time. The audit must detect
// and locate each change, with these exceptions:
//
//   - Votes may be missing, since the scores can be decrypted without them.
//   - In an aborted session, no later signature covers the last round, and a part addressed to the
//     aborting member may never have arrived.
//   - A log without its last heads looks like an unfinished session.
func TestTampering(t *testing.T) {
	long.Test(t)
	for name, play := range goldenSessions() {
		t.Run(name, func(t *testing.T) {
			s := newFixture(t)
			play(s)
			path := s.export("alice.rplog", "alice")
			all, last := records(t, path), s.Reader("alice").Machine.Number()
			for i, r := range all {
				slot, err := schema.ParseSubject(r.Subject)
				if err != nil {
					t.Fatal(err)
				}
				if many := len(all) > 100 && slot.Proto == schema.Keygen; (many && i%7 > 0) || isVote(r) {
					continue
				}
				nearAbort := slot.Round >= last || (slot.Round == last-1 && slot.To == "bob")
				checkTampering(t, path, all, i, !s.Reader("alice").Machine.Done() && nearAbort)
			}
		})
	}
	t.Run("version 4", func(t *testing.T) {
		as, _ := newFixture(t).playOwnKey(schema.ManifestVersion4)
		all := records(t, as.File[0])
		for i := 0; i < len(all); i += 37 { // a sample, since each audit verifies the key
			if !isVote(all[i]) {
				checkTampering(t, as.File[0], all, i, false)
			}
		}
	})
}

// checkTampering alters and then removes all[i], a record of the export at path. If uncovered is
// set, no signature covers the record, so the audit need not fail.
func checkTampering(t *testing.T, path string, all []bus.Record, i int, uncovered bool) {
	t.Helper()
	r := all[i]
	changed := append([]bus.Record{}, all...)
	changed[i].Data = append([]byte{}, r.Data...)
	changed[i].Data[len(r.Data)/2] ^= 1
	text, err := run(t, request{File: []string{copyWithRecords(t, path, "changed.rplog", changed)}})
	if (!errors.Is(err, ErrRefuted) && !uncovered) || !strings.Contains(text, r.Subject) {
		t.Errorf("%s changed: %v in %s", r.Subject, err, text)
	}
	rest := slices.Delete(slices.Clone(all), i, i+1)
	text, err = run(t, request{All: true, File: []string{copyWithRecords(t, path, "changed.rplog", rest)}})
	located := strings.Contains(text, strings.TrimSuffix(r.Subject, "head")) || strings.Contains(text, " waits for ")
	detected := errors.Is(err, ErrRefuted) && located
	deniesRelease := strings.Contains(text, "No scores were released")
	if !uncovered && (!detected || deniesRelease) {
		t.Errorf("%s dropped: %v in %s", r.Subject, err, text)
	}
}

// isVote reports whether a record is a vote.
func isVote(r bus.Record) bool {
	head, err := schema.DecodeHead(r.Data)
	return err == nil && head.Kind == schema.Vote
}

// TestMisplacedRecords audits exports with swapped, reordered or inserted records.
func TestMisplacedRecords(t *testing.T) {
	path := finishedFixture(t).export("alice.rplog", "alice")
	all := records(t, path)
	find := func(subject string) int {
		for i, r := range all {
			if r.Subject == subject {
				return i
			}
		}
		t.Fatalf("no %s", subject)
		return 0
	}
	const run2, keys = "risk.run-2026.propagate.", "risk.keys-2026.keygen."
	for name, c := range map[string]struct {
		change func(list []bus.Record) []bus.Record
		want   string
	}{
		"two members' heads": {func(list []bus.Record) []bus.Record {
			a, b := find(run2+"1.all.alice.head"), find(run2+"1.all.bob.head")
			list[a].Data, list[b].Data = list[b].Data, list[a].Data
			return list
		}, "A record under the name of alice in round 1 (head 172, " + run2 + "1.all.alice.head) is ignored: untrusted record: no valid signature of alice"},
		"a head of another session": {func(list []bus.Record) []bus.Record {
			list[find(run2+"1.all.bob.head")].Data = list[find(keys+"1.all.bob.head")].Data
			return list
		}, run2 + "1.all.bob.head) is ignored"},
		"two sealed parts": {func(list []bus.Record) []bus.Record {
			a, b := find(run2+"1.alice.alice.0"), find(run2+"2.alice.alice.0")
			list[a].Data, list[b].Data = list[b].Data, list[a].Data
			return list
		}, run2 + "1.alice.alice.0) differs from what its sender signed"},
		"a part that nobody has signed": {func(list []bus.Record) []bus.Record {
			return append(list, bus.Record{Subject: run2 + "3.all.bob.7", Data: []byte("x")})
		}, run2 + "3.all.bob.7) is ignored: no member has signed it"},
		"a record of a session that is not in the file": {func(list []bus.Record) []bus.Record {
			last := list[len(list)-1]
			return append(list, bus.Record{Seq: last.Seq + 1, Subject: "risk.other.keygen.3.all.bob.head", Data: last.Data})
		}, "risk.other.keygen.3.all.bob.head, which does not belong to its sessions"},
		"two heads in another order": {func(list []bus.Record) []bus.Record {
			a, b := find(run2+"1.all.alice.head"), find(run2+"3.all.alice.head")
			list[a], list[b] = list[b], list[a]
			list[a].Seq, list[b].Seq = list[b].Seq, list[a].Seq
			return list
		}, "records are missing, or the members have seen different logs"},
	} {
		changed := copyWithRecords(t, path, "changed.rplog", c.change(append([]bus.Record{}, all...)))
		text, err := run(t, request{File: []string{changed}})
		if !strings.Contains(text+fmt.Sprint(err), c.want) {
			t.Errorf("%s: %v in %s", name, err, text)
		}
		if harmless := name == "a part that nobody has signed"; errors.Is(err, ErrRefuted) == harmless {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// A cancelled audit returns without reading the whole file.
func TestCancelledAudit(t *testing.T) {
	path := finishedFixture(t).export("x.rplog", "audrey")
	if err := os.Truncate(path, 20000); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for _, o := range []request{{File: []string{path}}, {File: []string{path}, Compare: path}} {
		if _, err := o.run(ctx); !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	}
}

// A member can truncate its export and append a signed abort. The report warns that no other member
// signed that outcome, and a comparison with another export exposes the forgery.
func TestForgedAbort(t *testing.T) {
	whole := finishedFixture(t).export(filepath.Join(t.TempDir(), "whole.rplog"), "audrey")
	s := newFixture(t)
	s.BeginKeys()
	s.Play(nil)
	s.BeginRun()
	s.Play(testbed.Everybody(3))
	s.Abort("alice", "", "the deadline has passed")
	s.export("forged.rplog", "audrey")
	text, err := run(t, request{File: []string{"forged.rplog"}})
	if err != nil || !strings.Contains(text, "Note: Only alice has signed that run-2026 ended without a result. What followed may be missing in the file: compare it with that of another member (--compare).") {
		t.Errorf("%v in %s", err, text)
	}
	checkRefuted(t, request{File: []string{"forged.rplog"}, Compare: whole}, "whole.rplog is missing head ")

	all := records(t, whole)
	checkRefuted(t, request{File: []string{copyWithRecords(t, whole, "cut.rplog", all[:len(all)-20])}}, "has not ended, or the file is missing later records: it waits for ")
}

// Timestamps are not signed, but a comparison with another export reveals changes to them.
func TestAlteredTimestamps(t *testing.T) {
	whole := finishedFixture(t).export("whole.rplog", "audrey")
	all := records(t, whole)
	i := slices.IndexFunc(all, func(r bus.Record) bool { return r.Subject == "risk.run-2026.propagate.3.all.bob.head" })
	all[i].Time = all[i].Time.Add(time.Hour)
	checkRefuted(t, request{File: []string{copyWithRecords(t, whole, "late.rplog", all)}, Compare: whole}, "risk.run-2026.propagate.3.all.bob.head) has a different time in late.rplog than in whole.rplog")
}

// An ignored record already appears in the report, so it is logged only with --verbose.
func TestIgnoredRecordLoggedOnlyIfVerbose(t *testing.T) {
	path := finishedFixture(t).export("x.rplog", "audrey")
	all := records(t, path)
	i := slices.IndexFunc(all, func(r bus.Record) bool { return r.Subject == "risk.run-2026.propagate.3.all.bob.head" })
	all[i].Data = append([]byte{}, all[i].Data...)
	all[i].Data[len(all[i].Data)/2] ^= 1
	path = copyWithRecords(t, path, "changed.rplog", all)
	for verbose, level := range map[bool]zerolog.Level{false: zerolog.WarnLevel, true: zerolog.DebugLevel} {
		var logs strings.Builder
		if _, err := Verify(t.Context(), Options{Files: []string{path}, Hooks: client.Hooks{Logger: zerolog.New(&logs).Level(level)}}); !errors.Is(err, ErrRefuted) {
			t.Error(err)
		}
		if strings.Contains(logs.String(), "noise") != verbose {
			t.Errorf("verbose %v: %q", verbose, &logs)
		}
	}
}

// An abort that a member substitutes for its head fails verification if most members signed later
// rounds. A single member's later head does not invalidate an abort.
func TestInsertedAbort(t *testing.T) {
	whole, s := insertAbort(t, 3)
	checkRefuted(t, request{File: []string{whole.export("forged.rplog", "audrey")}},
		"run-2026 failed verification: the log has an end in round 3 (scores.1.0), and yet alice, bob and charlie have signed later rounds")

	const later = "risk.run-2026.propagate.5.all.bob.head"
	s.put(later, string(whole.Log.Records[later]))
	if text, err := run(t, request{File: []string{s.export("ended.rplog", "audrey")}}); err != nil {
		t.Errorf("%v in %s", err, text)
	}
}

// Inserting an abort cannot hide that scores were decrypted if the export still contains every
// member's partial decryptions.
func TestAbortInsertedBeforeDecryption(t *testing.T) {
	whole, _ := insertAbort(t, 5)
	checkRefuted(t, request{File: []string{whole.export("forged.rplog", "audrey")}},
		"the log has an end in round 5 (final), and yet alice, bob and charlie have signed later rounds")
}

// insertAbort returns two sessions: a finished one in which alice's head for round is replaced with
// an abort, and one that she really aborted in that round.
func insertAbort(t *testing.T, round int) (whole, ended *fixture) {
	head := fmt.Sprintf("risk.run-2026.propagate.%d.all.alice.head", round)
	whole, ended = finishedFixture(t), newFixture(t)
	ended.BeginKeys()
	ended.Play(nil)
	ended.BeginRun()
	ended.Play(testbed.Everybody(round))
	ended.Abort("alice", "", "the deadline has passed")
	whole.Log.Records[head] = ended.Log.Records[head]
	return whole, ended
}
