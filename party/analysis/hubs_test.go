package analysis

import (
	"maps"
	"math"
	"slices"
	"strings"
	"testing"

	"riskprop/crypto/fixed"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/schema"
)

func TestWhichCounterpartiesMakeAHub(t *testing.T) {
	p := config.Parameters{Method: schema.Neighbourhood, MinAmount: fixed.Units(100_000),
		LeaveOut: []string{"wages"}, HubLimit: 1}
	const counted = "b,here,a,here,10,0,\na,here,b,here,10,0,\nx,there,a,here,10,0,\na,here,x,there,10,0,\n" +
		"a,here,x,yonder,10,0,\ny,there,a,here,6,0,\ny,there,a,here,6,0,\n"
	const ignored = "a,here,a,here,50,0,\n,,a,here,50,0,\ns,there,a,here,9,0,\nw,there,a,here,50,0,wages\n" +
		"o,elsewhere,a,here,50,0,\na,here,p,elsewhere,50,0,\n"
	for _, rules := range []ledger.Rules{p.Rules(), p.Rules().Itemized().Compacted()} {
		l := read(t, rules, "a,0,5\nb,0,\n", counted+ignored)
		hubs := l.Hubs()
		if !maps.Equal(hubs.Counterparties, map[int]int{0: 4}) || hubs.Factor(0) != 0.5 || hubs.Factor(1) != 1 {
			t.Errorf("%+v", hubs)
		}
		r := Draft(Alone(l, banks, nil))
		if a, _ := r.Find("a"); r.explainer().hubReason(a) != "" {
			t.Error("a g of 0 was lowered")
		}
		l.Rules.HubLimit = 4
		if hubs := l.Hubs(); len(hubs.Counterparties) > 0 {
			t.Errorf("at the limit: %+v", hubs)
		}
	}
}

func TestHubLimitScalesGAndItsParts(t *testing.T) {
	const limit, all = 3, 1000
	before := exampleResult(t, config.Parameters{Method: schema.Neighbourhood})
	r := exampleResult(t, config.Parameters{Method: schema.Neighbourhood, HubLimit: limit})
	lowered := 0
	for _, a := range r.Accounts {
		was, _ := before.Find(a.ID)
		list := before.Counterparties(a.ID, all)
		factor := math.Sqrt(limit / float64(max(len(list), limit)))
		said := slices.Contains(r.Reasons(a), r.explainer().hubReason(a))
		if !(math.Abs(a.G-factor*was.G) <= 1e-11) || said != (a.Final < was.Final) ||
			(a.Final > a.Alone()+exactness) != (was.Final > was.Alone()+exactness) {
			t.Errorf("with %d counterparties: %+v, and before %+v", len(list), a, was)
		}
		for i, c := range r.Counterparties(a.ID, all) {
			if c.Share != list[i].Share ||
				(c.Contribution != nil && !(math.Abs(*c.Contribution-*list[i].Contribution*factor) <= 1e-12)) {
				t.Errorf("%s: %+v, and before %+v", a.ID, c, list[i])
			}
		}
		if !strings.Contains(r.Explain(a), number(was.G, 4)) {
			t.Errorf("%s: the g without the limit is missing", a.ID)
		}
		if a.Final < was.Final {
			lowered++
		}
	}
	if lowered == 0 || lowered == len(r.Accounts) {
		t.Errorf("%d scores were lowered", lowered)
	}
	got := differences(before.Run.settings(), r.Run.settings())
	if !slices.Equal(got, []Difference{{"hub_limit", "none", "3"}}) || before.Run.inclusionKey() != r.Run.inclusionKey() {
		t.Errorf("the runs differ in %v, or count other payments", got)
	}
	shown := func() bool {
		return slices.ContainsFunc(before.renderer().settings(), func(r row) bool { return r.Name == "Hub limit" })
	}
	if shown() || strings.Contains(string(before.Run.marshal()), "hub_limit") {
		t.Error("a run without a limit mentions one")
	}
	before.history.previous = &Previous{Run: r.Run}
	if !shown() {
		t.Error("the limit of the previous run is not shown")
	}
}
