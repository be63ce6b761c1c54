package participate_test

import (
	"maps"
	"regexp"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party"
	"riskprop/party/bank/store"
	"riskprop/party/month"
	"riskprop/party/node"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// wantReported checks that exactly alice's accounts first through last have score 1 in column.
func (l *league) wantReported(month, column string, first, last int) {
	l.t.Helper()
	scores := l.column("alice/data/"+month+"/alice/accounts.csv", column)
	for i := range leagueAccounts {
		if id := accountOf("alice", i); (scores[id] == "1") != (first <= i && i <= last) {
			l.t.Errorf("%s has the %s %q", id, column, scores[id])
		}
	}
}

func (l *league) wantHidden(month string, first, last int) {
	l.t.Helper()
	l.wantReported(month, "private_score", first, last)
	l.wantReported(month, "risk_score", 0, -1)
}

// A bank sends its scores only once, and they reflect its current labels and settings.
func TestSentScoresReflectCurrentInputs(t *testing.T) {
	long.Test(t)
	t.Parallel()
	l := newLeague(t)
	l.serveStock()
	l.edit("alice/config.yaml", "learn: false", "learn: true")
	const hidden, visible = "reports: hidden", "reports: visible"

	l.step("reports are hidden during the wait", func(t *testing.T, l *league) {
		l.export("2025-01", 28, founders()...)
		l.edit("alice/config.yaml", hidden, visible)
		l.label(reportsOf(0, 4, "2025-01-10"))
		alice := l.start("alice", "2025-01").waitsFor("bob")
		l.wantReported("2025-01", "risk_score", 0, 4)
		l.edit("alice/config.yaml", visible, hidden)
		l.label(accountOf("alice", 0) + ",cleared,2025-01-10\n" + reportsOf(1, 5, "2025-01-10"))
		l.finish("run-2025-01", append(l.startAll("2025-01", "bob", "charlie"), alice)...)
		l.wantHidden("2025-01", 1, 5)
		l.wantPlain("2025-01", "run-2025-01", founders()...)
	})

	const name, last = "2025-02", "run-2025-02-try3"
	l.step("labels change and reports are hidden during attempts", func(t *testing.T, l *league) {
		l.export(name, 28, founders()...)
		l.edit("alice/config.yaml", hidden, visible)
		calls := l.stall(name, "charlie", "alice", "bob")
		l.label(reportsOf(2, 7, "2025-01-10"))
		l.awaitStanding(name, month.Ready, "alice", "bob")
		l.wantReported(name, "risk_score", 2, 7)
		for _, c := range calls {
			c.kill()
		}
		charlie := l.start("charlie", name)
		l.awaitStanding(name, month.Starting, "charlie")
		charlie.kill()
		calls = l.startAll(name, "alice", "bob")
		l.awaitStanding(name, month.Running, "alice", "bob")
		l.edit("alice/config.yaml", visible, hidden)
		l.finish(last, append(calls, l.start("charlie", name))...)
		l.wantHidden(name, 2, 7)
		l.wantPlain(name, last, founders()...)
		l.wantSessions("*-02*", "run-2025-02", "run-2025-02-try2", last)
		l.wantSent(name, last)
		l.wantNoLinks()
	})

	l.step("a repeat without exports", func(t *testing.T, l *league) {
		const accounts = "alice/data/2025-02/alice/accounts.csv"
		first := l.read(accounts)
		for _, bank := range founders() {
			l.remove(bank + "/exports/2025-01")
			l.remove(bank + "/exports/2025-02")
		}
		l.join(l.invite("--repeat", name), founders()...)
		l.untilSession(name)
		if got := l.read(accounts); got != first {
			t.Errorf("the same labels give\n%s\nand with the export\n%s", got, first)
		}
		l.label(reportsOf(4, 9, "2025-01-10"))
		l.edit("alice/config.yaml", hidden, visible)
		l.untilSession(name)
		l.wantReported(name, "risk_score", 4, 9)
		if private := l.column(accounts, "private_score"); len(private) > 0 {
			t.Errorf("the former model's scores are left: %v", private)
		}
		l.edit("alice/config.yaml", "learn: true", "learn: false")
		l.start("alice", name).ends(cli.StatusFailed, "failed") // without learning, scoring needs the removed export
		l.edit("alice/config.yaml", "learn: false", "learn: true")
		l.edit("alice/config.yaml", visible, hidden)
		l.finish("run-2025-02-2", l.startAll(name, founders()...)...)
		l.wantHidden(name, 4, 9)
		l.wantPlain(name, "run-2025-02-2", founders()...)
		l.wantSent(name, last, "run-2025-02-2")
		for session, want := range map[string]string{last: "run-2025-02-2", "run-2025-02-2": "", "run-2025-01": ""} {
			run := decoded[struct {
				By string `json:"superseded_by"`
			}](t, l.read("alice/scores/"+session+"/run.json"))
			marked := strings.Contains(l.read("alice/scores/"+session+"/report.html"), `id="superseded"`)
			if run.By != want || marked != (want != "") {
				t.Errorf("%s is superseded by %q; its report is marked: %t", session, run.By, marked)
			}
		}
	})

	l.step("another name is no repeat, even on a new log", func(t *testing.T, l *league) {
		l.export("2025-01", 28, "alice")
		before := l.files("alice/scores/run-2025-01")
		refused := func() {
			for _, flag := range []string{"--dry-run", "--json-logs"} {
				o := l.start("alice", "2025-01", flag).ends(cli.StatusFailed, "failed")
				if !strings.Contains(o.Reason, "max_runs") {
					t.Errorf("%s: %+v", flag, o)
				}
			}
			l.wantSessions("again-*")
		}
		l.join(l.amend("2025-01", "run-MONTH", "again-MONTH"), "alice", "auditor")
		refused()
		l.wantNoRecords(refused)
		l.join(l.invite("--log=RISK2"), "alice", "auditor")
		l.mustRunAs("operator", "log", "create")
		refused()
		if !maps.Equal(before, l.files("alice/scores/run-2025-01")) {
			t.Error("the results have changed")
		}
		l.remove("alice/data")
		l.remove("alice/scores")
		refused()
	})
}

// Banks wait while their terms or payments disagree, and complete the month once they agree.
func TestBanksWaitForMatchingTermsAndPayments(t *testing.T) {
	long.Test(t)
	t.Parallel()
	l := newLeague(t)
	l.serveStock()

	l.step("dry runs and a late join", func(t *testing.T, l *league) {
		const name = "2025-01"
		l.export(name, 28, founders()...)
		calls := func() {
			l.start("alice", name, "--dry-run").ends(cli.StatusOK, "ready")
			l.start("bob", name, "--dry-run").ends(cli.StatusOK, "ready")
			l.start("charlie", name).waitsFor("alice").kill()
		}
		calls()
		l.wantNoRecords(calls)
		fingerprint := l.amend(name, "covers:", "max_unmatched: 0.2\ncovers:")
		l.join(fingerprint, "alice", "bob", "auditor")
		others := l.startAll(name, "alice", "bob")
		l.awaitStanding(name, month.Ready, "alice", "bob")
		l.wantNoRecords(func() { l.start("charlie", name).waitsFor("charlie").kill() })
		charlie := l.start("charlie", name).waitsFor("charlie")
		l.wantSessions("*")
		l.join(fingerprint, "charlie")
		l.finish("run-2025-01", append(others, charlie)...)
	})

	l.step("only the bank codes differ", func(t *testing.T, l *league) {
		const name = "2025-02"
		l.export(name, 28, founders()...)
		const payments = "charlie/exports/2025-02/payments.csv"
		l.write(payments, strings.Replace(l.read(payments), bicOf("bob"), "BOBYNL2A", 4))
		// An account of bob now appears under both of his codes.
		l.write("charlie/mapping.yaml", l.read("charlie/mapping.yaml")+"dismiss: [one-number-under-two-codes]\n")
		l.write("codes.yaml", l.read("codes.yaml")+"  BOBYNL2A: bob\n")
		fingerprint := l.invite("--from", name, "--codes", l.path("codes.yaml"))
		l.join(fingerprint, "alice", "bob", "auditor")
		calls := l.startAll(name, founders()...)
		l.awaitStanding(name, month.Ready, "alice", "bob")
		for _, bank := range l.awaitStanding(name, month.Behind, "charlie").Banks {
			if bank.Awaited != (bank.Name == "charlie") {
				t.Errorf("%+v", bank)
			}
		}
		l.wantSessions("*-02*")
		l.join(fingerprint, "charlie")
		l.finish("run-2025-02", calls...)
		l.wantPlain(name, "run-2025-02", founders()...)
	})

	l.step("too many payments are unmatched", func(t *testing.T, l *league) {
		const name = "2025-03"
		l.export(name, 28, founders()...)
		const payments = "charlie/exports/2025-03/payments.csv"
		correct := l.read(payments)
		l.write(payments, strings.ReplaceAll(correct, "bob-1", "bob-9"))
		for _, c := range l.startAll(name, founders()...) {
			o := c.ends(cli.StatusEnded, "failed")
			if o.Run.Culprit != "" || !strings.Contains(o.Reason, "max_unmatched") {
				t.Errorf("%+v", o.Run)
			}
		}
		l.wantSent(name)
		var calls []*invocation
		l.wantNoRecords(func() {
			for _, bank := range founders() {
				calls = append(calls, l.start(bank, name).waitsFor("try2"))
			}
		})
		l.awaitStanding(name, month.Paused, founders()...)
		l.write(payments, correct)
		l.finish("run-2025-03-try2", calls...)
		l.wantPlain(name, "run-2025-03-try2", founders()...)
		l.wantSessions("*-03*", "run-2025-03", "run-2025-03-try2")
	})

	l.step("a member uses the command party", func(t *testing.T, l *league) {
		const name = "2025-04"
		l.export(name, 28, founders()...)
		calls := l.startAll(name, "alice", "bob")
		clitest.MustRun(t, "prepare", "--bank=charlie", "--month", name, "--out", l.path("charlie/data/"+name),
			"--map", l.path("charlie/mapping.yaml"), "--invitation", l.path("operator/invitation.txt"),
			l.path("charlie/exports/"+name))
		l.mustRunAs("charlie", "party", "--session", l.path("charlie/accepted-invitation.txt@"+name))
		l.finish("run-2025-04", calls...)
		l.wantPlain(name, "run-2025-04", founders()...)
	})
}

// Under terms without max_unmatched, books that do not fit end the attempt but not the month, and
// their remedy ends the pause.
func TestMisfittingBooksDoNotSpendTheMonth(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const name, payments = "2025-01", "charlie/exports/2025-01/payments.csv"
	inCents := func(text string) string { return regexp.MustCompile(`(,\d{3}),`).ReplaceAllString(text, "${1}00,") }
	// stop runs the month with an edited export, and then restarts the banks, which pause.
	stop := func(t *testing.T, edit func(string) string, advice string) (*league, []*invocation) {
		l := newLeague(t)
		l.serveStock()
		l.export(name, 28, founders()...)
		l.write(payments, edit(l.read(payments)))
		for i, c := range l.startAll(name, founders()...) {
			o := c.ends(cli.StatusEnded, "failed")
			if o.Run.Culprit != "" || strings.Contains(c.stderr, accountMark) {
				t.Errorf("%+v: %s", o.Run, c.stderr)
			}
			if i > 0 && !strings.Contains(o.Reason, advice) {
				t.Errorf("%s is not told of %q: %s", o.Party, advice, o.Reason)
			}
			for _, reason := range []string{advice, "aborted the session", ": check "} {
				if strings.Count(c.stderr, reason) > 1 {
					t.Errorf("%s is told twice of %q: %s", o.Party, reason, c.stderr)
				}
			}
			l.read(o.Party + "/scores/run-2025-01/unmatched.csv")
		}
		l.wantSent(name)
		calls := l.startAll(name, founders()...)
		for _, c := range calls {
			c.waitsFor("try2")
		}
		l.awaitStanding(name, month.Paused, founders()...)
		return l, calls
	}
	correct := func(l *league, calls []*invocation) {
		l.export(name, 28, "charlie")
		l.finish("run-2025-01-try2", calls...)
		l.wantPlain(name, "run-2025-01-try2", founders()...)
		l.wantSessions("*", "run-2025-01", "run-2025-01-try2")
	}

	t.Run("cents", func(t *testing.T) { correct(stop(t, inCents, "allow_different_amounts")) })
	t.Run("unknown bank code", func(t *testing.T) {
		otherCode := func(text string) string { return strings.ReplaceAll(text, bicOf("bob"), "OTHRNL2A") }
		correct(stop(t, otherCode, "bank code"))
	})
	t.Run("allowed amounts", func(t *testing.T) {
		l, calls := stop(t, inCents, "allow_different_amounts")
		for _, c := range calls {
			c.kill()
		}
		configs := make(map[string]string)
		for bank, peers := range map[string]string{"alice": "charlie", "bob": "charlie", "charlie": "alice, bob"} {
			configs[bank] = l.read(bank + "/config.yaml")
			l.write(bank+"/config.yaml", configs[bank]+"allow_different_amounts: ["+peers+"]\n")
		}
		l.finish("run-2025-01-try2", l.startAll(name, founders()...)...)
		l.wantSent(name, "run-2025-01-try2")

		scores := l.read("bob/scores/run-2025-01-try2/scores.csv")
		l.write("bob/config.yaml", configs["bob"])
		l.remove("bob/scores")
		l.start("bob", name).ends(cli.StatusOK, "done")
		if l.read("bob/scores/run-2025-01-try2/scores.csv") != scores {
			t.Error("without the key, bob recovers other scores")
		}
		l.mustRunAs("bob", "audit", "--session", "run-2025-01", "--as", "bob")
		l.mustRunAs("bob", "audit", "--session", "run-2025-01-try2", "--as", "bob")
		l.wantSessions("*", "run-2025-01", "run-2025-01-try2")
	})
}

// The operator changes the consortium while the other banks are waiting for a killed bank.
func TestConsortiumChangesDuringStalledAttempt(t *testing.T) {
	long.Test(t)
	t.Parallel()
	l := newLeague(t)
	clitest.MustRun(t, "init", "dora", "--dir", l.path("dora"))
	l.write("dora/mapping.yaml", leagueMapping)
	all := append(founders(), "dora")
	change := func(month string, members []string) string {
		return l.invite(append(l.roster(members...), "--from", month, "--accounts", l.path("nats"))...)
	}
	everybody := append(founders(), "auditor")
	l.join(change("2025-01", all), append(founders(), "dora", "auditor")...)
	stop := l.serveStock()
	restart := func() {
		stop()
		stop = l.serveStock()
	}

	l.step("the bank is removed", func(t *testing.T, l *league) {
		const name = "2025-01"
		l.export(name, 28, all...)
		calls := l.stall(name, "dora", founders()...)
		l.join(change(name, founders()), everybody...)
		l.finish("run-2025-01-try2", calls...)
		l.wantPlain(name, "run-2025-01-try2", founders()...)
		l.wantSessions("*", "run-2025-01", "run-2025-01-try2")
		l.wantSent(name, "run-2025-01-try2")
	})

	l.step("the bank has lost its identity", func(t *testing.T, l *league) {
		const name = "2025-02"
		l.export(name, 28, founders()...)
		calls := l.stall(name, "charlie", "alice", "bob")
		l.remove("charlie/identity.yaml")
		l.remove("charlie/charlie.pub.yaml")
		clitest.MustRun(t, "init", "charlie", "--dir", l.path("charlie"))
		fingerprint := change(name, founders())
		restart()
		l.join(fingerprint, "charlie")
		charlie := l.start("charlie", name).waitsFor("alice") // charlie's new key cannot abort the old session
		l.join(fingerprint, "alice", "bob", "auditor")
		l.finish("run-2025-02-try2", append(calls, charlie)...)
		l.wantPlain(name, "run-2025-02-try2", founders()...)
		l.wantSessions("*-02*", "run-2025-02", "run-2025-02-try2")
	})

	l.step("a new log", func(t *testing.T, l *league) {
		const name = "2025-03"
		l.export(name, 28, founders()...)
		calls := l.stall(name, "charlie", "alice", "bob")
		fingerprint := l.invite("--log=RISK2", "--from", name)
		l.mustRunAs("operator", "log", "create")
		l.join(fingerprint, everybody...)
		l.finish("run-2025-03-try2", append(calls, l.start("charlie", name))...)
		l.wantPlain(name, "run-2025-03-try2", founders()...)
		l.edit("auditor/config.yaml", "\ninvitation:", "\nlog: RISK2\ninvitation:")
		l.wantSessions("*", "run-2025-03-try2")
		l.wantSent(name, "run-2025-03-try2")
	})
}

// While a month is in its second attempt, "riskprop party" with the same state folder is shown a
// log on which it sends scores in the first. The month must send none, although max_runs allows it.
func TestMonthSendsNoScoresInASecondAttempt(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const name, first = "2025-01", "run-2025-01"
	l := newLeagueWith(t, founders(), leagueTemplate+"max_runs: 2\n")
	l.serve()
	l.export(name, 28, founders()...)
	c, log := l.connect("charlie")
	identity, err := c.Member()
	clitest.Check(t, err)
	slot := party.Session{Proto: schema.Propagate, ID: first}.HeadSlot(0, "charlie")
	clitest.Check(t, log.Append(t.Context(), slot.Subject(), identity.SignAbort(slot, [32]byte{}, "no", "test")))
	l.startAll(name, "bob", "charlie")

	m := l.month("alice", name)
	var recorded error
	m.Trace.Observe = func(e node.Event) {
		if e.Kind == node.Began && e.Name == "prove" {
			recorded = store.Sent{Covers: name, Session: first, MaxRuns: 2}.Create(m.Config.Store().SentFile(name, 1))
		}
	}
	if o, err := m.Run(t.Context()); err == nil || recorded != nil {
		t.Errorf("got %+v and %v, want a failure after the record", o, recorded)
	}
	l.wantSent(name, first)
}
