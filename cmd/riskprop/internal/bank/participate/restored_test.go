package participate_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"riskprop/cmd/riskprop/internal/bank/doctor"
	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/dates"
	"riskprop/party/month"
	"riskprop/party/partytest/long"
)

// stateWarnings returns the details of doctor's findings about alice's state folder.
func (l *league) stateWarnings() (details []string) {
	l.t.Helper()
	for _, f := range decoded[doctor.Report](l.t, l.mustRunAs("alice", "doctor", "--json")).Findings {
		if f.Check == "state" && f.Verdict != "ok" {
			details = append(details, f.Detail)
		}
	}
	return details
}

// doctor warns of a missing watermark and of a missing record of sent scores, also on an earlier
// log. It does not warn once the month is forgotten.
func TestDoctorMissesStateFiles(t *testing.T) {
	long.Test(t)
	t.Parallel()
	name := dates.LastMonth(time.Now())
	l := newLeagueWith(t, founders(), leagueTemplate, "--from", name, "--log", "RISK-MONTH")
	l.serve()
	l.export(name, 28, founders()...)
	l.runTogether(name, founders()...)
	for i, file := range []string{"alice-propagate-run-" + name + ".watermark", "alice-" + name + "-1.sent", ""} {
		got := l.stateWarnings()
		if len(got) != i || strings.Count(strings.Join(got, " "), "run-"+name) != i {
			t.Errorf("with %d missing files: %q", i, got)
		}
		if file != "" {
			l.remove("alice/" + file)
		}
	}
	l.forget("alice", cli.StatusOK, "RISK-"+name+" released", "--before", dates.AddMonths(name, 1), "--yes")
	if got := l.stateWarnings(); got != nil {
		t.Errorf("after forget: %q", got)
	}
}

// A bank that is restored from before its scores, and joins a repeat, does not deny that it has
// sent them.
func TestRestoredBankAdmitsItsScores(t *testing.T) {
	long.Test(t)
	t.Parallel()
	name := dates.LastMonth(time.Now())
	l := newLeague(t)
	l.serve()
	l.export(name, 28, founders()...)
	others := l.startAll(name, "bob", "charlie")
	l.runWith(name, inKeygen, func(stop func()) { stop() })
	clitest.Check(t, os.CopyFS(l.path("backup"), os.DirFS(l.path("alice"))))
	l.finish("run-"+name, append(others, l.start("alice", name))...)
	l.remove("alice")
	clitest.Check(t, os.Rename(l.path("backup"), l.path("alice")))
	clitest.Check(t, os.Chmod(l.path("alice/identity.yaml"), 0o600))
	l.join(l.invite("--repeat", name), "alice")
	l.start("alice", name).waitsFor("bob").kill()
	l.await(name, func(f *month.Fold, _ month.View) bool {
		if got := f.Attempt("run-" + name); got.EndedBy != "alice" || !strings.Contains(got.Reason, "after sending") {
			t.Errorf("alice has signed %+v", got)
		}
		return true
	})
}
