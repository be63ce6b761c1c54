package analysis

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
)

// For undated payments, suggested labels use the session's month. If the labels file is undated,
// the page does not offer to clear a reported account, since that would withdraw the report.
func TestChoicesWithoutDates(t *testing.T) {
	l := read(t, ledgertest.Rules().Itemized(), "a,1,\n", "x,there,a,here,10,0,\n")
	for labels, want := range map[string]map[string]string{
		"id|label|date\na|reported|2026-10\n": {
			ledger.Reported: "a%7Creported%7C2026-11%0A", ledger.Cleared: "a%7Ccleared%7C2026-11%0A"},
		"id|label|date\na|reported|2026-11\n": nil,
		"id|label\na|reported\n":              {ledger.Reported: "a%7Creported%0A"},
	} {
		run := Run{Session: "run", Banks: banks, Delta: []float64{0.5}, Periods: 1,
			Parameters: map[string]string{"covers": "2026-11"}}
		r := Draft(newResult(run, l, []ledger.Score{{ID: "a", Initial: 1, Final: 0.5}}))
		r.labels = ledger.ReadJournal(ledger.File{Data: []byte(labels)}, ledger.JournalFormat{}).Labels(l)
		r.Freeze()
		if got := newRecording(r.renderer()).Choices(r.Cases()[0].Alerts[0]); !maps.Equal(got, want) {
			t.Errorf("%q: the lines are %v, want %v", labels, got, want)
		}
	}
}

// The page names a single month only if the session or nearly all payments have one. The month for
// recording outcomes is the same either way.
func TestPaymentsOfManyMonths(t *testing.T) {
	spread := []string{"2021-03-01", "2023-10-02", "2023-10-03", "2025-01-04"}
	stray := append(slices.Repeat([]string{"2023-10-02"}, 10), "2023-09-30")
	for _, c := range []struct {
		dates        []string
		covers, want string
	}{
		{spread, "", "2021-03 to 2025-01"}, {spread, "2023-10", "2023-10"}, {stray, "", "2023-10"},
	} {
		rows := "id_source,bank_source,id_destination,bank_destination,amount,date\n"
		for _, date := range c.dates {
			rows += "x,there,a,here,10," + date + "\n"
		}
		l, err := ledgertest.Read(ledgertest.Rules().Itemized(), "here", banks,
			ledger.File{Data: []byte("id,risk_score\na,0\n")}, ledger.File{Data: []byte(rows)})
		if err != nil {
			t.Fatal(err)
		}
		run := Run{Session: "run", Banks: banks, Delta: []float64{0.5}, Periods: 1,
			Parameters: map[string]string{"covers": c.covers}}
		r := Draft(newResult(run, l, []ledger.Score{{ID: "a", Final: 0.5}}))
		r.Freeze()
		r.labels = ledger.ReadJournal(ledger.File{Data: []byte("id,label\na,cleared\n")},
			ledger.JournalFormat{}).Labels(l)
		if !strings.Contains(string(r.html()), `<th scope="row">`+c.want+"</th>") {
			t.Errorf("%v, covering %q: the page has no row for %s", c.dates, c.covers, c.want)
		}
		if got := r.Earned().Months[0].Month; got != "2023-10" {
			t.Errorf("%v, covering %q: earned.json has the month %q, want 2023-10", c.dates, c.covers, got)
		}
	}
}
