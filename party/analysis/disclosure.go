package analysis

import (
	"fmt"
	"slices"

	"riskprop/party/ledger"
	"riskprop/schema"
)

// DisclosureWarnings say what other banks can learn about the bank's customers in a session.
// They name no account. Labels may be nil.
func DisclosureWarnings(l *ledger.Ledger, labels map[string]string, m schema.PropagateManifest) (list []string) {
	marked := marksReported(l.Accounts, labels, 1) || (l.HasPrivate() && marksReported(l.Accounts, labels, -1))
	if m.OpenShare == 0 && marked {
		remedy := "keep reports private with riskprop learn --hide-reports or the column private_score"
		if l.HasPrivate() {
			remedy = "their risk_score, which is sent, is unusually high or low and must not depend on their reports"
		}
		if m.AlertShare == 0 {
			remedy += "; open_share with the neighbourhood method limits this"
		}
		list = append(list, fmt.Sprintf("%s: the scores single out reported customers, so other banks can infer who "+
			"is reported, even with noise or alert_share: %s; see docs/disclosure.md", l.Bank, remedy))
	}
	const cent = 100
	if m.Neighbourhood && m.MinAmount <= cent {
		list = append(list, fmt.Sprintf("%s: without a minimum amount, a member can probe any account's score "+
			"by paying it a cent: set min_amount in the session", l.Bank))
	}
	return list
}

// marksReported reports whether the sent scores, times sign, tell who is reported. They do if at
// least half of the accounts that reach the median score of the reported ones are reported. If no
// account is labelled so, they do if some have exactly 1, and no more than as many come half way.
func marksReported(accounts []ledger.Account, labels map[string]string, sign float64) bool {
	var marked []float64
	for _, a := range accounts {
		if labels[a.ID] == ledger.Reported {
			marked = append(marked, sign*a.Sent())
		}
	}
	reach := func(score float64) (count int) {
		for _, a := range accounts {
			if sign*a.Sent() >= score {
				count++
			}
		}
		return count
	}
	if len(marked) == 0 {
		ones, near := reach(1), reach(0.5)
		return ones > 0 && near <= 2*ones && near < len(accounts)
	}
	slices.Sort(marked)
	median := marked[len(marked)/2]
	below, _ := slices.BinarySearch(marked, median)
	return reach(median) <= 2*(len(marked)-below) && reach(median) < len(accounts)
}
