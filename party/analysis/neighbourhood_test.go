package analysis

import (
	"math"
	"slices"
	"strings"
	"testing"

	"riskprop/exampledata"
	"riskprop/party/config"
	"riskprop/party/internal/page/pagetest"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/party/propagate/plain"
	"riskprop/schema"
)

// exampleResult returns bob's result for the built-in example, with all periods merged into one.
func exampleResult(t *testing.T, p config.Parameters) *Report {
	t.Helper()
	names := []string{"alice", "bob", "charlie"}
	var ledgers []*ledger.Ledger
	for _, f := range exampledata.Folders() {
		l, err := ledgertest.Read(p.Rules(), f.Bank, names, ledger.File{Data: f.Accounts},
			ledger.File{Data: f.Transactions})
		if err != nil {
			t.Fatal(err)
		}
		ledgers = append(ledgers, l.OnePeriod())
	}
	m, err := p.Propagate(1)
	if err != nil {
		t.Fatal(err)
	}
	bob := plain.Join(ledgers).Run(plain.Options{Delta: p.Deltas(), Periods: 1, Noise: p.Noise, Seed: 1,
		OpenShare: p.OpenShare, AlertShare: p.AlertShare})[1]
	return Draft(Joint(m, names, ledgers[1], bob.Matching, bob.Scores))
}

// A score's components are non-negative and sum to the score. Local scores and ranks match a
// separately computed baseline.
func TestScoreComponentsInRange(t *testing.T) {
	for name, p := range map[string]config.Parameters{
		"noisy flow":    {Noise: 0.5},
		"neighbourhood": {Method: schema.Neighbourhood},
		"hubs":          {Method: schema.Neighbourhood, OpenShare: 0.25, HubLimit: 2},
		"noisy":         {Method: schema.Neighbourhood, Noise: 0.5},
		"a quarter":     {Method: schema.Neighbourhood, OpenShare: 0.25},
	} {
		r := exampleResult(t, p)
		baseline, below := Draft(Alone(r.ledger, r.Run.Banks, r.Run.Delta)), 0
		for _, a := range r.Accounts {
			if min(a.Self, a.OwnBank, a.OtherBanks) < 0 || !(math.Abs(a.Self+a.OwnBank+a.OtherBanks-a.Final) <= 1e-13) {
				t.Errorf("%s: parts of %+v", name, a)
			}
			alone, _ := baseline.Find(a.ID)
			if a.RankAlone != alone.Rank || !(math.Abs(a.Alone()-alone.Final) <= 1e-11) || alone.OtherBanks != 0 {
				t.Errorf("%s: %+v, and alone %+v", name, a, alone)
			}
			wantLocal := p.OpenShare > 0 && a.RankAlone > 10
			matchesBaseline := a.Final == alone.Final && a.OtherBanks == 0
			if a.Local != wantLocal || (a.Local && !matchesBaseline) {
				t.Errorf("%s: basis of %+v", name, a)
			}
			if a.Final < a.Alone() {
				below++
			}
		}
		if p.Noise > 0 && below == 0 {
			t.Errorf("%s: noise has lowered no score", name)
		}
	}
}

// Accounts are ranked by priority, and the g and basis columns of the scores file survive a round
// trip.
func TestNeighbourhoodFile(t *testing.T) {
	r := exampleResult(t, config.Parameters{Method: schema.Neighbourhood, Noise: 1, OpenShare: 0.5})
	files := r.Files("")
	want := strings.Replace(strings.Join(Columns(), ","), ",list,", ",list,g,priority,basis,", 1)
	if header, _, _ := strings.Cut(string(content(t, files[0])), "\n"); header != want {
		t.Error(header)
	}
	for _, want := range []string{`"delta": []`, `"method": "neighbourhood"`, `"noise": 1`, `"open_share": 0.5`, `"opened": 20`} {
		if !strings.Contains(string(files[1].Data), want) {
			t.Errorf("run.json lacks %s", want)
		}
	}
	back, err := ledger.ParseScores(ledger.File{Data: content(t, files[0])})
	if err != nil || !slices.ContainsFunc(back, func(s ledger.Score) bool { return s.G < 0 }) {
		t.Fatalf("no negative g: %v", err)
	}
	for i, a := range r.Accounts {
		if !slices.Contains(back, a.Score) || (i > 0 && a.Priority() > r.Accounts[i-1].Priority()+1e-11) {
			t.Errorf("row %d: %+v", i, a)
		}
	}
}

// starResult returns a result in which account id has two counterparties at its own bank and three
// at others. Of the latter, x is both payer and payee, and the payment to z is unconfirmed. The
// joint score of e is not released, and that of w is withheld.
func starResult(t *testing.T, id string) *Report {
	t.Helper()
	p := config.Parameters{Method: schema.Neighbourhood, Noise: 0.05, OpenShare: 0.75}
	l := read(t, p.Rules(), id+",0.25,\nb,1,\ne,0,\nw,0.5,\n", strings.ReplaceAll("b,here,a,here,16,0,\na,here,w,here,1,0,\n"+
		"x,there,a,here,9,0,\na,here,x,there,4,0,\na,here,y,there,16,0,\na,here,z,yonder,4,0,\nq,there,e,here,1,0,\n", "a,", id+","))
	m, err := p.Propagate(1)
	if err != nil {
		t.Fatal(err)
	}
	matching := l.Unmatched()
	matching.Status[slices.IndexFunc(l.Edges, func(e ledger.Edge) bool { return e.Destination.ID == "z" })] = ledger.Unlisted
	_, scores := plain.Select(l, 3)
	for i, a := range l.Accounts {
		switch a.ID {
		case id, "b":
			scores[i] = l.Rules.Score(a, 0.9)
		case "w":
			scores[i] = ledger.Score{ID: a.ID, Initial: a.Score, Withheld: true}
		}
	}
	return Draft(Joint(m, banks, l, matching, scores))
}

// Counterparties includes payments in both directions. The contributions of the bank's own accounts
// sum to the neighbourhood risk g computed without other banks.
func TestCounterparties(t *testing.T) {
	r := starResult(t, "a")
	list := r.Counterparties("a", 10)
	if want := (Counterparty{"account", "x", "there", 9, 4, 5, 5. / 16, false, nil}); len(list) != 5 || list[0] != want {
		t.Fatalf("%+v", list)
	}
	if z := list[3]; z.Name != "z" || !z.Unconfirmed || z.Paid != 4 {
		t.Errorf("%+v", z)
	}
	inside := insideNetwork(r.ledger).Run(plain.Options{})[0].Scores[0].G
	if sum := sumCounterparties(r.Counterparties("a", 1)); !(math.Abs(*sum.Contribution-inside) <= 1e-12) || sum.Share != 1 {
		t.Errorf("%+v, and g is %v", sum, inside)
	}
	if a, _ := r.Find("a"); a.ForeignPayers != 1 || a.ForeignSources != 2 {
		t.Errorf("%+v", a)
	}
}

// The page's counts include both payment directions but only released scores. An account with just
// the minimum score is not an alert, and no terms of the flow method appear.
func TestNeighbourhoodReport(t *testing.T) {
	r := starResult(t, "<b>a")
	pagetest.Check(t, r.html())
	text := pagetest.Read(t, r.html()).Text
	for _, want := range []string{"None 2 One 0 Two 1", "x there 9.00 4.00", "z yonder 4.00 unconfirmed", "σ = 0.05", "75 %", "<b>a"} {
		if !strings.Contains(text, want) {
			t.Errorf("the page lacks %q: %s", want, text)
		}
	}
	for _, wrong := range []string{"δ", "income", "iteration", "retained"} {
		if strings.Contains(text, wrong) {
			t.Errorf("the page has %q: %s", wrong, text)
		}
	}
	if e, _ := r.Find("e"); e.List != Known || r.work().entry(r, e).Case > 0 || r.Run.NotOpened() != 1 || len(r.work().Alerts) != 3 {
		t.Errorf("%+v in %+v", e, r.Run)
	}
}

// Already reported accounts rank highest, but must not use up the limit on open alerts.
func TestReportedAccountsDoNotUseAlertLimit(t *testing.T) {
	r := exampleResult(t, config.Parameters{Method: schema.Neighbourhood})
	r.labels.Outcomes, r.limits = make(map[string]string), Limits{Alerts: 5, MinTurnover: new(0.0)}
	for _, a := range r.Accounts[:12] {
		r.labels.Outcomes[a.ID] = ledger.Reported
	}
	for i, a := range r.Accounts {
		e := r.work().entry(r, a)
		wantOpen := i >= 12 && i < 17
		wantCase := i < 5 || e.Status.Open()
		if e.Status.Open() != wantOpen || (e.Case > 0) != wantCase {
			t.Errorf("rank %d: %+v", i+1, e)
		}
	}
}
