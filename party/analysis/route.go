package analysis

import (
	"fmt"
	"slices"
	"strings"

	"riskprop/party/analysis/internal/cases"
	"riskprop/party/human"
)

// Route returns three phrases that say where the money of a case comes from, which accounts it
// passes through and where it goes. The first phrase covers all money received, and the last covers
// all money paid. Either is empty if its total is zero. Account ids are not escaped.
func (c *Case) Route() (from, through, to string) {
	through = c.Alerts[0].ID
	if len(c.Alerts) > 1 {
		through += fmt.Sprintf(" and %d more", len(c.Alerts)-1)
	}
	m := &c.Money
	return describeSide(slices.Concat(m.Payers, m.MinorPayers), m.In.Amount, "own funds", m.OwnFunds.Amount), through,
		describeSide(slices.Concat(m.Payees, m.MinorPayees), m.Out.Amount, "cash", m.Withdrawn())
}

// describeSide breaks down the total received or paid into cash, unnamed accounts, the main
// counterparties and the rest. The last two are merged if the main counterparties make up less than
// half of total. Every item but the last shows its percentage.
func describeSide(all []cases.Party, total float64, cashName string, cash float64) string {
	var names, shares []string
	add := func(name string, amount float64) {
		if amount > 5e-5+1e-12*total { // ignore rounding errors
			names = append(names, name)
			shares = append(shares, strings.Replace(human.WholePercent(amount/total), "100", "> 99", 1))
		}
	}
	add(cashName, cash)
	add("unnamed accounts", total-cash-amountOf(all))
	main := mainOfSide(all, total)
	add(describeParties(main), amountOf(main))
	add(human.LargeCount(len(all)-len(main), "other"), amountOf(all)-amountOf(main))
	if names == nil {
		return ""
	}
	for i := range len(names) - 1 {
		names[i] += " (" + shares[i] + ")"
	}
	return human.List(names)
}

// mainOfSide returns the counterparties that describeSide puts before the rest.
func mainOfSide(all []cases.Party, total float64) []cases.Party {
	main := without(all, func(p cases.Party) bool { return p.Routine || p.Flow.Amount < significant*total })
	if amountOf(main) < total/2 {
		return all
	}
	return main
}

// namedInRoute returns the counterparties whose ids appear in [Case.Route].
func (c *Case) namedInRoute() endpoints {
	m, named := &c.Money, make(endpoints)
	payers := mainOfSide(slices.Concat(m.Payers, m.MinorPayers), m.In.Amount)
	payees := mainOfSide(slices.Concat(m.Payees, m.MinorPayees), m.Out.Amount)
	for _, side := range [][]cases.Party{payers, payees} {
		if len(side) == 1 {
			named[side[0].Endpoint] = true
		}
	}
	return named
}

func amountOf(parties []cases.Party) (sum float64) {
	for _, p := range parties {
		sum += p.Flow.Amount
	}
	return sum
}

// describeParties returns the id and bank of a single account, or a count if there are several.
func describeParties(parties []cases.Party) string {
	if len(parties) == 1 {
		return parties[0].ID + " at " + parties[0].Bank
	}
	var banks []string
	for _, p := range parties {
		banks = append(banks, p.Bank)
	}
	return accountsAt(banks)
}

// accountsAt returns a phrase such as "5 accounts at 3 banks", given each account's bank.
func accountsAt(banks []string) string {
	accounts := human.LargeCount(len(banks), "account")
	slices.Sort(banks)
	banks = slices.Compact(banks)
	if len(banks) > 2 {
		banks = []string{human.LargeCount(len(banks), "bank")}
	}
	return accounts + " at " + human.List(banks)
}
