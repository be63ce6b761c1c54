package participate_test

import (
	"fmt"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/party"
	"riskprop/party/audit"
	"riskprop/party/partytest/long"
)

// Bob has more accounts than his ceiling allows. He is refused, then ignores the ceiling, and
// finally has it raised.
func TestMonthlyEnforcesCeilings(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const month = "2025-01"
	l := newLeague(t)
	withoutCeilings := l.read("alice/accepted-invitation.txt")
	agree := func(ceiling int) {
		terms := fmt.Sprintf("alert_share: 0.02\nmax_accounts: {alice: 99, bob: %d, charlie: 99}\ncovers:", ceiling)
		l.join(l.amend(month, "covers:", terms), "alice", "bob", "charlie", "auditor")
	}
	agree(leagueAccounts - 1)
	l.serve()
	l.export(month, 28, founders()...)
	l.start("bob", month, "--dry-run").ends(cli.StatusFailed, "failed")
	l.start("bob", month).ends(cli.StatusFailed, "failed")
	for _, command := range []string{"check", "doctor"} {
		got := l.runAs("bob", command, "--session", l.path("changed.yaml@"+month))
		if got.Status != cli.StatusFailed || !strings.Contains(fmt.Sprint(got), "max_accounts") {
			t.Errorf("%s: %+v", command, got)
		}
	}

	honest := []*invocation{l.start("alice", month).waitsFor("bob"), l.start("charlie", month)}
	malicious := l.month("bob", month)
	malicious.Session.Ceilings["bob"] = 2000 // local override; bob still signs the agreed terms
	if _, err := malicious.Run(t.Context()); party.VerdictOf(err) != party.VerdictAborted {
		t.Fatal(err)
	}
	for _, c := range honest {
		o := c.ends(cli.StatusEnded, "failed")
		if !strings.Contains(o.Reason, "bob announces 16") || o.Run.Culprit != "" {
			t.Errorf("%+v", o)
		}
	}
	auditAlice := func() *audit.Session {
		got := l.runAs("alice", "audit", "--json", "--as=alice", "--session=run-"+month)
		return decoded[audit.Report](t, got.Stdout).Sessions[0]
	}
	if s := auditAlice(); s.Holds || !strings.HasPrefix(s.Problem, "bob ") {
		t.Errorf("an audit with the ceilings: %+v", s)
	}
	l.write("alice/accepted-invitation.txt", withoutCeilings)
	if s := auditAlice(); !s.Holds || s.Bank == nil || s.Bank.Difference != "" {
		t.Errorf("an audit without the ceilings: %+v", s)
	}

	agree(leagueAccounts)
	l.start("bob", month, "--dry-run").says("max_accounts").ends(cli.StatusOK, "ready")
	if o := l.runTogether(month, founders()...); o.Session != "run-2025-01-try2" {
		t.Errorf("%+v", o)
	}
}
