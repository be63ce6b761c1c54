package participate_test

import (
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/ledger"
	"riskprop/party/partytest/long"
	"riskprop/party/riskprop"
)

// untilSession runs alice's month in-process, and cancels it once the data are ready for the
// session.
func (l *league) untilSession(month string, options ...func(*riskprop.Month)) *riskprop.MonthOutcome {
	l.t.Helper()
	ctx, cancel := context.WithCancelCause(l.t.Context())
	defer cancel(nil)
	ready := errors.New("the data are ready")
	m := l.month("alice", month)
	m.Detailed = true
	m.Trace.Loaded = func(*ledger.Ledger) { cancel(ready) }
	for _, option := range options {
		option(m)
	}
	o, err := m.Run(ctx)
	if !errors.Is(err, ready) {
		l.t.Fatalf("%s: %v: %+v", month, err, o)
	}
	return o
}

// column returns the non-empty cells of a CSV column, keyed by account ID.
func (l *league) column(file, name string) map[string]string {
	l.t.Helper()
	rows, err := csv.NewReader(strings.NewReader(l.read(file))).ReadAll()
	if err != nil {
		l.t.Fatal(err)
	}
	cells := make(map[string]string)
	for i, header := range rows[0] {
		for _, row := range rows[1:] {
			if header == name && row[i] != "" {
				cells[row[0]] = row[i]
			}
		}
	}
	return cells
}

func (l *league) wantTrained(o *riskprop.MonthOutcome, want map[string]int) {
	l.t.Helper()
	if !maps.Equal(o.Trained, want) {
		l.t.Errorf("%s has trained on %v, want %v", o.Month, o.Trained, want)
	}
}

// These invocations exit before connecting to the server.
func TestMonthlyExitsBeforeConnecting(t *testing.T) {
	t.Parallel()
	l := newLeague(t, "--from=2025-01")
	l.join(l.amend("2025-11", "covers:", "deadline: 20d after MONTH\ncovers:"), "alice")

	t.Run("nothing to work on", func(t *testing.T) {
		l := l.in(t)
		l.export("2024-12", 28, "alice")
		l.start("alice", "2024-12").ends(cli.StatusOK, "idle")
		o := l.start("alice", "2025-01").ends(cli.StatusOK, "export")
		if o.Party != "alice" || o.Month != "2025-01" || o.Session != "run-2025-01" || o.Run != nil || o.Report != "" {
			t.Errorf("%+v", o)
		}
		if err := os.Mkdir(l.path("alice/exports/2025-01"), 0o700); err != nil {
			t.Fatal(err)
		}
		l.start("alice", "2025-01").ends(cli.StatusOK, "export")
		l.start("alice", "2025-01", "--accept").ends(cli.StatusFailed, "failed")
		l.start("alice", "2025-11").ends(cli.StatusEnded, "failed")
		if files := l.files("alice/data", "alice/scores"); len(files) > 0 {
			t.Errorf("it has written %d files", len(files))
		}
		for config, month := range map[string]string{"auditor": "2025-01", "alice": "2025-1"} {
			if _, err := riskprop.LoadMonth(l.path(config+"/config.yaml"), month); err == nil {
				t.Errorf("%s has a month %s", config, month)
			}
		}
	})

	t.Run("a folder made by hand stays", func(t *testing.T) {
		l := l.in(t)
		l.export("2025-01", 28, "charlie")
		l.write("charlie/data/2025-01/charlie/accounts.csv", "id,risk_score\n")
		before := l.files("charlie/data")
		l.start("charlie", "2025-01").ends(cli.StatusFailed, "failed")
		if !maps.Equal(before, l.files("charlie/data")) {
			t.Error("the folder has changed")
		}
	})

	t.Run("a bad export", func(t *testing.T) {
		l := l.in(t)
		// Bob's passphrase command creates a file, revealing any attempt to unlock his identity.
		l.write("passphrase", "four random words here\n")
		clitest.MustRun(t, "init", "bob", "--dir", l.path("locked"), "--passphrase-file", l.path("passphrase"))
		l.edit("bob/config.yaml", "identity: identity.yaml",
			fmt.Sprintf("identity: ../locked/identity.yaml\npassphrase_command: [touch, %q]", l.path("asked")))
		l.export("2025-01", 28, "bob")
		l.edit("bob/exports/2025-01/payments.csv", "Payer,From,Payee,To,Amount", "Amount,From,Payee,To,Payer")
		for flag, names := range map[string]bool{"--json-logs": false, "--dry-run": true} {
			c := l.start("bob", "2025-01", flag)
			c.ends(cli.StatusFailed, "failed")
			if strings.Contains(c.stderr+c.stdout.String(), accountMark) != names {
				t.Errorf("%s: %s%s", flag, c.stderr, &c.stdout)
			}
		}
		if _, err := os.Stat(l.path("asked")); err == nil || len(l.files("bob/data")) > 0 {
			t.Error("the passphrase was asked for, or data were written")
		}

		l.export("2025-01", 28, "bob")
		m := l.month("bob", "2025-01")
		m.Program = "false"
		if o, err := m.Run(t.Context()); err == nil || o.Run != nil || len(l.files("bob/data")) > 0 {
			t.Errorf("the export was parsed without the other process: %+v", o)
		}
		l.start("bob", "2025-01").ends(cli.StatusFailed, "failed")
		if _, err := os.Stat(l.path("asked")); err != nil {
			t.Errorf("a good export does not lead to the identity: %v", err)
		}
	})
}

// Each report is used for training with its own month's data, as in "riskprop learn --history".
func TestMonthlyLearns(t *testing.T) {
	long.Test(t)
	t.Parallel()
	l := newLeague(t)
	const accounts = "alice/data/2025-03/alice/accounts.csv"
	l.edit("alice/config.yaml", "learn: false", "learn: true")
	for _, month := range []string{"2024-12", "2025-01", "2025-02", "2025-03"} {
		l.export(month, 28, "alice")
	}
	l.wantTrained(l.untilSession("2025-03"), nil)
	prepared := l.read(accounts)

	// November has no export.
	l.label(reportsOf(0, 2, "2025-01-28") + reportsOf(3, 4, "2025-02-01") + reportsOf(5, 5, "2025-03-10") +
		reportsOf(6, 6, "2024-11-10"))
	l.wantTrained(l.untilSession("2025-03"), map[string]int{"2025-01": 3, "2025-02": 2, "2025-03": 1})
	likeLearn := func(flags ...string) {
		t.Helper()
		out := filepath.Join(t.TempDir(), "alice")
		fresh := t.TempDir()
		clitest.MustRun(t, "prepare", "--days", "--bank=alice", "--month=2025-03", "--out", fresh,
			"--map", l.path("alice/mapping.yaml"), "--invitation", l.path("operator/invitation.txt"),
			l.path("alice/exports/2025-03"))
		clitest.Check(t, os.WriteFile(fresh+"/alice/labels.csv", []byte(l.read("alice/labels.csv")), 0o600))
		clitest.MustRun(t, append([]string{"learn", "--data", fresh + "/alice", "--out", out, "--history",
			l.path("alice/data/2025-01/alice") + "," + l.path("alice/data/2025-02/alice")}, flags...)...)
		if got, want := l.read(accounts), fileText(t, out+"/accounts.csv"); got != want || got == prepared {
			t.Errorf("monthly:\n%s\nlearn %v:\n%s", got, flags, want)
		}
		reasons := l.read("alice/data/2025-03/alice/reasons.csv")
		if want := fileText(t, out+"/reasons.csv"); reasons != want || strings.Count(reasons, "\n") < 2 {
			t.Errorf("reasons of monthly:\n%s\nof learn %v:\n%s", reasons, flags, want)
		}
	}
	likeLearn()
	sent, private := l.column(accounts, "risk_score"), l.column(accounts, "private_score")
	for i := range leagueAccounts {
		if id := accountOf("alice", i); sent[id] == "1" || (private[id] == "1") != (i <= 6) {
			t.Errorf("hidden: %s sends %q and keeps %q", id, sent[id], private[id])
		}
	}
	before := l.files("alice/data")
	l.wantTrained(l.untilSession("2025-03"), map[string]int{"2025-01": 3, "2025-02": 2, "2025-03": 1})
	if !maps.Equal(before, l.files("alice/data")) {
		t.Error("the same inputs were learned from again")
	}

	l.edit("alice/config.yaml", "reports: hidden", "reports: visible")
	l.edit("alice/labels.csv", reportsOf(0, 0, "2025-01-28"), "")
	l.wantTrained(l.untilSession("2025-03"), map[string]int{"2025-01": 2, "2025-02": 2, "2025-03": 1})
	likeLearn("--no-hide-reports")
	sent, private = l.column(accounts, "risk_score"), l.column(accounts, "private_score")
	if sent[accountOf("alice", 0)] == "1" || sent[accountOf("alice", 1)] != "1" || len(private) > 0 {
		t.Errorf("visible: %v are sent, and %v kept", sent, private)
	}

	// An account closed after December remains in December's training data.
	l.edit("alice/exports/2024-12/customers.csv", "Account\n", "Account\n"+accountMark+"closed\n")
	l.label(reportsOf(1, 4, "2024-12-20") + accountMark + "closed,reported,2024-12-20\n")
	l.wantTrained(l.untilSession("2025-03"), map[string]int{"2024-12": 5})

	// An earlier export is corrected: one of its reported accounts was missing.
	l.label(reportsOf(1, 5, "2025-01-20") + accountMark + "late,reported,2025-01-20\n")
	l.wantTrained(l.untilSession("2025-03"), map[string]int{"2025-01": 5})
	l.edit("alice/exports/2025-01/customers.csv", "Account\n", "Account\n"+accountMark+"late\n")
	l.wantTrained(l.untilSession("2025-03"), map[string]int{"2025-01": 6})

	// Before the first run, undated reports belong to the month being prepared.
	l.label(reportsOf(0, 4, "") + accountOf("alice", 5) + ",cleared,\n")
	l.wantTrained(l.untilSession("2025-03"), map[string]int{"2025-03": 5})
	l.label(strings.ReplaceAll(reportsOf(0, 5, ""), "reported", "SAR filed"))
	l.wantTrained(l.untilSession("2025-03"), map[string]int{"2025-03": 6})
	l.label(reportsOf(0, 3, "") + reportsOf(4, 5, "2024-11"))
	l.wantTrained(l.untilSession("2025-03"), nil)
	if l.read(accounts) != prepared {
		t.Errorf("too few reports leave the scores of a former model:\n%s", l.read(accounts))
	}
}

// After an alarm, nothing is written to the log until a user accepts that exact export.
func TestMonthlyAlarm(t *testing.T) {
	long.Test(t)
	t.Parallel()
	l := newLeague(t)
	l.serve()
	l.export("2025-01", 28, "alice", "bob")
	l.export("2025-02", 7, "alice", "bob")
	records := l.records()
	l.start("alice", "2025-02", "--dry-run").ends(cli.StatusFailed, "alarm")
	l.start("alice", "2025-02", "--accept").ends(cli.StatusFailed, "failed")
	for range 2 {
		c := l.start("alice", "2025-02", "--json-logs")
		o := c.ends(cli.StatusFailed, "alarm")
		if len(o.Alarms) == 0 || o.Run != nil || strings.Contains(c.stderr, accountMark) {
			t.Errorf("%+v: %s", o, c.stderr)
		}
		if strings.Contains(o.Reason, "sent") { // a restored bank may have sent scores, and only the log can tell
			t.Error(o.Reason)
		}
	}
	l.export("2025-02", 8, "alice")
	l.start("alice", "2025-02", "--accept").ends(cli.StatusFailed, "failed")
	l.start("alice", "2025-02").ends(cli.StatusFailed, "alarm")
	l.start("alice", "2025-02", "--accept").ends(cli.StatusOK, "accepted")
	l.export("2025-02", 9, "alice")
	l.start("alice", "2025-02").ends(cli.StatusFailed, "alarm")
	l.start("alice", "2025-02", "--accept").ends(cli.StatusOK, "accepted")
	l.start("bob", "2025-02").ends(cli.StatusFailed, "alarm")
	if got := l.records(); got != records {
		t.Errorf("%d records on the log, before %d", got, records)
	}

	l.start("alice", "2025-02", "--dry-run").ends(cli.StatusOK, "ready")
	l.start("alice", "2025-02").waitsFor("charlie").kill()
	if l.records() == records {
		t.Error("alice has not said that she is ready")
	}
	l.export("2025-02", 28, "bob")
	if o := l.start("bob", "2025-02", "--dry-run").ends(cli.StatusOK, "ready"); o.Alarms != nil {
		t.Errorf("the corrected export has alarms: %q", o.Alarms)
	}
	l.start("bob", "2025-02").waitsFor("charlie").kill()

	// A bank that misses the deadline writes nothing to the log either.
	records = l.records()
	l.join(l.amend("2025-01", "covers:", "deadline: 20d after MONTH\ncovers:"), "bob")
	l.start("bob", "2025-02").ends(cli.StatusEnded, "failed")
	if got := l.records(); got != records {
		t.Errorf("%d records on the log, before %d", got, records)
	}
}

// A bank without reports gets a model from another bank's experience file.
func TestMonthlyUsesExperience(t *testing.T) {
	long.Test(t)
	t.Setenv("HOME", t.TempDir())
	l := newLeague(t)
	const accounts = "alice/data/2025-03/alice/accounts.csv"
	l.edit("alice/config.yaml", "learn: false", "learn: true")
	l.edit("alice/config.yaml", "learn: true", "learn: true\n  experience: others")
	l.export("2025-03", 28, "alice", "bob")
	if err := os.Mkdir(l.path("alice/others"), 0o700); err != nil {
		t.Fatal(err)
	}
	l.untilSession("2025-03")
	prepared := l.read(accounts)

	clitest.MustRun(t, "prepare", "--days", "--bank=bob", "--month=2025-03", "--out", l.path("by-hand"),
		"--map", l.path("bob/mapping.yaml"), "--invitation", l.path("operator/invitation.txt"),
		l.path("bob/exports/2025-03"))
	labels := "id,label\n"
	for i := range 6 {
		labels += accountOf("bob", i) + ",reported\n"
	}
	l.write("by-hand/bob/labels.csv", labels)
	clitest.MustRun(t, "learn", "--data", l.path("by-hand/bob"), "--save-experience", l.path("alice/others/bob.json"))
	clitest.MustRun(t, "learn", "--data", l.path("alice/data/2025-03/alice"), "--experience", l.path("alice/others/bob.json"),
		"--hide-reports", "--out", l.path("by-hand/alice"))
	l.wantTrained(l.untilSession("2025-03"), nil)
	if got, want := l.read(accounts), l.read("by-hand/alice/accounts.csv"); got != want || got == prepared {
		t.Errorf("monthly:\n%s\nlearn:\n%s", got, want)
	}

	advised, bob := l.read(accounts), l.read("alice/others/bob.json")
	l.write("alice/others/bob (1).json", bob+"\r\n")
	l.write("alice/others/desktop.ini", "[.ShellClassInfo]")
	l.write("alice/others/bob.json.asc", "-----BEGIN PGP SIGNATURE-----")
	l.write("alice/others/agreement.pdf", strings.Repeat("%PDF", 1<<15))
	l.write("alice/others/old/charlie.json", strings.Replace(bob, `"bob"`, `"charlie"`, 1))
	l.write("alice/others/zed.json", strings.Replace(bob, `"bob"`, `"zed"`, 1))
	l.write("alice/others/charlie.json.part", bob[:100])
	l.start("alice", "2025-03").says("zed.json").ends(cli.StatusOK, "export")
	l.remove("alice/others/charlie.json.part")
	l.untilSession("2025-03")
	if l.read(accounts) != advised {
		t.Error("stray files have changed the scores")
	}
	l.write("alice/others/bob.json", bob[:100])
	l.start("alice", "2025-03").ends(cli.StatusFailed, "failed")
	l.remove("alice/others/bob.json")
	l.remove("alice/others/bob (1).json")
	l.untilSession("2025-03")
	if l.read(accounts) != prepared {
		t.Error("stray files give a model")
	}
	l.edit("alice/config.yaml", "experience: others", "")
	l.write("alice/experience/bob.json", bob)
	l.start("alice", "2025-03").says("experience: to use it").kill()
}

// An unreadable earlier export must be an error, or the comparison with it would be skipped.
func TestMonthlyUnreadableEarlierExport(t *testing.T) {
	t.Parallel()
	l := newLeague(t)
	l.export("2025-02", 28, "alice")
	l.export("2025-03", 28, "alice")
	if err := os.Symlink("gone.csv", l.path("alice/exports/2025-02/more.csv")); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	m := l.month("alice", "2025-03")
	m.Trace.Loaded = func(*ledger.Ledger) { cancel() }
	if o, err := m.Run(ctx); !errors.Is(err, os.ErrNotExist) || o.State != "failed" || o.Run != nil {
		t.Errorf("%v: %+v", err, o)
	}
}
