package results_test

import (
	"encoding/json"
	"fmt"
	"html"
	"net/url"
	"os"
	"regexp"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli/clitest"
)

// findInReport returns the first submatch of each match of pattern in report.html, unescaped.
func findInReport(t *testing.T, pattern string) (found []string) {
	t.Helper()
	page, err := os.ReadFile("out/here/report.html")
	clitest.Check(t, err)
	for _, match := range regexp.MustCompile(pattern).FindAllSubmatch(page, -1) {
		found = append(found, html.UnescapeString(string(match[1])))
	}
	return found
}

// The report's buttons produce lines in the format of the bank's labels.csv. Once these are
// appended, the command shown in the report closes the alerts.
func TestDecisionsRoundTrip(t *testing.T) {
	ids := []string{"007", "=1+1", "'quoted", `a,"b";@c`, "# 1", "soft\u00adhyphen\u202e", "50%25 é"}
	accounts, payments := "id,risk_score\n", "id_source,bank_source,id_destination,bank_destination,amount,date\n"
	for i, id := range ids {
		id = `"` + strings.ReplaceAll(id, `"`, `""`) + `"`
		accounts += id + ",1\n"
		for _, ending := range []string{"900,2026-02-28", "100,2026-03-02", "500,2026-03-09"} {
			payments += fmt.Sprintf("payer%d,there,%s,here,%s\n", i, id, ending)
		}
	}
	for name, c := range map[string]struct{ labels, format, outcome, line string }{
		"no file":          {"", "", "reported", "007,reported,2026-03-09"},
		"cleared earlier":  {"id,label,date\n007,cleared,2026-02\n", "", "cleared", "007,cleared,2026-03-09"},
		"reported earlier": {"id,label,date\n007,reported,2026-02\n", "", "cleared", "007,cleared,2026-03-09"},
		"no line break":    {"id,label,date", "", "reported", "007,reported,2026-03-09"},
		"no dates":         {"id,label\n", "", "reported", "007,reported"},
		"spreadsheet":      {"\ufeffDate;Note;ID;Label\r\n", "", "cleared", "2026-03-09;;007;cleared"},
		"own columns": {"Konto\tTag\tErgebnis\n",
			"version: 1\ncolumns: {id: Konto, label: Ergebnis, date: Tag}\nlayout: DD.MM.YYYY\n",
			"reported", "007\t2026-03-09\treported"},
	} {
		t.Run(name, func(t *testing.T) {
			clitest.ChdirTemp(t)
			clitest.Check(t, os.Mkdir("here", 0o700))
			for file, text := range map[string]string{
				"accounts.csv": accounts, "transactions.csv": payments, "labels.csv": c.labels, "labels.yaml": c.format,
			} {
				if text != "" {
					clitest.Check(t, os.WriteFile("here/"+file, []byte(text), 0o600))
				}
			}
			clitest.MustRun(t, "alone", "--data", "here", "--out", "out")
			lines, err := url.PathUnescape(strings.Join(findInReport(t, `value="([^"]*)">`+c.outcome+`</button>`), ""))
			if err != nil || !strings.Contains(lines, c.line+"\n") || !strings.Contains(lines, "'=1+1") {
				t.Fatalf("the lines are %q: %v", lines, err)
			}
			labels := c.labels + findInReport(t, `data-prefix="([^"]*)"`)[0] + lines
			clitest.Check(t, os.WriteFile("here/labels.csv", []byte(labels), 0o600))

			command := strings.Fields(findInReport(t, `"command">riskprop (report [^<]*)`)[0] + " --json")
			var report struct{ Alerts map[string]int }
			clitest.Check(t, json.Unmarshal([]byte(clitest.MustRun(t, command...)), &report))
			left := findInReport(t, `(class="choices"|id="outcomes"|id="reported-earlier")`)
			if report.Alerts[c.outcome] != len(ids) || left != nil {
				t.Errorf("the alerts are %v, and the page still has %q", report.Alerts, left)
			}
		})
	}
}
