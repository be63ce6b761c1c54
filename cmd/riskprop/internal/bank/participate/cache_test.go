package participate_test

import (
	"fmt"
	"maps"
	"os"
	"sync"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/bank/store"
	"riskprop/party/partytest/long"
	"riskprop/party/riskprop"
)

// Cache entries are reused by later months, do not affect results, and eventually expire.
func TestMonthlyCache(t *testing.T) {
	long.Test(t)
	t.Parallel()
	l := newLeague(t)
	data := func(month string) string { return "alice/data/" + month + "/alice" }
	january := store.CacheDir(data("2025-01"))
	l.edit("alice/config.yaml", "learn: false", "learn: true")
	l.export("2025-01", 28, "alice")
	l.export("2025-02", 28, "alice")
	l.label(reportsOf(0, 5, "2025-01-20"))
	l.untilSession("2025-01")
	kept := l.files(january)
	february := func(options ...func(*riskprop.Month)) string {
		clitest.Check(t, os.RemoveAll(l.path(data("2025-02"))))
		l.wantTrained(l.untilSession("2025-02", options...), map[string]int{"2025-01": 6})
		return l.read(data("2025-02")+"/accounts.csv") + l.read("alice/scores/local/2025-02/local-cases.csv")
	}
	want := february()
	if len(kept) != 2 || !maps.Equal(kept, l.files(january)) {
		t.Errorf("January has kept %d entries, or February has replaced one", len(kept))
	}
	// Simulate another invocation replacing January's directory during February's training.
	replace := sync.OnceFunc(func() {
		clitest.Check(t, os.RemoveAll(l.path(january)))
		clitest.Check(t, os.Rename(l.path(data("2025-01")), l.path("replaced")))
		clitest.Check(t, os.CopyFS(l.path(data("2025-01")), os.DirFS(l.path("replaced"))))
	})
	got := february(func(m *riskprop.Month) {
		m.Hooks.Progress = func(e riskprop.Event) {
			if e.Text == "training" {
				replace()
			}
		}
	})
	if got != want || len(l.files("replaced")) == 0 {
		t.Error("the results differ after January was replaced, or it was not")
	}
	clitest.Check(t, os.RemoveAll(l.path(january)))
	l.write(january, "a file in the way")
	if february() != want {
		t.Error("the results differ without the cache")
	}

	explain := func() string {
		return fmt.Sprint(clitest.MustRun(t, "explain", accountOf("alice", 7), "--all", "--json",
			"--data", l.path(data("2025-02")), "--scores", l.path("alice/scores/local/2025-02")))
	}
	want = explain()
	for _, step := range []struct {
		month   string
		entries int
	}{{"2026-02", 2}, {"2026-03", 0}} {
		l.start("alice", step.month).ends(cli.StatusOK, "export")
		if got, n := explain(), len(l.files(store.CacheDir(data("2025-02")))); got != want || n != step.entries {
			t.Errorf("in %s, February has %d entries, and explain says\n%s\nwant\n%s", step.month, n, got, want)
		}
	}
}
