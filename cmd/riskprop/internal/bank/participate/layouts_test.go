package participate_test

import (
	"maps"
	"regexp"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/party/partytest/long"
)

// An export column is renamed in March, after February's alarms were accepted.
func TestExportLayoutChange(t *testing.T) {
	long.Test(t)
	t.Parallel()
	l := newLeague(t)
	l.export("2025-01", 28, "alice")
	l.export("2025-02", 7, "alice")
	l.export("2025-03", 7, "alice")
	l.start("alice", "2025-02").ends(cli.StatusFailed, "alarm")
	l.start("alice", "2025-02", "--accept").ends(cli.StatusOK, "accepted")
	l.edit("alice/exports/2025-03/payments.csv", "Amount", "Sum")
	renamed := strings.Replace(leagueMapping, "Amount", "Sum", 1)
	const record, payments = "alice/data/2025-02/alice/monthly.json", "alice/data/2025-02/alice/transactions.csv"
	prepared := l.read(payments)
	// March raises alarms unless it is compared with February. Removing the identity makes the
	// command exit after that check.
	l.remove("alice/identity.yaml")
	march := func(l *league, flags ...string) string {
		l.t.Helper()
		said, _ := l.command("alice", append([]string{"monthly", "--month=2025-03"}, flags...)...).CombinedOutput()
		if !strings.Contains(string(said), "identity.yaml") {
			l.t.Fatalf("%s", said)
		}
		return string(said)
	}

	l.step("prepared months stay, and are tried once", func(t *testing.T, l *league) {
		l.write(record, regexp.MustCompile(`"files".*`).ReplaceAllString(l.read(record), "")) // mimic release 0.3.0
		l.write("alice/mapping.yaml", renamed)
		l.write("alice/exports/2025-03/old.yaml", leagueMapping)
		before := l.files("alice/data")
		said := march(l, "--dry-run")
		if !maps.Equal(before, l.files("alice/data")) || !strings.Contains(said, "old.yaml") {
			t.Errorf("the dry run has written, or does not name the stray mapping: %s", said)
		}
		march(l)
		before = l.files("alice/data/2025-01", "alice/data/2025-02")
		l.remove("alice/data/2025-03")
		march(l)
		if l.read(payments) != prepared || !maps.Equal(before, l.files("alice/data/2025-01", "alice/data/2025-02")) {
			t.Error("an earlier month was written again")
		}
	})

	l.step("a correction takes effect, and alarms stay accepted", func(t *testing.T, l *league) {
		l.write("alice/mapping.yaml", renamed+`sources:
  - name: main
    transactions:
      {source: Payer, source_bank: From, destination: Payee, destination_bank: To, amount: Amount, time: Date}
    time: {layout: YYYY-MM-DD}
    skip: {Amount: ["50*"]}
`)
		said := march(l)
		if l.read(payments) == prepared || !strings.Contains(said, `"2025-02/*"`) {
			t.Errorf("February has not changed, or silently: %s", said)
		}
	})

	l.step("data do not stand in for other files", func(t *testing.T, l *league) {
		l.write("alice/mapping.yaml", renamed)
		l.export("2025-02", 8, "alice")
		said, _ := l.command("alice", "monthly", "--month=2025-03").CombinedOutput()
		if !strings.Contains(string(said), "exports/2025-02 away") {
			t.Errorf("%s", said)
		}
		l.remove("alice/exports/2025-02")
		march(l)
	})
}
