package analysis

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"riskprop/party/cases"
	"riskprop/party/ledger"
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
		for _, i := range b.rows[account] {
			other := otherSide(b.List[i], account)
			if a.due() && b.Endpoints[other].ID != "" && b.Endpoints[other].Bank != r.Run.Bank {
				candidates[other] = &lead{Endpoint: b.Endpoints[other]}
			}
		}
	}
	mean := r.weigh(candidates, alerts)
	maps.DeleteFunc(candidates, func(number uint32, l *lead) bool {
		business := b.reach[number] >= crowd && l.risk <= differs*mean*l.weight // its value is from its size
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

// weigh fills in the weight and the risk of the leads, and returns the mean score of the accounts
// with payments. An edge weighs the cube root of its mean payment, so that neither one large sum
// nor a standing order outweighs several risky customers. A cleared account has no risk.
func (r *Result) weigh(leads map[uint32]*lead, alerts map[string]Entry) (mean float64) {
	type edge struct {
		*lead
		paid bool
	}
	type sum struct{ amount, count float64 }
	b := r.book()
	edges, active := make(map[edge]sum), 0.0
	for account, a := range b.accounts {
		if a == nil || b.rows[account] == nil {
			continue
		}
		score := a.working()
		if r.Labels.Outcomes[a.ID] == ledger.Cleared {
			score = 0
		}
		mean += score
		active++
		for _, i := range b.rows[account] {
			row := b.List[i]
			if e := (edge{leads[otherSide(row, uint32(account))], row.From == uint32(account)}); e.lead != nil {
				edges[e] = sum{edges[e].amount + row.Amount, edges[e].count + float64(row.Count)}
			}
		}
		for e, s := range edges {
			weight := math.Cbrt(s.amount / s.count)
			e.weight += weight
			e.risk += weight * score
			if alerts[a.ID].due() {
				e.most = max(e.most, s.amount)
			}
			if alerts[a.ID].Case > 0 {
				e.founded = e.tied || s.amount >= significant*a.Turnover() || e.founded
				e.tied = true
			}
		}
		clear(edges)
	}
	return mean / active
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
