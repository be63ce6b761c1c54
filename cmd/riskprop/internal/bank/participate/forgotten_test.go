package participate_test

import (
	"os"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/cmd/riskprop/internal/engine/monitor"
	"riskprop/party/partytest/long"
)

func TestRepeatOfAForgottenMonth(t *testing.T) {
	long.Test(t)
	t.Parallel()
	name := monthsAgo(2)
	log := "RISK-" + name
	l := newLeague(t, "--from", name, "--log", "RISK-MONTH")
	defer l.serve()()
	output := func(party string, args ...string) string {
		return l.runAs(party, append(args, "--json")...).Stdout
	}
	wantAdvice := func(reader string, want ...string) {
		t.Helper()
		listed := decoded[monitor.Overview](t, output(reader, "status")).Months[0]
		named := decoded[monitor.Month](t, output(reader, "status", "--month", name))
		for i, words := range want {
			if got := named.Banks[i]; got != listed.Banks[i] || !got.Awaited || !strings.HasPrefix(got.Action, words) {
				t.Errorf("%s sees %+v and %+v, want %q", reader, got, listed.Banks[i], words)
			}
		}
	}
	l.export(name, 28, founders()...)
	l.runTogether(name, founders()...)
	l.forget("alice", cli.StatusOK, log+" released", "--before", monthsAgo(1), "--yes")
	l.forgeConsents("bob", log)

	fingerprint := l.invite("--repeat", name)
	for bank, want := range map[string]bool{"alice": true, "bob": false} {
		joined := output(bank, "join", l.path("operator/invitation.txt"), "--fingerprint", fingerprint, "--accept")
		if strings.Contains(joined, `"from":"`+name+`","until":"`+name+`","term":"forgotten"`) != want {
			t.Errorf("%s joins with %s", bank, joined)
		}
		if checked := output(bank, "doctor"); strings.Contains(checked, name+" is waiting for") != want {
			t.Errorf("%s's doctor says %s", bank, checked)
		}
	}
	wantAdvice("alice", "has forgotten", "has not announced")
	wantAdvice("operator", "has released", "has not announced")

	// Undo alice's forgetting of the month, as restoring a backup would.
	clitest.Check(t, os.Remove(l.config("alice").Store().ForgottenFile()))
	l.start("alice", name, "--dry-run").ends(cli.StatusOK, "ready")
	wantAdvice("bob", "has only done a dry run")

	// Once the repeat excludes alice, she has only her saved heads. A strict audit must still pass.
	clitest.MustRun(t, "init", "dora", "--dir", l.path("dora"))
	l.join(l.invite(append(l.roster("bob", "charlie", "dora"), "--repeat", name)...), "alice")
	if got := l.runAs("alice", "audit", "sessions", "--strict", "--until", name); got.Status != cli.StatusOK {
		t.Errorf("%+v", got)
	}
}

// In one month, the template expands to a duplicate payment kind, which makes that month's terms
// invalid.
func TestOpenBeforeSkipsAnInvalidMonth(t *testing.T) {
	long.NoRace(t)
	t.Parallel()
	// Use June: "riskprop invite" validates the template for a November and a February, and could
	// reject it.
	name := monthsAgo(60)[:len("2006")] + "-06"
	l := newLeague(t, "--from", name)
	l.join(l.amend(name, "covers:", "leave_out: [k-MONTH, k-"+name+"]\ncovers:"), "alice")
	l.export(name, 1, "alice")
	if open := l.month("alice", "last").OpenBefore(); open != nil {
		t.Error(open)
	}
}
