package analysis

import (
	"cmp"
	"iter"
	"slices"

	"riskprop/party/ledger"
	"riskprop/party/plain"
)

// alone returns the scores after every iteration where those of all other banks are 0. A bank can
// compute that without the others. What leaves the bank and comes back counts as foreign.
func alone(l *ledger.Ledger, terms terms) iter.Seq[[]float64] {
	return follow(l, terms, func(e ledger.Edge) bool { return e.Source.Bank == l.Bank })
}

// itself returns what has stayed of the initial scores in the accounts, after every iteration.
func itself(l *ledger.Ledger, terms terms) iter.Seq[[]float64] {
	return follow(l, terms, func(e ledger.Edge) bool { return e.Source == e.Destination })
}

// last returns the final scores.
func last(iterations iter.Seq[[]float64]) []float64 {
	var final []float64
	for scores := range iterations {
		final = scores
	}
	return final
}

// follow returns the scores after every iteration, where a payment passes on the payer's score only
// if counts says so. Scores are linear in the initial ones: what does not count here is missing in
// the sum.
func follow(l *ledger.Ledger, terms terms, counts func(ledger.Edge) bool) iter.Seq[[]float64] {
	own := &ledger.Ledger{Bank: l.Bank, Rules: l.Rules, Accounts: l.Accounts}
	for _, e := range l.Edges {
		if isIncome(l, e) {
			if !counts(e) {
				e.Source = ledger.Endpoint{} // like income from outside, it has a score of 0
			}
			own.Edges = append(own.Edges, e)
		}
	}
	return plain.Join([]*ledger.Ledger{own}).Steps(terms.Delta, terms.Periods)
}

// isIncome reports whether an edge counts as income of an account of the bank.
func isIncome(l *ledger.Ledger, e ledger.Edge) bool {
	return e.Destination.Bank == l.Bank && !e.LeftOut
}

// income is what an account has received.
type income struct {
	total   float64
	own     float64 // of it, from the account itself
	outside float64 // from banks that do not take part
	payers  []payer // all others, the largest first

	unconfirmed float64 // of what the payers have paid
}

// payer is an account that has paid another one.
type payer struct {
	ledger.Endpoint
	amount      float64
	unconfirmed bool // its bank does not list the payments
}

// incomes returns the income of the bank's accounts by id, from those edges for which counts
// returns true. For unconfirmed, see [Run].
func incomes(l *ledger.Ledger, unconfirmed []int, counts func(ledger.Edge) bool) map[string]*income {
	all := make(map[string]*income)
	for i, e := range l.Edges {
		if !isIncome(l, e) || !counts(e) {
			continue
		}
		in, amount := all[e.Destination.ID], e.Amount.Float()
		if in == nil {
			in = new(income)
			all[e.Destination.ID] = in
		}
		in.total += amount
		switch {
		case e.Source == e.Destination:
			in.own += amount
		case e.FromOutside():
			in.outside += amount
		default:
			_, found := slices.BinarySearch(unconfirmed, i)
			in.payers = append(in.payers, payer{e.Source, amount, found})
			if found {
				in.unconfirmed += amount
			}
		}
	}
	for _, in := range all {
		in.payers = addUp(in.payers)
	}
	return all
}

// addUp adds up what each payer has paid in several periods, and puts the largest first.
func addUp(payers []payer) []payer {
	slices.SortStableFunc(payers, func(a, b payer) int { return a.Compare(b.Endpoint) })
	sums := payers[:0]
	for _, p := range payers {
		if last := len(sums) - 1; last >= 0 && sums[last].Endpoint == p.Endpoint {
			sums[last].amount += p.amount
			sums[last].unconfirmed = sums[last].unconfirmed && p.unconfirmed
			continue
		}
		sums = append(sums, p)
	}
	slices.SortStableFunc(sums, func(a, b payer) int { return cmp.Compare(b.amount, a.amount) })
	return sums
}

// findAccount returns the index of an account in the ledger.
func findAccount(l *ledger.Ledger, id string) (int, bool) {
	return slices.BinarySearchFunc(l.Accounts, id, func(a ledger.Account, id string) int { return cmp.Compare(a.ID, id) })
}
