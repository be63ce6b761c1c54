package participate_test

import (
	"maps"
	"regexp"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/party/partytest/long"
	"riskprop/party/riskprop"
)

// A dry run of a finished month reads the corrected export, since a bank must correct it before
// joining a repeat.
func TestDryRunOfACorrectedExport(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const month = "2026-03"
	l := newLeague(t)
	l.serve()
	l.export(month, 28, founders()...)
	l.runTogether(month, founders()...)
	before := l.files("alice/data", "alice/scores")

	l.export(month, 27, "alice")
	l.start("alice", month, "--dry-run").says("Prepared "+month).ends(0, "done")
	l.write("alice/exports/"+month+"/corrected.csv", "no,such\ncolumns,here\n")
	l.start("alice", month, "--dry-run").says("corrected.csv").ends(0, "done")
	if !maps.Equal(l.files("alice/data", "alice/scores"), before) {
		t.Error("a dry run has changed the finished month")
	}
}

// follow runs at alice the monthly command that is recommended on the line of log that contains
// about.
func (l *league) follow(log, about string) *invocation {
	l.t.Helper()
	command := `.*run riskprop (monthly --month \S+ (?:--dry-run|--accept \w+))`
	found := regexp.MustCompile(regexp.QuoteMeta(about) + command).FindStringSubmatch(log)
	if found == nil {
		l.t.Fatalf("no advice about %s: %s", about, log)
	}
	return l.launch("alice", append(strings.Fields(found[1]), "--json")...)
}

// addTinyAmount appends a payment to alice's export that is rounded to 0, which causes a warning
// that names the new line.
func (l *league) addTinyAmount(month string) {
	name := "alice/exports/" + month + "/payments.csv"
	l.write(name, l.read(name)+month+"-02,,,"+accountOf("alice", 0)+",ALICNL2A,0.00001,cash\n")
}

// inCents returns alice's payments of month with their amounts multiplied by 100.
func (l *league) inCents(month string) string {
	payments := l.read("alice/exports/" + month + "/payments.csv")
	return regexp.MustCompile(`,(\d+),(cash|transfer)`).ReplaceAllString(payments, ",${1}00,$2")
}

// dropKeys removes the keys of monthly.json that release 0.8.0 does not write.
func (l *league) dropKeys(month string) {
	name := "alice/data/" + month + "/alice/monthly.json"
	l.write(name, regexp.MustCompile(`(?s)"history": "\w+",|"warnings": \[.*?\],`).ReplaceAllString(l.read(name), ""))
}

func TestLoggedWarningsCanBeReadLater(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const history, month = "2026-02", "2026-03"
	template := leagueTemplate + "leave_out: [wages]\n"
	l := newLeagueWith(t, founders(), template, "--from", month)
	l.serve()
	l.export(history, 28, "alice")
	l.export(month, 28, founders()...)
	l.addTinyAmount(history)
	l.addTinyAmount(month)
	l.label("closed-account,reported," + month + "\n")
	alice := l.start("alice", month, "--json-logs")
	l.finish("run-"+month, append(l.startAll(month, "bob", "charlie"), alice)...)
	log := alice.stderr + l.start("alice", month, "--json-logs").says("is done").stderr
	if strings.Contains(log, "closed-account") || strings.Contains(log, "payments.csv") {
		t.Errorf("the log has details: %s", log)
	}

	readAll := func() {
		t.Helper()
		before := l.files("alice")
		l.follow(log, "exports/"+history).says(history+"/payments.csv:").ends(0, "idle")
		l.follow(log, "exports/"+month).says(month+"/payments.csv:").ends(0, "done")
		l.follow(log, "the data in").says("wages").says("closed-account").ends(0, "done")
		if !maps.Equal(l.files("alice"), before) {
			t.Error("a dry run has changed the bank's files")
		}
	}
	readAll()
	record := l.read("alice/data/" + month + "/alice/monthly.json")
	l.dropKeys(month)
	readAll()
	l.write("alice/data/"+month+"/alice/monthly.json", record)
	l.remove("alice/exports")
	readAll()
}

func TestCorrectedHistory(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const first, second, month = "2026-01", "2026-02", "2026-03"
	for name, correct := range map[string]func(*league){
		"replaced": func(l *league) { l.export(first, 28, "alice") },
		"replaced after an upgrade": func(l *league) {
			l.dropKeys(second)
			l.export(first, 28, "alice")
		},
		"dropped": func(l *league) {
			l.remove("alice/exports/" + first)
			l.remove("alice/data/" + first)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLeague(t, "--from", month)
			l.serve()
			for _, m := range []string{first, second, month} {
				l.export(m, 28, "alice")
			}
			l.write("alice/exports/"+first+"/payments.csv", l.inCents(first))
			l.start("alice", month).says("alarm in "+second+": money").ends(cli.StatusFailed, "alarm")
			l.start("alice", second).says("alarm in "+second+": money").ends(0, "idle")
			again := l.start("alice", month, "--dry-run")
			again.ends(cli.StatusFailed, "alarm")
			if strings.Contains(again.stderr, "Prepared "+second) {
				t.Errorf("an unchanged month was prepared again: %s", again.stderr)
			}

			correct(l)
			l.start("alice", month).waitsFor("bob").kill()
			if o := l.start("alice", second).ends(0, "idle"); o.Alarms != nil {
				t.Errorf("the alarms remain: %q", o.Alarms)
			}
		})
	}
}

func TestAlarmsOfTheHistoryCanBeAccepted(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const first, second, month = "2026-01", "2026-02", "2026-03"
	l := newLeague(t, "--from", month)
	l.serve()
	for _, m := range []string{first, second, month} {
		l.export(m, 28, "alice")
	}
	l.write("alice/exports/"+first+"/payments.csv", l.inCents(first))
	alice := l.start("alice", month, "--json-logs")
	alice.ends(cli.StatusFailed, "alarm")
	l.follow(alice.stderr, second+" has unaccepted").ends(0, "accepted")
	l.start("alice", month, "--dry-run").ends(0, "ready")
}

func TestCorrectedFileBesideTheWrongOne(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const first, month = "2026-02", "2026-03"
	const extra = "alice/exports/" + month + "/new/payments.csv"
	l := newLeague(t)
	l.serve()
	l.export(first, 28, "alice")
	l.export(month, 28, founders()...)
	doubled := func(o riskprop.MonthOutcome) bool { return strings.Contains(strings.Join(o.Alarms, ""), "two files") }
	l.write(extra, l.inCents(month))
	alice := l.start("alice", month)
	if o := alice.ends(cli.StatusFailed, "alarm"); !doubled(o) {
		t.Fatalf("alarms: %q", o.Alarms)
	}
	l.follow(alice.stderr, "to review").ends(0, "accepted")
	for bank, peers := range map[string]string{"alice": "bob, charlie", "bob": "alice", "charlie": "alice"} {
		l.write(bank+"/config.yaml", l.read(bank+"/config.yaml")+"allow_different_amounts: ["+peers+"]\n")
	}
	l.runTogether(month, founders()...)
	l.start("alice", month, "--dry-run").says("two files").ends(0, "done")

	// Release 0.8.0 ran the month without this alarm. Its repeat does not raise it either.
	record := "alice/data/" + month + "/alice/monthly.json"
	l.write(record, regexp.MustCompile(`,\s*"a quarter or more[^"]*"`).ReplaceAllString(l.read(record), ""))
	l.join(l.invite("--repeat", month), founders()...)
	if o := l.start("alice", month, "--dry-run").ends(0, "ready"); doubled(o) {
		t.Errorf("a repeat with the same export: %q", o.Alarms)
	}
	l.write(extra, l.read("alice/exports/"+month+"/payments.csv"))
	if o := l.start("alice", month, "--dry-run").ends(cli.StatusFailed, "alarm"); !doubled(o) {
		t.Errorf("a repeat with a new export: %q", o.Alarms)
	}
}

// The commands that a dry run recommends must work before any data have been saved.
func TestFirstDryRunDoesNotRecommendCheck(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const month = "2026-03"
	l := newLeague(t)
	l.serve()
	l.export(month, 28, "alice")
	for _, lines := range []string{"", reportsOf(0, 1, month), accountOf("alice", 0) + ",maybe,\n"} {
		l.label(lines)
		alice := l.start("alice", month, "--dry-run")
		alice.ends(0, "ready")
		mentioned := strings.Contains(alice.stderr, "labels.csv")
		if strings.Contains(alice.stderr, "riskprop check") || mentioned != (lines != "") {
			t.Errorf("%q: %s", lines, alice.stderr)
		}
	}
}
