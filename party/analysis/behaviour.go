package analysis

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"riskprop/party/ledger"
)

// figures measure an account's payments, by the name of a behaviour. A missing figure is 0.
type figures map[string]float64

// figures measures an own account.
func (b *book) figures(account uint32) figures {
	rows := b.of(account)
	all := make(figures)
	var in, out []ledger.Payment
	for _, row := range rows {
		switch {
		case row.From == row.To:
			all["own_funds"] += row.Amount
		case row.To == account:
			in = append(in, row)
		case b.flow(row).Withdrawal():
			all["cash"] += row.Amount
		default:
			out = append(out, row)
		}
	}
	payers, payees := b.measure(all, "in_", account, in), b.measure(all, "out_", account, out)
	maps.DeleteFunc(payers, func(payer uint32, _ float64) bool { return payees[payer] == 0 })
	all["mutual"] = float64(len(payers))
	all["in_sum"], all["out_sum"] = b.In[account].Float(), b.Out[account].Float()
	if income := all["in_sum"]; income > 0 {
		all["imbalance"] = all["out_sum"] / income
		all["quick"] = passedOn(account, rows, b.day, 2) / income
		all["passed"] = passedOn(account, rows, b.day, 7) / income
		if b.periods && !b.timed {
			period := func(row ledger.Payment) float64 { return float64(row.Period) }
			all["quick_period"] = passedOn(account, rows, period, 0) / income
		}
	}
	return all
}

// measure adds the figures of an account's rows in one direction, which are in the order of time.
// It returns the number of payments by named counterparty.
func (b *book) measure(all figures, side string, account uint32, rows []ledger.Payment) map[uint32]float64 {
	f, counts := make(figures), make(map[uint32]float64)
	for _, row := range rows {
		other, count := otherSide(row, account), float64(row.Count)
		f["payments"] += count
		if other != b.Nobody() {
			counts[other] += count
		}
		if other == b.Nobody() || b.reach[other] >= max(100, int32(b.Nobody()/10)) { // as in package learn
			f["mass_payments"] += count
			f["mass_sum"] += row.Amount
			continue
		}
		if b.reach[other] == 1 {
			f["reach"] += row.Amount
		}
		if count == 1 {
			f["amount_max"] = max(f["amount_max"], row.Amount)
			f["amount_min"] = min(cmp.Or(f["amount_min"], row.Amount), row.Amount)
		}
	}
	for _, count := range counts {
		f["counterparties"]++
		f["most_repeats"] = max(f["most_repeats"], count)
		if count == 1 {
			f["one_off"]++
		}
	}
	if len(rows) > 1 && !math.IsNaN(b.day(rows[0])) { // undated rows come first
		f["time"] = b.day(rows[len(rows)-1]) - b.day(rows[0]) + 1
	}
	for name, value := range f {
		all[side+name] = value
	}
	return counts
}

// passedOn returns how much of an account's income it paid out within a window, given its rows in
// the order of time. A payment draws on the oldest income that is recent enough, and no income is
// drawn twice. Of rows with the same time, those that come in count as the earlier ones.
func passedOn(account uint32, rows []ledger.Payment, when func(ledger.Payment) float64, window float64) (sum float64) {
	income := slices.DeleteFunc(slices.Clone(rows), func(row ledger.Payment) bool { return row.To != account })
	for _, row := range rows {
		for row.To != account && row.Amount > 0 && len(income) > 0 && byTime(income[0], row) <= 0 {
			drawn := 0.0
			if when(row)-when(income[0]) <= window {
				drawn = min(row.Amount, income[0].Amount)
			}
			sum += drawn
			row.Amount -= drawn
			income[0].Amount -= drawn
			if row.Amount > 0 {
				income = income[1:]
			}
		}
	}
	return sum
}

// sampled is about the largest number of accounts from which typical figures are taken.
const sampled = 10_000

// distributions returns the figures of accounts with payments, by behaviour and ascending.
func (b *book) distributions() map[string][]float64 {
	all := make(map[string][]float64)
	for account := 0; account < len(b.rows); account += 1 + len(b.rows)/sampled {
		if b.rows[account] == nil {
			continue
		}
		f := b.figures(uint32(account))
		for _, k := range factKinds {
			if f[k.behaviour] > 0 || k.level != low { // without payments there is no smallest one
				all[k.behaviour] = append(all[k.behaviour], f[k.behaviour])
			}
		}
	}
	for _, values := range all {
		slices.Sort(values)
	}
	return all
}
