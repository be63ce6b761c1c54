package analysis

import (
	"maps"
	"testing"

	"riskprop/party/ledger"
)

// For undated payments, suggested labels use the session's month. If the labels file is undated,
// the page does not offer to clear a reported account, since that would withdraw the report.
func TestChoicesWithoutDates(t *testing.T) {
	l := read(t, ledger.DefaultRules().Itemized(), "a,1,\n", "x,there,a,here,10,0,\n")
	for labels, want := range map[string]map[string]string{
		"id|label|date\na|reported|2026-10\n": {
			ledger.Reported: "a%7Creported%7C2026-11%0A", ledger.Cleared: "a%7Ccleared%7C2026-11%0A"},
		"id|label|date\na|reported|2026-11\n": nil,
		"id|label\na|reported\n":              {ledger.Reported: "a%7Creported%0A"},
	} {
		run := Run{Session: "run", Banks: banks, Delta: []float64{0.5}, Periods: 1,
			Parameters: map[string]string{"covers": "2026-11"}}
		r := newResult(run, l, []ledger.Score{{ID: "a", Initial: 1, Final: 0.5}})
		r.Labels = ledger.ReadJournal(ledger.File{Data: []byte(labels)}, ledger.JournalFormat{}).Labels(l)
		r.Freeze()
		if got := newRecording(r).Choices(r.Cases()[0].Alerts[0]); !maps.Equal(got, want) {
			t.Errorf("%q: the lines are %v, want %v", labels, got, want)
		}
	}
}
