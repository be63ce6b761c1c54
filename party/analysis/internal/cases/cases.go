// Package cases groups a bank's alerts into cases, using only the bank's own payments.
//
// An alert is an account selected for investigation. Two alerts belong to the same case if one pays
// the other or they share a significant counterparty, meaning one that makes up at least 5% of each
// alert's turnover. A counterparty that looks like an employer or a shop does not link alerts; see
// [Party.Common]. An alert may itself look like such a business. Its payments then link it to
// another alert only if they are significant for the business and it does not treat ordinary
// accounts similarly; see [Party.Alike].
package cases

import (
	"cmp"
	"slices"

	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

const (
	// significant is the minimum share of an alert's turnover that makes a flow significant.
	// Turnover is the larger of the amounts received and paid.
	significant = 0.05
	// Thresholds for [Party.Common].
	minCrowd     = 10
	minPeers     = 2
	minPeerShare = 0.25
	// A case's Payers and Payees always list the significant counterparties. Others are added until
	// the list has maxListed entries or the unlisted amount is at most maxUnlistedShare of the
	// case's turnover. None are added if the money is spread too thinly, that is, if listing the
	// maxListed largest counterparties would not halve the unlisted amount.
	maxUnlistedShare = 0.2
	maxListed        = 100
)

// Case is a group of alerts with the money that passes through them.
type Case struct {
	Alerts []int  // ascending indices into the alerts passed to Find
	Flows  []Flow // flows to or from the alerts, largest first

	// Totals by direction. In includes OwnFunds; Within sums the payments between the alerts.
	In, OwnFunds, Within, Out Flow

	// The main counterparties, largest amount first. An account can be in both lists.
	Payers, Payees []Party
	// The remaining counterparties, largest amount first. Unidentified accounts are omitted.
	MinorPayers, MinorPayees []Party
}

// Withdrawn returns the part of Out that was paid out in cash.
func (c *Case) Withdrawn() (sum float64) {
	for _, f := range c.Flows {
		if f.Withdrawal() {
			sum += f.Amount
		}
	}
	return sum
}

// When returns the time span of the case's main payments, or of all its payments if there are no
// main ones. The main payments are:
//
//   - payments between alerts;
//   - payments with Payers and Payees, unless [Party.Routine] is set;
//   - OwnFunds, if they make up at least 5% of the turnover.
func (c *Case) When() Span {
	span := c.Within.When
	if c.OwnFunds.Amount >= significant*max(c.In.Amount, c.Out.Amount) {
		span = span.join(c.OwnFunds.When)
	}
	for _, p := range slices.Concat(c.Payers, c.Payees) {
		if !p.Routine {
			span = span.join(p.Flow.When)
		}
	}
	return cmp.Or(span, c.In.When.join(c.Out.When))
}

// Party is a payer or a payee of a case.
type Party struct {
	ledger.Endpoint
	Flow     Flow // total of the party's payments with the case's alerts
	Alerts   int  // number of the case's alerts that the party pays or is paid by
	Others   int  // number of the bank's accounts that trade with the party, excluding alerts and suspects
	Suspects int  // number of suspects that trade with the party; see [Find]

	// Common reports whether the party looks like an employer or shop. It is true if Alike is true.
	// It is also true if Others is at least ten and exceeds the number of the bank's alerts that
	// the party pays (for a payer) or is paid by (for a payee).
	Common bool
	// Routine reports whether the party's amounts are unremarkable. Alike must be true. In
	// addition, either Others must be at least ten, or Flow must be less than half of the case's
	// turnover.
	Routine bool
	// Alike reports whether the party treats ordinary accounts much as it treats alerts. For a
	// payer, enough of the accounts counted in Others must each receive at least a quarter of the
	// mean amount that it pays an alert. Enough means at least two, and at least as many as the
	// alerts that it pays. For a payee, the direction is reversed.
	Alike bool
	// Joins reports whether the party links alerts into one case: it makes up a significant share
	// of the turnover of several alerts, and Common is false.
	Joins bool
}

// Find groups alerts, given as indices into the ledger's accounts, into cases ordered by their
// first alert. Apart from sorting, it takes time linear in the number of payments.
//
// Suspects are accounts that would be alerts if the number of alerts were not limited. They belong
// to no case and do not count towards [Party.Common]. Otherwise, someone who pays many money mules
// could be mistaken for an employer.
func Find(p *ledger.Payments, alerts []int, suspects ...int) []Case {
	n := newNetwork(p, alerts, suspects)
	roots := n.group()
	var list []Case
	numbers := make([]int, len(alerts)) // case index of each alert
	for i := range alerts {
		if root := roots.find(i); root == i {
			numbers[i] = len(list)
			list = append(list, Case{})
		} else {
			numbers[i] = numbers[root]
		}
		list[numbers[i]].Alerts = append(list[numbers[i]].Alerts, i)
	}
	for _, f := range n.flows {
		from, to := n.alert(f.from), n.alert(f.to)
		switch {
		case from == to:
			c := &list[numbers[to]]
			c.add(f, &c.In, &c.OwnFunds)
		case from >= 0 && to >= 0 && numbers[from] == numbers[to]:
			c := &list[numbers[to]]
			c.add(f, &c.Within)
		default:
			if to >= 0 {
				c := &list[numbers[to]]
				c.add(f, &c.In)
			}
			if from >= 0 {
				c := &list[numbers[from]]
				c.add(f, &c.Out)
			}
		}
	}
	parallel.For(len(list), func(i int) {
		inside := func(account uint32) bool { return n.alert(account) >= 0 && numbers[n.alert(account)] == i }
		c := &list[i]
		c.Payers, c.MinorPayers = n.parties(c, pays, inside)
		c.Payees, c.MinorPayees = n.parties(c, isPaid, inside)
	})
	return list
}

// add appends f to c.Flows and adds it to each of sums.
func (c *Case) add(f Flow, sums ...*Flow) {
	c.Flows = append(c.Flows, f)
	for _, sum := range sums {
		sum.Add(f)
	}
}

// parties returns c's counterparties with role r, split into main and minor ones.
func (n *network) parties(c *Case, r role, inside func(uint32) bool) (named, minor []Party) {
	var all []Party
	places, matters := make(map[uint32]int), make(map[ledger.Endpoint]bool)
	for _, f := range c.Flows {
		other, alert := r.sides(f.from, f.to)
		if inside(other) || other == n.nobody {
			continue
		}
		if _, found := places[other]; !found {
			places[other] = len(all)
			around := n.contacts[other]
			all = append(all, Party{Endpoint: n.endpoints[other], Others: around.others, Suspects: around.suspects,
				Common: around.common(r), Routine: around.routine(r), Alike: around.routine(r)})
		}
		p := &all[places[other]]
		p.Flow.Add(f)
		p.Alerts++
		if n.isSignificant(f, alert) {
			matters[p.Endpoint] = true
			p.Joins = !p.Common && n.contacts[other].joins
		}
	}
	slices.SortStableFunc(all, func(a, b Party) int { return cmp.Compare(b.Flow.Amount, a.Flow.Amount) })
	turnover := max(c.In.Amount, c.Out.Amount)
	rest := 0.0
	largest := 0.0
	for i, p := range all {
		all[i].Routine = p.Routine && (p.Others >= minCrowd || p.Flow.Amount < turnover/2)
		if !matters[p.Endpoint] {
			rest += p.Flow.Amount
		}
		if !matters[p.Endpoint] && i < maxListed {
			largest += p.Flow.Amount
		}
	}
	hub := largest < rest/2
	for _, p := range all {
		needed := !hub && len(named) < maxListed && rest > maxUnlistedShare*turnover
		if !matters[p.Endpoint] && needed {
			rest -= p.Flow.Amount
		}
		if matters[p.Endpoint] || needed {
			named = append(named, p)
		} else {
			minor = append(minor, p)
		}
	}
	return named, minor
}
