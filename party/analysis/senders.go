package analysis

import (
	"maps"
	"slices"
	"strings"

	"riskprop/party/human"
	"riskprop/party/internal/prose"
	"riskprop/party/ledger"
)

const (
	namedSenders = 2   // the largest number of payers, or payees, that a fact names instead of counting
	nearlyAll    = 0.9 // the share of a sum from which it also names one of many
)

// sendersFact states the payments that can have brought risk to a from other banks, or from its own.
// It covers all of them, because the largest need not be the risky one. It returns the zero value
// if there are none.
func (x explainer) sendersFact(a Account, foreign bool) fact {
	b, all := x.book(), x.senders(a, foreign)
	if len(all) == 0 {
		return fact{}
	}
	// A widely used account, such as a large employer, would have raised many other accounts too, so
	// its payments come last.
	others, wide := make(endpoints), make(endpoints)
	for e := range all {
		if foreign && b.widelyUsedEndpoint(e) {
			wide[e] = true
		} else {
			others[e] = true
		}
	}
	f := x.sumFact(a, others)
	if isPetty(a, f) {
		f, wide = x.sumFact(a, all), nil
	}
	if len(wide) > 0 {
		f.claim += " (besides " + prose.Roughly(x.dealings(a, wide, "").sum()) + " with " +
			prose.Count(len(wide), "widely used account") + ")"
	}
	f.sentence = "It " + f.claim + b.during(f.rows...) + "."
	return f
}

// sumFact returns the rows and the claim of a's payments with others.
func (x explainer) sumFact(a Account, others endpoints) fact {
	if len(others) == 1 {
		return x.dealings(a, others, x.name(slices.Collect(maps.Keys(others))[0]))
	}
	f := x.dealings(a, others, "")
	f.claim = x.itemize(a, f.rows)
	return f
}

// sum returns the amount of the rows that f cites, in both directions.
func (f fact) sum() (amount float64) {
	for _, row := range f.rows {
		amount += row.Amount
	}
	return amount
}

// isPetty reports whether the payments of f are too small a part of a's turnover to be a reason.
func isPetty(a Account, f fact) bool { return f.sum() <= petty*a.Turnover() }

// senders returns the accounts at other banks, or at a's own, whose scores are part of a's.
func (x explainer) senders(a Account, foreign bool) endpoints {
	all := make(endpoints)
	for t := range x.network.ties(int(a.number)) {
		isForeign := t.other >= len(x.ledger.Accounts)
		counts := a.Local || a.Withheld || !x.network.isUnconfirmed(t.edge) // alone, nothing is confirmed
		if isForeign == foreign && counts {
			all[x.origin(a, t.edge)] = true
		}
	}
	return all
}

// itemize says from whom a received money in rows, and to whom it paid, the larger sum first.
func (x explainer) itemize(a Account, rows []ledger.Payment) string {
	received, paid := make(map[ledger.Endpoint]float64), make(map[ledger.Endpoint]float64)
	balance := 0.0
	for _, row := range rows {
		if row.To == a.number {
			balance += row.Amount
			received[x.book().Endpoints[row.From]] += row.Amount
		} else {
			balance -= row.Amount
			paid[x.book().Endpoints[row.To]] += row.Amount
		}
	}
	var clauses []string
	if len(received) > 0 {
		clauses = append(clauses, "received "+x.amountsWith(" from ", received))
	}
	if len(paid) > 0 {
		clauses = append(clauses, "paid "+x.amountsWith(" to ", paid))
	}
	if balance < 0 {
		slices.Reverse(clauses)
	}
	return strings.Join(clauses, ", and ")
}

// amountsWith lists the amounts of a few accounts, or gives the sum and the number of many.
func (x explainer) amountsWith(preposition string, amounts map[ledger.Endpoint]float64) string {
	accounts := slices.SortedFunc(maps.Keys(amounts), ledger.Endpoint.Compare)
	var items, banks []string
	total := 0.0
	for _, e := range accounts {
		total += amounts[e]
		banks = append(banks, e.Bank)
	}
	few := len(accounts) <= namedSenders
	for _, e := range accounts {
		if few || amounts[e] > nearlyAll*total {
			items = append(items, prose.Roughly(amounts[e])+preposition+x.name(e))
		}
	}
	if few {
		return human.List(items)
	}
	text := prose.Roughly(total) + preposition + accountsAt(banks)
	if items != nil {
		text += " (" + items[0] + ")"
	}
	return text
}
