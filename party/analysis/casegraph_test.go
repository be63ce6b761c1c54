package analysis

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"riskprop/party/analysis/internal/htmlreport"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
)

// Thirty reported customers with tiny payments must not push the largest flows or the accounts to
// ask about out of the graph.
func TestGraphOfAHub(t *testing.T) {
	accounts, payments := "hub,1,\n", "hub,here,exit,yonder,20000,1,\n"
	outcomes := make(map[string]string)
	for i := range 30 {
		accounts += fmt.Sprintf("reported%d,0,\n", i)
		outcomes[fmt.Sprint("reported", i)] = ledger.Reported
		payments += fmt.Sprintf("reported%d,here,hub,here,%d,0,\n", i, 40-i)
		payments += fmt.Sprintf("payer%d,there,hub,here,%d,0,\n", i, 5000-10*i)
	}
	r := Draft(Alone(read(t, ledgertest.Rules().Itemized(), accounts, payments), banks, []float64{0.1}))
	r.labels.Outcomes = outcomes
	c := r.renderer().views(1)[0]
	g := r.renderer().graph(c)
	for _, name := range []string{"hub", "exit", "payer0", "payer6", "reported0", "reported6", "other payers"} {
		if !slices.ContainsFunc(g.Nodes, func(n *htmlreport.Node) bool { return n.Name == name }) {
			t.Errorf("%s is not drawn", name)
		}
	}
	if len(g.Nodes) != drawnContacts+2 || len(g.Labels) != 2*len(g.Arrows) || g.Labels[1].Text != "period 0" {
		t.Errorf("%d boxes, %d arrows, labels %v", len(g.Nodes), len(g.Arrows), g.Labels)
	}
	if len(c.Reported) != 30 || c.Reported[0] != "reported0" || c.ReportedSum != 765 {
		t.Errorf("Why has the reported customers %v, with %v", c.Reported, c.ReportedSum)
	}
}

func TestGraphsShowAccountsToAskAbout(t *testing.T) {
	r, asked := randomResult(t, bothMethods[1], 400), 0
	r.limits.Alerts = 10
	for _, c := range r.renderer().views(1) {
		nodes := r.renderer().graph(c).Nodes
		for _, inquiry := range c.Ask {
			for _, id := range htmlreport.First(inquiry.Accounts) {
				asked++
				isBox := func(n *htmlreport.Node) bool { return n.Name == id && n.Class == "foreign asked" }
				if !slices.ContainsFunc(nodes, isBox) {
					t.Errorf("case %d does not draw %s at %s", c.Number, id, inquiry.Bank)
				}
			}
		}
	}
	if asked < 20 {
		t.Errorf("only %d accounts are asked about", asked)
	}
}

// The payment that joins a small alert to a large one is drawn, however minor it is.
func TestGraphIsConnected(t *testing.T) {
	l := read(t, ledgertest.Rules().Itemized(), "large,1,\nsmall,1,\n",
		"large,here,exit,there,90000,0,\nsmall,here,exit,there,100,0,\n")
	r := Draft(Alone(l, banks, []float64{0.5}))
	if g := r.renderer().graph(r.renderer().views(1)[0]); len(g.Nodes) != 3 || len(g.Arrows) != 2 {
		t.Errorf("%d boxes and %d arrows", len(g.Nodes), len(g.Arrows))
	}
}

// Even when a dense graph omits arrows, each alert keeps its outgoing arrow.
func TestDenseGraphShowsWhereTheMoneyWent(t *testing.T) {
	const mules = 18
	var accounts, payments string
	for i := range mules {
		accounts += fmt.Sprintf("mule%d,1,\n", i)
		payments += fmt.Sprintf("mule%d,here,boss,there,4900,0,\n", i)
		for payer := range 3 {
			payments += fmt.Sprintf("payer%d,there,mule%d,here,5000,0,\n", payer, i)
		}
	}
	r := Draft(Alone(read(t, ledgertest.Rules().Itemized(), accounts, payments), banks, []float64{0.5}))
	r.limits.Alerts = mules
	g, toBoss := r.renderer().graph(r.renderer().views(1)[0]), 0
	for _, a := range g.Arrows {
		if strings.HasPrefix(a.Title, "4,900") {
			toBoss++
		}
	}
	if toBoss != mules || g.Omitted == 0 || g.Omitted != 5000*float64(4*mules-len(g.Arrows)) {
		t.Errorf("%d of %d arrows lead to the boss, and %v is omitted", toBoss, len(g.Arrows), g.Omitted)
	}
}

// Every arrow of a graph that spans years shows its year, also where the columns are close.
func TestGraphShowsYears(t *testing.T) {
	const payments = `id_source,bank_source,id_destination,bank_destination,amount,date
x,there,a,here,866107484,2024-11-18
x,there,a,here,1,2024-11-29
a,here,b,here,866107484,2024-12-30
a,here,b,here,1,YEAR-01-02
b,here,c,here,866107484,YEAR-03-08
c,here,y,there,866107484,YEAR-03-09
`
	for year, want := range map[string]int{"2024": 0, "2025": 4} {
		l, err := ledgertest.Read(ledgertest.Rules().Itemized(), "here", banks,
			ledger.File{Data: []byte("id,risk_score\na,0.5\nb,0.5\nc,0.5\n")},
			ledger.File{Data: []byte(strings.ReplaceAll(payments, "YEAR", year))})
		if err != nil {
			t.Fatal(err)
		}
		r := Draft(Alone(l, banks, []float64{0.1}))
		g, years := r.renderer().graph(r.renderer().views(1)[0]), 0
		for _, label := range g.Labels {
			if label.Time && strings.Contains(label.Text, "202") {
				years++
			}
		}
		if len(g.Labels) != 8 || years != want {
			t.Errorf("%s: %d labels have a year, want %d: %v", year, years, want, g.Labels)
		}
	}
}

// A case with more alerts than boxes still shows the suspect that its leads deal with.
func TestLargeGraphShowsAccountStartingAtOne(t *testing.T) {
	accounts, payments := "suspect,1,\n", ""
	for i := range 2 * drawnAlerts {
		accounts += fmt.Sprintf("lead%02d,0,\n", i)
		payments += fmt.Sprintf("suspect,here,lead%02d,here,5000,0,\n", i)
	}
	r := Draft(Alone(read(t, ledgertest.Rules().Itemized(), accounts, payments), banks, []float64{0.5}))
	r.limits.Alerts = 3 * drawnAlerts
	var names []string
	for _, n := range r.renderer().graph(r.renderer().views(1)[0]).Nodes {
		names = append(names, n.Name)
	}
	if got := strings.Join(names[drawnAlerts-2:], ", "); got != "lead18, suspect, 21 more alerts" {
		t.Errorf("the last boxes are %s", got)
	}
}
