package analysis

import (
	"maps"
	"slices"

	"riskprop/party/internal/behaviour"
	"riskprop/party/ledger"
)

// Behaviours that the report measures, and the model does not.
const (
	withdrawals = "cash"
	quickPeriod = behaviour.Quick + "_period"
)

// figure is a measure of an account's payments, with any rows that a sentence about it cites.
type figure struct {
	value float64
	rows  []ledger.Payment
}

// figures are those of an account, by the name of a behaviour. A missing figure is 0.
type figures map[string]figure

func (f figures) add(name string, value float64, rows ...ledger.Payment) {
	f[name] = figure{f[name].value + value, append(f[name].rows, rows...)}
}

// raise replaces a figure by a larger one.
func (f figures) raise(name string, value float64, rows ...ledger.Payment) {
	if value > f[name].value {
		f[name] = figure{value, rows}
	}
}

// figures measures an own account.
func (b *book) figures(account uint32) figures {
	rows := b.of(account)
	all := make(figures)
	var in, out []ledger.Payment
	for _, row := range rows {
		switch {
		case row.From == row.To:
			all.add(behaviour.OwnFunds, row.Amount, row)
		case row.To == account:
			in = append(in, row)
		case b.flow(row).Withdrawal():
			all.add(withdrawals, row.Amount, row)
		default:
			out = append(out, row)
		}
	}
	payers := b.measure(all, behaviour.In, account, in)
	payees := b.measure(all, behaviour.Out, account, out)
	maps.DeleteFunc(payers, func(payer uint32, _ float64) bool { return payees[payer] == 0 })
	all.add(behaviour.Mutual, float64(len(payers)))
	income := b.In[account].Float()
	all.add(behaviour.In+behaviour.Sum, income)
	all.add(behaviour.Out+behaviour.Sum, b.Out[account].Float())
	if income > 0 {
		all[behaviour.Quick] = b.passedOn(account, rows, b.day, 2)
		all[behaviour.Passed] = b.passedOn(account, rows, b.day, 7)
		if b.periods && !b.timed {
			period := func(row ledger.Payment) float64 { return float64(row.Period) }
			all[quickPeriod] = b.passedOn(account, rows, period, 0)
		}
	}
	return all
}

// measure adds the figures of an account's rows in one direction. It returns the number of payments
// by named counterparty.
func (b *book) measure(all figures, side string, account uint32, rows []ledger.Payment) map[uint32]float64 {
	f, counts := make(figures), make(map[uint32]float64)
	for _, row := range rows {
		other := otherSide(row, account)
		f.add(behaviour.Payments, float64(row.Count))
		if other != b.Nobody() {
			counts[other] += float64(row.Count)
		}
		if row.Count == 1 && other != b.Nobody() && !b.widelyUsed(other) {
			f.raise(behaviour.AmountMax, row.Amount, row)
		}
	}
	for _, count := range counts {
		f.add(behaviour.Counterparties, 1)
		f.raise(behaviour.MostRepeats, count)
		if count == 1 {
			f.add(behaviour.OneOff, 1)
		}
	}
	for name, value := range f {
		all[side+name] = value
	}
	return counts
}

// passedOn returns the share of an account's income that it paid out within a window, given its
// rows in the order of time, and cites the two rows between which most has passed. A payment draws
// on the oldest income that is recent enough, and no income is drawn twice. Of rows with the same
// time, those that come in count as the earlier ones.
func (b *book) passedOn(account uint32, rows []ledger.Payment, when func(ledger.Payment) float64,
	window float64) (share figure) {
	income := slices.DeleteFunc(slices.Clone(rows), func(row ledger.Payment) bool { return row.To != account })
	var used, most float64 // of income[0]; between two rows
	for _, row := range rows {
		for due := row.Amount; row.To != account && due > 0 && len(income) > 0 && byTime(income[0], row) <= 0; {
			drawn := 0.0
			if when(row)-when(income[0]) <= window {
				drawn = min(due, income[0].Amount-used)
			}
			if drawn > most {
				most, share.rows = drawn, []ledger.Payment{income[0], row}
			}
			share.value += drawn
			due -= drawn
			used += drawn
			if due > 0 {
				income, used = income[1:], 0
			}
		}
	}
	share.value /= b.In[account].Float()
	return share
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
			all[k.behaviour] = append(all[k.behaviour], f[k.behaviour].value)
		}
	}
	for _, values := range all {
		slices.Sort(values)
	}
	return all
}
