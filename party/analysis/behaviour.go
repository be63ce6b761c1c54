package analysis

import (
	"cmp"
	"slices"

	"riskprop/party/internal/behaviour"
	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// Behaviours that the report measures but the model does not use.
const (
	withdrawals = "cash"
	quickPeriod = behaviour.Quick + "_period"
)

// figure is a statistic of an account's payments, with any rows that the report cites as evidence.
type figure struct {
	value float64
	rows  []ledger.Payment
}

// figures holds an account's statistics, keyed by behaviour name. A missing entry means 0.
type figures map[string]figure

func (f figures) add(name string, value float64, rows ...ledger.Payment) {
	f[name] = figure{f[name].value + value, append(f[name].rows, rows...)}
}

// figures computes the statistics of one of our accounts. It reuses the given map for the result,
// clearing it first.
func (b *book) figures(account uint32, all figures) figures {
	clear(all)
	rows := b.inOrder(b.rows.Of(account))
	in, out := make([]leg, 0, 64), make([]leg, 0, 64)
	for i, row := range rows {
		switch {
		case row.From == row.To:
			all.add(behaviour.OwnFunds, row.Amount, row)
		case row.To == account:
			in = append(in, leg{row.From, uint32(i)})
		case row.To == b.Nobody() && b.flow(row).Withdrawal():
			all.add(withdrawals, row.Amount, row)
		default:
			out = append(out, leg{row.To, uint32(i)})
		}
	}
	payers := b.measure(all, behaviour.In, rows, in)
	payees := b.measure(all, behaviour.Out, rows, out)
	for _, payer := range payers {
		if _, found := slices.BinarySearchFunc(payees, payer, byOther); found {
			all.add(behaviour.Mutual, 1)
		}
	}
	income := b.In[account].Float()
	all.add(behaviour.In+behaviour.Sum, income)
	all.add(behaviour.Out+behaviour.Sum, b.Out[account].Float())
	if income > 0 {
		times := make([]float64, 0, 64)
		for _, row := range rows {
			times = append(times, b.day(row))
		}
		all[behaviour.Quick] = b.passedOn(account, rows, times, 2)
		all[behaviour.Passed] = b.passedOn(account, rows, times, 7)
		if b.periods && !b.timed {
			for i, row := range rows {
				times[i] = float64(row.Period)
			}
			all[quickPeriod] = b.passedOn(account, rows, times, 0)
		}
	}
	return all
}

// leg holds a payment's counterparty and row index.
type leg struct{ other, row uint32 }

func byOther(a, b leg) int { return cmp.Compare(a.other, b.other) }

// measure computes the statistics of an account's incoming or outgoing payments, depending on side,
// and stores them in the given map. The legs argument lists those payments. measure compacts it in
// place and returns one entry per identified counterparty, sorted by account number.
func (b *book) measure(all figures, side string, rows []ledger.Payment, legs []leg) []leg {
	var largest figure
	var payments, repeats, mostRepeats, oneOff float64
	for _, l := range legs {
		row := rows[l.row]
		payments += float64(row.Count)
		if row.Amount > largest.value && row.Count == 1 && l.other != b.Nobody() && !b.widelyUsed(l.other) {
			largest = figure{row.Amount, rows[l.row : l.row+1]}
		}
	}
	legs = slices.DeleteFunc(legs, func(l leg) bool { return l.other == b.Nobody() })
	slices.SortFunc(legs, byOther)
	named := legs[:0]
	for i, l := range legs {
		repeats += float64(rows[l.row].Count)
		if i+1 < len(legs) && legs[i+1].other == l.other {
			continue
		}
		named = append(named, l)
		mostRepeats = max(mostRepeats, repeats)
		if repeats == 1 {
			oneOff++
		}
		repeats = 0
	}
	all[side+behaviour.AmountMax] = largest
	all[side+behaviour.Payments] = figure{value: payments}
	all[side+behaviour.Counterparties] = figure{value: float64(len(named))}
	all[side+behaviour.MostRepeats] = figure{value: mostRepeats}
	all[side+behaviour.OneOff] = figure{value: oneOff}
	return named
}

// passedOn returns the fraction of account's income that was paid out again within the given time
// window. times holds each row's time. As evidence, the result includes the incoming and outgoing
// rows between which the most money passed.
//
// rows must be sorted by time. Each outgoing payment consumes the oldest unspent income that is
// recent enough. If times are equal, incoming rows are treated as earlier.
func (b *book) passedOn(account uint32, rows []ledger.Payment, times []float64, window float64) (share figure) {
	nextIncome := func(i int) int {
		for i < len(rows) && rows[i].To != account {
			i++
		}
		return i
	}
	in := nextIncome(0)
	var used, most float64 // amount spent from rows[in]; largest amount passed between two rows
	for out := range rows {
		if rows[out].To == account {
			continue
		}
		for due := rows[out].Amount; due > 0 && in < len(rows) && (in < out || byTime(rows[in], rows[out]) == 0); {
			drawn := 0.0
			if times[out]-times[in] <= window {
				drawn = min(due, rows[in].Amount-used)
			}
			if drawn > most {
				most, share.rows = drawn, append(share.rows[:0], rows[in], rows[out])
			}
			share.value += drawn
			due -= drawn
			used += drawn
			if due > 0 {
				in, used = nextIncome(in+1), 0
			}
		}
	}
	share.value /= b.In[account].Float()
	return share
}

// maxSample is the maximum number of accounts sampled by book.distributions.
const maxSample = 10_000

// distributions returns the sorted values of each behaviour over a sample of the accounts that have
// payments.
func (b *book) distributions() map[string][]float64 {
	var sample []uint32
	for account := uint32(0); account < b.Nobody(); account += 1 + b.Nobody()/maxSample {
		if b.active(account) {
			sample = append(sample, account)
		}
	}
	if sample == nil {
		return nil
	}
	all := make(map[string][]float64)
	for _, k := range factKinds {
		all[k.behaviour] = make([]float64, len(sample))
	}
	parallel.Ranges(len(sample), 64, func(from, to int) {
		f := make(figures)
		for i := from; i < to; i++ {
			for name, figure := range b.figures(sample[i], f) {
				all[name][i] = figure.value
			}
		}
	})
	parallel.For(len(factKinds), func(i int) { slices.Sort(all[factKinds[i].behaviour]) })
	return all
}
