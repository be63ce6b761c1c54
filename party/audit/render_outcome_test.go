package audit

import (
	"strings"
	"testing"

	"riskprop/party/internal/evidence"
	"riskprop/party/internal/page/pagetest"
	"riskprop/party/session"
)

func TestHumanReadableVerdict(t *testing.T) {
	r := sampleReport(4, "")
	const rest = "the propagation run-2026-q4 is complete and unchanged"
	if r.Verdict != "Verified: "+rest {
		t.Errorf("the verdict is %q", r.Verdict)
	}
	if text := r.Conclusion(); !strings.HasPrefix(text, "Verified: "+rest) {
		t.Error(text)
	}
	if page := string(r.HTML()); strings.Contains(page, "Verified: ") { // the headline says so
		t.Error(page)
	}
}

func TestDisplayOutcome(t *testing.T) {
	const reason = `the scores were opened, with the words "x"`
	s := &Session{status: session.Status{EndedBy: "bob", Culprit: "alice", Reason: reason}}
	s.setAborted("round 1 (sieve)")
	alerts := new(Session)
	alerts.manifest.AlertShare = 1
	for stored, want := range map[string]string{
		s.result() + " without bob": "the scores were released without bob",
		alerts.result():             "the alerts' scores were released",
		s.Outcome: `no result: bob aborted the session in round 1 (sieve) with the reason ` +
			`"the scores were opened, with the words \"x\"". bob blames alice. ` +
			`This replay did not reach the error; a replay with --as bob can check the claim`,
	} {
		if got := displayOutcome(stored); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestFailureIsNotShownAsSuccess(t *testing.T) {
	r := abortedReport("the disk is full")
	if page := string(r.HTML()); !strings.Contains(page, `class="verdict stopped"`) {
		t.Error(page)
	}
	s := r.Sessions[0]
	s.State, s.voting, s.manifest.AlertShare = session.Failed, true, 1
	first, _, _ := strings.Cut(concluded(r).Conclusion(), "\n")
	if !strings.Contains(first, "Do not use any scores") || !strings.HasPrefix(r.Verdict, "The opening of ") {
		t.Errorf("a failed decryption gives %q and the verdict %q", first, r.Verdict)
	}
	s.refute("a part is missing") // unverified records must not blame anyone
	text := concluded(r).Conclusion()
	if !strings.HasPrefix(text, "The propagation run-2026-q4 failed verification") || strings.Contains(text, "disk") {
		t.Error(text)
	}
}

func TestTranscriptHashIsLabelled(t *testing.T) {
	r := sampleReport(4, "")
	for _, text := range []string{r.Summary(), r.Text(true), string(r.HTML())} {
		if !strings.Contains(text, "Transcript hash of run-2026-q4") {
			t.Error(text)
		}
	}
	register := &Register{Outside: []*entry{{Replay: evidence.Replay{Outcome: "lost", Transcript: "0123abcd"}}}}
	for _, text := range []string{register.Text(true), pagetest.Read(t, register.HTML()).Text} {
		if !strings.Contains(text, "Transcript hash: 0123abcd") {
			t.Error(text)
		}
	}
	if text := register.Text(false); !strings.Contains(text, "basis  transcript hash") {
		t.Error(text)
	}
}

func TestDiagramPrecedesParameters(t *testing.T) {
	r := sampleReport(4, "")
	r.Sessions[0].Began = r.Now
	_, below, _ := strings.Cut(string(concluded(r).HTML()), `<table class="sequence">`)
	if !strings.Contains(below, "Parameters, signed by") {
		t.Error("the parameters are not below the diagram")
	}
}
