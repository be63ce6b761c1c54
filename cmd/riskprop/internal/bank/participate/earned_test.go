package participate_test

import (
	"context"
	"maps"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/party/analysis"
	"riskprop/party/ledger"
	"riskprop/party/partytest/long"
)

// wantCapacity checks that a cases file has want open alerts and that rebuild leaves it unchanged.
func (l *league) wantCapacity(file string, want int, rebuild func()) {
	l.t.Helper()
	text, open := l.read(file), 0
	for line := range strings.Lines(text) {
		if strings.Contains(line, ",alert,") && !strings.Contains(line, ",reported,") &&
			!strings.Contains(line, ",true,") {
			open++
		}
	}
	rebuild()
	if open != want || l.read(file) != text {
		l.t.Errorf("want %d open alerts in\n%s\nand the same in\n%s", want, text, l.read(file))
	}
}

func TestCapacityAndEarned(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const first, second = "2025-01", "2025-02"
	const run, frozen = "alice/scores/run-" + first, "alice/scores/run-" + first + "/alerts.json"
	l := newLeague(t)
	l.export(first, 28, founders()...)
	l.edit("alice/config.yaml", "# alerts: 300", "alerts: 5")
	report := func() { l.mustRunAs("alice", "report", "--month", first) }

	for _, capacity := range []int{5, 2} {
		ctx, stop := context.WithCancel(t.Context())
		m := l.month("alice", first)
		m.Config.Monthly.Alerts = capacity
		m.Trace.Loaded = func(*ledger.Ledger) { stop() }
		_, _ = m.Run(ctx) // deliberately cancelled after writing the local report
		l.wantCapacity(localFolder(first)+"/local-cases.csv", capacity, func() { l.onLocal(first, "report") })
	}
	l.serve()
	l.runTogether(first, founders()...)
	l.wantCapacity(run+"/cases.csv", 5, report)

	kept := []string{frozen, run + "/scores.csv", "alice/data/" + first + "/alice/accounts.csv"}
	before := l.files(kept...)
	l.edit("alice/config.yaml", "alerts: 5", "alerts: 1")
	l.wantNoRecords(func() { l.start("alice", first).ends(cli.StatusOK, "done") })
	l.wantCapacity(run+"/cases.csv", 1, report)
	if !maps.Equal(before, l.files(kept...)) {
		t.Error("the capacity has changed the data, the scores or the frozen alerts")
	}

	good := l.read(frozen)
	l.write(frozen, "{")
	l.export(second, 28, founders()...)
	l.runTogether(second, founders()...)
	january := func() analysis.EarnedMonth {
		l.start("alice", second).ends(cli.StatusOK, "done")
		return decoded[analysis.Earned](t, l.read("alice/scores/run-"+second+"/earned.json")).Months[0]
	}
	if m := january(); m.State != "unreadable" {
		t.Errorf("damaged: %+v", m)
	}
	l.write(frozen, good)
	if m := january(); m.Tallies == nil || m.Both.Pending+m.JointOnly.Pending != 5 {
		t.Fatalf("restored: %+v", m)
	}
	l.label(decoded[struct{ Joint []string }](t, good).Joint[4] + ",SAR," + first + "\n")
	if m := january(); m.Both.Reported+m.JointOnly.Reported != 1 {
		t.Errorf("after a late report: %+v", m.Tallies)
	}
}
