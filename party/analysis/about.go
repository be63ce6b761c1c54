package analysis

import (
	"fmt"
	"slices"

	"riskprop/party/human"
	"riskprop/party/parallel"
)

// row is a name and value in a report table.
type row struct{ Name, Value string }

// rowCounts returns a table of how much input data was included, and how much was excluded for each
// reason.
func (r renderer) rowCounts() []row {
	left := r.Run.LeftOut
	list := []row{
		{"payments and own funds, aggregated by payer, payee and period", fmt.Sprint(r.Run.Data.Payments)},
		{"excluded: rows of a kind that the rules ignore", fmt.Sprint(left.Kinds)},
		{"excluded: rows with payments to non-participating banks", fmt.Sprint(left.ToOutside)},
		{"rows with payments from non-participating banks, which " + outsideTreatment(r.Run.Rules),
			fmt.Sprint(r.ledger.Counts.FromOutside)},
		{"paying accounts without a score, whose payments are excluded",
			fmt.Sprint(left.Unscored)},
	}
	bank, dropped := "the payer's bank", "excluded: payments of a kind that %s ignores"
	if r.Run.Rules.Neighbourhood {
		bank = "the other bank"
		list[0].Name = "payments, aggregated by payer and payee"
	}
	if least := r.Run.Rules.MinAmount; !least.IsZero() {
		list = append(list, row{"excluded: edges below the minimum amount of " + least.String(),
			fmt.Sprint(left.Small)})
		dropped = "excluded: payments that only %s ignores, because of their kind or amount"
	}
	if r.Run.Rules.Reconcile && r.Run.Session != "" {
		return append(list, row{fmt.Sprintf(dropped, bank), fmt.Sprint(len(left.Dropped))},
			row{"payments that " + bank + " does not confirm, which are included with a score of 0",
				fmt.Sprint(len(r.Run.Unconfirmed))})
	}
	if count := len(left.Dropped); count > 0 {
		list = append(list, row{"excluded: payments from other banks that those banks omit, list differently, " +
			"or ignore because of their kind", fmt.Sprint(count)})
	}
	for _, p := range left.Peers {
		list = append(list, row{"excluded: payments with " + p.Bank + " that the two banks list differently",
			fmt.Sprintf("%d only here, %d only there, %d with different amounts",
				p.OnlyHere, p.OnlyThere, p.AmountsDiffer)})
	}
	return list
}

// idle counts, for each period, the accounts to which no risk propagates from other accounts. It
// returns the count as text, or a range such as "3 to 7" if the periods differ.
func (r renderer) idle() string {
	n := r.network
	idle := slices.Repeat([]int{len(r.Accounts)}, r.Run.Periods)
	parallel.For(len(idle), func(period int) {
		first, end := n.Period(period)
		if n.Rules.Neighbourhood && first < end { // the neighbourhood method has a single period
			idle[period] -= len(without(n.degree, func(degree float64) bool { return degree == 0 }))
			return
		}
		last := -1 // last destination counted; a period's edges are sorted by destination
		for i := first; i < end; i++ {
			_, to := n.Numbers(i)
			if _, counts := n.Amount(i); counts && to < len(n.Accounts) && to != last {
				last = to
				idle[period]--
			}
		}
	})
	least, most := len(r.Accounts), 0
	for _, count := range idle {
		least, most = min(least, count), max(most, count)
	}
	if least == most {
		return fmt.Sprint(least)
	}
	return fmt.Sprintf("%d to %d", least, most)
}

// revealed returns a histogram of how many accounts at other banks contribute to each joint score.
// A score with few contributors may reveal information about those accounts.
func (r renderer) revealed() []row {
	var counts [5]int
	for _, a := range r.Accounts {
		if !a.Local {
			counts[min(a.ForeignSources, 4)]++
		}
	}
	var list []row
	for i, name := range []string{"none", "one", "two", "three", "more"} {
		list = append(list, row{name, fmt.Sprint(counts[i])})
	}
	return list
}

// settings returns a table of the run's parameters for the bank's model inventory.
func (r renderer) settings() []row {
	run := r.Run
	rules := "reference"
	if run.Rules.OwnFunds {
		rules = "own funds are income, and an account without income keeps its score"
	}
	list := []row{
		{"Banks", human.List(run.Banks)}, {"Periods", fmt.Sprint(run.Periods)},
		{"δ of each iteration", run.deltas()},
		{"Rules", rules}, {"Payments from outside", outsideTreatment(run.Rules)},
		{"Excluded payment kinds", excludedKinds(run.Rules)}, {"Software", "riskprop " + run.Software},
	}
	// The neighbourhood method has no δ, and ignores own funds and payments from non-member banks.
	if run.Rules.Neighbourhood {
		list[2] = row{"Method", run.Method}
		list[3] = row{"Rules", "risk spreads to payers and payees; own funds are excluded"}
	}
	if !run.Rules.MinAmount.IsZero() {
		list = append(list, row{"Minimum amount of an edge", run.Rules.MinAmount.String()})
	}
	if p := r.history.previous; p != nil && p.Run.Rules.HubLimit != run.Rules.HubLimit {
		list = append(list, row{"Hub limit", run.hubLimit() + "; the previous run had " + p.Run.hubLimit()})
	} else if run.Rules.HubLimit > 0 {
		list = append(list, row{"Hub limit", run.hubLimit()})
	}
	if run.Withheld > 0 || (run.AlertShare > 0 && run.minSources() > 0) {
		list = append(list, row{"Minimum sources at other banks",
			run.Parameters["min_sources"] + ", on edges whose amounts agree"})
	}
	if run.Noise > 0 {
		list = append(list, row{"Noise", fmt.Sprintf("σ = %v", run.Noise)})
	}
	if run.OpenShare > 0 {
		list = append(list, row{"Joint scores released", "the " + run.openShare() + " that rank highest alone"})
	}
	if covers := run.Parameters["covers"]; covers != "" {
		list = append([]row{{"Reporting period", covers}}, list...)
	}
	return list
}
