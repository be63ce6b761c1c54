package participate_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/party/audit"
	"riskprop/party/partytest/long"
)

const expiringTemplate = leagueTemplate + "max_runs: 1\nstart_by: 10d after MONTH\ndeadline: 20d after MONTH\n"

var extensionAdvice = regexp.MustCompile(`riskprop invite (?:-c \S+ )?--from (\S+) --session TEMPLATE ` +
	`\(with "(deadline: \d+d after MONTH)" and no start_by in the template\) and riskprop log create`)

// extension returns the month and the template's line that text recommends.
func (l *league) extension(text string) (month, deadline string) {
	l.t.Helper()
	found := extensionAdvice.FindStringSubmatch(text)
	if found == nil || strings.Contains(text, "--repeat") {
		l.t.Fatalf("want the advice to extend the deadline: %s", text)
	}
	return found[1], found[2]
}

// extend follows the advice in text.
func (l *league) extend(text string) {
	l.t.Helper()
	month, deadline := l.extension(text)
	l.write("extended.yaml", leagueTemplate+"max_runs: 1\n"+deadline+"\n")
	fingerprint := l.invite("--from", month, "--session", l.path("extended.yaml"))
	l.mustRunAs("operator", "log", "create")
	l.join(fingerprint, append(founders(), "auditor")...)
}

func (l *league) wantSingleRuns(months int) {
	l.t.Helper()
	r := decoded[audit.Register](l.t, l.mustRunAs("alice", "audit", "sessions", "--register", "--json"))
	if len(r.Months) < months || r.Total.Incomplete {
		l.t.Fatalf("%+v", r)
	}
	for _, m := range r.Months[:months] {
		if m.State != "done" || m.Runs != 1 || m.MaxRuns != 1 || m.Incomplete {
			l.t.Errorf("%+v", m)
		}
	}
}

// Every command gives the same advice for a month that never ran, and it leaves the register clean.
func TestStartWithPastMonths(t *testing.T) {
	long.Gate(t)
	for name, log := range map[string]string{"one log": "RISK", "monthly logs": "RISK-MONTH"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			first := monthsAgo(3)
			l := newLeagueWith(t, founders(), expiringTemplate, "--from", first, "--log", log)
			l.serve()
			withoutExport := l.start("alice", first).ends(cli.StatusEnded, "failed").Reason
			for ago := 1; ago <= 3; ago++ {
				l.export(monthsAgo(ago), 4, founders()...)
			}
			invite := l.mustRunAs("operator", "invite", "--from", first, "--session", l.path("template.yaml"))
			status, exit := l.runAs("bob", "status", "--month", first), cli.StatusEnded
			if log != "RISK" {
				exit = cli.StatusFailed // the month has no log yet
			}
			for _, text := range []string{
				withoutExport,
				l.start("alice", first, "--dry-run").ends(cli.StatusFailed, "failed").Reason,
				l.start("alice", first).ends(exit, "failed").Reason,
				status.Stdout + status.Stderr,
			} {
				if got, want := fmt.Sprint(l.extension(text)), fmt.Sprint(l.extension(invite)); got != want {
					t.Errorf("got %s, but invite says %s", got, want)
				}
			}
			l.extend(invite)
			l.extend(invite)
			var calls []*invocation
			for _, bank := range founders() {
				calls = append(calls, l.launch(bank, "monthly", "--json"))
			}
			for _, c := range calls {
				c.ends(cli.StatusOK, "done")
			}
			l.wantSingleRuns(3)
		})
	}
}

// The warning of invite --repeat undoes a needless repeat, and a later month's repeat survives.
func TestNeedlessRepeat(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	first, second := monthsAgo(3), monthsAgo(2)
	l := newLeagueWith(t, founders(), expiringTemplate, "--from", first)
	l.serve()
	l.export(first, 4, founders()...)
	got := l.runAs("operator", "invite", "--repeat", first)
	l.join(l.invite(), founders()...)
	l.extend(got.Stderr)
	if o := l.runTogether(first, founders()...); o.Session != "run-"+first {
		t.Errorf("the session is %s", o.Session)
	}
	l.wantSingleRuns(1)

	l = newLeagueWith(t, founders(), expiringTemplate, "--from", first)
	l.serve()
	l.invite("--repeat", second)
	l.extend(l.runAs("alice", "status", "--month", first).Stdout)
	if id := l.month("alice", second).Session.ID; id != "run-"+second+"-2" {
		t.Errorf("the repeat has become %s", id)
	}
}

// An attempt that sent no scores is no run. Once the month has run, only a repeat helps.
func TestDeadlineAfterAnAttempt(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	month := monthsAgo(2)
	l := newLeagueWith(t, founders(), leagueTemplate+"max_runs: 1\n", "--from", month)
	l.serve()
	l.export(month, 4, founders()...)
	for _, c := range l.stall(month, "alice", "bob", "charlie") {
		c.kill()
	}
	l.write("expiring.yaml", expiringTemplate)
	l.join(l.invite("--from", month, "--session", l.path("expiring.yaml")), founders()...)
	l.extend(l.start("bob", month).ends(cli.StatusEnded, "failed").Reason)
	l.runTogether(month, founders()...)
	l.wantSingleRuns(1)

	l.write("renamed.yaml", strings.Replace(expiringTemplate, "run-MONTH", "other-MONTH", 1))
	l.join(l.invite("--from", month, "--session", l.path("renamed.yaml")), founders()...)
	if text := l.runAs("bob", "status", "--month", month).Stdout; !strings.Contains(text, "invite --repeat "+month) {
		t.Error(text)
	}
}
