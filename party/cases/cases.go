// Package cases groups a bank's alerts into cases, from its own payments alone.
//
// Two alerts belong to one case if one pays the other, or if they share a significant
// counterparty. A counterparty is significant for an alert if it has a twentieth of the alert's
// turnover. A common one, such as an employer or a shop, joins nobody: see [Party.Common].
// That also holds if it is an alert itself, except for a sum that is significant for it and unlike
// those of its other customers.
//
// A program needs only the types that a result of package analysis holds, such as [Case] and
// [Flow]. The rest is exported for riskprop's own commands. Programs should start at
// [riskprop/party/riskprop].
package cases

import (
	"cmp"
	"slices"

	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

const (
	// significant is the share of an alert's turnover from which a flow matters to it. The turnover
	// is the larger of the amounts in and out.
	significant = 0.05
	// The limits of [Party.Common].
	crowd   = 10
	several = 2
	alike   = 0.25
	// A side of a case names further counterparties, up to mostNamed, while more than this share of
	// the case's turnover has no name. A hub names none: that many do not have half of its money.
	unnamed   = 0.2
	mostNamed = 100
)

// Case is a group of alerts with the money that passes through them.
type Case struct {
	Alerts []int  // indices in the list given to Find, ascending
	Flows  []Flow // from and to any of them, the largest first

	// The flows by direction. In includes OwnFunds; Within is what the alerts pay each other.
	In, OwnFunds, Within, Out Flow

	// The counterparties that matter, the largest first. An account can be in both lists.
	Payers, Payees []Party
	// All other named counterparties, likewise.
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

// When returns the span of the main payments: those between the alerts, with counterparties that
// are not routine, and significant own funds. Without any, it is that of all payments.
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
	Flow     Flow // with all alerts of the case
	Alerts   int  // how many of them it pays, or is paid by
	Others   int  // the bank's accounts that are no alerts or suspects and deal with it, in either direction
	Suspects int  // the suspects that do; see [Find]

	// Common is set if the others are at least ten, and more than the bank's alerts for which it
	// has this role. It is also set if at least two others, and as many as those alerts, have like
	// sums in the same direction: a quarter of the alerts' mean, or more.
	Common bool
	// Routine is set if it is common by the second condition, so that its sums are no surprise. With
	// fewer than ten others, it must also have less than half of the case's turnover.
	Routine bool
	Alike   bool // it is common by the second condition, whatever its share of the turnover
	Joins   bool // it is significant for several alerts, and not common
}

// Find groups alerts, which are indices in the ledger's accounts, and sorts the cases by their
// first alerts. It takes time linear in the payments.
//
// Suspects are accounts that only a limit keeps from being alerts. They are in no case, and make no
// counterparty common: the herder of more mules than there are alerts is no employer.
func Find(p *ledger.Payments, alerts []int, suspects ...int) []Case {
	n := newNetwork(p, alerts, suspects)
	roots := n.group()
	var list []Case
	numbers := make([]int, len(alerts)) // of the cases, by alert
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

// add adds a flow to the case, and to some of its sums.
func (c *Case) add(f Flow, sums ...*Flow) {
	c.Flows = append(c.Flows, f)
	for _, sum := range sums {
		sum.Add(f)
	}
}

// parties returns the counterparties of a case that have a role: those that matter, and the others.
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
			around := n.circles[other]
			all = append(all, Party{Endpoint: n.endpoints[other], Others: around.others, Suspects: around.suspects,
				Common: around.common(r), Routine: around.routine(r), Alike: around.routine(r)})
		}
		p := &all[places[other]]
		p.Flow.Add(f)
		p.Alerts++
		if n.matters(f, alert) {
			matters[p.Endpoint] = true
			p.Joins = !p.Common && n.circles[other].joins
		}
	}
	slices.SortStableFunc(all, func(a, b Party) int { return cmp.Compare(b.Flow.Amount, a.Flow.Amount) })
	turnover := max(c.In.Amount, c.Out.Amount)
	rest := 0.0
	largest := 0.0
	for i, p := range all {
		all[i].Routine = p.Routine && (p.Others >= crowd || p.Flow.Amount < turnover/2)
		if !matters[p.Endpoint] {
			rest += p.Flow.Amount
		}
		if !matters[p.Endpoint] && i < mostNamed {
			largest += p.Flow.Amount
		}
	}
	hub := largest < rest/2
	for _, p := range all {
		needed := !hub && len(named) < mostNamed && rest > unnamed*turnover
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
