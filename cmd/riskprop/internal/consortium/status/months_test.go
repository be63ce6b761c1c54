package status_test

import (
	"context"
	"encoding/json"
	"io"
	"os"
	"strings"
	"testing"

	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/cmd/riskprop/internal/engine/monitor"
	"riskprop/party/audit"
	"riskprop/party/config"
	"riskprop/party/month"
	"riskprop/party/partytest/testbed"
	"riskprop/party/session"
	"riskprop/schema"
)

// invited starts a server and configures every party with an invitation built from template.
func invited(t *testing.T, template string) (*testbed.Site, *testbed.Sessions, *config.Invitation) {
	c, s := testbed.NewSite(t).Start(true), testbed.NewSessions(t)
	v := s.Invite(template)
	c.Write("invitation.txt", string(v.Marshal()))
	for name := range c.IDs {
		c.Configure(name, "consortium: invitation.txt", "metrics_folder: "+name)
	}
	return c, s, v
}

// report runs the command line with --json, checks its exit status and returns the decoded output.
func report[T any](t *testing.T, status int, line string) (result T) {
	t.Helper()
	got := clitest.Run(t, strings.Fields(line+" --json")...)
	if err := json.Unmarshal([]byte(got.Stdout), &result); err != nil || got.Status != status {
		t.Fatalf("%s: %+v", line, got)
	}
	return result
}

func awaited(v month.View) (names string) {
	for _, bank := range v.Banks {
		if bank.Awaited {
			names += bank.Name
		}
	}
	return names
}

func TestEveryRoleSeesAwaitedBanks(t *testing.T) {
	c, s, v := invited(t, "deadline: 90d after MONTH\n")
	terms := s.Terms(v, "last")
	s.Announce(terms, schema.MonthReady, "alice", "bob")
	c.Publish(s)
	for _, name := range []string{"alice", "audrey", "oscar"} {
		call := "status -c " + name + ".yaml"
		all := report[struct{ Months []monitor.Month }](t, cli.StatusOK, call).Months
		one := report[monitor.Month](t, cli.StatusOK, call+" --month last")
		named := report[struct {
			State session.State
			Month month.View
		}](t, cli.StatusOK, call+" --session invitation.txt@last")
		if len(all) != 1 || named.State != session.Silent {
			t.Fatalf("%s: %+v, %+v", name, all, named)
		}
		for _, got := range []month.View{all[0].View, one.View, named.Month} {
			if got.Month != terms.Month || awaited(got) != "charlie" {
				t.Errorf("%s: %+v", name, got)
			}
		}
		metrics, _ := os.ReadFile(name + "/riskprop-" + name + "-months.prom")
		series := `riskprop_month_awaited{bank="charlie",month="` + terms.Month + `",party="` + name + `"} 1`
		if strings.Contains(string(metrics), series) != (name == "audrey") {
			t.Errorf("%s has the metrics %s", name, metrics)
		}
	}
	c.Configure("bob")
	for line, want := range map[string]int{
		"status -c bob.yaml":                                    cli.StatusUsage,
		"status -c bob.yaml --month last":                       cli.StatusUsage,
		"status -c alice.yaml --month 2026-13":                  cli.StatusUsage,
		"status -c alice.yaml --month last --session x":         cli.StatusUsage,
		"status -c alice.yaml --month 2019-01":                  cli.StatusFailed,
		"status -c alice.yaml --month 2021-01":                  cli.StatusEnded,
		"status -c alice.yaml --month 2021-01 --watch":          cli.StatusOK,
		"status -c alice.yaml --session invitation.txt@2021-01": cli.StatusOK,
		"audit -c alice.yaml --month last":                      cli.StatusFailed,
		"audit -c bob.yaml --month last":                        cli.StatusFailed,
		"audit -c alice.yaml --month last --session x":          cli.StatusUsage,
		"audit export -c alice.yaml --file x":                   cli.StatusUsage,
		"audit sessions -c oscar.yaml":                          cli.StatusFailed,
		"audit sessions -c audrey.yaml":                         cli.StatusOK,
	} {
		if got := clitest.Run(t, strings.Fields(line)...); got.Status != want {
			t.Errorf("%s: %+v", line, got)
		}
	}
}

// Month events survive a backup and restore, and commands that scan all heads accept them.
func TestEventsSurviveARestore(t *testing.T) {
	c, s, v := invited(t, "")
	s.Announce(s.Terms(v, "last"), schema.MonthReady, "alice", "bob")
	c.Publish(s)
	quietly := func(line string) {
		t.Helper()
		if got := clitest.Run(t, strings.Fields(line)...); got.Status != cli.StatusOK || got.Stderr != "" {
			t.Fatalf("%s: %+v", line, got)
		}
	}
	quietly("log backup -c oscar.yaml --out backups")
	c.AsOperator(func(nc *jet.Conn, log jet.LogConfig) error {
		_, err := jet.Delete(t.Context(), nc, log.Name)
		return err
	})
	clitest.MustRun(t, "log", "restore", "-c", "oscar.yaml", "--from", "backups")
	quietly("log check -c oscar.yaml")
	quietly("doctor -c charlie.yaml")
	got := report[monitor.Month](t, cli.StatusOK, "status -c oscar.yaml --month last")
	if awaited(got.View) != "charlie" {
		t.Errorf("%+v", got)
	}
}

// status shows a month's current attempt, whereas audit selects the latest attempt that all members
// started.
func TestAttemptsOfAMonth(t *testing.T) {
	c, s, v := invited(t, "")
	terms := s.Terms(v, "2026-01")
	const second = "run-2026-01-try2"
	s.BeginAttempt(terms, 1)
	s.Play(testbed.Everybody(1))
	s.Withdraw(terms, "run-2026-01", "alice")
	s.BeginAttempt(terms, 2)
	s.Play(map[string]int{"bob": 1})
	c.Publish(s)
	got := report[monitor.Month](t, cli.StatusOK, "status -c oscar.yaml --month 2026-01")
	named := report[session.Status](t, cli.StatusOK, "status -c oscar.yaml --session invitation.txt@2026-01")
	if got.Phase != month.PhaseRunning || len(got.Closed) != 1 || awaited(got.View) != "bob" ||
		named.Session != second {
		t.Errorf("%+v, %+v", got, named)
	}

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var withdrawn bool
	screen := writerFunc(func(text string) {
		if !withdrawn {
			withdrawn = true
			s.Withdraw(terms, second, "bob")
			c.Publish(s)
		}
		if strings.Contains(text, "run-2026-01-try3") {
			cancel()
		}
	})
	cli.Run(ctx, strings.Fields("status -c audrey.yaml --month 2026-01 --watch"), screen, io.Discard)
	if ctx.Err() == nil {
		t.Error("--watch has not followed the month to its third attempt")
	}

	c.Write("before.txt", string(v.Marshal()))
	v, err := v.Amend(config.Amendment{Repeat: terms.Month})
	clitest.Check(t, err)
	c.Write("invitation.txt", string(v.Marshal()))
	s.BeginAttempt(s.Terms(v, terms.Month), 1)
	s.Play(map[string]int{"bob": 0})
	c.Publish(s)
	c.Configure("alice", "consortium: invitation.txt", "data: MONTH/alice")
	c.Mkdir("2026-01/alice." + second)
	c.Write("2026-01/alice."+second+"/accounts.csv", testbed.MonthAccounts)
	c.Write("2026-01/alice."+second+"/transactions.csv", testbed.MonthTransactions)
	c.Write("secret", "a passphrase that is long enough\n")
	for _, line := range []string{
		"audit export -c alice.yaml --month 2026-01 --file second",
		"audit export -c alice.yaml --session run-2026-01 --file first",
		"audit grant -c alice.yaml --session " + second + " --file grant --passphrase-file secret",
	} {
		clitest.MustRun(t, strings.Fields(line)...)
	}
	for _, line := range []string{
		"audit -c audrey.yaml --month 2026-01",
		"audit -c audrey.yaml --session before.txt@2026-01",
		"audit -c alice.yaml --month 2026-01 --as alice",
		"audit --file second --file first --month 2026-01",
		"audit --file second --grant grant --passphrase-file secret --data 2026-01/alice." + second,
	} {
		if got := report[audit.Report](t, cli.StatusOK, line).Sessions; len(got) != 1 || got[0].Session != second {
			t.Errorf("%s: %+v", line, got)
		}
	}
	list := report[[]audit.Session](t, cli.StatusOK, "audit sessions -c audrey.yaml")
	if len(list) != 3 || !list[0].Holds || !list[1].Holds {
		t.Errorf("%+v", list)
	}
}

type writerFunc func(string)

func (w writerFunc) Write(text []byte) (int, error) {
	w(string(text))
	return len(text), nil
}
