package audit

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"riskprop/party"
	"riskprop/party/internal/page/pagetest"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate"
	"riskprop/party/session"
	"riskprop/schema"
)

// sampleReport returns a report of a propagation in which charlie finishes every round last, four
// seconds after bob. It appends text to fields that can hold untrusted input.
func sampleReport(rounds int, text string) *Report {
	members := []string{"alice" + text, "bob", "charlie"}
	at := time.Date(2026, 12, 17, 9, 0, 0, 0, time.UTC)
	s := &Session{Session: "run-2026-q4" + text, Protocol: schema.Propagate, Holds: true, State: session.Ended, members: members,
		History: strings.Repeat("0123abcd", 8), Key: strings.Repeat("4567cdef", 8), KeyBits: 2048, Threshold: 1}
	for number := range rounds {
		r := session.Round{Round: number, Name: fmt.Sprintf("scores.0.%d%s", number, text), Took: 6}
		for i, name := range members {
			r.Last = at.Add([]time.Duration{1, 2, 6}[i] * time.Second)
			r.Heads = append(r.Heads, session.Head{Member: name, Time: r.Last, Software: "v1.2.0" + text})
		}
		s.Rounds = append(s.Rounds, r)
		at = r.Last
	}
	stage := newStage(members, 0, party.Plan{Name: "scores.0.0" + text, Phase: propagate.Scores})
	stage.Last, stage.Bytes = rounds-1, 1000
	stage.sent[route{members[0], "bob"}] = 1000
	s.stages = []Stage{stage}
	s.Outcome = s.result() + text
	s.timeline()
	return concluded(&Report{Holds: true, Source: "run.rplog" + text, Reader: "auditor" + text, Software: "v1.2.0" + text, Now: at,
		Consortium: Consortium{Fingerprint: "e3cb-f2d3-7e72-1b30-e066-526f-9d82-16e8", Members: members, Threshold: 1},
		Protocol:   schema.Protocol4, Sessions: []*Session{s}})
}

// concluded fills in r's verdict and answers, and returns r.
func concluded(r *Report) *Report {
	r.conclude()
	return r
}

// abortedReport returns a report of a session that alice aborted with the given reason.
func abortedReport(reason string) *Report {
	r := sampleReport(4, "")
	s := r.Sessions[0]
	last := &s.Rounds[3]
	last.Heads, last.Absent = last.Heads[:1], []string{"bob", "charlie"}
	last.Heads[0].Abort = true
	s.State, s.Outcome = session.Aborted, "without a result: "+reason
	return concluded(r)
}

// brokenReport returns a report of a session that failed verification.
func brokenReport(problem string) *Report {
	r := sampleReport(4, "")
	r.Holds, r.Sessions[0].Holds, r.Sessions[0].Problem = false, false, problem
	r.Sessions[0].addFinding(Finding{Sequence: 7, Subject: "risk.run-2026-q4.propagate.3.all.bob.0", Serious: true, Text: problem})
	return concluded(r)
}

// TestPage checks the text and the accessibility of each kind of HTML report.
func TestPage(t *testing.T) {
	compared := sampleReport(4, "")
	compared.Consortium.Compared = true
	for name, test := range map[string]struct {
		report *Report
		says   []string
		omits  string
	}{
		"holds": {sampleReport(4, ""), []string{"The evidence is verified The propagation run-2026-q4 is complete",
			"supplies its own public keys. To confirm who signed it, add --consortium", "charlie 16 s 4.0 s in scores.0.0", "waited 16 s for charlie"}, "ailed"},
		"compared": {concluded(compared), []string{"It matches the auditor's own copy"}, "supplies its own public keys"},
		"aborted": {abortedReport("the disk is full"), []string{"The propagation run-2026-q4 was aborted", "the disk is full",
			"alice aborted the session in round 3 (scores.0.3)", "bob had not sent"}, "ailed"},
		"broken": {brokenReport("it is missing"), []string{"Verification failed", "Verification failed: it is missing"},
			"One step is left"},
		"long": {sampleReport(150, ""), []string{"Propagation run-2026-q4: 150 rounds",
			"149 scores.0.149 2026-12-17 09:15:00 6.0 s alice 1.0 s, bob 2.0 s, charlie 6.0 s"}, "ailed"},
	} {
		t.Run(name, func(t *testing.T) {
			page := test.report.HTML()
			d := pagetest.Read(t, page)
			test.says = append(test.says, "0123abcd0123abcd", "from the log", "Whether a bank's data were true", "riskprop v1.2.0")
			for _, text := range test.says {
				if !strings.Contains(d.Text, text) {
					t.Errorf("the page does not say %q: %s", text, d.Text)
				}
			}
			if strings.Contains(d.Text, test.omits) {
				t.Errorf("the page says %q", test.omits)
			}
			pagetest.Check(t, page)
		})
	}
}

// TestHostileText checks that untrusted text is displayed without changing the page's structure.
func TestHostileText(t *testing.T) {
	for name, pages := range map[string][2]*Report{
		"names":   {sampleReport(2, ""), sampleReport(2, pagetest.Hostile)},
		"reason":  {abortedReport("x"), abortedReport(pagetest.Hostile)},
		"problem": {brokenReport("x"), brokenReport(pagetest.Hostile)},
	} {
		harmless, page := pagetest.Read(t, pages[0].HTML()), pages[1].HTML()
		d := pagetest.Read(t, page)
		if !slices.Equal(d.Elements, harmless.Elements) {
			t.Errorf("%s: text from outside has changed the elements from %q to %q", name, harmless.Elements, d.Elements)
		}
		if !strings.Contains(d.Text, `<script>alert("x")</script>`) || bytes.ContainsAny(page, "\u202e\x1b\x00") {
			t.Errorf("%s: the text is not shown as it is, or turns the text around it", name)
		}
	}
}

// TestBrowser checks that a real browser renders the report with untrusted text escaped.
func TestBrowser(t *testing.T) {
	long.Test(t)
	text := pagetest.Browse(t, abortedReport(pagetest.Hostile).HTML())
	const headline = "The propagation run-2026-q4 was aborted</h1>"
	if !strings.Contains(text, headline) || !strings.Contains(text, "&lt;script&gt;alert") {
		t.Errorf("the browser shows %s", text)
	}
}

// A supervisor can see which scores were checked without reading the details: the headline mentions
// the check, and the top of the page names the files.
func TestPageNamesTheScores(t *testing.T) {
	r := sampleReport(4, "")
	plain := r.headline()
	r.Sessions[0].Bank = &Bank{Party: "alice", Granted: true, Data: "data/october", Scores: &Scores{File: "handed-in.csv"}}
	r.conclude()
	top, _, _ := strings.Cut(string(r.HTML()), `id="questions"`)
	if r.headline() == plain || strings.Count(top, "handed-in.csv") != 2 || strings.Count(top, "data/october") != 2 {
		t.Errorf("%s", top)
	}
}
