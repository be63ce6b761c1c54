package analysis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"riskprop/party/analysis/internal/cases"
	"riskprop/party/analysis/internal/htmlreport"
	"riskprop/party/human"
	"riskprop/party/ledger"
)

// Limits on the accounts drawn in a case's graph. The remaining accounts are aggregated.
const (
	drawnAlerts   = 20
	drawnContacts = 24 // maximum counterparties; reduced in a case with many alerts
	drawnLargest  = 8  // number of largest counterparties that are drawn with priority
	usualContacts = 12 // low-priority counterparties are added only up to this total
)

// Counterparties need not be drawn if their payments are below these fractions of the case's
// turnover.
const (
	minorRest    = 0.1  // threshold for the undrawn payers' total, and likewise for payees
	minorContact = 0.02 // threshold for a single counterparty
)

// chooseBoxes selects the counterparties to draw in the case's graph. It groups them by whether
// they are large, are known risks, link alerts or merit an inquiry. It picks from each group in
// turn, so that no group crowds out another, and then fills any free space by amount. The largest
// counterparty in inHeadline is always included.
func (c *Case) chooseBoxes(all []Contact, inHeadline endpoints) []Contact {
	byEndpoint := make(map[ledger.Endpoint]*Contact, len(all))
	for i := range all {
		byEndpoint[all[i].Endpoint] = &all[i]
	}
	turnover := max(c.Money.In.Amount, c.Money.Out.Amount)
	payers := largestParties(slices.Concat(c.Money.Payers, c.Money.MinorPayers), minorRest*turnover)
	payees := largestParties(slices.Concat(c.Money.Payees, c.Money.MinorPayees), minorRest*turnover)
	largest := interleave(nil, 2*drawnLargest, payers, payees)
	var headed, known, joining, others []ledger.Endpoint
	for _, p := range all {
		if inHeadline[p.Endpoint] {
			headed = append(headed, p.Endpoint)
		}
	}
	for _, p := range c.Counterparties {
		switch {
		case p.Own.isKnownRisk():
			known = append(known, p.Endpoint)
		case p.joins():
			joining = append(joining, p.Endpoint)
		case p.Own.isFlagged(), p.Ask, !p.routine() && p.Flow().Amount >= minorContact*turnover:
			others = append(others, p.Endpoint)
		}
	}
	for _, group := range [][]ledger.Endpoint{headed, largest, known, joining, others} {
		slices.SortStableFunc(group, func(a, b ledger.Endpoint) int {
			return cmp.Compare(byEndpoint[b].Flow().Amount, byEndpoint[a].Flow().Amount)
		})
	}
	groups := [][]ledger.Endpoint{
		headed[:min(len(headed), 1)], largest[:min(len(largest), drawnLargest)], known, joining,
	}
	for _, inquiry := range c.Ask {
		var asked []ledger.Endpoint
		for _, id := range htmlreport.First(inquiry.Accounts) {
			asked = append(asked, ledger.Endpoint{Bank: inquiry.Bank, ID: id})
		}
		groups = append(groups, asked)
	}
	crowding := min(len(c.Alerts), drawnAlerts) / 3
	chosen := interleave(nil, drawnContacts-crowding, groups...)
	chosen = interleave(chosen, usualContacts-crowding, payers, payees)
	chosen = interleave(chosen, usualContacts-crowding, headed, others)

	list := make([]Contact, len(chosen))
	for i, e := range chosen {
		list[i] = *byEndpoint[e]
	}
	return list
}

// largestParties returns the endpoints of parties, largest amount first. It omits the smallest
// parties as long as their total stays below the threshold negligible.
func largestParties(parties []cases.Party, negligible float64) (list []ledger.Endpoint) {
	slices.SortStableFunc(parties, func(a, b cases.Party) int { return cmp.Compare(b.Flow.Amount, a.Flow.Amount) })
	rest := 0.0
	for _, p := range parties {
		rest += p.Flow.Amount
	}
	for _, p := range parties {
		if rest < negligible {
			break
		}
		rest -= p.Flow.Amount
		list = append(list, p.Endpoint)
	}
	return list
}

// interleave appends the first account of each group to list, then the second, and so on, until
// list reaches the given length. It skips duplicates.
func interleave(list []ledger.Endpoint, length int, groups ...[]ledger.Endpoint) []ledger.Endpoint {
	for i := range length {
		for _, group := range groups {
			if i < len(group) && len(list) < length && !slices.Contains(list, group[i]) {
				list = append(list, group[i])
			}
		}
	}
	return list
}

// graph builds the labelled nodes of a case's graph and draws it with package htmlreport.
func (r renderer) graph(c caseView) htmlreport.Graph {
	var alerts []*htmlreport.Node
	nodes := make(map[ledger.Endpoint]*htmlreport.Node)
	shown := human.Listed(len(c.Alerts), drawnAlerts)
	for place, i := range c.drawingOrder(shown) {
		a := c.Alerts[i]
		if place < shown {
			alerts = append(alerts,
				htmlreport.NewNode("alert "+a.graphClass(), c.Anchor("alert", i), a.ID, a.rankAndStatus()))
		} else if place == shown {
			alerts = append(alerts,
				htmlreport.NewNode("alert", c.Anchor("alert", i), human.Count(len(c.Alerts)-shown, "more alert"), ""))
		}
		nodes[r.endpoint(a.ID)] = alerts[len(alerts)-1]
	}
	for i, p := range c.Contacts[:c.drawn] {
		class, detail := "foreign", p.Bank
		if p.Own != nil {
			class, detail = "own "+p.Own.graphClass(), p.Own.rankAndStatus()
		}
		if p.Ask {
			class, detail = class+" asked", "ask "+p.Bank
		}
		common := r.inBackground(c.Case, p)
		if common {
			class, detail = class+" common", p.Bank+" · common"
		} else if p.Payer.Alerts+p.Payee.Alerts > 1 && p.role() != roleBoth && p.Own == nil {
			detail = htmlreport.WithAmount(p.Flow().Amount, detail)
		}
		anchor := c.Anchor("contact", i)
		if p.Own.isFlagged() {
			anchor = c.Anchor("links", 0)
		}
		nodes[p.Endpoint] = htmlreport.NewNode(class, anchor, p.ID, detail)
		nodes[p.Endpoint].Faded = common
	}
	return htmlreport.Draw(htmlreport.Network{Alerts: alerts, Nodes: nodes, Flows: c.Money.Flows,
		Turnover: c.Turnover(), PaymentsAnchor: c.Anchor("payments", 0)})
}

// drawingOrder returns the indices of c's alerts, of which the first shown get a box of their own.
// Alerts that start at 1 come late in c.Alerts but explain the others, so a quarter of the boxes
// is reserved for them.
func (c *Case) drawingOrder(shown int) []int {
	var reserved, rest []int
	for i, a := range c.Alerts {
		if a.isMarkedAtOne() && len(reserved) < shown/4 {
			reserved = append(reserved, i)
		} else {
			rest = append(rest, i)
		}
	}
	order := slices.Concat(reserved, rest)
	slices.Sort(order[:shown])
	return order
}

// inBackground reports whether a contact is an employer, a shop or the like that has no other role
// in the case. The page de-emphasizes such a contact.
func (r renderer) inBackground(c *Case, p Contact) bool {
	if p.Own.isFlagged() || p.Ask || r.work().grounds[c.Alerts[0].ID].others[p.Endpoint] {
		return false
	}
	return p.routine() || r.book().widelyUsedEndpoint(p.Endpoint)
}

// isMarkedAtOne reports whether the page marks e as starting at 1. A reported account is not
// marked, since its status explains the score.
func (e Entry) isMarkedAtOne() bool { return e.startsAtOne() && e.Status != StatusReported }

// graphClass returns the CSS class that colours the account's box.
func (e Entry) graphClass() string {
	if e.isMarkedAtOne() && e.Status != StatusCleared {
		return "at-one"
	}
	return string(e.Status)
}

// rankAndStatus returns the second line of the account's graph label. The line is short, so the
// mark of an account that starts at 1 replaces its rank.
func (e Entry) rankAndStatus() string {
	rank := fmt.Sprint("rank ", e.Rank)
	if e.isMarkedAtOne() {
		rank = "starts at 1"
	} else if e.Withheld {
		rank = "withheld"
	}
	return strings.TrimSuffix(rank+" · "+string(e.Status), " · ")
}
