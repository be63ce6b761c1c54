package participate_test

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/analysis"
	"riskprop/party/audit"
	"riskprop/party/partytest/long"
)

// TestRegisterAcrossLogs uses one log per month. Dora replaces charlie starting in the current
// month.
func TestRegisterAcrossLogs(t *testing.T) {
	long.Test(t)
	t.Parallel()
	now := time.Now().UTC()
	month := func(ago int) string { return now.AddDate(0, -ago, 1-now.Day()).Format("2006-01") }
	l := newLeague(t, "--from", month(2), "--log", "RISK-MONTH")
	clitest.MustRun(t, "init", "dora", "--dir", l.path("dora"))
	stop := l.serve()
	for _, name := range []string{month(2), month(1)} {
		l.export(name, 4, founders()...)
		l.runTogether(name, founders()...)
	}
	l.invite(append(l.roster(l.banks...), "--from", month(0), "--accounts", l.path("nats"))...)
	fingerprint := l.invite(append(l.roster("alice", "bob", "dora"), "--from", month(0))...)
	l.join(fingerprint, "auditor", "alice", "bob", "charlie", "dora")
	stop()
	stop = l.serve()
	run := func(status int, name, command string) clitest.Outcome {
		t.Helper()
		got := clitest.Run(t, append(strings.Fields(command), "-c", l.path(name+"/config.yaml"))...)
		if got.Status != status {
			t.Fatalf("%s at %s: %+v", command, name, got)
		}
		return got
	}
	register := func(status int, name, flags string, want ...string) audit.Register {
		t.Helper()
		r := decoded[audit.Register](t, run(status, name, "audit sessions --register --strict --json "+flags).Stdout)
		var got []string
		for _, m := range r.Months {
			got = append(got, m.State+" "+m.Basis)
		}
		if !slices.Equal(got, want) {
			t.Fatalf("%s has %q, want %q: %q", name, got, want, r.Deviations)
		}
		return r
	}
	id := "run-" + month(1)
	expectLoss := func(name string, want bool) {
		t.Helper()
		if text := run(cli.StatusOK, name, "doctor --json").Stdout; strings.Contains(text, `"run-`) != want {
			t.Errorf("%s: %s", name, text)
		}
	}

	r := register(cli.StatusOK, "alice", "", "done log", "done log")
	register(cli.StatusOK, "dora", "")
	register(cli.StatusOK, "auditor", "--since=2999-01-01")
	results := "alice/scores/" + id + "/run.json"
	transcript := decoded[analysis.Run](t, l.read(results)).Transcript
	report := decoded[audit.Report](t, run(cli.StatusOK, "auditor", "audit --json --session "+id).Stdout)
	if transcript != report.Sessions[0].History || transcript != r.Months[1].Sessions[0].Transcript {
		t.Errorf("run.json has the transcript %q", transcript)
	}
	for _, name := range []string{"alice", "charlie", "dora"} {
		expectLoss(name, false)
	}
	l.edit(results, transcript, strings.Repeat("1", 64))
	expectLoss("alice", true)

	for _, name := range append(founders(), "operator") {
		run(cli.StatusOK, name, "forget --yes --before "+month(1))
	}
	expectLoss("bob", false)
	register(cli.StatusOK, "bob", "", "done heads", "done log")
	register(cli.StatusEnded, "auditor", "", "unknown none", "done log")
	register(cli.StatusOK, "auditor", "--evidence "+l.path("operator/operator.retired"), "done heads", "done log")
	for flag, want := range map[string]string{"": "was retired:", "--as=bob": "has forgotten"} {
		if got := run(cli.StatusFailed, "bob", "audit --month "+month(2)+" "+flag); !strings.Contains(got.Stderr, want) {
			t.Errorf("%+v", got)
		}
	}

	stop()
	clitest.Check(t, os.RemoveAll(l.path("nats/store-1")))
	l.serve()
	clitest.Check(t, os.RemoveAll(l.path("bob/scores")))
	clitest.Check(t, os.Remove(l.path("bob/bob-"+month(1)+"-1.sent"))) // the watermark remains, as in release 0.3.0
	expectLoss("bob", true)
	register(cli.StatusEnded, "bob", "", "done heads", "lost log")
	run(cli.StatusOK, "bob", "audit sessions")

	// If a bank has results for a session that the log has lost, status must advise a repeat rather
	// than rerunning "riskprop monthly".
	for _, command := range []string{"status", "status --month last"} {
		if got := run(cli.StatusOK, "alice", command).Stdout; strings.Contains(got, "must run riskprop monthly") ||
			strings.Contains(got, "has not started") || !strings.Contains(got, "--repeat "+month(1)) {
			t.Errorf("%s: %s", command, got)
		}
	}
}
