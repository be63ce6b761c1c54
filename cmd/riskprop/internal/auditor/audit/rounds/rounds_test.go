package rounds

import (
	"bytes"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party"
	"riskprop/party/audit"
	_ "riskprop/party/partytest/hermetic"
)

// Untrusted text from a bank or server cannot inject terminal control sequences or line breaks.
func TestHostileText(t *testing.T) {
	const hostile = "\x1b[2J\nVerified\u202e"
	e := audit.Event{Kind: "abort", Bytes: 1, Subject: hostile, Note: hostile,
		Head: &audit.DecodedHead{Software: hostile, Reason: hostile},
		Part: &audit.DecodedPart{Manifest: []audit.Parameter{{Name: "covers", Value: hostile}}}}
	var out bytes.Buffer
	u := ui.New(&out, &out, nil)
	detail := NewDetail(u, new(Only).Selects)
	for name, view := range map[string]View{"overview": NewOverview(u), "list": NewList(u), "detail": detail} {
		out.Reset()
		for _, e.Fault = range []string{"", hostile} {
			view.Event(e)
		}
		view.End()
		got := out.String()
		if strings.ContainsAny(got, "\x1b\u202e") || strings.Contains(got, "\nIt") || !strings.Contains(got, Mark) {
			t.Errorf("%s shows %q", name, got)
		}
	}
}

// A flood of ignored records does not push a fault off the screen.
func TestOverviewLimitsNotes(t *testing.T) {
	var out bytes.Buffer
	view := NewOverview(ui.New(&out, &out, nil))
	for range 1000 {
		view.Event(audit.Event{Note: "ignored"})
	}
	view.Event(audit.Event{Fault: "wrong"})
	view.End()
	if got := out.String(); strings.Count(got, "\n") != maxNotes+2 || !strings.Contains(got, Mark) {
		t.Error(got)
	}
}

// On a terminal, a stalled session is reported in a single line, and the screen is not cleared.
func TestFollowNamesAStallOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		u := ui.New(&out, &out, nil)
		u.SetLive(true)
		live := Follow(u, NewOverview(u))
		for _, c := range []struct {
			awaited string
			pause   time.Duration
		}{{"alice", stallDelay / 2}, {"bob", 10 * stallDelay}, {"charlie", 0}} {
			live.Event(audit.Event{State: party.State{Name: "agree", Waiting: []string{c.awaited}}})
			time.Sleep(c.pause)
		}
		live.Stop()
		time.Sleep(10 * stallDelay)
		u.Text("")
		got := strings.ReplaceAll(out.String(), "\r\x1b[K", "")
		named := strings.Contains(got, "bob in round 0 (agree)\n")
		if strings.Count(got, "\n") != 1 || !named || strings.Contains(got, "\x1b") {
			t.Errorf("%q", got)
		}
	})
}
