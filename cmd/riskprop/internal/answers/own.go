package answers

import (
	"cmp"
	"iter"
	"slices"

	"riskprop/party/ledger"
	"riskprop/party/plain"
)

// nobody is the id of an account that does not exist. It has the score 0 for ever, and stands for
// payers whose scores are not to count. Their amounts do.
const nobody = ""

// alone returns the scores after every iteration where those of all other banks are 0. A bank can
// compute that without the others. What leaves the bank and comes back counts as foreign.
func alone(l *ledger.Ledger, terms Terms) iter.Seq[[]ledger.Score] {
	return follow(l, terms, func(e ledger.Edge) bool { return e.Source.Bank == l.Bank })
}

// itself returns what has stayed of the initial scores in the accounts, after every iteration.
func itself(l *ledger.Ledger, terms Terms) iter.Seq[[]ledger.Score] {
	return follow(l, terms, func(e ledger.Edge) bool { return e.Source == e.Destination })
}

// last returns the final scores.
func last(iterations iter.Seq[[]ledger.Score]) []ledger.Score {
	var final []ledger.Score
	for scores := range iterations {
		final = scores
	}
	return final
}

// follow returns the scores after every iteration, where a payment passes on the payer's score only
// if counts says so. Scores are linear in the initial ones: what does not count here is missing in
// the sum.
func follow(l *ledger.Ledger, terms Terms, counts func(ledger.Edge) bool) iter.Seq[[]ledger.Score] {
	return func(yield func([]ledger.Score) bool) {
		now := *l
		now.Accounts = append([]ledger.Account{{ID: nobody}}, l.Accounts...)
		now.Edges = make([]ledger.Edge, 0, len(l.Edges))
		edges := l.Edges // sorted by period
		for period := range terms.Periods {
			now.Edges = now.Edges[:0]
			for ; len(edges) > 0 && edges[0].Period == period; edges = edges[1:] {
				if e := edges[0]; isIncome(l, e) {
					if !counts(e) {
						e.Source = ledger.Endpoint{Bank: l.Bank, ID: nobody}
					}
					e.Period = 0
					now.Edges = append(now.Edges, e)
				}
			}
			for i := range terms.Delta {
				scores := plain.Propagate([]*ledger.Ledger{&now}, terms.Delta[i:i+1], 1)[0].Scores
				for i, s := range scores {
					now.Accounts[i].Score = s.Final
				}
				scores = scores[1:] // without nobody
				for i, a := range l.Accounts {
					scores[i].Initial = a.Score
				}
				if !yield(scores) {
					return
				}
			}
		}
	}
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
}

// payer is an account that has paid another one.
type payer struct {
	ledger.Endpoint
	amount float64
}

// incomes returns the income of the bank's accounts by id, from those edges for which counts
// returns true.
func incomes(l *ledger.Ledger, counts func(ledger.Edge) bool) map[string]*income {
	all := make(map[string]*income)
	for _, e := range l.Edges {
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
			in.payers = append(in.payers, payer{e.Source, amount})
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
			continue
		}
		sums = append(sums, p)
	}
	slices.SortStableFunc(sums, func(a, b payer) int { return cmp.Compare(b.amount, a.amount) })
	return sums
}
