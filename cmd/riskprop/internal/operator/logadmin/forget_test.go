package logadmin_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/party/audit"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/partytest/long"
)

// forget runs "forget" on the first month as the named party. It checks the exit status, and that
// the result for p.log is want.
func (p *monthlyLogs) forget(name string, status int, want string, flags ...string) {
	p.t.Helper()
	args := []string{"forget", "--config=" + name + ".yaml", "--json", "--before", dates.AddMonths(p.month, 1)}
	got := p.run(append(args, flags...)...)
	var r struct {
		Logs []struct{ Log, Result string }
	}
	p.must(json.Unmarshal([]byte(got.Stdout), &r))
	if got.Status != status || !slices.Contains(r.Logs, struct{ Log, Result string }{p.log, want}) {
		p.t.Fatalf("%s %q: want %s: %+v", name, flags, want, got)
	}
}

// release makes every bank consent to deleting p.log. It marks the month as forgotten first, to
// bypass the check for open months.
func (p *monthlyLogs) release() {
	for _, bank := range []string{"alice", "bob", "charlie"} {
		c, _ := p.loadParty(bank)
		p.write(c.Store().ForgottenFile(), string(config.Forgotten{Before: dates.AddMonths(p.month, 1)}.Marshal()))
		p.forget(bank, cli.StatusOK, "released", "--yes")
	}
}

func (p *monthlyLogs) backUp(folder string) string {
	return p.runLogCommand(cli.StatusOK, "backup", "--out="+folder).of(p.log).Backup
}

// The operator's "forget" resumes after a crash that left the heads saved but some streams
// undeleted.
func TestOperatorsForgetResumes(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	for deleted := range 3 {
		p := newMonthlyLogs(t)
		p.release()
		backup := p.backUp("backups")
		operator, _ := p.loadParty("oscar")
		p.must(audit.SaveHeads(t.Context(), operator, p.openAs("oscar").Sibling(p.log), p.log, client.Hooks{}))
		for _, stream := range []string{p.log, jet.HeadsStream(p.log, "alice")}[:deleted] {
			p.site.AsOperator(func(nc *jet.Conn, _ jet.LogConfig) error {
				js, err := jetstream.New(nc)
				p.must(err)
				return js.DeleteStream(t.Context(), stream)
			})
		}
		p.runLogCommand(cli.StatusOK, "create")
		p.backUp("backups")
		p.forget("oscar", cli.StatusOK, "retired", "--yes", "--backups", p.path("backups"))
		if _, err := os.Stat(backup); err == nil || p.stored()[p.log].Streams != nil {
			t.Errorf("the log or its backup remains if %d streams were deleted", deleted)
		}
	}
}

func TestForgetKeepsADivergedBackup(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	p := newMonthlyLogs(t)
	early := p.backUp("early")
	p.announceDone("alice")
	late := p.backUp("late")
	p.delete(p.log)
	flags := []string{"--yes", "--backups", p.path("late"), "--backups", p.path("early")}
	p.forget("oscar", cli.StatusOK, "missing", flags...)
	p.runLogCommand(cli.StatusOK, "restore", "--from="+early)
	p.release()
	for range 2 {
		p.forget("oscar", cli.StatusFailed, "failed", flags...)
		for backup, stays := range map[string]bool{early: false, late: true} {
			if _, err := os.Stat(backup); (err == nil) != stays {
				t.Errorf("%s: %v", backup, err)
			}
		}
	}
}

func TestForgetWithNothingToDelete(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	p := newMonthlyLogs(t)
	for _, name := range []string{"audrey", "oscar"} {
		if got := p.mustRun("forget", "--config="+name+".yaml", "--before=2019-01", "--yes"); got == "" {
			t.Errorf("%s is told nothing", name)
		}
	}
}

// "log backup" suggests "forget --backups" only if the deleted log's heads were saved, because
// forget does not delete its backups otherwise.
func TestAdviceForBackupsWithoutALog(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	p := newMonthlyLogs(t)
	p.backUp("backups")
	advised := func() bool {
		got := p.run("log", "backup", "--config=oscar.yaml", "--out=backups")
		return regexp.MustCompile(`forget -c .+ --backups`).MatchString(got.Stderr)
	}
	p.retire(p.log)
	withHeads := advised()
	p.must(os.RemoveAll(p.path("oscar/oscar.retired")))
	if without := advised(); !withHeads || without {
		t.Errorf("forget is advised with heads: %t, and without: %t", withHeads, without)
	}
}

// "log retire" deletes a log regardless of age, so its backups may contain recent months that
// "forget" must keep.
func TestForgetKeepsRecentBackupsOfAReplacedLog(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	p := newMonthlyLogs(t)
	p.log = "RISK"
	p.announceDone("alice")
	backup := p.backUp("backups")
	p.amend(config.Amendment{From: "2020-01", Log: "NEXT"})
	p.runLogCommand(cli.StatusOK, "create")
	for _, name := range []string{"alice", "bob", "charlie", "oscar"} {
		p.mustRun("log", "retire", p.log, "--config="+name+".yaml")
	}
	flags := []string{"--yes", "--backups", p.path("backups")}
	p.mustRun(append([]string{"forget", "--config=oscar.yaml", "--before", p.month}, flags...)...)
	p.forget("oscar", cli.StatusOK, "kept", append(flags, "--except", p.month)...)
	_, err := os.Stat(backup)
	p.must(err)
	p.forget("oscar", cli.StatusOK, "retired", flags...)
}

// "forget" refuses an open month even if the bank has no export for it yet, or prepares its own
// data.
func TestForgetRefusesAnUntouchedOpenMonth(t *testing.T) {
	t.Parallel()
	p := newMonthlyLogs(t)
	// Start the invitation relative to today: a first month that is ten years old is treated as
	// unset.
	p.write(p.path("template.yaml"), "version: 5\nkind: propagate\nsession: run-MONTH\ncovers: MONTH\n"+
		"method: neighbourhood\nalert_share: 0.5\ndeadline: 900d after MONTH\n")
	p.invitation = new(config.Invitation)
	p.amend(config.Amendment{From: dates.AddMonths(p.month, -12), Consortium: p.sessions.Consortium,
		Servers: []string{"nats://127.0.0.1:1"}, Session: p.path("template.yaml")})
	p.amend(config.Amendment{From: p.month, Log: "RISK-MONTH"})
	for bank, setting := range map[string]string{
		"alice": "monthly:",
		"bob":   "monthly: {exports: exports, mapping: mapping.yaml, labels: labels.csv}",
	} {
		p.site.Configure(bank, "consortium:", "invitation: invitation.txt", "data: data/MONTH/"+bank, setting)
		c, _ := p.loadParty(bank)
		p.write(c.Store().ForgottenFile(), string(config.Forgotten{Before: p.month}.Marshal()))
		got := p.run("forget", "--config="+bank+".yaml", "--before", dates.AddMonths(p.month, 1))
		if got.Status != cli.StatusFailed || !strings.Contains(got.Stderr, p.month) {
			t.Errorf("%s: %+v", bank, got)
		}
		p.mustRun("forget", "--config="+bank+".yaml", "--before", dates.AddMonths(p.month, 1), "--except", p.month)
		results := filepath.Join(c.Scores, "run-"+p.month)
		p.must(os.MkdirAll(results, 0o700))
		p.write(results+"/scores.csv", "")
		p.write(results+"/run.json", fmt.Sprintf(`{"bank": %q, "session": "run-%s"}`, bank, p.month))
		p.forget(bank, cli.StatusOK, "released")
	}
}

func TestForgetWarnsOfExceptions(t *testing.T) {
	t.Parallel()
	p := newMonthlyLogs(t)
	args := []string{"forget", "--config=alice.yaml", "--before=2021-01"}
	p.mustRun(append(args, "--except=2020-05", "--yes")...)
	for except, want := range map[string]string{
		"2020-05": "--hold", "2020-06": "2020-05", "2020-05,2019-05": "2019-05", "2020-05,2021-05": "2021-05",
	} {
		if got := p.run(append(args, "--except="+except)...); !strings.Contains(got.Stderr, want) {
			t.Errorf("with %q: %+v", except, got)
		}
	}
}

// The auditor may save the heads of a month that is still open. Once the log is retired, the
// month's state is reported as unknown, since later records could be missing.
func TestAuditorSavesAnOpenMonth(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	p := newMonthlyLogs(t)
	got := p.run("forget", "--config=audrey.yaml", "--json", "--yes", "--before", dates.AddMonths(p.month, 1))
	var saved struct{ Logs []struct{ Open []string } }
	p.must(json.Unmarshal([]byte(got.Stdout), &saved))
	if got.Status != cli.StatusOK || !slices.Equal(saved.Logs[len(saved.Logs)-1].Open, []string{p.month}) {
		t.Fatalf("%+v", got)
	}
	p.release()
	p.forget("oscar", cli.StatusOK, "retired", "--yes")
	got = p.run("audit", "sessions", "--config=audrey.yaml", "--register", "--strict", "--json", "--until", p.month)
	var r audit.Register
	p.must(json.Unmarshal([]byte(got.Stdout), &r))
	m := r.Months[len(r.Months)-1]
	if got.Status != cli.StatusEnded || m.State != "unknown" || m.Basis != "heads" || m.Deviations == nil {
		t.Errorf("%+v", got)
	}
}
