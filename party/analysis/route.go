package analysis

import (
	"fmt"
	"slices"
	"strings"

	"riskprop/party/cases"
	"riskprop/party/human"
	"riskprop/party/internal/prose"
)

// Route says in a few words where the money of a case comes from, where it passes and where it
// goes. The words for a side cover all of its amount, and are empty if it has no payments. They
// hold ids as they are.
func (c *Case) Route() (from, through, to string) {
	through = c.Alerts[0].ID
	if len(c.Alerts) > 1 {
		through += fmt.Sprintf(" and %d more", len(c.Alerts)-1)
	}
	m := &c.Money
	return side(slices.Concat(m.Payers, m.MinorPayers), m.In.Amount, "own funds", m.OwnFunds.Amount), through,
		side(slices.Concat(m.Payees, m.MinorPayees), m.Out.Amount, "cash", m.Withdrawn())
}

// side names the parts of a total, each but the last with its share: cash, unnamed accounts, the
// main counterparties if they have half of the total, and all others.
func side(all []cases.Party, total float64, cashName string, cash float64) string {
	var names, shares []string
	add := func(name string, amount float64) {
		if amount > 5e-5+1e-12*total { // less is an error of rounding
			names = append(names, name)
			shares = append(shares, strings.Replace(prose.Percent(amount/total), "100", "> 99", 1))
		}
	}
	add(cashName, cash)
	add("unnamed accounts", total-cash-amountOf(all))
	main := slices.DeleteFunc(slices.Clone(all), func(p cases.Party) bool {
		return p.Routine || p.Flow.Amount < significant*total
	})
	if amountOf(main) < total/2 {
		main = all
	}
	add(nameOf(main), amountOf(main))
	add(prose.Count(len(all)-len(main), "other"), amountOf(all)-amountOf(main))
	if names == nil {
		return ""
	}
	for i := range len(names) - 1 {
		names[i] += " (" + shares[i] + ")"
	}
	return human.List(names)
}

func amountOf(parties []cases.Party) (sum float64) {
	for _, p := range parties {
		sum += p.Flow.Amount
	}
	return sum
}

// nameOf names one account, and counts several.
func nameOf(parties []cases.Party) string {
	if len(parties) == 1 {
		return parties[0].ID + " at " + parties[0].Bank
	}
	var banks []string
	for _, p := range parties {
		banks = append(banks, p.Bank)
	}
	return accountsAt(banks)
}

// accountsAt counts some accounts, given the bank of each.
func accountsAt(banks []string) string {
	accounts := prose.Count(len(banks), "account")
	slices.Sort(banks)
	banks = slices.Compact(banks)
	if len(banks) > 2 {
		banks = []string{prose.Count(len(banks), "bank")}
	}
	return accounts + " at " + human.List(banks)
}
