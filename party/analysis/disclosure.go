package analysis

import (
	"fmt"
	"slices"

	"riskprop/party/ledger"
	"riskprop/schema"
)

// DisclosureWarnings describes what other banks could learn about this bank's customers in a
// session. The warnings contain no account ids. labels may be nil.
func DisclosureWarnings(l *ledger.Ledger, labels map[string]string, m schema.PropagateManifest) (list []string) {
	marked := revealsReported(l.Accounts, labels, 1) || (l.HasPrivate() && revealsReported(l.Accounts, labels, -1))
	if m.OpenShare == 0 && marked {
		remedy := "keep reports private with the column private_score, as riskprop learn does by default"
		if l.HasPrivate() {
			remedy = "their risk_score, which is sent, is unusually high or low: check that it does not depend on " +
				"their reports, or else weigh that disclosure before taking part"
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

// revealsReported reports whether the scores sent to other banks single out reported accounts. It
// looks for unusually high scores if sign is 1, and unusually low ones if sign is -1.
//
// It takes the median score of the reported accounts, and checks whether at least half of the
// accounts at or beyond that score are reported. A bank that hides a score of 1 treats it as a
// report, even without a label. If no account is reported, it checks whether at least half of the
// scores of 0.5 or more are exactly 1. A cut-off that every account reaches reveals nothing.
func revealsReported(accounts []ledger.Account, labels map[string]string, sign float64) bool {
	hidesOnes := slices.ContainsFunc(accounts, func(a ledger.Account) bool { return a.Score == 1 && a.Private > 0 })
	var marked []float64
	for _, a := range accounts {
		if labels[a.ID] == ledger.Reported || (hidesOnes && a.Score == 1) {
			marked = append(marked, sign*a.Sent())
		}
	}
	countAtLeast := func(score float64) (count int) {
		for _, a := range accounts {
			if sign*a.Sent() >= score {
				count++
			}
		}
		return count
	}
	if len(marked) == 0 {
		ones, near := countAtLeast(1), countAtLeast(0.5)
		return ones > 0 && near <= 2*ones && near < len(accounts)
	}
	slices.Sort(marked)
	median := marked[len(marked)/2]
	below, _ := slices.BinarySearch(marked, median)
	return countAtLeast(median) <= 2*(len(marked)-below) && countAtLeast(median) < len(accounts)
}
