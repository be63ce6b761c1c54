package analysis

import "fmt"

// hubReason explains how hub_limit lowered a's score, or returns "" if it did not.
func (x explainer) hubReason(a Account) string {
	n, account := x.network, int(a.number)
	g := a.G
	if a.Withheld { // withheld accounts are listed by their local score
		g = n.baselines.Alone[account]
	}
	k, isHub := n.hubs.Counterparties[account]
	if !isHub || g <= 0 {
		return ""
	}
	return fmt.Sprintf("Its score was lowered: it is based on %d counterparties at member banks, "+
		"more than the hub limit of %d, so the risk of its neighbourhood was multiplied by %.4g.",
		k, x.Run.Rules.HubLimit, n.hubs.Factor(account))
}

// hubLimit formats the run's hub limit for display.
func (r Run) hubLimit() string {
	if r.Rules.HubLimit == 0 {
		return "none"
	}
	return fmt.Sprint(r.Rules.HubLimit)
}
