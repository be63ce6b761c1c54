package participate_test

import (
	"math"
	"os"
	"testing"

	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/partytest/long"
)

// Scores are scaled to mean_score whether a bank has a model (alice), too few reports (bob) or
// learning disabled (charlie).
func TestMeanScoreScaling(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const (
		month    = "2025-02"
		unscaled = "version: 4\nkind: propagate\nsession: run-MONTH\nkey_bits: 256\nmethod: neighbourhood\n" +
			"covers: MONTH\n"
	)
	l := newLeagueWith(t, founders(), unscaled)
	accounts := func(bank string) string { return bank + "/data/" + month + "/" + bank + "/accounts.csv" }
	l.edit("charlie/config.yaml", "learn: true", "learn: false")
	l.edit("bob/config.yaml", "reports: hidden", "reports: visible\n  train_on: [misspelt]")
	l.export("2025-01", 28, "alice")
	l.export(month, 28, founders()...)
	l.label(reportsOf(0, 4, "2025-01-20") + reportsOf(5, 5, "2025-02-10"))
	reported := accountOf("bob", 0)
	l.write("bob/labels.csv", "id,label,date\n"+reported+",reported,2025-02-10\n")
	l.untilSession(month)
	l.wantHidden(month, 0, 5)

	l.write("scaled.yaml", unscaled+"mean_score: 0.01\n")
	fingerprint := l.invite("--from", month, "--session", l.path("scaled.yaml"))
	l.join(fingerprint, "alice", "bob")
	l.serve()
	calls := l.startAll(month, founders()...)
	calls[0].waitsFor("charlie")
	calls[1].says("train_on")
	hint := l.launch("charlie", "join", l.path("operator/invitation.txt"), "--fingerprint", fingerprint)
	clitest.Check(t, hint.says("learn: true").wait())
	l.finish("run-"+month, calls...)
	l.wantHidden(month, 5, 5)
	if got := l.column(accounts("bob"), "risk_score")[reported]; got != "1" {
		t.Errorf("a visible report sends %s", got)
	}
	out := l.path("learned/alice")
	clitest.MustRun(t, "learn", "--data", l.path("alice/data/2025-02/alice"), "--out", out,
		"--history", l.path("alice/data/2025-01/alice"), "--hide-reports", "--mean-score=0.01")
	if got, want := l.read(accounts("alice")), l.read("learned/alice/accounts.csv"); got != want {
		t.Errorf("monthly:\n%s\nlearn:\n%s", got, want)
	}

	// Even without the exports, a repeat starts from the original scores assigned by the mapping.
	before := l.read(accounts("charlie"))
	l.edit("bob/config.yaml", "reports: visible", "reports: hidden")
	l.edit("bob/config.yaml", "learn: true", "learn: false")
	for _, bank := range founders() {
		clitest.Check(t, os.RemoveAll(l.path(bank+"/exports/"+month)))
	}
	l.join(l.invite("--repeat", month), founders()...)
	l.runTogether(month, founders()...)
	if l.read(accounts("charlie")) != before {
		t.Error("charlie's scores have changed")
	}
	for _, bank := range founders() {
		var sum float64
		for _, s := range l.column(accounts(bank), "risk_score") {
			score := decoded[float64](t, s)
			sum += score
			if bank == "bob" && score > 0.05 {
				t.Errorf("bob's former mark shows as %v", score)
			}
		}
		if mean := sum / leagueAccounts; math.Abs(mean-0.01) > 1e-6 {
			t.Errorf("the mean of %s is %v", bank, mean)
		}
	}
}
