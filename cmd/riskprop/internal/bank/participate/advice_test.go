package participate_test

import (
	"regexp"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/party/partytest/long"
)

// The command for seeing hidden details works as printed in every form of output, and so does the
// remedy that it shows for an earlier month.
func TestPrintedCommandHasConfig(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	l := newLeague(t)
	l.serve()
	l.export(monthsAgo(2), 4, "alice")
	l.export(monthsAgo(1), 4, "alice")
	l.edit("alice/mapping.yaml", "{id: Account}", "{id: Account, score: Account}")
	run := func(args ...string) string {
		text, _ := l.command("", args...).CombinedOutput() // the mapping is wrong
		return string(text)
	}
	printed := regexp.MustCompile(`riskprop (monthly[^:"]* --dry-run)`)
	for _, format := range []string{"--quiet", "--json", "--json-logs"} {
		text := run("monthly", "-c", "alice", format)
		all := printed.FindAllStringSubmatch(text, -1)
		if all == nil || !strings.Contains(text, "Correct the mapping") || strings.Contains(text, accountMark) {
			t.Fatalf("%s: %s", format, text)
		}
		for _, found := range all {
			if details := run(strings.Fields(found[1])...); !strings.Contains(details, "remove accounts.score") {
				t.Errorf("%s: %s: %s", format, found[0], details)
			}
		}
	}
	l.edit("alice/mapping.yaml", ", score: Account", "")
	l.start("alice", monthsAgo(1), "--dry-run").ends(cli.StatusOK, "ready")
}

// The page's commands work in the directory from which monthly or report was run.
func TestPageCommandsHaveConfig(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const month, page = "2025-01", "alice/scores/run-2025-01/report.html"
	l := newLeague(t)
	l.serve()
	l.export(month, 4, founders()...)
	others := l.startAll(month, "bob", "charlie")
	l.launch("", "monthly", "-c", "alice", "--json", "--month", month).ends(cli.StatusOK, "done")
	for _, other := range others {
		other.ends(cli.StatusOK, "done")
	}
	for _, command := range []string{"report", "request"} { // the second is from the rebuilt page
		found := regexp.MustCompile(`"command">riskprop (` + command + ` [^<]*)`).FindStringSubmatch(l.read(page))
		if found == nil {
			t.Fatalf("the page has no command %s", command)
		}
		if text, err := l.command("", strings.Fields(found[1])...).CombinedOutput(); err != nil {
			t.Errorf("%s: %v: %s", found[1], err, text)
		}
	}
}

func TestLabelsWithSemicolons(t *testing.T) {
	t.Parallel()
	month := monthsAgo(1)
	l := newLeague(t)
	l.serve()
	l.export(month, 4, "alice")
	line := reportsOf(1, 1, month+"-02")
	for text, wantWarning := range map[string]bool{strings.ReplaceAll(line, ",", ";"): true, line: false} {
		l.label(text)
		c := l.start("alice", month, "--dry-run")
		c.ends(cli.StatusOK, "ready")
		if strings.Contains(c.stderr, "separated by ';'") != wantWarning || strings.Contains(c.stderr, accountMark) {
			t.Errorf("%s: %s", text, c.stderr)
		}
	}
}
