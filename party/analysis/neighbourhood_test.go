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
	"riskprop/party/plain"
	"riskprop/schema"
)

// example returns bob's result in the built-in example, with its periods added up.
func example(t *testing.T, p config.Parameters) *Result {
	t.Helper()
	names := []string{"alice", "bob", "charlie"}
	var ledgers []*ledger.Ledger
	for _, f := range exampledata.Folders() {
		l, err := ledger.Read(p.Rules(), f.Bank, names, ledger.File{Data: f.Accounts}, ledger.File{Data: f.Transactions})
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
	return Joint(m, names, ledgers[1], bob.Matching, bob.Scores)
}

// TestPartsInRange: with every setting the parts add up, none is negative, and the score and the
// rank alone are those of the baseline.
func TestPartsInRange(t *testing.T) {
	for name, p := range map[string]config.Parameters{
		"noisy flow":    {Noise: 0.5},
		"neighbourhood": {Method: schema.Neighbourhood},
		"hubs":          {Method: schema.Neighbourhood, OpenShare: 0.25, HubLimit: 2},
		"noisy":         {Method: schema.Neighbourhood, Noise: 0.5},
		"a quarter":     {Method: schema.Neighbourhood, OpenShare: 0.25},
	} {
		r := example(t, p)
		baseline, below := Alone(r.ledger, r.Run.Banks, r.Run.Delta), 0
		for _, a := range r.Accounts {
			if min(a.Self, a.OwnBank, a.OtherBanks) < 0 || !(math.Abs(a.Self+a.OwnBank+a.OtherBanks-a.Final) <= 1e-13) {
				t.Errorf("%s: parts of %+v", name, a)
			}
			alone, _ := baseline.Find(a.ID)
			if a.RankAlone != alone.Rank || !(math.Abs(a.Alone()-alone.Final) <= 1e-11) || alone.OtherBanks != 0 {
				t.Errorf("%s: %+v, and alone %+v", name, a, alone)
			}
			if a.Local != (p.OpenShare > 0 && a.RankAlone > 10) || (a.Local && (a.Final != alone.Final || a.OtherBanks != 0)) {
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

// TestNeighbourhoodFile: ranks follow the priority, and g and the basis can be read back.
func TestNeighbourhoodFile(t *testing.T) {
	r := example(t, config.Parameters{Method: schema.Neighbourhood, Noise: 1, OpenShare: 0.5})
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

// star is a result in which a has two own counterparties and three foreign ones, of which x is
// payer and payee, and z is not confirmed. e stays closed, and w is withheld.
func star(t *testing.T, id string) *Result {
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
	return Joint(m, banks, l, matching, scores)
}

// TestCounterparties: both directions count, and the own contributions are g without other banks.
func TestCounterparties(t *testing.T) {
	r := star(t, "a")
	list := r.Counterparties("a", 10)
	if want := (Counterparty{"account", "x", "there", 9, 4, 5, 5. / 16, false, nil}); len(list) != 5 || list[0] != want {
		t.Fatalf("%+v", list)
	}
	if z := list[3]; z.Name != "z" || !z.Unconfirmed || z.Paid != 4 {
		t.Errorf("%+v", z)
	}
	inside := plain.Inside(r.ledger, nil).Run(plain.Options{})[0].Scores[0].G
	if sum := sumCounterparties(r.Counterparties("a", 1)); !(math.Abs(*sum.Contribution-inside) <= 1e-12) || sum.Share != 1 {
		t.Errorf("%+v, and g is %v", sum, inside)
	}
	if a, _ := r.Find("a"); a.ForeignPayers != 1 || a.ForeignSources != 2 {
		t.Errorf("%+v", a)
	}
}

// TestNeighbourhoodReport: the page counts both directions and only what was opened, lists no
// account for the floor of its score, and has nothing of the method flow.
func TestNeighbourhoodReport(t *testing.T) {
	r := star(t, "<b>a")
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

// Accounts that are reported already rank first, and must not push the best others off the page.
func TestReportedAccountsAreNoAlerts(t *testing.T) {
	r := example(t, config.Parameters{Method: schema.Neighbourhood})
	r.Labels.Outcomes, r.Limits = make(map[string]string), Limits{Alerts: 5, MinTurnover: new(0.0)}
	for _, a := range r.Accounts[:12] {
		r.Labels.Outcomes[a.ID] = ledger.Reported
	}
	for i, a := range r.Accounts {
		if e := r.work().entry(r, a); e.Status.Open() != (i >= 12 && i < 17) || (e.Case > 0) != (i < 5 || e.Status.Open()) {
			t.Errorf("rank %d: %+v", i+1, e)
		}
	}
}
