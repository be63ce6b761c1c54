package cases_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"riskprop/party/analysis/internal/cases"
	"riskprop/party/ledger"
	"riskprop/party/partytest/long"
)

// randomRows returns random payments with a few heavily used accounts and widely varying amounts.
func randomRows(r *rand.Rand) []string {
	pick := func(format string, n int) string { return fmt.Sprintf(format, r.IntN(1+r.IntN(n))) }
	own := func() string { return []string{pick("A%d", 15), pick("b%d", 30)}[r.IntN(2)] }
	rows := []string{"- A0 1 0 cash"}
	for range r.IntN(200) {
		from, to := own(), []string{own(), own(), pick("x%d@member", 10), pick("x%d@outside", 10), "?@outside"}[r.IntN(5)]
		switch r.IntN(10) {
		case 0:
			from, to = "-", from
		case 1, 2, 3, 4:
			from, to = to, from
		}
		rows = append(rows, fmt.Sprintf("%s %s %.2f %d %s", from, to, math.Exp(10*r.Float64()), r.IntN(30), pick("kind%d", 4)))
	}
	return rows
}

func TestProperties(t *testing.T) {
	for seed := range uint64(long.Count(300)) {
		r := rand.New(rand.NewPCG(seed, 0))
		rows := randomRows(r)
		p, alerts := read(t, ",day,kind", rows...)
		r.Shuffle(len(alerts), func(i, j int) { alerts[i], alerts[j] = alerts[j], alerts[i] })
		list, seen, last := cases.Find(p, alerts), make([]int, len(alerts)), -1
		for _, c := range list {
			if !slices.IsSorted(c.Alerts) || c.Alerts[0] <= last {
				t.Errorf("seed %d: %v follows the case of %d", seed, c.Alerts, last)
			}
			last = c.Alerts[0]
			var members []ledger.Endpoint
			in, out := 0.0, 0.0
			for _, i := range c.Alerts {
				seen[i]++
				members = append(members, p.Endpoints[alerts[i]])
				in, out = in+p.In[alerts[i]].Float(), out+p.Out[alerts[i]].Float()
			}
			if !(math.Abs(c.In.Amount+c.Within.Amount-in) <= 1e-6) ||
				!(math.Abs(c.Out.Amount+c.Within.Amount-out) <= 1e-6) {
				t.Errorf("seed %d: %v in, %v within and %v out, but the accounts have %v and %v",
					seed, c.In.Amount, c.Within.Amount, c.Out.Amount, in, out)
			}
			if !connected(c, members) {
				t.Errorf("seed %d: nothing that is listed connects %v", seed, members)
			}
		}
		if slices.ContainsFunc(seen, func(n int) bool { return n != 1 }) {
			t.Errorf("seed %d: the alerts are in %v cases", seed, seen)
		}
		r.Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
		if shuffled, _ := read(t, ",day,kind", rows...); !reflect.DeepEqual(cases.Find(shuffled, alerts), list) {
			t.Errorf("seed %d: the order of the rows matters", seed)
		}
	}
}

// connected reports whether c's flows connect all members, either directly or through
// counterparties that have Joins set.
func connected(c cases.Case, members []ledger.Endpoint) bool {
	listed := slices.Clone(members)
	for _, p := range slices.Concat(c.Payers, c.Payees) {
		if p.Joins {
			listed = append(listed, p.Endpoint)
		}
	}
	reached := map[ledger.Endpoint]bool{members[0]: true}
	for range listed {
		for _, f := range c.Flows {
			if slices.Contains(listed, f.From) && slices.Contains(listed, f.To) && (reached[f.From] || reached[f.To]) {
				reached[f.From], reached[f.To] = true, true
			}
		}
	}
	return !slices.ContainsFunc(members, func(e ledger.Endpoint) bool { return !reached[e] })
}
