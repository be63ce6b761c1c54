package analysis

import (
	"regexp"
	"strings"
	"testing"

	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
)

// Alone, all three accounts tie at 0. The page must not rank them differently because one of them
// gains risk in the joint run.
func TestNoRankAloneWithoutRisk(t *testing.T) {
	l := read(t, ledgertest.Rules(), "a,0,\nb,0,\nc,0,\n", "x,there,a,here,10,0,\n")
	run := Run{Session: "run", Banks: banks, Delta: []float64{0.5}, Periods: 1}
	r := Draft(newResult(run, l, []ledger.Score{{ID: "a", Final: 0.5}, {ID: "b"}, {ID: "c"}}))
	row := regexp.MustCompile(`<tr data-status.*</td><td>(\d*)</td>\s*<td>.*0\.\d{4}.*</td><td>0\.0000</td>`)
	rows := row.FindAllStringSubmatch(string(r.html()), -1)
	if len(rows) != 3 {
		t.Fatalf("the table has %d rows, want 3", len(rows))
	}
	for i, a := range r.Accounts {
		if rows[i][1] != "" || a.RankAlone != 1 {
			t.Errorf("%s ranks %q alone on the page and %d in scores.csv, want none and 1",
				a.ID, rows[i][1], a.RankAlone)
		}
		if text := r.explainer().ranks(a); a.Final == 0 && strings.Contains(text, "1st") {
			t.Errorf("%s %s", a.ID, text)
		}
	}
	if gain := r.gain(r.Accounts[0]); gain != 2 {
		t.Errorf("a gains %d places, want 2", gain)
	}
}
