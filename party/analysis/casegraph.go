package analysis

import (
	"fmt"
	"strings"

	"riskprop/party/human"
	"riskprop/party/internal/htmlreport"
	"riskprop/party/internal/prose"
	"riskprop/party/ledger"
)

// How many accounts the graph of a case draws. Further accounts are added up.
const (
	drawnAlerts   = 20
	drawnContacts = 12 // and fewer in a case with many alerts
)

// graph chooses and labels the accounts in the graph of a case. Package htmlreport draws it.
func (r *Result) graph(c caseView) htmlreport.Graph {
	var alerts []*htmlreport.Node
	nodes := make(map[ledger.Endpoint]*htmlreport.Node)
	shown := prose.Listed(len(c.Alerts), drawnAlerts)
	for i, a := range c.Alerts {
		if i < shown {
			alerts = append(alerts,
				htmlreport.NewNode("alert "+string(a.Status), c.Anchor("alert", i), a.ID, a.standing()))
		} else if i == shown {
			alerts = append(alerts,
				htmlreport.NewNode("alert", c.Anchor("alert", i), human.Count(len(c.Alerts)-i, "more alert"), ""))
		}
		nodes[r.endpoint(a.ID)] = alerts[len(alerts)-1]
	}
	for i, p := range c.Contacts[:prose.Listed(len(c.Contacts), drawnContacts-shown/3)] {
		class, detail := "foreign", p.Bank
		if p.Own != nil {
			class, detail = "own "+string(p.Own.Status), p.Own.standing()
		}
		routine := p.routine() && !p.Own.linked() && !p.Ask
		if routine && p.Payer.Flow.Amount <= c.Money.In.Amount/2 && p.Payee.Flow.Amount <= c.Money.Out.Amount/2 {
			continue // wages and rents would hide the scheme
		}
		if routine {
			class, detail = class+" common", p.Bank+" · common"
		} else if p.Payer.Alerts+p.Payee.Alerts > 1 && p.role() != roleBoth && p.Own == nil {
			detail = prose.Roughly(p.Flow().Amount) + " · " + detail
		}
		anchor := c.Anchor("contact", i)
		if p.Own.linked() {
			anchor = c.Anchor("links", 0)
		}
		nodes[p.Endpoint] = htmlreport.NewNode(class, anchor, p.ID, detail)
	}
	return htmlreport.Draw(htmlreport.Network{Alerts: alerts, Nodes: nodes, Flows: c.Money.Flows,
		Turnover: c.Turnover(), PaymentsAnchor: c.Anchor("payments", 0)})
}

// standing is the second line in the node of an own account.
func (e Entry) standing() string {
	rank := fmt.Sprint("rank ", e.Rank)
	if e.Withheld {
		rank = "withheld"
	}
	return strings.TrimSuffix(rank+" · "+string(e.Status), " · ")
}
