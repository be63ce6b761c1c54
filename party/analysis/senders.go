package analysis

import (
	"maps"
	"slices"
	"strings"

	"riskprop/party/human"
	"riskprop/party/ledger"
)

const (
	namedSenders = 2   // maximum number of payers or payees to name; larger groups get a count
	nearlyAll    = 0.9 // share of a group's total above which an account is named regardless of namedSenders
)

// sendersFact describes a's payments with the accounts that may have passed risk to it. These
// accounts are at other banks if foreign is true, and at this bank otherwise. All of them are
// covered, because the largest payment need not be the risky one. If there are none, the result is
// the zero fact.
func (x explainer) sendersFact(a Account, foreign bool) fact {
	b, all := x.book(), x.senders(a, foreign)
	if len(all) == 0 {
		return fact{}
	}
	// A widely used account, such as a large employer, is an unlikely source of the risk, because
	// it would have raised many other scores too. Mention its payments last.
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
		f.claim += " (besides " + human.Roughly(x.dealings(a, wide, "").sum()) + " with " +
			human.LargeCount(len(wide), "widely used account") + ")"
	}
	f.sentence = "It " + f.claim + b.during(f.rows...) + "."
	return f
}

// sumFact returns a fact that summarizes a's payments with the accounts in others.
func (x explainer) sumFact(a Account, others endpoints) fact {
	if len(others) == 1 {
		return x.dealings(a, others, x.name(slices.Collect(maps.Keys(others))[0]))
	}
	f := x.dealings(a, others, "")
	f.claim = x.itemize(a, f.rows)
	return f
}

// sum returns the total of f's payments, incoming and outgoing.
func (f fact) sum() (amount float64) {
	for _, row := range f.rows {
		amount += row.Amount
	}
	return amount
}

// isPetty reports whether the payments in f are too small, relative to a's turnover, to explain an
// alert.
func isPetty(a Account, f fact) bool { return f.sum() <= petty*a.Turnover() }

// senders returns the accounts that contribute to a's score: at other banks if foreign is set,
// otherwise at this bank.
func (x explainer) senders(a Account, foreign bool) endpoints {
	all := make(endpoints)
	for t := range x.network.ties(int(a.number)) {
		isForeign := t.other >= len(x.ledger.Accounts)
		// Unconfirmed edges add nothing to a joint score. They are kept if a has no joint score.
		included := a.Local || a.Withheld || !x.network.isUnconfirmed(t.edge)
		if isForeign == foreign && included {
			all[x.origin(a, t.edge)] = true
		}
	}
	return all
}

// itemize describes the amounts that the account received and paid in rows, larger total first.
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

// amountsWith lists the amount for each account or, if there are many, their total and count.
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
			items = append(items, human.Roughly(amounts[e])+preposition+x.name(e))
		}
	}
	if few {
		return human.List(items)
	}
	text := human.Roughly(total) + preposition + accountsAt(banks)
	if items != nil {
		text += " (" + items[0] + ")"
	}
	return text
}
