package participate_test

import (
	"path/filepath"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/party/analysis"
	"riskprop/party/bank/store"
	"riskprop/party/partytest/long"
)

// runAndDecide runs month at all banks, and reports six of alice's alerts with the given date.
func (l *league) runAndDecide(month, date string) (lines string) {
	l.edit("alice/config.yaml", "learn: false", "learn: true")
	l.edit("alice/config.yaml", "# alerts: 300", "alerts: 6")
	l.export(month, 28, founders()...)
	l.serve()
	l.runTogether(month, founders()...)
	frozen := decoded[struct{ Joint []string }](l.t, l.read("alice/scores/run-"+month+"/alerts.json"))
	for _, id := range frozen.Joint {
		lines += id + ",reported," + date + "\n"
	}
	l.label(lines)
	return lines
}

func TestDecisionsCountForTheMonthOfTheirAlerts(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const first, second = "2025-01", "2025-02"
	l := newLeague(t)
	lines := l.runAndDecide(first, "2025-02-20")
	l.export(second, 28, founders()...)
	for _, date := range []string{"2025-02-20", "2025-02", "2025-09-01", ""} {
		l.label(strings.ReplaceAll(lines, "2025-02-20", date))
		l.wantTrained(l.untilSession(second), map[string]int{first: 6})
		l.remove("alice/data/" + second) // its local report has listed the accounts
		l.remove(localFolder(second))
		l.mustRunAs("alice", "report", "--month", first)
		total := decoded[analysis.Earned](t, l.read("alice/scores/run-"+first+"/earned.json")).Total
		if total.Both.Reported+total.JointOnly.Reported != 6 {
			t.Errorf("dated %q: %+v", date, total)
		}
	}

	l.step("the words are defined as the alarm advises", func(t *testing.T, l *league) {
		l.label(strings.ReplaceAll(lines, "reported", "SAR done"))
		l.start("alice", second).ends(cli.StatusFailed, "alarm")
		l.write("alice/labels.yaml", "version: 1\nreported: [SAR done]\n")
		l.wantTrained(l.untilSession(second), map[string]int{first: 6})
	})

	l.step("a line for the alert's month withdraws nothing", func(t *testing.T, l *league) {
		l.label(lines + strings.ReplaceAll(lines, "reported,2025-02-20", "cleared,2025-01"))
		l.wantTrained(l.untilSession(second), map[string]int{first: 6})
	})

	l.step("the month's results are lost", func(t *testing.T, l *league) {
		l.label(lines)
		l.move("alice/scores/run-"+first, "alice/moved")
		l.wantTrained(l.untilSession(second), map[string]int{first: 6})
		l.move("alice/moved", "alice/scores/run-"+first)
	})

	l.step("the data of a finished month come out the same", func(t *testing.T, l *league) {
		l.runTogether(second, founders()...)
		l.wantRebuilt(second)
	})
}

// wantRebuilt checks that alice restores her initial scores of a finished month, after losing
// either that file or the whole folder.
func (l *league) wantRebuilt(month string) {
	l.t.Helper()
	dir := "alice/data/" + month + "/alice"
	accounts := l.read(dir + "/accounts.csv")
	for _, lost := range []string{dir + "/accounts.csv", dir} {
		l.remove(lost)
		l.wantNoRecords(func() { l.start("alice", month).ends(cli.StatusOK, "done") })
		l.wantFile(dir+"/accounts.csv", accounts)
	}
}

// Release 0.10.0 trained on the written dates, and raised no alarm about unknown words.
func TestMonthOfEarlierReleaseKeepsItsTraining(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const first, second = "2025-01", "2025-02"
	l := newLeague(t)
	lines := l.runAndDecide(first, "2025-02-20")
	hidden := []string{"alice/scores/run-" + first + "/alerts.json",
		"alice/data/" + first + "/alice/" + store.ListedFile}
	for _, name := range hidden {
		l.move(name, name+".aside")
	}
	l.export(second, 28, founders()...)
	o := l.runTogether(second, founders()...)
	l.wantTrained(&o, map[string]int{second: 6})
	for _, name := range hidden {
		l.move(name+".aside", name)
	}
	record, _ := filepath.Rel(l.dir, l.month("alice", second).Config.Store().SentFile(second, 1))
	l.edit(record, `,"tied":true`, "")
	l.label(lines + strings.Repeat("x,true positive,\n", 7))
	l.wantRebuilt(second)
}

func TestUnknownWordsRaiseAnAlarm(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const month = "2025-01"
	l := newLeague(t)
	l.export(month, 28, "alice")
	unknown := func(first, last int) string {
		return strings.ReplaceAll(reportsOf(first, last, month), "reported", "true positive")
	}
	l.label(unknown(0, 5))
	l.untilSession(month) // without learning, the words change no score
	l.edit("alice/config.yaml", "learn: false", "learn: true")
	l.start("alice", month).ends(cli.StatusFailed, "alarm")
	l.start("alice", month, "--dry-run").says("true positive").ends(cli.StatusFailed, "alarm")

	l.write("alice/labels.yaml", "version: 1\nopen: [true positive]\n")
	l.untilSession(month)
	l.write("alice/labels.yaml", "version: 1\nreported: [true positive]\n")
	l.wantTrained(l.untilSession(month), map[string]int{month: 6})
	l.remove("alice/labels.yaml")
	l.label(reportsOf(0, 5, month) + unknown(6, 11))
	l.untilSession(month)

	l.label(reportsOf(0, 5, month) + unknown(6, 12))
	o := l.start("alice", month).ends(cli.StatusFailed, "alarm")
	l.start("alice", month, "--accept", o.AlarmCode).ends(cli.StatusOK, "accepted")
	l.label(reportsOf(0, 6, month) + unknown(7, 15))
	l.untilSession(month)
}
