package replaytest

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/audit"
	"riskprop/party/internal/evidence"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// entry is one gzip member of an evidence file, with the record it contains.
type entry struct {
	packed []byte
	record bus.Record // zero if the entry holds a document or the end marker
}

// entries exports log as alice's evidence file and splits the file into entries.
func (s *fixture) entries(t *testing.T, log *partytest.Log) (entries []entry) {
	sessions := []party.Session{s.Session}
	if s.keygen != nil {
		sessions = []party.Session{s.keygen.Session, s.Session}
	}
	path := filepath.Join(t.TempDir(), "alice.rplog")
	if err := export(path, copyLogs(append(s.keyLogs(), log)...), "alice", sessions); err != nil {
		t.Fatal(err)
	}
	var records []bus.Record
	file := must(evidence.Open(path, func(r bus.Record) error {
		records = append(records, bus.Record{Subject: r.Subject, Data: slices.Clone(r.Data)})
		return nil
	}))
	defer file.Log.Close()
	for rest := bytes.NewBuffer(must(os.ReadFile(path))); rest.Len() > 0; {
		packed := rest.Bytes()
		content := gunzip(rest)
		e := entry{packed: packed[:len(packed)-rest.Len()]}
		if len(records) > 0 && bytes.Contains(content, records[0].Data) {
			e.record, records = records[0], records[1:]
		}
		entries = append(entries, e)
	}
	if len(records) > 0 {
		t.Fatalf("%s is in no entry", records[0].Subject)
	}
	return entries
}

// gunzip reads one gzip member.
func gunzip(packed *bytes.Buffer) []byte {
	r := must(gzip.NewReader(packed))
	r.Multistream(false)
	return must(io.ReadAll(r))
}

// corrupted returns a copy of e with one bit of its record flipped and a valid gzip checksum.
func (e entry) corrupted() entry {
	content := gunzip(bytes.NewBuffer(e.packed))
	flipped(content[bytes.Index(content, e.record.Data):][:len(e.record.Data)])
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	must(w.Write(content))
	w.Close()
	return entry{packed: packed.Bytes()}
}

// auditEntries writes entries to a file and audits it. They must form a well-formed archive.
func (s *fixture) auditEntries(t *testing.T, entries []entry) (*audit.Session, error) {
	var file []byte
	for _, e := range entries {
		file = append(file, e.packed...)
	}
	path := filepath.Join(t.TempDir(), "tampered.rplog")
	if err := os.WriteFile(path, file, 0o600); err != nil {
		t.Fatal(err)
	}
	defer os.Remove(path)
	report, err := audit.Verify(t.Context(), audit.Options{Files: []string{path}, Session: s.ID})
	if report == nil {
		t.Fatal(err)
	}
	return report.Sessions[0], err
}

// tamper removes or corrupts each record of the chosen rounds in alice's evidence file, one at a
// time. The audit must reject the file, unless the record is a redundant vote or abort and the
// verdict is unchanged.
func (s *fixture) tamper(t *testing.T, log *partytest.Log, chosen func(round int) bool) {
	entries, refused := s.entries(t, log), 0
	want, err := s.auditEntries(t, entries)
	if err != nil {
		t.Fatal(err)
	}
	for i, e := range entries {
		event, err := schema.Open(e.record.Subject, e.record.Data, s.Roster)
		if err != nil || event.Slot.Session != s.ID || !chosen(event.Slot.Round) {
			continue
		}
		spare := event.Head != nil && (event.Head.Kind == schema.Vote || event.Head.Abort != nil)
		for how, other := range map[string]entry{"removed": {}, "changed": e.corrupted()} {
			got, err := s.auditEntries(t, slices.Replace(slices.Clone(entries), i, i+1, other))
			switch {
			case errors.Is(err, audit.ErrRefuted):
				refused++
			case !spare || got.State != want.State || got.Outcome != want.Outcome || got.History != want.History:
				t.Errorf("%s %s: %s: %s", e.record.Subject, how, got.State, got.Outcome)
			}
		}
	}
	t.Logf("%d files refused", refused)
	if refused == 0 {
		t.Error("no record was chosen")
	}
}

func TestAuditDetectsTamperedRecords(t *testing.T) {
	long.Test(t)
	eachFixture(t, 3, func(t *testing.T, s *fixture) {
		s.tamper(t, s.log, func(number int) bool {
			return number >= s.rounds[len(s.rounds)-2].number ||
				slices.ContainsFunc(s.distinctRounds(), func(r round) bool { return r.number == number })
		})
	})
}

// A round decided by vote has several possible outcomes. Tampering with a single record must not
// turn one into another.
func TestTamperingCannotChangeVoteOutcome(t *testing.T) {
	long.Test(t)
	const bob = 1
	ends := map[string]struct {
		cheater int
		play    func(*execution, round)
	}{
		"all-vote":    {-1, func(*execution, round) {}},
		"bob-absent":  {-1, func(p *execution, _ round) { p.stopped = party.SetOf(bob) }},
		"bob-lies":    {bob, func(*execution, round) {}},
		"bob-leaves":  {-1, func(p *execution, r round) { p.sendHead(bob, r); p.abort(bob) }},
		"liar-leaves": {bob, func(p *execution, r round) { p.sendHead(bob, r); p.abort(bob) }},
	}
	for _, members := range []int{3, 4} {
		eachFixture(t, members, func(t *testing.T, s *fixture) {
			at := slices.IndexFunc(s.rounds, func(r round) bool { return r.Majority })
			if at < 0 || (members > 3 && s.rounds[at].Name == "open") { // messages in the open round carry proofs
				return
			}
			for name, end := range ends {
				t.Run(name, func(t *testing.T) {
					r := s.rounds[at]
					p := s.begin(s.logBefore(t, r), end.cheater, corruptMessage(r, party.Everybody, flipped))
					end.play(p, r)
					p.finish()
					s.tamper(t, p.log, func(number int) bool { return number >= r.number })
				})
			}
		})
	}
}
