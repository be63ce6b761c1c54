package cases

import (
	"maps"
	"slices"

	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// role indicates whether a counterparty pays an account of the bank or is paid by it.
type role int

const (
	pays role = iota
	isPaid
	roles // number of roles
)

// sides returns a payment's two endpoints, the one with role r first.
func (r role) sides(from, to uint32) (counterparty, account uint32) {
	if r == pays {
		return from, to
	}
	return to, from
}

// network is the graph of alerts and their counterparties. Accounts are numbered as in
// [ledger.Payments].
type network struct {
	endpoints []ledger.Endpoint
	nobody    uint32
	places    []int32   // by account: i+1 for alert i, -1 for a suspect, 0 otherwise
	turnover  []float64 // turnover of each alert
	flows     []Flow    // flows to or from the alerts

	contacts map[uint32]*contactStats // statistics for each counterparty of an alert
}

// contactStats counts the bank's accounts that trade with one counterparty.
type contactStats struct {
	others, suspects int // numbers of ordinary accounts and of suspects (see Find), paying or paid

	// These totals are indexed by the counterparty's role. alerts counts the alerts that it trades
	// with.
	alerts [roles]int
	amount [roles]float64 // total amount traded with alerts
	peers  [roles]int     // number of ordinary accounts that each trade at least minPeerShare*amount/alerts

	joins bool // whether the counterparty links several alerts; set by group
}

func newNetwork(p *ledger.Payments, alerts, suspects []int) *network {
	n := &network{endpoints: p.Endpoints, nobody: p.Nobody(), places: make([]int32, len(p.Endpoints)),
		contacts: make(map[uint32]*contactStats)}
	for _, account := range suspects {
		n.places[account] = -1
	}
	for i, account := range alerts {
		n.places[account] = int32(i + 1)
		n.turnover = append(n.turnover, max(p.In[account].Float(), p.Out[account].Float()))
	}
	n.flows = flows(p, func(account uint32) bool { return n.places[account] > 0 })
	for _, f := range n.flows {
		for r := range roles {
			if other, account := r.sides(f.from, f.to); other != account && n.alert(account) >= 0 {
				if n.contacts[other] == nil {
					n.contacts[other] = new(contactStats)
				}
				n.contacts[other].alerts[r]++
				n.contacts[other].amount[r] += f.Amount
			}
		}
	}
	n.countOthers(p.List)
	return n
}

// countOthers counts the non-alert accounts that trade with each counterparty in n.contacts.
func (n *network) countOthers(rows []ledger.Payment) {
	centres := slices.Sorted(maps.Keys(n.contacts))
	none := uint32(len(centres))
	keys := slices.Repeat([]uint32{none}, len(n.endpoints)) // maps an account to its index in centres
	for i, centre := range centres {
		keys[centre] = uint32(i)
	}
	groups := parallel.Group(len(rows), none, func(i int) (from, to uint32) {
		return keys[rows[i].From], keys[rows[i].To]
	})
	parallel.Each(len(centres), 8, func(i int) { n.countAround(centres[i], rows, groups.Of(uint32(i))) })
}

// countAround counts the bank's non-alert accounts that trade with the account numbered centre.
// That account's payments are at the given indices in rows.
func (n *network) countAround(centre uint32, rows []ledger.Payment, indices []uint32) {
	sums := make(map[uint32][roles]float64) // amounts that each account trades with centre
	for _, i := range indices {
		for r := range roles {
			_, account := r.sides(rows[i].From, rows[i].To)
			if account < n.nobody && account != centre && n.alert(account) < 0 {
				sum := sums[account]
				sum[r] += rows[i].Amount
				sums[account] = sum
			}
		}
	}
	c := n.contacts[centre]
	for account, sum := range sums {
		if n.places[account] < 0 {
			c.suspects++
			continue
		}
		c.others++
		for r := range roles {
			if c.alerts[r] > 0 && sum[r] > 0 &&
				roundAmount(sum[r]) >= roundAmount(minPeerShare*c.amount[r]/float64(c.alerts[r])) {
				c.peers[r]++
			}
		}
	}
}

// crowded reports whether the counterparty trades with enough ordinary accounts to be considered a
// business, regardless of amounts.
func (c *contactStats) crowded(r role) bool { return c.others >= minCrowd && c.others > c.alerts[r] }

// routine reports whether the counterparty, in role r, treats enough ordinary accounts much as it
// treats alerts. [Party.Alike] gives the exact rule.
func (c *contactStats) routine(r role) bool {
	return c.peers[r] >= minPeers && c.peers[r] >= c.alerts[r]
}

// common reports whether the counterparty looks like an employer or shop; see [Party.Common].
func (c *contactStats) common(r role) bool { return c.crowded(r) || c.routine(r) }

// alert returns account's index among the alerts, or a negative number if it is not an alert.
func (n *network) alert(account uint32) int { return int(n.places[account]) - 1 }

// isSignificant reports whether f makes up a significant share of an alert's turnover. alert is the
// account number of f's payer or payee.
func (n *network) isSignificant(f Flow, alert uint32) bool {
	return f.Amount >= significant*n.turnover[n.alert(alert)]
}

// isDistinctive reports whether f, a flow between two alerts, is unusual for the alert with role r.
// Even an employer or shop may launder money for another alert.
func (n *network) isDistinctive(f Flow, r role) bool {
	alert, _ := r.sides(f.from, f.to)
	c := n.contacts[alert]
	return !c.routine(r) && (!c.crowded(r) || n.isSignificant(f, alert))
}

// group partitions the alerts into one set per case.
func (n *network) group() sets {
	groups := newSets(len(n.turnover))
	first := make(map[uint32]int) // first alert for which each counterparty is significant
	for _, f := range n.flows {
		from, to := n.alert(f.from), n.alert(f.to)
		if from >= 0 && to >= 0 {
			if from != to && n.isDistinctive(f, pays) && n.isDistinctive(f, isPaid) {
				groups.unite(from, to)
			}
			continue
		}
		r := pays
		if from >= 0 {
			r = isPaid
		}
		other, alert := r.sides(f.from, f.to)
		if other == n.nobody || n.contacts[other].common(r) || !n.isSignificant(f, alert) {
			continue
		}
		if known, found := first[other]; !found {
			first[other] = n.alert(alert)
		} else if known != n.alert(alert) {
			groups.unite(known, n.alert(alert))
			n.contacts[other].joins = true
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
