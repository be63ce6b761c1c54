package analysis

import (
	"fmt"
	"math"
	"slices"

	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/schema"
)

// Find returns the account with the given id. It also accepts IBANs with spaces or in lower case,
// and ids escaped as in scores.csv.
func (r *Result) Find(id string) (Account, bool) {
	for _, id := range append(ledger.Spellings(id), ledger.Unescape(id)) {
		if at := slices.IndexFunc(r.Accounts, func(a Account) bool { return a.ID == id }); at >= 0 {
			return r.Accounts[at], true
		}
	}
	return Account{}, false
}

// Explain describes what raised a's score and breaks the score down by source.
func (r *Report) Explain(a Account) string {
	x := r.explainer()
	text := x.rankLine(a) + "\n" + x.mainSource(a) + "\n"
	for _, reason := range r.Reasons(a) {
		text += "- " + reason + "\n"
	}
	text += x.explainScore(a)
	for _, remark := range x.remarks(a) {
		text += "\n" + remark + "\n"
	}
	if a.neighbourhood {
		return text + "\n" + x.explainNeighbourhood(a) + "\n" + x.explainPayments(a)
	}
	return text + "\n" + x.explainIncome(a) + "\n" + x.explainPayments(a)
}

// rankLine gives the score and the rank of an account.
func (x explainer) rankLine(a Account) string {
	text := fmt.Sprintf("%s: %.4f before", human.Printable(a.ID), a.Initial)
	if a.Withheld {
		return text + fmt.Sprintf(". The final score is withheld, "+
			"since it could reveal that of an account at another bank. "+
			"Alone, it ranks %s of %d with %.4f.\n", ordinal(a.RankAlone, len(x.Accounts)), len(x.Accounts), a.Alone())
	}
	return text + fmt.Sprintf(", %.4f after. It %s.\n", a.Final, x.ranks(a))
}

// explainScore breaks a's score down by source. It returns "" for a withheld score.
func (x explainer) explainScore(a Account) (text string) {
	if a.Withheld {
		return ""
	}
	self, own := "retained from its initial score", "from other accounts of "
	if a.neighbourhood {
		text += fmt.Sprintf("\nIts initial score q = %.4f and the risk of its neighbourhood g = %.4f "+
			"give the priority %s. A higher priority means a higher score and rank.\n",
			a.Initial, a.G, formatPriority(a))
		if x.hubReason(a) != "" {
			factor := x.network.hubs.Factor(int(a.number))
			text += fmt.Sprintf("Without the hub limit, g would be %.4f. All parts of g include the factor %.4g.\n",
				a.G/factor, factor)
		}
		self, own = "from its initial score, at g = 0", "from accounts of "
	}
	t, parts := &human.Table{Left: []int{1, 2}}, apportion(a.Final, a.Self, a.OwnBank, a.OtherBanks)
	t.Add(parts[0], self)
	t.Add(parts[1], own+x.Run.Bank)
	switch {
	case a.Local:
	case a.neighbourhood && a.aloneRest >= 0.00005:
		t.Add(parts[2], "through other banks, including risk of "+x.Run.Bank+"'s customers that comes back")
	default:
		t.Add(parts[2], "from other banks, directly or through accounts of "+x.Run.Bank)
	}
	t.Add(number(a.Final, 4), "total")
	return text + "\n" + t.String()
}

// remarks returns caveats about interpreting a's score and about what it may reveal.
func (x explainer) remarks(a Account) (list []string) {
	if date := x.alert(a).ClearedEarlier; date != "" {
		list = append(list, "It was cleared earlier ("+date+"), which closes no alert of this month.")
	}
	if len(x.Run.Absent) > 0 {
		list = append(list, fmt.Sprintf("The month ran without %s. Payments with an absent bank are treated as "+
			"payments with an outside bank.", schema.Printable(human.List(x.Run.Absent))))
	}
	if a.Unconfirmed > 0 && !a.neighbourhood {
		list = append(list, a.unconfirmedText())
	}
	if at, _ := x.ledger.Index(a.ID); x.ledger.Accounts[at].Private > 0 {
		list = append(list, fmt.Sprintf("Only %.4f of its initial score can reach other banks; the rest stays at %s.",
			x.ledger.Accounts[at].Sent(), x.Run.Bank))
	}
	switch {
	case a.Local && a.limited:
		why := "scores are released for at most the " + x.Run.openShare() + " of accounts that rank highest jointly, " +
			x.Run.exceptions()
		if a.Initial == 1 {
			why = "alert_share skips accounts with an initial score of 1"
		}
		list = append(list, fmt.Sprintf("Its joint score was not released: %s. "+
			"The figures are from %s's data alone, with all scores at other banks set to 0.", why, x.Run.Bank))
	case a.Local && x.Run.Session != "":
		list = append(list, fmt.Sprintf("Its joint score was not released: "+
			"scores are released only for the %s of accounts that rank highest alone, and it ranks %s. "+
			"The figures are from %s's data alone.",
			x.Run.openShare(), ordinal(a.RankAlone, len(x.Accounts)), x.Run.Bank))
	case a.Local:
	case a.ForeignSources == 1 && a.neighbourhood:
		list = append(list,
			"Only one of its payers and payees is at another bank, so this score may reveal that account's score.")
	case a.ForeignSources == 1:
		list = append(list, "Only one account at another bank has paid it, so this score may reveal the payer's score.")
	}
	if a.neighbourhood && a.Basis() == ledger.BasisJoint && x.Run.Noise == 0 && a.aloneRest >= 0.00005 {
		list = append(list, fmt.Sprintf("Its score alone is %.4f. That includes an estimate, which can be too high, "+
			"of the risk that comes back to %s through other banks.", a.Alone(), x.Run.Bank))
	}
	if x.Run.Noise > 0 && a.Basis() == ledger.BasisJoint {
		list = append(list, fmt.Sprintf("Noise (σ = %v) blurs whatever comes from other banks, "+
			"and can raise or lower the score. Alone it is %.4f.", x.Run.Noise, a.Alone()))
	}
	return list
}

// explainIncome returns a table of a's largest payers, by period.
func (x explainer) explainIncome(a Account) string {
	t := &human.Table{Left: []int{0, 1, 2}}
	t.Add("period", "payer", "bank", "amount", "share of income")
	for period, payers := range x.Payers(a.ID, 3) {
		if payers == nil {
			t.Add(fmt.Sprint(period), "none")
		}
		for _, p := range payers {
			if p.Unconfirmed {
				p.Bank += " (unconfirmed)"
			}
			t.Add(fmt.Sprint(period), human.Printable(p.Name), p.Bank, number(p.Amount, 2), human.WholePercent(p.Share))
		}
	}
	return t.String()
}

// Payers returns the sources of an account's income in each period, largest payer first. If more
// than limit+1 accounts paid it in a period, the ones from index limit onwards are merged into one
// entry.
func (r *Result) Payers(id string, limit int) [][]Payer {
	byPeriod := make([][]Payer, r.Run.Periods)
	account, known := r.ledger.Index(id)
	if !known {
		return byPeriod
	}
	edges := make([][]uint32, r.Run.Periods)
	for _, i := range r.network.edges.Of(uint32(account)) {
		if period := r.ledger.Entry(int(i)).Period; period < len(edges) {
			edges[period] = append(edges[period], i)
		}
	}
	for period := range byPeriod {
		byPeriod[period] = r.payers(account, edges[period], limit)
	}
	return byPeriod
}

// apportion formats parts with four decimals, rounding them so that they add up to sum.
func apportion(sum float64, parts ...float64) []string {
	const unit = 1e-4
	left := math.Round(sum / unit)
	units := make([]float64, len(parts))
	for i, part := range parts {
		units[i] = math.Floor(part/unit + exactness)
		left -= units[i]
	}
	for ; left > 0; left-- { // give each leftover unit to the largest remainder
		most := 0
		for i := range parts {
			if parts[i]/unit-units[i] > parts[most]/unit-units[most] {
				most = i
			}
		}
		units[most]++
	}
	text := make([]string, len(parts))
	for i, n := range units {
		text[i] = number(n*unit, 4)
	}
	return text
}
