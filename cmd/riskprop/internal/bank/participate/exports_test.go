package participate_test

import (
	"os"
	"slices"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/partytest/long"
)

// An alarm is cleared only by correcting the export or explicitly accepting the alarm.
func TestExportAlarmsNeedCorrectionOrAcceptance(t *testing.T) {
	long.Test(t)
	t.Parallel()
	l := newLeague(t)
	l.export("2025-01", 28, "alice")

	l.step("a placeholder is no export", func(t *testing.T, l *league) {
		l.write("alice/exports/2025-02/.gitkeep", "")
		l.start("alice", "2025-02").ends(cli.StatusOK, "export")
	})

	l.step("an edit of the mapping keeps an earlier month's alarms", func(t *testing.T, l *league) {
		l.export("2025-02", 7, "alice")
		l.export("2025-03", 7, "alice")
		alarms := func(month string) []string { return l.start("alice", month).ends(cli.StatusFailed, "alarm").Alarms }
		february, march := alarms("2025-02"), alarms("2025-03")
		l.edit("alice/mapping.yaml", "cash:", "skip: {Kind: [unused]}\ncash:")
		got := slices.Concat(alarms("2025-03"), alarms("2025-02"))
		if !slices.Equal(got, slices.Concat(march, february)) {
			t.Errorf("%q, and before the edit %q and %q", got, march, february)
		}
	})

	l.step("an export is corrected behind a link", func(t *testing.T, l *league) {
		l.remove("alice/exports/2025-03")
		l.write("alice/exports/2025-03/.gitkeep", "")
		deliver := func(days int) {
			l.export("2025-03", days, "alice")
			for _, file := range []string{"payments.csv", "customers.csv"} {
				l.write("share/"+file, l.read("alice/exports/2025-03/"+file))
				l.remove("alice/exports/2025-03/" + file)
			}
		}
		deliver(7)
		clitest.Check(t, os.Symlink(l.path("share"), l.path("alice/exports/2025-03/tables")))
		l.start("alice", "2025-03").ends(cli.StatusFailed, "alarm")
		deliver(28)
		l.start("alice", "2025-03", "--accept").ends(cli.StatusFailed, "failed")
		if o := l.untilSession("2025-03"); o.Alarms != nil {
			t.Errorf("%q", o.Alarms)
		}
	})

	l.step("a code accepts only the alarms that were shown with it", func(t *testing.T, l *league) {
		code := func() string { return l.start("alice", "2025-02").ends(cli.StatusFailed, "alarm").AlarmCode }
		read := code()
		l.export("2025-02", 2, "alice")
		l.start("alice", "2025-02", "--accept", read).ends(cli.StatusFailed, "failed")
		code() // simulate a scheduled invocation
		l.start("alice", "2025-02", "--accept", read).ends(cli.StatusFailed, "failed")
		l.start("alice", "2025-02", "--accept", code()).ends(cli.StatusOK, "accepted")
		l.untilSession("2025-02")
	})
}
