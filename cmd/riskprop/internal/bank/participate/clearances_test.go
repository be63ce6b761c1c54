package participate_test

import (
	"encoding/csv"
	"fmt"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/bank/store"
	"riskprop/party/partytest/long"
)

// casework follows the investigation of one of alice's months.
type casework struct {
	*league
	month  string
	closed []string // accounts that were cleared while they were open alerts
}

// openAlerts returns the open alerts of a cases file, with their column cleared_earlier.
func (c *casework) openAlerts(file string) map[string]string {
	c.t.Helper()
	rows, err := csv.NewReader(strings.NewReader(c.read(file))).ReadAll()
	clitest.Check(c.t, err)
	open := make(map[string]string)
	for _, row := range rows[1:] {
		cell := func(name string) string { return row[slices.Index(rows[0], name)] }
		if cell("role") == "alert" && (cell("status") == "new" || cell("status") == "repeated") {
			open[cell("id")] = cell("cleared_earlier")
		}
	}
	return open
}

// clear appends a clearance of each account to alice's labels.
func (c *casework) clear(date string, ids ...string) {
	text := c.read("alice/labels.csv")
	for _, id := range ids {
		text += id + ",cleared," + date + "\n"
	}
	c.write("alice/labels.csv", text)
}

// clearAll clears all of alice's accounts, whether or not they are alerts.
func (c *casework) clearAll(date string) {
	for i := range leagueAccounts {
		c.clear(date, accountOf("alice", i))
	}
}

// closeOpen clears the open alerts of a cases file.
func (c *casework) closeOpen(file string) {
	c.t.Helper()
	ids := slices.Sorted(maps.Keys(c.openAlerts(file)))
	c.closed = append(c.closed, ids...)
	c.clear(c.month, ids...)
}

// wantOpen checks that a cases file has n open alerts, all cleared earlier, but none of c.closed.
func (c *casework) wantOpen(file string, n int) {
	c.t.Helper()
	open := c.openAlerts(file)
	for id, earlier := range open {
		if earlier == "" || slices.Contains(c.closed, id) {
			c.t.Errorf("%s: %s is open with cleared_earlier %q; closed are %q", file, id, earlier, c.closed)
		}
	}
	if len(open) != n {
		c.t.Errorf("%s has the open alerts %q, want %d", file, open, n)
	}
}

// Every account has a clearance that is dated in the month, but only those that follow a report of
// its alert close it.
func TestClearanceClosesOnlyListedAlerts(t *testing.T) {
	long.Test(t)
	t.Parallel()
	l := newLeague(t)
	l.edit("alice/config.yaml", "# alerts: 300", "alerts: 2")
	l.serve()
	begin := func(l *league, month string) *casework {
		l.export(month, 28, founders()...)
		l.label("")
		c := &casework{league: l, month: month}
		c.clearAll(month + "-20")
		return c
	}
	localCases := func(month string) string { return localFolder(month) + "/local-cases.csv" }
	jointCases := func(session string) string { return "alice/scores/run-" + session + "/cases.csv" }

	l.step("local report, corrected export, rebuilds and repeat", func(t *testing.T, l *league) {
		const month = "2025-01"
		c := begin(l, month)
		l.untilSession(month)
		c.wantOpen(localCases(month), 2)
		c.closeOpen(localCases(month))

		const customers = "alice/exports/" + month + "/customers.csv"
		l.write(customers, l.read(customers)+"forgotten\n")
		l.untilSession(month)
		c.wantOpen(localCases(month), 2)
		c.closeOpen(localCases(month))

		l.runTogether(month, founders()...)
		c.wantOpen(jointCases(month), 2)
		frozen := decoded[struct{ Joint []string }](t, l.read("alice/scores/run-2025-01/alerts.json"))
		if frozen.Joint != nil {
			t.Errorf("cleared accounts are frozen: %q", frozen.Joint)
		}
		c.closeOpen(jointCases(month))
		l.start("alice", month).ends(cli.StatusOK, "done")
		c.wantOpen(jointCases(month), 2)
		c.closeOpen(jointCases(month))
		l.mustRunAs("alice", "report", "--month", month)
		c.wantOpen(jointCases(month), 2)
		c.closeOpen(jointCases(month))
		l.mustRunAs("alice", "report", "--month", month, "--alerts", "3", "--out", l.path("wider"))
		c.wantOpen("wider/cases.csv", 3)
		c.closeOpen("wider/cases.csv")

		l.join(l.invite("--repeat", month), founders()...)
		l.runTogether(month, founders()...)
		c.wantOpen(jointCases(month+"-2"), 2)
		c.closeOpen(jointCases(month + "-2"))

		l.remove("alice/scores/run-2025-01-2/scores.csv")
		l.remove("alice/scores/run-2025-01-2/run.json")
		l.runTogether(month, "alice")
		c.wantOpen(jointCases(month+"-2"), 1)
	})

	for i, release := range []string{"this release", "0.9.0"} {
		l.step("removed local folder of "+release, func(t *testing.T, l *league) {
			month := fmt.Sprintf("2025-%02d", 2+i)
			c := begin(l, month)
			l.untilSession(month)
			c.closeOpen(localCases(month))
			l.remove(localFolder(month))
			open := 2 // the spare shows that nobody has seen the accounts that move up
			if record := "alice/data/" + month + "/alice/monthly.json"; release == "0.9.0" {
				open = 0
				l.remove("alice/data/" + month + "/alice/" + store.ListedFile)
				newKeys := regexp.MustCompile(`,\s*"(screened|checks|reported)": [^,\n]*`)
				l.write(record, newKeys.ReplaceAllString(l.read(record), ""))
			}
			l.runTogether(month, founders()...)
			c.wantOpen(jointCases(month), open)
		})
	}

	for i, lost := range [][]string{{"scores/run-"}, {"scores/run-", "data/"}} {
		month := fmt.Sprintf("2025-%02d", 4+i)
		l.step("recovered after losing "+strings.Join(lost, " and "), func(t *testing.T, l *league) {
			c := begin(l, month)
			l.runTogether(month, founders()...)
			c.wantOpen(jointCases(month), 2)
			c.closeOpen(jointCases(month))
			for _, folder := range lost {
				l.remove("alice/" + folder + month)
			}
			l.runTogether(month, "alice")
			c.wantOpen(jointCases(month), []int{2, 0}[i]) // the data folder has the spare
		})
	}

	l.step("export of a case system", func(t *testing.T, l *league) {
		const month = "2025-06"
		c := begin(l, month)
		rows := strings.TrimPrefix(l.read("alice/labels.csv"), "id,label,date\n")
		l.write("alice/labels.yaml", "version: 1\ncolumns: {id: Account, label: Result, date: Closed}\n")
		l.write("alice/labels.csv", "Account,Result,Closed\n"+rows)
		l.runTogether(month, founders()...)
		c.wantOpen(jointCases(month), 2)
		for id, date := range c.openAlerts(jointCases(month)) {
			c.closed = append(c.closed, id)
			rows = fmt.Sprintf("%s,cleared,%s\n%s", id, date, rows) // the newest rows come first
		}
		l.write("alice/labels.csv", "Account,Result,Closed\n"+rows)
		l.start("alice", month).ends(cli.StatusOK, "done")
		c.wantOpen(jointCases(month), 2)
	})
}

// Staff with read-only access build their reports elsewhere, and cannot record their alerts.
func TestLinesFromStaffPageCloseAlerts(t *testing.T) {
	long.Test(t)
	t.Parallel()
	if runtime.GOOS == "windows" {
		t.Skip("a folder's mode does not make it read-only")
	}
	const month, run = "2025-01", "alice/scores/run-2025-01"
	l := newLeague(t)
	l.edit("alice/config.yaml", "# alerts: 300", "alerts: 2")
	l.export(month, 28, founders()...)
	l.label("")
	l.serve()
	l.runTogether(month, founders()...)
	c := &casework{league: l, month: month}
	c.closeOpen(run + "/cases.csv")

	// Root can write anywhere, but leaves another user's folder unchanged.
	setAccess := func(mode fs.FileMode, owner int) {
		clitest.Check(t, os.Chmod(l.path(run), mode))
		if os.Geteuid() == 0 {
			clitest.Check(t, os.Chown(l.path(run), owner, 0))
		}
	}
	record := l.read(run + "/alerts.json")
	setAccess(0o500, 61001)
	l.mustRunAs("alice", "report", "--month", month, "--out", l.path("mine"))
	setAccess(0o700, 0)
	l.wantFile(run+"/alerts.json", record)

	buttons := regexp.MustCompile(`class="cleared" aria-pressed="false" value="([^"]+)"`)
	for _, button := range buttons.FindAllStringSubmatch(l.read("mine/report.html"), -1) {
		line, err := url.PathUnescape(button[1])
		clitest.Check(t, err)
		id, _, _ := strings.Cut(line, ",")
		c.closed = append(c.closed, id)
		l.write("alice/labels.csv", l.read("alice/labels.csv")+line)
	}
	if moved := c.openAlerts("mine/cases.csv"); len(moved) == 0 || len(c.closed) < len(moved)+2 {
		t.Fatalf("the page has no buttons for %q", moved)
	}
	for day := range 28 { // no other line closes an unlisted alert, whatever its date
		c.clearAll(fmt.Sprintf("%s-%02d", month, day+1))
	}
	l.start("alice", month).ends(cli.StatusOK, "done")
	c.wantOpen(run+"/cases.csv", 2)
}
