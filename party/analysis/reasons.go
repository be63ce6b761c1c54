package analysis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"riskprop/party/cases"
	"riskprop/party/human"
	"riskprop/party/ledger"
)

// Route says in a few words where the money of a case comes from, where it passes and where it
// goes. A side without payments is empty. The words hold ids as they are.
func (c *Case) Route() (from, through, to string) {
	m := &c.Money
	if through = c.Alerts[0].ID; len(c.Alerts) > 1 {
		through += fmt.Sprintf(" and %d more", len(c.Alerts)-1)
	}
	payers, payees, inside := make(endpoints), make(endpoints), make(endpoints)
	for _, a := range c.Alerts {
		inside[ledger.Endpoint{Bank: c.bank, ID: a.ID}] = true
	}
	for _, f := range m.Flows {
		if !inside[f.From] {
			payers[f.From] = true
		} else if !inside[f.To] && !f.Withdrawal() {
			payees[f.To] = true
		}
	}
	from, to = side(m.Payers, payers, m.In.Amount-m.OwnFunds.Amount), side(m.Payees, payees, m.Out.Amount-m.Withdrawn())
	return withCash(from, "own funds", m.OwnFunds.Amount/m.In.Amount), through, withCash(to, "cash", m.Withdrawn()/m.Out.Amount)
}

// withCash adds the name of a side's cash to its words, if that has a share to speak of.
func withCash(words, name string, share float64) string {
	switch {
	case share > 0.9:
		return name
	case share > 0.1:
		return name + " and " + words
	}
	return words
}

type endpoints map[ledger.Endpoint]bool

// side names the payers or the payees of a case, given those that matter, all, and their amount.
func side(parties []cases.Party, all endpoints, amount float64) string {
	main, named := make(endpoints), 0.0
	for _, p := range parties {
		if named += p.Flow.Amount; !p.Routine {
			main[p.Endpoint] = true
		}
	}
	if len(main) == 0 || named < amount/2 || len(main) >= 10 && named < 0.9*amount { // these are only the first of many
		main = all
	}
	var banks []string
	for e := range main {
		if len(main) == 1 && e.ID != "" {
			return e.ID + " at " + e.Bank
		}
		banks = append(banks, cmp.Or(e.Bank, "unnamed banks"))
	}
	slices.Sort(banks)
	switch banks = slices.Compact(banks); {
	case len(main) == 0:
		return ""
	case len(main) == 1:
		return "unnamed accounts"
	case len(banks) <= 2:
		return counted(len(main), "account") + " at " + human.List(banks)
	}
	return counted(len(main), "account") + " at " + counted(len(banks), "bank")
}

// caseReason says what holds a case together, and why its first account is an alert.
func (r *Result) caseReason(c *Case) string {
	if len(c.Alerts) == 1 {
		return r.reason(c.Alerts[0].Account)
	}
	var links []string
	if c.Money.Within.Count > 0 {
		links = append(links, "payments between them")
	}
	roles := make(map[string]int)
	for _, p := range c.Counterparties {
		if p.Joins() {
			roles[p.role()]++
		}
	}
	for _, noun := range [][2]string{{rolePayer, "payer"}, {rolePayee, "payee"}, {roleBoth, "go-between"}} {
		if roles[noun[0]] > 0 {
			links = append(links, human.Count(roles[noun[0]], "shared "+noun[1]))
		}
	}
	return fmt.Sprintf("These %d accounts are linked by %s. %s's%s", len(c.Alerts), human.List(links), c.Alerts[0].ID,
		strings.TrimPrefix(r.reason(c.Alerts[0].Account), "Its"))
}

// reason says where the score of an account comes from. It begins with "Its".
func (r *Result) reason(a Account) string {
	if a.Withheld {
		return fmt.Sprintf("Its joint score is withheld, since it could reveal that of an account at another bank. "+
			"Alone it has %.4f, and ranks %s.", a.Alone(), ordinal(a.RankAlone, len(r.Accounts)))
	}
	text := fmt.Sprintf("Its score went from %.4f to %.4f, and ", a.Initial, a.Final)
	if a.neighbourhood {
		text = fmt.Sprintf("Its score of %.4f follows from its initial score, %.4f, and the risk of its payers and payees, %.2f; ",
			a.Final, a.Initial, a.G)
	}
	part := func(x float64) string { return nearly(x/cmp.Or(a.Final, 1)) + " of it " }
	switch {
	case !a.Local && a.OtherBanks >= max(a.Self, a.OwnBank):
		text += part(a.OtherBanks) + "came from other banks"
		if a.MainBank == r.Run.Bank && a.MainShare >= 0.5 && !a.neighbourhood {
			text += ", through accounts of " + r.Run.Bank
		}
	case a.OwnBank > a.Self:
		text += part(a.OwnBank) + "came from accounts of " + r.Run.Bank
	default:
		text += part(a.Self) + "is from the initial score"
	}
	text += "."
	if a.Unconfirmed > 0 && !a.neighbourhood {
		text += " " + a.unconfirmedText()
	}
	if a.Local && r.Run.Session != "" {
		text += " It was not opened, so this is its score alone, from the data of " + r.Run.Bank + " only."
	}
	if r.Run.Session != "" && a.OtherBanks > 0 && r.placeAlone(a) > a.Rank {
		text += fmt.Sprintf(" Without the other banks it would rank %s, not %s.",
			ordinal(r.placeAlone(a), r.ranked()), ordinal(a.Rank, r.ranked()))
	}
	return text
}
