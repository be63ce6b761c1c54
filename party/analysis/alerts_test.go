package analysis

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"riskprop/party/internal/page/pagetest"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
)

// withSuspects returns a joint result with 40 ordinary accounts, twelve leads named l00 to l11 in
// rank order, and the given number of suspects, which start at 1 and rank above the leads.
func withSuspects(t *testing.T, rules ledger.Rules, suspects int) *Report {
	t.Helper()
	var accounts strings.Builder
	var scores []ledger.Score
	add := func(id string, initial, final float64) {
		fmt.Fprintf(&accounts, "%s,%v,100\n", id, initial)
		scores = append(scores, ledger.Score{ID: id, Initial: initial, Final: final})
	}
	for i := range 12 {
		add(fmt.Sprintf("l%02d", i), 0, 0.2-float64(i)/100)
	}
	for i := range 40 {
		add(fmt.Sprintf("o%02d", i), 0, 0.001)
	}
	for i := range suspects {
		add(fmt.Sprintf("s%02d", i), 1, 0.99)
	}
	run := Run{Session: "run", Banks: banks, Delta: []float64{0.5}, Periods: 1, Rules: rules,
		Parameters: map[string]string{"covers": "2026-11"}}
	return Draft(newResult(run, read(t, rules.Itemized(), accounts.String(), ""), scores))
}

// However many accounts start at 1, the other alerts and their threshold stay the same, and their
// cases come first.
func TestAccountsStartingAtOneAreCountedSeparately(t *testing.T) {
	neighbourhood := ledgertest.Rules()
	neighbourhood.Neighbourhood = true
	for _, rules := range []ledger.Rules{ledgertest.Rules(), neighbourhood} {
		least := withSuspects(t, rules, 0).alerts().Least
		for _, suspects := range []int{1, 10, 45} {
			r := withSuspects(t, rules, suspects)
			r.Freeze()
			var got, want []string
			for _, c := range r.OpenCases() {
				got = append(got, fmt.Sprint(c.Alerts[0].ID, " ", c.Alerts[0].Status))
			}
			for i := range 10 {
				want = append(want, fmt.Sprintf("l%02d new", i))
			}
			for i := range min(suspects, 10) {
				want = append(want, fmt.Sprintf("s%02d new", i))
			}
			if !slices.Equal(got, want) || r.alerts().Least != least {
				t.Errorf("%d suspects: cases %q above %v, want %q above %v", suspects, got, r.alerts().Least, want, least)
			}
			isSuspect := func(id string) bool { return id[0] == 's' }
			own := r.history.own
			if len(own.Joint) != 10 || slices.ContainsFunc(slices.Concat(own.Joint, own.Local), isSuspect) {
				t.Errorf("%d suspects: the rankings %q and %q are compared", suspects, own.Joint, own.Local)
			}
		}
	}
}

// Without its cases.csv, the previous run's alerts are estimated by the same rule.
func TestInferredAlertsCountAccountsStartingAtOneSeparately(t *testing.T) {
	r := withSuspects(t, ledgertest.Rules(), 15)
	var scores []ledger.Score
	for _, a := range r.Accounts {
		scores = append(scores, a.Score)
	}
	inferred := inferAlerts(r.Run, scores)
	for i, s := range scores {
		if _, isAlert := r.work().entries[s.ID]; inferred[i] != isAlert {
			t.Errorf("%s: inferred %v, want %v", s.ID, inferred[i], isAlert)
		}
	}
}

// The suspect "faded" has so much other income that it is no alert. It still explains the lead.
func TestReportMarksAccountsStartingAtOne(t *testing.T) {
	l := read(t, ledgertest.Rules().Itemized(), "alerted,1,\nfaded,1,\nlead,0,\n",
		"alerted,here,lead,here,9000,0,\nfaded,here,lead,here,10,0,\nwages,there,faded,here,90000,0,\n")
	r := Draft(Alone(l, banks, []float64{0.9}))
	page := string(r.html())
	pagetest.Check(t, []byte(page))
	if c := r.Cases(); len(c) != 1 || len(c[0].Alerts) != 2 || c[0].Alerts[0].ID != "lead" {
		t.Fatalf("%+v", c)
	}
	for id, want := range map[string]bool{"alerted": true, "faded": true, "lead": false} {
		for _, element := range [][2]string{
			{`">` + id + `</text>`, "</g>"},
			{`<th scope="row"><bdi>` + id + `</bdi>`, "</tr>"},
		} {
			found := strings.Split(page, element[0])[1:]
			if len(found) == 0 {
				t.Errorf("the page has no %s", element[0])
			}
			for _, rest := range found {
				if rest, _, _ = strings.Cut(rest, element[1]); strings.Contains(rest, ">starts at 1") != want {
					t.Errorf("%s%s: want the mark: %v", element[0], rest, want)
				}
			}
		}
	}
}
