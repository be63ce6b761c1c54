package participate_test

import (
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/partytest/long"
)

// Two list items that YAML joins stop a new month, but not one that an earlier release has run with
// them. Such a month is simulated by the same value on one line.
func TestJoinedLinesStrandNoMonth(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	const (
		mapping, config, data    = "alice/mapping.yaml", "alice/config.yaml", "alice/data/2025-01/alice/"
		oneLine, joined, aligned = "- sweep - test\n", "- sweep\n     - test\n", "- sweep\n    - test\n"
	)
	l := newLeague(t)
	l.serve()
	l.write(mapping, leagueMapping+"skip:\n  Kind:\n    "+oneLine)
	l.edit(config, "  learn: false", "  train_on:\n    "+oneLine+"  learn: false")
	l.export("2025-01", 28, founders()...)
	l.export("2025-02", 28, "alice")
	others := l.startAll("2025-01", "bob", "charlie")
	l.runWith("2025-01", atScores, func(stop func()) { stop() })
	l.edit(mapping, oneLine, joined)
	l.edit(config, oneLine, joined)

	l.step("a session finishes on repaired data", func(t *testing.T, l *league) {
		whole := l.truncate(data + "transactions.csv")
		l.finish("run-2025-01", append(others, l.start("alice", "2025-01"))...)
		l.wantFile(data+"transactions.csv", whole)
	})
	l.step("the month stays usable", func(t *testing.T, l *league) {
		l.write("alice/labels.yaml", "version: 1\nreported:\n    "+joined)
		l.runTogether("2025-01", "alice")
		clitest.MustRun(t, "audit", "--config", l.path(config), "--month=2025-01", "--as=alice",
			"--data", l.path(data), "--scores", l.path("alice/scores/run-2025-01/scores.csv"))
		l.remove("alice/labels.yaml")
		whole := l.read(data + "transactions.csv")
		l.remove("alice/data/2025-01")
		l.runTogether("2025-01", "alice")
		l.wantFile(data+"transactions.csv", whole)
	})
	l.step("a new month is refused", func(t *testing.T, l *league) {
		const export = "alice/exports/2025-02/payments.csv"
		l.write(export, l.read(export)+"2025-02-02,,,"+accountOf("alice", 0)+",ALICNL2A,700,test\n")
		for _, file := range []string{mapping, config} {
			o := l.start("alice", "2025-02").ends(cli.StatusFailed, "failed")
			if name := strings.TrimPrefix(file, "alice/"); !strings.Contains(o.Reason, name+":") {
				t.Errorf("%s is not named: %s", name, o.Reason)
			}
			l.edit(file, joined, aligned)
		}
		l.untilSession("2025-02")
		totals := decoded[struct{ Rows map[string]int }](t, l.read("alice/data/2025-02/alice/totals.json"))
		if totals.Rows["filtered"] != 1 {
			t.Errorf("rows %v, want one filtered", totals.Rows)
		}
	})
}
