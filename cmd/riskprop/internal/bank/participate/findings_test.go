package participate_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/party/bank/store"
	"riskprop/party/partytest/long"
)

// addStatuses gives alice's payments of month the status booked, and appends a cash deposit with
// the given status.
func (l *league) addStatuses(month, status string) {
	name := "alice/exports/" + month + "/payments.csv"
	text := strings.Replace(strings.ReplaceAll(l.read(name), "\n", ",booked\n"), "booked", "Status", 1)
	l.write(name, text+month+"-02,,,"+accountOf("alice", 0)+",ALICNL2A,700,cash,"+status+"\n")
}

// asUnscreened rewrites alice's record of month as release 0.9.0 wrote it, which only warned of the
// findings.
func (l *league) asUnscreened(month string) {
	name := "alice/data/" + month + "/alice/monthly.json"
	keys := regexp.MustCompile(`(?s)"screened": true,|"checks": 1,|"alarms": \[.*?"\s*\],|"accepted": "[^"]*",`)
	l.write(name, keys.ReplaceAllString(l.read(name), ""))
}

// asOfRelease10 rewrites alice's record of month as release 0.10.0 wrote it, with the given alarms.
func (l *league) asOfRelease10(month string, alarms ...string) {
	l.asUnscreened(month)
	list, _ := json.Marshal(alarms) // strings always marshal
	keys := fmt.Sprintf(`{"screened": true, "alarms": %s,`, list)
	name := "alice/data/" + month + "/alice/monthly.json"
	l.write(name, strings.Replace(l.read(name), "{", keys, 1))
}

// formerFinding is the summary of a finding of release 0.10.0, and formerAlarm is its alarm.
const (
	formerFinding = "rows with different statuses all count as booked"
	formerAlarm   = formerFinding + "; a --dry-run of that month shows the remedy; " +
		"if the export is right, add dismiss: [mixed-statuses] to the mapping"
)

func TestFindingsRaiseAnAlarmInAFirstMonth(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	const month, mapping = "2025-01", "alice/mapping.yaml"
	l := newLeague(t)
	l.export(month, 28, "alice")
	l.addStatuses(month, "denied")
	alarm := func() string {
		t.Helper()
		alice := l.start("alice", month, "--json-logs")
		o := alice.ends(cli.StatusFailed, "alarm")
		if len(o.Alarms) != 1 || strings.Contains(alice.stderr, "denied") {
			t.Fatalf("want one alarm, and no value in the log: %q, %s", o.Alarms, alice.stderr)
		}
		return o.Alarms[0]
	}
	alarm()
	alarm()
	l.asUnscreened(month)
	alarm()
	l.asOfRelease10(month)
	alarm()

	details := l.start("alice", month, "--dry-run")
	details.ends(cli.StatusFailed, "alarm")
	only := regexp.MustCompile(`only: \{.*?\}`).FindString(details.stderr)
	ignore := regexp.MustCompile(`ignore: \{.*?\}`).FindString(details.stderr)
	original := l.read(mapping)
	for setting, counts := range map[string]bool{ignore: true, only: false} {
		l.write(mapping, original+setting+"\n")
		if o := l.untilSession(month); o.Alarms != nil {
			t.Errorf("%s: %q", setting, o.Alarms)
		}
		totals := decoded[struct{ Rows map[string]int }](t, l.read("alice/data/"+month+"/alice/totals.json"))
		if (totals.Rows["filtered"] == 0) != counts {
			t.Errorf("%s: rows %v", setting, totals.Rows)
		}
	}
}

// A month that has run with a finding, or with an encoding that was guessed, stays usable.
func TestFindingsStrandNoMonth(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const (
		month, mapping = "2026-03", "alice/mapping.yaml"
		export, data   = "alice/exports/" + month + "/payments.csv", "alice/data/" + month + "/alice/transactions.csv"
	)
	l := newLeague(t)
	l.serve()
	l.export(month, 28, founders()...)
	l.addStatuses(month, "rejected")
	utf8 := strings.ReplaceAll(l.read(export), "transfer", "Überweisung")
	l.write(export, strings.ReplaceAll(utf8, "Ü", "\xdc"))
	original := l.read(mapping)
	withKey := original + "encoding: windows-1252\n"
	l.write(mapping, withKey)
	alice := l.start("alice", month)
	alice.ends(cli.StatusFailed, "alarm")
	l.follow(alice.stderr, "to review").ends(0, "accepted")
	l.runTogether(month, founders()...)
	l.asUnscreened(month)
	done := func(l *league, flags ...string) (log string) {
		l.t.Helper()
		alice := l.start("alice", month, flags...)
		if o := alice.ends(0, "done"); o.Alarms != nil {
			l.t.Errorf("new alarms: %q", o.Alarms)
		}
		return alice.stderr
	}

	l.step("a setting that changes no file", func(t *testing.T, l *league) {
		l.write(mapping, withKey+"ignore: {Status: [rejected], Absent: x}\n")
		if log := done(l); strings.Contains(log, "--repeat") || strings.Contains(log, "Prepared") {
			t.Errorf("ignore is not silent: %s", log)
		}
		l.write(mapping, withKey+"only: {Status: [booked]}\n")
		if log := done(l); !strings.Contains(log, "--repeat") {
			t.Errorf("a filter that changes the payments is silent: %s", log)
		}
	})

	l.step("repair", func(t *testing.T, l *league) {
		l.write(mapping, original)
		whole := l.truncate(data)
		for _, log := range []string{done(l), done(l, "--dry-run")} {
			if !strings.Contains(log, "encoding: windows-1252") || l.read(data) == whole {
				t.Errorf("the remedy is not named: %s", log)
			}
		}
		l.write(mapping, withKey)
		done(l)
		l.wantFile(data, whole)

		l.write(mapping, original)
		l.write(export, utf8)
		l.truncate(data)
		if log := done(l); strings.Contains(log, "--repeat") {
			t.Errorf("saving the export as UTF-8 is not silent: %s", log)
		}
		l.wantFile(data, whole)
	})

	l.step("repair of the totals", func(t *testing.T, l *league) {
		const totals = "alice/data/" + month + "/alice/totals.json"
		l.write(mapping, withKey)
		l.write(export, strings.ReplaceAll(utf8, "Ü", "\xdc"))
		for _, alarms := range [][]string{{formerAlarm}, nil} {
			l.asOfRelease10(month, alarms...)
			l.truncate(data)
			l.truncate(totals)
			l.start("alice", month).ends(0, "done")
			var want []store.Caveat
			if alarms != nil {
				want = append(want, store.Caveat{Kind: "mixed-statuses", Message: formerFinding})
			}
			if got := decoded[store.Totals](t, l.read(totals)).Caveats; !slices.Equal(got, want) {
				t.Errorf("the caveats are %v, want %v", got, want)
			}
		}
	})

	l.step("repeat", func(t *testing.T, l *league) {
		l.write(mapping, withKey)
		l.write(export, strings.ReplaceAll(utf8, "Ü", "\xdc"))
		l.join(l.invite("--repeat", month), founders()...)
		if o := l.start("alice", month, "--dry-run").ends(0, "ready"); o.Alarms != nil {
			t.Errorf("a repeat with the same export: %q", o.Alarms)
		}
	})
}

// An earlier month that has only served as history keeps doing so if its data come out the same.
func TestFindingsLeaveTheHistoryUsable(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	const history, month, mapping = "2025-01", "2025-02", "alice/mapping.yaml"
	l := newLeague(t)
	l.edit("alice/config.yaml", "learn: false", "learn: true")
	l.label(reportsOf(0, 5, history+"-10"))
	l.export(history, 28, "alice")
	l.export(month, 28, "alice")
	l.addStatuses(history, "denied")
	original := l.read(mapping)
	l.write(mapping, original+"ignore: {Status: denied}\n") // as if no release had known the finding
	l.untilSession(month)
	l.write(mapping, original+"encoding: utf-8\n")
	if o := l.untilSession(month); o.Trained[history] != 6 {
		t.Errorf("trained on %v", o.Trained)
	}
	l.start("alice", history).ends(cli.StatusFailed, "alarm") // its own run is new

	// A month that an unaccepted finding has held back stays so when the finding is worded
	// otherwise.
	l.asOfRelease10(history, formerAlarm)
	l.write(mapping, original+"dismiss: [mixed-statuses]\n")
	if o := l.untilSession(month); o.Trained[history] != 0 {
		t.Errorf("trained on %v", o.Trained)
	}
}

// History of an earlier release gets no alarm for a new finding, whatever makes it be prepared
// again.
func TestFormerHistoryGetsNoNewAlarm(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const history, month, mapping = "2025-01", "2025-02", "alice/mapping.yaml"
	const export, data = "alice/exports/" + history + "/payments.csv", "alice/data/" + history
	l := newLeague(t)
	l.edit("alice/config.yaml", "learn: false", "learn: true")
	l.label(reportsOf(0, 5, history+"-10"))
	for _, m := range []string{history, month} {
		l.export(m, 28, "alice")
		l.addStatuses(m, "booked")
	}
	l.write(export, l.read(export)+history+"-03,,,"+accountOf("alice", 0)+",ALICNL2A,7,cash,denied\n"+
		history+"-03,"+accountOf("alice", 0)+",ALICNL2A,,,9000000,transfer,booked\n")
	original := l.read(mapping)
	l.write(mapping, original+"ignore: {Status: denied}\ndismiss: [lost-payees]\n")
	l.untilSession(month)
	l.asOfRelease10(history)
	trains := func(settings string) {
		t.Helper()
		l.write(mapping, original+settings+"\n")
		if o := l.untilSession(month); o.Trained[history] != 6 {
			t.Errorf("%s: trained on %v", settings, o.Trained)
		}
	}
	trains("only: {Status: booked}")
	trains("ignore: {Status: denied}")

	l.asOfRelease10(month)
	l.remove(data)
	trains("")
}

// Reports train on a stored month whose ids are decomposed, however the labels spell them.
func TestTrainingOnDecomposedIDs(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	const history, month = "2025-01", "2025-02"
	const composed, decomposed = "\u00fc-", "u\u0308-"
	l := newLeague(t)
	l.edit("alice/config.yaml", "learn: false", "learn: true")
	respell := func(prefix string, names ...string) {
		for _, name := range names {
			l.write(name, strings.ReplaceAll(l.read(name), accountMark+"alice-", prefix+accountMark+"alice-"))
		}
	}
	l.export(history, 28, "alice")
	l.untilSession(history)
	const stored = "alice/data/" + history + "/alice/"
	l.asOfRelease10(history) // otherwise the change below would be repaired
	respell(decomposed, stored+"accounts.csv", stored+"transactions.csv")
	l.export(month, 28, "alice")
	respell(decomposed, "alice/exports/"+month+"/payments.csv", "alice/exports/"+month+"/customers.csv")
	for _, form := range []string{composed, decomposed} {
		l.label(reportsOf(0, 5, history+"-10"))
		respell(form, "alice/labels.csv")
		if o := l.untilSession(month); o.Trained[history] != 6 || o.Alarms != nil {
			t.Errorf("%+q: trained on %v, alarms %q", form, o.Trained, o.Alarms)
		}
	}
}
