package analysis

import "fmt"

// hubReason says that hub_limit has lowered the score of an account, or is empty.
func (x explainer) hubReason(a Account) string {
	n, account := x.network, int(a.number)
	g := a.G
	if a.Withheld { // it is listed by its score alone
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

// hubLimit returns that of a run in words.
func (r Run) hubLimit() string {
	if r.Rules.HubLimit == 0 {
		return "none"
	}
	return fmt.Sprint(r.Rules.HubLimit)
}
