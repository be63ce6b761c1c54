package analysis

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"riskprop/party/analysis/internal/cases"
	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

const (
	defaultAsk    = 50 // default for [Limits.Ask]
	businessReach = 10 // an account that deals with this many of our accounts may be a business
	// A case shows a lead's rank only if the payments between them reach minorCase ×
	// lead.maxAmount.
	minorCase = 0.25
	// weakLead is the default cut-off for leads, as a fraction of the highest lead.value.
	weakLead = 0.2
)

// lead is an account at another bank that may be worth asking that bank about, because it pays or
// is paid by one of our pending alerts.
type lead struct {
	ledger.Endpoint
	Cases []int // numbers of the cases that suggest an enquiry about this lead

	// weight is the sum of the lead's edge weights; see weigh. risk is the same sum, with each
	// weight multiplied by our account's score.
	weight, risk float64
	reach        int     // number of our accounts that deal with the lead
	maxAmount    float64 // largest total that the lead paid to, or received from, one pending alert
	hasAlertEdge bool    // the lead has an edge with an alert
	// substantiated is true if the lead has several edges with alerts, or one edge that makes up a
	// significant share of the alert's turnover.
	substantiated bool
}

// value rates how promising l is. It grows with the risk of l's counterparties and the weight of
// its edges with them.
func (l *lead) value() float64 { return quantize(l.risk / math.Sqrt(l.weight)) }

// leads returns the accounts at other banks that are worth an enquiry, the most promising first.
func (r *Report) leads(alerts map[string]Entry) []*lead {
	b := r.book()
	candidates := make(map[uint32]*lead)
	for _, a := range alerts {
		account := b.number(a.ID)
		for _, i := range b.rows.Of(account) {
			other := otherSide(b.List[i], account)
			if a.Status.Open() && b.Endpoints[other].ID != "" && b.Endpoints[other].Bank != r.Run.Bank {
				candidates[other] = &lead{Endpoint: b.Endpoints[other]}
			}
		}
	}
	risks, mean := r.risks()
	due := make(map[uint32]bool) // whether each alert is pending, by account number
	for _, a := range alerts {
		due[a.number] = a.Status.Open()
	}
	numbers := slices.Collect(maps.Keys(candidates))
	parallel.Each(len(numbers), 8, func(i int) { candidates[numbers[i]].weigh(b, numbers[i], risks, due) })
	maps.DeleteFunc(candidates, func(_ uint32, l *lead) bool {
		// A lead with many counterparties of ordinary risk is probably a business.
		business := l.reach >= businessReach && l.risk <= notableRatio*mean*l.weight
		return business || !l.substantiated
	})
	list := slices.SortedFunc(maps.Values(candidates), func(a, b *lead) int {
		return cmp.Or(cmp.Compare(b.value(), a.value()), a.Compare(b.Endpoint))
	})
	if r.limits.Ask == 0 {
		list = slices.DeleteFunc(list, func(l *lead) bool { return l.value() < weakLead*list[0].value() })
	}
	return list[:min(len(list), cmp.Or(r.limits.Ask, defaultAsk))]
}

// risks returns our accounts' scores, indexed by account number, and their mean over accounts with
// payments. Cleared and inactive accounts score 0.
func (r *Report) risks() (scores []float64, mean float64) {
	b, active := r.book(), 0.0
	scores = make([]float64, len(b.accounts))
	for account, a := range b.accounts {
		if a == nil || !b.active(uint32(account)) {
			continue
		}
		if r.labels.Outcomes[a.ID] != ledger.Cleared {
			scores[account] = a.effectiveScore()
		}
		mean += scores[account]
		active++
	}
	return scores, mean / active
}

// weigh computes l's statistics from its payments with our accounts; number is l's account number
// in b. An edge's weight is the cube root of its mean payment amount. This keeps one large sum or a
// standing order from outweighing payments with several risky customers.
func (l *lead) weigh(b *book, number uint32, risks []float64, due map[uint32]bool) {
	type sum struct{ amount, count float64 }
	edges := make(map[uint32][2]sum) // for each of our accounts: totals received and paid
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
				l.maxAmount = max(l.maxAmount, s.amount)
			}
			if isAlert {
				l.substantiated = l.hasAlertEdge || s.amount >= significant*b.accounts[account].Turnover() ||
					l.substantiated
				l.hasAlertEdge = true
			}
		}
	}
}

// mainParties returns the largest payer and payee of c at other banks, or zero values if there are
// none. It ignores cleared alerts, small amounts, widely used accounts, and businesses that have
// similar payments with many customers.
func (r *Report) mainParties(c *Case, contacts []Contact) (payer, payee ledger.Endpoint) {
	b := r.book()
	received, paid := make(map[ledger.Endpoint]float64), make(map[ledger.Endpoint]float64)
	least := math.Inf(1)
	for _, id := range without(c.ids, r.cleared) {
		account := b.number(id)
		var in, out float64
		for _, row := range b.rowsOf(account) {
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
	counts := func(p cases.Party) bool { return p.Bank != r.Run.Bank && !(p.Routine && p.Others >= businessReach) }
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
