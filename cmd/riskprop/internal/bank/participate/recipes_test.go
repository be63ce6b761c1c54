package participate_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/partytest/long"
)

// planted matches the values that TestUnattendedOutputHasNoCustomerData puts into the inputs.
var planted = regexp.MustCompile(`(?i)` + accountMark + `|jansen|7654321`)

// recipeFlags returns the distinct flags with which the shipped recipes run command unattended,
// without those that name paths, addresses and months. It adds a bank's own cron lines.
func recipeFlags(t *testing.T, command string, recipes map[string]string) [][]string {
	all := [][]string{nil, {"--verbose"}, {"--json"}}
	placeFlags := regexp.MustCompile(`--(config|session|metrics) +\S+`)
	for file, pattern := range recipes {
		match := regexp.MustCompile(pattern).FindStringSubmatch(fileText(t, "../../../../../"+file))
		if match == nil {
			t.Fatalf("%s has no recipe for %s", file, command)
		}
		words := strings.NewReplacer(",", " ", `"`, "", "&", "--json-logs", "--month=MONTH", "", "CODE", "")
		flags := strings.Fields(placeFlags.ReplaceAllString(words.Replace(match[1]), ""))
		if !slices.ContainsFunc(all, func(other []string) bool { return slices.Equal(other, flags) }) {
			all = append(all, flags)
		}
	}
	return all
}

// output runs a command at alice, and returns all that it has printed.
func (l *league) output(args ...string) string {
	c := l.launch("alice", args...)
	_ = c.wait() // most inputs are faulty
	return c.stdout.String() + c.stderr
}

// workbook returns an xlsx file with the given sheets, which each have the same rows.
func workbook(t *testing.T, rows [][]string, sheets ...string) string {
	book := excelize.NewFile()
	for _, sheet := range sheets {
		_, err := book.NewSheet(sheet)
		clitest.Check(t, err)
		for i, row := range rows {
			clitest.Check(t, book.SetSheetRow(sheet, fmt.Sprint("A", i+1), &row))
		}
	}
	data, err := book.WriteToBuffer()
	clitest.Check(t, err)
	return data.String()
}

// No recipe prints an account, an amount or a person's text, whichever input contains it.
func TestUnattendedOutputHasNoCustomerData(t *testing.T) {
	long.Test(t)
	t.Parallel()
	monthly := recipeFlags(t, "monthly", map[string]string{
		"configs/systemd/riskprop-monthly.service": `ExecStart=\S+ monthly(.*)`,
		"configs/kubernetes/monthly.yaml":          `args: \[monthly(.*)\]`,
		"configs/./kubernetes/monthly.yaml":        `sed 's/"--json-logs"/(.*)/'`,
		"docs/services.md":                         `podman run .*\n +monthly(.*)`,
		"docs/install.md":                          "`riskprop monthly(.*)` daily from the Task Scheduler",
	})
	party := recipeFlags(t, "party", map[string]string{
		"configs/systemd/riskprop-party@.service": `ExecStart=\S+ party(.*)`,
	})
	l := newLeague(t)
	l.serve()
	l.export("2025-01", 28, founders()...)
	l.label(reportsOf(0, 5, "2025-01-10"))
	l.runTogether("2025-01", founders()...)
	l.export("2025-02", 28, founders()...)
	l.runTogether("2025-02", founders()...)

	const results, data, export = "alice/scores/run-2025-01/", "alice/data/2025-02/alice/", "alice/exports/2025-03/"
	id := accountOf("alice", 1)
	l.export("2025-03", 4, "alice") // short enough for an alarm, so that the month does not begin
	sheet := [][]string{{"id", "label"}, {id, "SAR on Jansen"}}
	labels := "id,label,date\n" + reportsOf(0, 5, "2025-01-10")
	payments := l.read(export + "payments.csv")
	payment := func(amount, kind string) string {
		return payments + fmt.Sprintf("2025-03-01,%s,%s,%sgone,JANSENBIC,%s,%s\n", id, bicOf("alice"), accountMark,
			amount, kind)
	}
	badAccount := l.read(data+"accounts.csv") + id + "x,7654321\n"
	badPayment := l.read(data+"transactions.csv") + id + ",alice,Jansen,Jansen,7654321,0,Jansen,1,Jansen,Jansen\n"
	for _, c := range []struct{ command, month, file, text string }{
		{"monthly", "2025-02", "alice/labels.csv", labels + "reported," + id + ",\n" + id + ",SAR on Jansen,\n"},
		{"monthly", "2025-02", "alice/labels.csv", labels + id + ",cleared,Jansen\n" + id + ",\"Jansen\n"},
		{"monthly", "2025-02", "alice/labels.csv", "id,label,date\n" + reportsOf(1, 5, "2025-01-10")},
		{"monthly", "2025-02", "alice/labels.csv", id + ",Jansen\n"},
		{"monthly", "2025-02", "alice/labels.csv", labels + accountOf("alice", 9) + ",cleared by Jansen,\n"},
		{"monthly", "2025-02", "alice/labels.csv", workbook(t, sheet, "SAR Jansen", "Mrs Jansen")},
		{"monthly", "2025-02", results + "cases.csv", "id,role\n" + id + ",Jansen\n"},
		{"monthly", "2025-02", results + "scores.csv", "id,initial_score,risk_score\n" + id + ",Jansen,7654321\n"},
		{"monthly", "2025-02", data + "accounts.csv", badAccount},
		{"monthly", "2025-03", export + "payments.csv", payment("7654321", "Jansen")},
		{"monthly", "2025-03", export + "payments.csv", payment("7654321 Jansen", "transfer")},
		{"monthly", "2025-03", export + "customers.csv", "Account,Jansen\n" + id + ",Jansen\n" + id + ",7654321\n"},
		{"monthly", "2025-03", export + "customers.csv", workbook(t, sheet, "SAR Jansen", "Mrs Jansen")},
		{"party", "2025-02", "alice/labels.csv", labels + "reported," + id + ",\n" + id + ",SAR on Jansen,\n"},
		{"party", "2025-02", "alice/labels.csv", labels + accountOf("alice", 9) + ",cleared by Jansen,\n"},
		{"party", "2025-02", "alice/labels.csv", workbook(t, sheet, "SAR Jansen", "Mrs Jansen")},
		{"party", "2025-02", results + "cases.csv", "id,role\n" + id + ",Jansen\n"},
		{"party", "2025-02", results + "scores.csv", "id,initial_score,risk_score\n" + id + ",Jansen,7654321\n"},
		{"party", "2025-02", data + "accounts.csv", badAccount},
		{"party", "2025-02", data + "accounts.csv", "id,risk_score,Jansen\n" + id + ",0,Jansen\n" + id + ",0,\n"},
		{"party", "2025-02", data + "transactions.csv", badPayment},
	} {
		original := l.read(c.file)
		args, recipes := []string{"monthly", "--month", c.month}, monthly
		if c.command == "party" {
			args, recipes = []string{"party", "--session", "accepted-invitation.txt@" + c.month}, party
		}
		for _, flags := range recipes {
			l.write(c.file, c.text)
			// Make the command read all inputs again.
			l.remove("alice/scores/run-2025-02/report.html")
			l.remove("alice/data/2025-03")
			text := l.output(slices.Concat(args, flags)...)
			if planted.MatchString(text) || strings.Contains(text, "--help") {
				t.Errorf("%q %q with a faulty %s prints:\n%s", args, flags, c.file, text)
			}
		}
		l.write(c.file, original)
	}

	// A dry run shows the details, unless its output is meant for a log.
	l.write("alice/labels.csv", labels+id+",SAR on Jansen,\n")
	for flag, details := range map[string]bool{"--verbose": true, "--json-logs": false} {
		c := l.start("alice", "2025-03", "--dry-run", flag)
		c.ends(cli.StatusFailed, "alarm")
		if planted.MatchString(c.stderr) != details {
			t.Errorf("%s: %s", flag, c.stderr)
		}
	}
}
