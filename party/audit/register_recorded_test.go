package audit

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"riskprop/bus"
	"riskprop/party/audit/internal/heads"
	"riskprop/party/audit/internal/register"
	"riskprop/party/internal/evidence"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// lastRound returns the attempt's last round number, the transcript hash before that round, and the
// digests of that round's heads.
func lastRound(records []bus.Record, roster *schema.Roster) (round int, before [32]byte, digests [][32]byte) {
	digests = make([][32]byte, roster.Len())
	for _, r := range records {
		e, err := schema.Open(r.Subject, r.Data, roster)
		if err == nil && e.Slot.Session == attemptID && e.Head != nil && e.Head.Kind != schema.Vote {
			round, before = e.Slot.Round, e.Head.Transcript
			digests[e.Sender] = sha256.Sum256(e.Raw)
		}
	}
	return round, before, digests
}

// Tampering with saved heads is detected even if the forger recomputes the file's digest.
func TestAlteredHeads(t *testing.T) {
	long.NoRace(t)
	c, honest := newRegisterFixture(t, "abc"), t.TempDir()
	c.play("abc", "abc", 1, toTheEnd)
	c.propose("abc", "", inState(schema.MonthDone))
	summary, records := c.save(honest)
	var parts []string
	for _, r := range records {
		if r.Seq == 0 {
			parts = append(parts, r.Subject)
		}
	}
	expectTexts(t, parts, ".0.all.", ".0.all.", ".0.all.")
	r := c.offline(honest)
	e := r.Months[0].Sessions[0]
	if r.Err() != nil || e.RecordedBy != "audrey" || e.Transcript != c.audited().History || e.Released["a"] != 1 {
		t.Fatal(r.Text(true))
	}
	for saver, want := range map[string][]string{"audrey": nil, "a": {"a"}} {
		folder, second := t.TempDir(), summary
		second.Saver = saver
		noError(t, evidence.WriteHeads(filepath.Join(folder, "RISK.rpheads"), second, records))
		both := c.offline(honest, folder)
		expectTexts(t, both.Months[0].Sessions[0].ConfirmedBy, want...)
		if len(both.Notes) != len(r.Notes)-len(want) { // a second party's copy removes the note that asks for one
			t.Error(both.Notes)
		}
	}
	expectRefuted := func(name string, replays []evidence.Replay, records []bus.Record) {
		folder, forged := t.TempDir(), summary
		forged.Replays = replays
		noError(t, evidence.WriteHeads(filepath.Join(folder, "RISK.rpheads"), forged, records))
		if r := c.offline(folder); r.Err() == nil || r.Months[0].State == register.StateDone {
			t.Errorf("%s: %s", name, r.Text(true))
		}
	}
	without := func(fragment string) []bus.Record {
		return slices.DeleteFunc(slices.Clone(records), func(r bus.Record) bool {
			return strings.Contains(r.Subject, fragment)
		})
	}
	round, before, digests := lastRound(records, c.terms.Consortium.Roster())
	if fmt.Sprintf("%x", schema.NextTranscript(before, round, digests)) != e.Transcript {
		t.Fatalf("round %d does not lead to the recorded transcript", round)
	}
	last := fmt.Sprintf("propagate.%d.all.", round)
	for _, fragment := range []string{parts[0], "propagate.0.all.b.head", "propagate.7.all.c", last + "a", last} {
		expectRefuted(fragment, summary.Replays, without(fragment))
	}
	framed := summary.Replays[0]
	framed.Without = []string{"a"}
	digests[0] = [32]byte{}
	framed.Transcript = fmt.Sprintf("%x", schema.NextTranscript(before, round, digests))
	expectRefuted("an invented absence", []evidence.Replay{framed}, without(last+"a"))
	expectRefuted("no record", nil, records)
	expectRefuted("no heads", summary.Replays, nil)
	expectRefuted("only events", nil, without(attemptID))
	changed := slices.Clone(records)
	changed[20].Data = changed[21].Data
	expectRefuted("another signature", summary.Replays, changed)
	for name, change := range map[string]func(*evidence.Replay){
		"above the budget": func(r *evidence.Replay) { r.Released["a"]++ },
		"too few scores":   func(r *evidence.Replay) { r.Released["a"]-- },
		"no numbers":       func(r *evidence.Replay) { r.Released = nil },
		"transcript":       func(r *evidence.Replay) { r.Transcript = fmt.Sprintf("%x", before) },
		"failed":           func(r *evidence.Replay) { r.Status = heads.StatusFailed },
		"unfinished":       func(r *evidence.Replay) { r.Status = heads.StatusUnfinished },
	} {
		replay := summary.Replays[0]
		replay.Released = maps.Clone(replay.Released)
		change(&replay)
		expectRefuted(name, []evidence.Replay{replay}, records)
	}
}

// However a session ended, an honest summary of its replay is consistent with its signed heads.
func TestReplaySummariesMatchHeads(t *testing.T) {
	for _, name := range []string{"aborted", "blamed", "without-bob"} {
		a := newAudit(Options{Files: []string{filepath.Join("testdata", name+".rplog")}})
		defer a.close()
		report, err := a.run(t.Context())
		noError(t, err)
		file := a.sources.first()
		sessions, err := a.sessionsOf(t.Context(), file)
		noError(t, err)
		for i, described := range sessions {
			chain, err := heads.ReadChain(t.Context(), file.log, described.Session)
			noError(t, err)
			if problem := chain.Contradiction(report.Sessions[i].summary(), described); problem != "" {
				t.Errorf("%s, %s: %s", name, described.ID, problem)
			}
		}
	}
}
