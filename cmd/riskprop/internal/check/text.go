package check

import (
	"fmt"
	"strconv"

	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/party/human"
)

// say says what is in the data, what a run costs, and what its scores reveal.
func (f *facts) say(u *ui.UI, folder string, t terms) {
	u.Say("%s: %d accounts and %d transactions in %s, added up by accounts and period. Periods: %d.",
		f.bank, f.accounts, f.edges, folder, f.periods)
	if f.periods > 1 {
		u.Say("On generated data, several periods find fewer launderers than one: riskprop evaluate measures it.")
	}
	u.Say("Accounts with an initial score above 0: %d. With income: %d.", f.scored, f.withIncome)
	if f.scored == 0 {
		u.Say("All initial scores are 0, so this bank has no risk to pass on. Is that intended?")
	}
	for _, warning := range f.warnings {
		u.Warn("%s", warning)
	}
	f.sayIncome(u, t)
	f.sayCost(u, t)
	f.sayPayers(u, t)
}

// maxPeers is the number of other banks that are shown.
const maxPeers = 5

// sayIncome shows where the income of the bank's accounts comes from.
func (f *facts) sayIncome(u *ui.UI, t terms) {
	all := f.own + f.inside + f.outside
	for _, p := range f.peers {
		all += p.income
	}
	table := human.Table{}
	add := func(name string, amount float64, remark string) {
		if amount > 0 {
			table.Add(name, percent(amount, all), remark)
		}
	}
	table.Left = []int{0, 2}
	table.Add("income from", "share")
	add("own funds, such as cash", f.own, map[bool]string{false: "does not count"}[t.OwnFunds])
	add(f.bank+" itself", f.inside, "")
	rest := 0.0
	for i, p := range f.peers {
		if i < maxPeers {
			add(human.Printable(p.name), p.income, "")
		} else {
			rest += p.income
		}
	}
	add(fmt.Sprintf("%d more banks", len(f.peers)-maxPeers), rest, "")
	add("banks that do not take part", f.outside, map[bool]string{true: "counts with a score of 0", false: "does not count"}[t.Outside])
	if all > 0 {
		u.Table(&table)
	}
	if f.counts.Repeated > 0 {
		u.Say("Transactions like another one, with the same accounts, period and amount: %d. Are some of them listed twice?", f.counts.Repeated)
	}
	if f.counts.LeftOut > 0 {
		u.Say("Transactions of kinds that the session leaves out: %d.", f.counts.LeftOut)
	}
}

func (f *facts) sayCost(u *ui.UI, t terms) {
	c := f.cost(t)
	periods := ""
	if t.Periods > 1 {
		periods = fmt.Sprintf(" in each of %d periods", t.Periods)
	}
	u.Say("A run with %d iterations%s, and a key of 2048 bits, costs this bank about "+
		"%s on the log, %s of memory and %s on one core, besides waiting for the others.",
		len(t.Delta), periods, human.Size(c.written), human.Size(c.memory), human.Duration(c.cpu))
}

// sayPayers shows which scores could reveal those of others.
func (f *facts) sayPayers(u *ui.UI, t terms) {
	foreign := f.manyPayers
	for _, n := range f.payers[1:] {
		foreign += n
	}
	if foreign == 0 {
		u.Say("No account has a payer at another bank that takes part, so the scores do not depend on other banks.")
		return
	}
	u.Say("What scores reveal: with few payers at other banks, the final score of an account can tell the scores of these payers.")
	table := human.Table{Left: []int{0, 3}}
	table.Add("payers at other banks", "accounts", "share", "withheld with")
	table.Add("0", strconv.Itoa(f.payers[0]), f.share(f.payers[0]))
	for n := 1; n < len(f.payers); n++ {
		table.Add(strconv.Itoa(n), strconv.Itoa(f.payers[n]), f.share(f.payers[n]),
			fmt.Sprintf("min_sources: %d, which withholds %s of all scores", n+1, f.share(f.withheld(n+1, t))))
	}
	table.Add("more", strconv.Itoa(f.manyPayers), f.share(f.manyPayers))
	u.Table(&table)
	u.Say("What is withheld is missing in the ranking: riskprop evaluate measures how much worse that becomes.")
	if k := int(t.MinSources); k > 0 {
		u.Say("The session has min_sources: %d, which withholds %s of all scores.", k, f.share(f.withheld(k, t)))
	}
}

// share returns a number of accounts as a part of all.
func (f *facts) share(accounts int) string { return percent(float64(accounts), float64(f.accounts)) }

// percent returns a part of a whole in words.
func percent(part, whole float64) string {
	if whole == 0 {
		return human.Unknown
	}
	return fmt.Sprintf("%.0f %%", 100*part/whole)
}
