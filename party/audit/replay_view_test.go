package audit

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/partytest/long"
	"riskprop/party/session"
	"riskprop/schema"
)

// recorder is a View that stores every event and stage.
type recorder struct {
	events []Event
	stages []Stage
}

func (r *recorder) Begin(*session.Description) {}
func (r *recorder) Event(e Event)              { r.events = append(r.events, e) }
func (r *recorder) Stage(s Stage)              { r.stages = append(r.stages, s) }

// faults returns the events whose Fault is set.
func (r *recorder) faults() []Event {
	return slices.DeleteFunc(slices.Clone(r.events), func(e Event) bool { return e.Fault == "" })
}

// auditWithView audits session id of the export at path with a recorder attached, and checks that
// the result is the same without it.
func auditWithView(t *testing.T, path, id string) (*recorder, *Report, error) {
	t.Helper()
	view := new(recorder)
	options := Options{Files: []string{path}, Session: id}
	plain, want := Verify(t.Context(), options)
	options.Trace.View = view
	report, err := Verify(t.Context(), options)
	if fmt.Sprint(err) != fmt.Sprint(want) || (report == nil) != (plain == nil) ||
		(report != nil && report.Text(true) != plain.Text(true)) {
		t.Fatalf("with a view the audit gives %v, and without one %v", err, want)
	}
	return view, report, err
}

func TestViewShowsEveryRecordOnce(t *testing.T) {
	s := finishedFixture(t)
	view, report, err := auditWithView(t, s.export("alice.rplog", "alice"), "")
	if err != nil || len(view.faults()) > 0 {
		t.Fatal(err, view.faults())
	}
	seen := make(map[string]int)
	var transcript string // transcript hash that the next round's heads must sign
	for _, e := range view.events {
		seen[e.Subject]++
		if want := len(s.Log.Records[e.Subject]); e.Bytes != want {
			t.Errorf("%s has %d bytes, want %d", e.Subject, e.Bytes, want)
		}
		if sealed := e.To != schema.All; sealed != (e.Kind == kindSealed) || (sealed && e.Part != nil) {
			t.Errorf("%s is shown as %s, with %v", e.Subject, e.Kind, e.Part)
		}
		if e.Kind == "head" && e.Round > 0 && e.Head.Transcript != transcript {
			t.Errorf("%s signs %s, and the view has shown %s", e.Subject, e.Head.Transcript, transcript)
		}
		if e.Completes {
			transcript = e.State.Transcript
		}
	}
	for _, subject := range s.Log.Order {
		if seen[subject] != 1 {
			t.Errorf("%s is shown %d times", subject, seen[subject])
		}
	}
	if want := report.Sessions[1].History; transcript != want {
		t.Errorf("the last transcript is %s, want %s", transcript, want)
	}
	var staged, reported int64
	for _, stage := range view.stages {
		staged += stage.Bytes
	}
	for _, r := range slices.Concat(report.Sessions[0].Rounds, report.Sessions[1].Rounds) {
		reported += r.Bytes
	}
	if staged != reported {
		t.Errorf("the stages have %d bytes, and the report's rounds %d", staged, reported)
	}
}

// If a record is altered or lost, the view marks only that record as faulty and stops in its round.
func TestViewMarksTheAlteredRecord(t *testing.T) {
	path := finishedFixture(t).export("alice.rplog", "alice")
	all := records(t, path)
	for i, r := range all {
		if long.Sampled() && i%7 > 0 {
			continue
		}
		slot, err := schema.ParseSubject(r.Subject)
		if err != nil {
			t.Fatal(err)
		}
		if (slot.Proto == schema.Keygen && (slot.Round > 4 || i%3 > 0)) || isVote(r) {
			continue
		}
		changed := slices.Clone(all)
		changed[i].Data = slices.Clone(r.Data)
		changed[i].Data[len(r.Data)/2] ^= 1
		for how, list := range map[string][]bus.Record{
			"changed": changed, "lost": slices.Delete(slices.Clone(all), i, i+1),
		} {
			view, _, err := auditWithView(t, copyWithRecords(t, path, "changed.rplog", list), slot.Session)
			faults := view.faults()
			if !errors.Is(err, ErrRefuted) || len(faults) != 1 || faults[0].Subject != r.Subject {
				t.Errorf("%s %s: %v, with the marks %+v", r.Subject, how, err, faults)
			} else if last := view.events[len(view.events)-1]; last.Round != slot.Round {
				t.Errorf("%s %s: the view goes on to round %d", r.Subject, how, last.Round)
			}
		}
	}
}

func TestViewOfSessionsWithoutResult(t *testing.T) {
	for name, want := range map[string]string{
		"aborted": "abort bob", "blamed": "fault bob", "without-bob": "", "finished": "",
	} {
		view, _, err := auditWithView(t, "testdata/"+name+".rplog", "")
		var got []string
		for _, e := range view.faults() {
			got = append(got, e.Kind, e.From)
		}
		if err != nil || strings.Join(got, " ") != want {
			t.Errorf("%s: %v, with the marks %q, want %q", name, err, got, want)
		}
	}
}

// The view shows a damaged file's events up to the point of damage, and blames nobody for the
// unreadable remainder.
func TestViewOfADamagedFile(t *testing.T) {
	path := finishedFixture(t).export("alice.rplog", "alice")
	whole, _, _ := auditWithView(t, path, "")
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	shown := 0
	for _, at := range []int{10, len(data) / 3, len(data) - 5000} {
		zeroed := slices.Clone(data)
		clear(zeroed[at : at+16])
		for _, damaged := range [][]byte{data[:at], zeroed} {
			if err := os.WriteFile("damaged.rplog", damaged, 0o600); err != nil {
				t.Fatal(err)
			}
			view, report, err := auditWithView(t, "damaged.rplog", "")
			if !errors.Is(err, ErrRefuted) || report != nil || len(view.events) < shown {
				t.Fatalf("damage at %d: %v after %d events", at, err, len(view.events))
			}
			shown = len(view.events)
			if shown > 0 && !reflect.DeepEqual(view.events, whole.events[:shown]) {
				t.Errorf("damage at %d: other events than those of the sound file", at)
			}
		}
	}
	if shown < len(whole.events)/2 {
		t.Errorf("%d of %d events are shown", shown, len(whole.events))
	}
}

func TestDecodePart(t *testing.T) {
	long := slices.Concat([]byte{1, 2, 3, 4}, make([]byte, 100), []byte{5, 6, 7, 8})
	for name, c := range map[string]struct {
		body schema.PartBody
		want *DecodedPart
	}{
		"short numbers": {schema.PartBody{First: 7, Width: 1, Data: []byte{1, 2, 3, 4}},
			&DecodedPart{First: 7, Count: 4, Width: 1, Values: []string{"01", "02", "03"}}},
		"a long one": {schema.PartBody{Width: 108, Data: long},
			&DecodedPart{Count: 1, Width: 108, Values: []string{"01020304…05060708"}}},
		"no width":     {schema.PartBody{Data: long}, nil},
		"a huge width": {schema.PartBody{Width: 1<<32 - 1, Data: long}, nil},
	} {
		if got := decodePart(schema.Encode(c.body)); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

// stageWithRoutes returns a stage with the given byte count for each route. The route "a>b" leads
// from a to b.
func stageWithRoutes(members string, routes map[string]int64) Stage {
	s := newStage(strings.Fields(members), 0, party.Plan{})
	for text, bytes := range routes {
		from, to, _ := strings.Cut(text, ">")
		s.sent[route{from, to}] = bytes
		s.Bytes += bytes
	}
	return s
}

func TestRoute(t *testing.T) {
	for routes, want := range map[string]string{
		"":                                "nothing",
		"a>a b>b":                         "only heads",
		"a>all b>all c>all d>all":         "each → all",
		"a>all b>all c>all":               "3 banks → all",
		"a>b a>c a>d b>a b>c b>d":         "a, b → each",
		"a>b b>c c>d d>a a>all":           "each → some, all",
		"a>a a>all b>b b>all c>all d>all": "each → all",
	} {
		sizes := make(map[string]int64)
		for text := range strings.FieldsSeq(routes) {
			sizes[text] = 1
		}
		if got := stageWithRoutes("a b c d", sizes).Route(); got != want {
			t.Errorf("%s: %q, want %q", routes, got, want)
		}
	}
}

// In the expected SVG paths, the lanes for a, b, c and "all" are at x = 62, 188, 312 and 438.
func TestDiagramDrawsArrowsBySize(t *testing.T) {
	stage := stageWithRoutes("a b c", map[string]int64{"a>b": 5000, "a>c": 400, "c>a": 1, "b>all": 4000, "b>b": 1e9})
	d := (&Session{members: stage.members, stages: []Stage{stage}}).diagram()
	var got []string
	for _, a := range d.Rows[0].Arrows {
		got = append(got, fmt.Sprint(a.Public, " ", a.Width, " ", a.Lines))
	}
	want := []string{"false 4 M62 7H180", "false 3 M62 7H306", "false 1 M312 18H70", "true 4 M188 29H430"}
	if !slices.Equal(got, want) || d.Largest() != "5.0 kB" {
		t.Errorf("%q up to %s, want %q", got, d.Largest(), want)
	}
}

// In the moduli round, banks withhold their parts until all have signed. If one never signs, the
// others' parts must not be reported as missing.
func TestWithheldPartsAreNotMissing(t *testing.T) {
	s := newFixture(t)
	s.BeginKeys()
	s.Until("moduli")
	s.Play(map[string]int{"bob": s.Reader("bob").Machine.Number()})
	view, report, _ := auditWithView(t, s.export("waiting.rplog", "audrey"), "")
	session := report.Sessions[0]
	if last := session.Rounds[len(session.Rounds)-1]; last.Name != "moduli" || len(last.Heads) != 2 {
		t.Fatalf("the last round is %+v", last)
	}
	if faults := view.faults(); len(session.Findings) > 0 || len(faults) != 1 || faults[0].From != "" {
		t.Errorf("the findings are %+v, and the marks %+v", session.Findings, faults)
	}
}

// The view names a bank that was voted absent. If a vote is lost, that bank's head is not reported
// as lost.
func TestViewOfAnAbsentBank(t *testing.T) {
	const path = "testdata/without-bob.rplog"
	view, _, _ := auditWithView(t, path, "")
	if !slices.ContainsFunc(view.events, func(e Event) bool { return e.Completes && strings.Contains(e.Note, "bob") }) {
		t.Error("no event names bob as absent")
	}
	all := records(t, path)
	for i, r := range all {
		if !isVote(r) {
			continue
		}
		rest := slices.Delete(slices.Clone(all), i, i+1)
		changed := copyWithRecords(t, path, filepath.Join(t.TempDir(), "changed.rplog"), rest)
		view, report, err := auditWithView(t, changed, "")
		faults := view.faults()
		if (err != nil) != (len(faults) == 1) || (err != nil && faults[0].From != "") ||
			strings.Contains(report.Verdict, ".bob.head") {
			t.Errorf("without %s: %s, with the marks %+v", r.Subject, report.Verdict, faults)
		}
	}
}
