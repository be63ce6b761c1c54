package cases

import "riskprop/party/ledger"

// role is what a counterparty is to an account of the bank.
type role int

const (
	pays role = iota
	isPaid
)

// sides returns the side of a payment that has the role, and the other one.
func (r role) sides(from, to uint32) (counterparty, account uint32) {
	if r == pays {
		return from, to
	}
	return to, from
}

// network has the alerts and all accounts next to them, as numbers of [ledger.Payments].
type network struct {
	endpoints []ledger.Endpoint
	nobody    uint32
	places    []int32   // by account: 1 + its index among the alerts, or 0
	turnover  []float64 // by alert
	flows     []Flow    // from and to the alerts

	// By role and counterparty of an alert: how many alerts it has that role for, and how many other
	// accounts of the bank.
	alerts, others [2]map[uint32]int
	joiners        map[uint32]bool // the counterparties that alerts share; group fills it
}

func newNetwork(p *ledger.Payments, alerts []int) *network {
	n := &network{endpoints: p.Endpoints, nobody: p.Nobody(), places: make([]int32, len(p.Endpoints)), joiners: make(map[uint32]bool)}
	for i, account := range alerts {
		n.places[account] = int32(i + 1)
		n.turnover = append(n.turnover, Turnover(p, account))
	}
	n.flows = flows(p, func(account uint32) bool { return n.places[account] > 0 })
	for _, r := range []role{pays, isPaid} {
		n.alerts[r], n.others[r] = make(map[uint32]int), make(map[uint32]int)
		for _, f := range n.flows {
			if other, account := r.sides(f.from, f.to); other != account && n.alert(account) >= 0 {
				n.alerts[r][other]++
			}
		}
		seen := make(map[[2]uint32]bool)
		for _, row := range p.List {
			other, account := r.sides(row.From, row.To)
			pair := [2]uint32{other, account}
			if account < n.nobody && other != account && n.alert(account) < 0 && n.alerts[r][other] > 0 && !seen[pair] {
				seen[pair] = true
				n.others[r][other]++
			}
		}
	}
	return n
}

// Turnover returns the larger of what an account of the bank received and paid.
func Turnover(p *ledger.Payments, account int) float64 {
	return max(p.In[account].Float(), p.Out[account].Float())
}

// alert returns the index of an account among the alerts, or -1.
func (n *network) alert(account uint32) int { return int(n.places[account]) - 1 }

// common reports whether an account has a role for a crowd; see [Party.Common].
func (n *network) common(account uint32, r role) bool {
	return n.others[r][account] >= crowd && n.others[r][account] > n.alerts[r][account]
}

// matters reports whether a flow is significant for one of its sides, which is an alert.
func (n *network) matters(f Flow, alert uint32) bool {
	return f.Amount >= significant*n.turnover[n.alert(alert)]
}

// group returns the alerts as sets that belong together.
func (n *network) group() sets {
	groups := newSets(len(n.turnover))
	first := make(map[uint32]int) // by counterparty: an alert for which it is significant
	for _, f := range n.flows {
		from, to := n.alert(f.from), n.alert(f.to)
		if from >= 0 && to >= 0 {
			// An alert can be an employer or a shop too. It joins only those who matter to it.
			if (!n.common(f.from, pays) || n.matters(f, f.from)) && (!n.common(f.to, isPaid) || n.matters(f, f.to)) {
				groups.unite(from, to)
			}
			continue
		}
		r := pays
		if from >= 0 {
			r = isPaid
		}
		other, alert := r.sides(f.from, f.to)
		if other == n.nobody || n.common(other, r) || !n.matters(f, alert) {
			continue
		}
		if known, found := first[other]; !found {
			first[other] = n.alert(alert)
		} else if known != n.alert(alert) {
			groups.unite(known, n.alert(alert))
			n.joiners[other] = true
		}
	}
	return groups
}

// sets is a union-find structure. The root of a set is its lowest element.
type sets []int

func newSets(size int) sets {
	s := make(sets, size)
	for i := range s {
		s[i] = i
	}
	return s
}

func (s sets) find(i int) int {
	for s[i] != i {
		s[i] = s[s[i]]
		i = s[i]
	}
	return i
}

func (s sets) unite(a, b int) {
	a, b = s.find(a), s.find(b)
	s[max(a, b)] = min(a, b)
}
