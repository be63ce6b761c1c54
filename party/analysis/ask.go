package analysis

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"riskprop/party/cases"
	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

const (
	defaultAsk = 50   // of [Limits.Ask]
	crowd      = 10   // own accounts from which a lead may be a business
	minorCase  = 0.25 // the share of a lead's largest edge from which a case asks about it
	weakLead   = 0.2  // the share of the first lead's value at which the list ends
)

// lead is an account at another bank that deals with an open alert.
type lead struct {
	ledger.Endpoint
	Cases []int // those that ask about it

	weight, risk float64 // over all own accounts that deal with it: Σ weight, and Σ weight · score
	reach        int     // the number of these accounts
	most         float64 // the largest amount of an edge with an open alert
	tied         bool    // it has an edge with an alert
	founded      bool    // it has a second one, or one with a significant share of the alert's turnover
}

// value grows with the risk of a lead's counterparties, and with the evidence for that risk.
func (l *lead) value() float64 { return coarse(l.risk / math.Sqrt(l.weight)) }

// leads returns the accounts to ask other banks about, the most promising first.
func (r *Result) leads(alerts map[string]Entry) []*lead {
	b := r.book()
	candidates := make(map[uint32]*lead)
	for _, a := range alerts {
		account := b.number(a.ID)
		for _, i := range b.rows.Of(account) {
			other := otherSide(b.List[i], account)
			if a.due() && b.Endpoints[other].ID != "" && b.Endpoints[other].Bank != r.Run.Bank {
				candidates[other] = &lead{Endpoint: b.Endpoints[other]}
			}
		}
	}
	risks, mean := r.risks()
	due := make(map[uint32]bool) // by alert
	for _, a := range alerts {
		due[a.number] = a.due()
	}
	numbers := slices.Collect(maps.Keys(candidates))
	parallel.Each(len(numbers), 8, func(i int) { candidates[numbers[i]].weigh(b, numbers[i], risks, due) })
	maps.DeleteFunc(candidates, func(_ uint32, l *lead) bool {
		business := l.reach >= crowd && l.risk <= differs*mean*l.weight // its value is from its size
		return business || !l.founded
	})
	list := slices.SortedFunc(maps.Values(candidates), func(a, b *lead) int {
		return cmp.Or(cmp.Compare(b.value(), a.value()), a.Compare(b.Endpoint))
	})
	if r.Limits.Ask == 0 {
		list = slices.DeleteFunc(list, func(l *lead) bool { return l.value() < weakLead*list[0].value() })
	}
	return list[:min(len(list), cmp.Or(r.Limits.Ask, defaultAsk))]
}

// risks returns the scores of the own accounts with payments, and their mean. A cleared account has
// no risk.
func (r *Result) risks() (scores []float64, mean float64) {
	b, active := r.book(), 0.0
	scores = make([]float64, len(b.accounts))
	for account, a := range b.accounts {
		if a == nil || !b.active(uint32(account)) {
			continue
		}
		if r.Labels.Outcomes[a.ID] != ledger.Cleared {
			scores[account] = a.working()
		}
		mean += scores[account]
		active++
	}
	return scores, mean / active
}

// weigh fills in the weight and the risk of the lead with a number. An edge weighs the cube root of
// its mean payment, so that neither one large sum nor a standing order outweighs several risky
// customers.
func (l *lead) weigh(b *book, number uint32, risks []float64, due map[uint32]bool) {
	type sum struct{ amount, count float64 }
	edges := make(map[uint32][2]sum) // by own account: to it, and from it
	for _, i := range b.rows.Of(number) {
		row := b.List[i]
		for direction, account := range [2]uint32{row.To, row.From} {
			if account < b.Nobody() {
				sums := edges[account]
				sums[direction].amount += row.Amount
				sums[direction].count += float64(row.Count)
				edges[account] = sums
			}
		}
	}
	l.reach = len(edges)
	for _, account := range slices.Sorted(maps.Keys(edges)) {
		isDue, isAlert := due[account]
		for _, s := range edges[account] {
			if s.count == 0 || b.accounts[account] == nil {
				continue
			}
			weight := math.Cbrt(s.amount / s.count)
			l.weight += weight
			l.risk += weight * risks[account]
			if isDue {
				l.most = max(l.most, s.amount)
			}
			if isAlert {
				l.founded = l.tied || s.amount >= significant*b.accounts[account].Turnover() || l.founded
				l.tied = true
			}
		}
	}
}

// mainParties returns the largest payer and payee of a case at other banks, or zero values. Cleared
// alerts, petty sums, and businesses that treat many customers alike are no reason to ask.
func (r *Result) mainParties(c *Case, contacts []Contact) (payer, payee ledger.Endpoint) {
	b := r.book()
	received, paid := make(map[ledger.Endpoint]float64), make(map[ledger.Endpoint]float64)
	least := math.Inf(1)
	for _, id := range without(c.ids, r.cleared) {
		account := b.number(id)
		var in, out float64
		for _, row := range b.of(account) {
			switch other := otherSide(row, account); {
			case b.widelyUsed(other):
			case row.To == account:
				received[b.Endpoints[other]] += row.Amount
				in += row.Amount
			default:
				paid[b.Endpoints[other]] += row.Amount
				out += row.Amount
			}
		}
		least = min(least, significant*max(in, out))
	}
	mostIn, mostOut := least, least
	counts := func(p cases.Party) bool { return p.Bank != r.Run.Bank && !(p.Routine && p.Others >= crowd) }
	for _, p := range contacts {
		if counts(p.Payer) && received[p.Endpoint] > mostIn {
			payer, mostIn = p.Endpoint, received[p.Endpoint]
		}
		if counts(p.Payee) && paid[p.Endpoint] > mostOut {
			payee, mostOut = p.Endpoint, paid[p.Endpoint]
		}
	}
	return payer, payee
}
