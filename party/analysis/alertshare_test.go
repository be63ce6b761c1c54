package analysis

import (
	"math"
	"slices"
	"strings"
	"testing"

	"riskprop/party/config"
	"riskprop/party/internal/page/pagetest"
	"riskprop/party/ledger"
	"riskprop/party/propagate/plain"
	"riskprop/schema"
)

// With alert_share, unreleased accounts keep their local scores, with nothing attributed to other
// banks.
func TestClosedAccountsKeepLocalScores(t *testing.T) {
	for _, method := range []string{schema.Flow, schema.Neighbourhood} {
		r := exampleResult(t, config.Parameters{Method: method, AlertShare: 0.1})
		if r.Run.AlertShare != 0.1 || r.Run.Opened != 4 || r.Run.NotOpened() != 36 || jointOnly(r) > 4 {
			t.Errorf("%+v", r.Run)
		}
		back, err := ledger.ParseScores(ledger.File{Data: content(t, r.Files("")[0])})
		if err != nil {
			t.Fatal(err)
		}
		baseline := Draft(Alone(r.ledger, r.Run.Banks, r.Run.Delta))
		for _, a := range r.Accounts {
			if min(a.Self, a.OwnBank, a.OtherBanks) < 0 || !(math.Abs(a.Self+a.OwnBank+a.OtherBanks-a.Final) <= 1e-13) {
				t.Errorf("%s: parts of %+v", method, a)
			}
			if !slices.Contains(back, a.Score) || slices.Contains(a.Header(), "g") != a.neighbourhood {
				t.Errorf("%s: %+v is written as %v", method, a, a.Row())
			}
			alone, _ := baseline.Find(a.ID)
			credited := strings.Contains(strings.Join(r.Reasons(a), " ")+r.Explain(a), "from other banks")
			if a.Local && (credited || a.OtherBanks != 0 || !(math.Abs(a.Final-alone.Final) <= 1e-8)) {
				t.Errorf("%s: %+v, and alone %+v", method, a, alone)
			}
		}
		pagetest.Check(t, r.html())
	}
}

// min_sources can suppress a score of any rank, so the report and Explain mention it when set.
func TestClosedAccountsNameMinSources(t *testing.T) {
	r := exampleResult(t, config.Parameters{AlertShare: 0.1})
	closed := r.Accounts[slices.IndexFunc(r.Accounts, func(a Account) bool { return a.Local && a.Initial < 1 })]
	for minimum, want := range map[string]bool{"0": false, "3": true} {
		r.Run.Parameters["min_sources"] = minimum
		for _, text := range []string{r.Explain(closed), string(r.html())} {
			if strings.Contains(text, "min_sources") != want {
				t.Errorf("min_sources %s: %.500s", minimum, text)
			}
		}
	}
}

// Released scores have low precision, and their rounding error must not be attributed to other
// banks. A reported account must not prevent the released accounts from becoming alerts.
func TestReleasedScores(t *testing.T) {
	p := config.Parameters{AlertShare: 0.5}
	l := read(t, p.Rules(), "a,0.1,\nb,0.1,\nr,1,\n", "a,here,x,there,5,0,\nb,here,x,there,5,0,\nr,here,x,there,5,0,\n")
	m, err := p.Propagate(1)
	if err != nil {
		t.Fatal(err)
	}
	scores := plain.Closed(l, plain.Options{Delta: p.Deltas(), Periods: 1})
	scores[0], scores[1] = l.Rules.Score(l.Accounts[0], 0.1+2e-7), l.Rules.Score(l.Accounts[1], 0.1-2e-7)
	r := Draft(Joint(m, banks, l, l.Unmatched(), scores))
	for _, a := range r.Accounts {
		if a.OtherBanks != 0 || a.Self != a.Final || r.work().entry(r, a).Status != StatusNew {
			t.Errorf("%+v", r.work().entry(r, a))
		}
	}
}
