package audit

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"riskprop/bus"
	"riskprop/party/internal/evidence"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// The forger knows the format, and so recomputes the file's digest.
func TestAlteredHeads(t *testing.T) {
	long.NoRace(t)
	c, honest := newRegisterClub(t, "abc"), t.TempDir()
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
		if len(both.Notes) != len(r.Notes)-len(want) { // it asks for no further copy
			t.Error(both.Notes)
		}
	}
	expectRefuted := func(name string, replays []evidence.Replay, records []bus.Record) {
		folder, forged := t.TempDir(), summary
		forged.Replays = replays
		noError(t, evidence.WriteHeads(filepath.Join(folder, "RISK.rpheads"), forged, records))
		if r := c.offline(folder); r.Err() == nil || r.Months[0].State == stateDone {
			t.Errorf("%s: %s", name, r.Text(true))
		}
	}
	without := func(fragment string) []bus.Record {
		return slices.DeleteFunc(slices.Clone(records), func(r bus.Record) bool {
			return strings.Contains(r.Subject, fragment)
		})
	}
	last := fmt.Sprintf("propagate.%d.all.", e.chain.last().round)
	for _, fragment := range []string{parts[0], "propagate.0.all.b.head", "propagate.7.all.c", last + "a", last} {
		expectRefuted(fragment, summary.Replays, without(fragment))
	}
	framed := summary.Replays[0]
	framed.Without = []string{"a"}
	framed.Transcript = fmt.Sprintf("%x", e.chain.after(e.chain.last(), 1))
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
		"transcript":       func(r *evidence.Replay) { r.Transcript = fmt.Sprintf("%x", e.chain.last().transcript) },
		"failed":           func(r *evidence.Replay) { r.Status = statusFailed },
		"unfinished":       func(r *evidence.Replay) { r.Status = statusUnfinished },
	} {
		replay := summary.Replays[0]
		replay.Released = maps.Clone(replay.Released)
		change(&replay)
		expectRefuted(name, []evidence.Replay{replay}, records)
	}
}

// The heads of every kind of ending confirm the record of its replay.
func TestHonestRecordsFitTheirHeads(t *testing.T) {
	for _, name := range []string{"aborted", "blamed", "without-bob"} {
		a := newAudit(Options{Files: []string{filepath.Join("testdata", name+".rplog")}})
		defer a.close()
		report, err := a.run(t.Context())
		noError(t, err)
		v := newSurvey(a.sources.first().consortium)
		noError(t, v.add(t.Context(), a.sources.first()))
		for i, e := range v.entries {
			noError(t, e.readHeads(t.Context()))
			if problem := e.contradiction(report.Sessions[i].summary()); problem != "" {
				t.Errorf("%s, %s: %s", name, e.Session, problem)
			}
		}
	}
}
