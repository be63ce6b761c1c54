package check

import (
	"cmp"
	"fmt"
	"strconv"

	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/config"
	"riskprop/party/human"
)

// say prints the bank's statistics, the estimated cost of a run, and what the scores could reveal.
func (f *facts) say(u *ui.UI, folder string, t terms) {
	u.Say("%s: %s and %s in %s, aggregated by payer, payee and period. Periods: %d.",
		f.Bank, human.Count(f.Accounts, "account"), human.Count(f.Edges, "transaction"), folder, f.Periods)
	if f.Periods > 1 && !t.Neighbourhood {
		u.Say("On generated data, several periods find fewer launderers than one: riskprop evaluate measures it.")
	}
	u.Say("Accounts with an initial score above 0: %d. With income: %d.", f.Scored, f.WithIncome)
	if f.Scored == 0 {
		u.Say("All initial scores are 0, so this bank has no risk to pass on. Is that intended?")
		u.Say("If not, %s.", config.ScoresRemedy)
	}
	u.WarnEach(f.Warnings)
	f.sayIncome(u, t)
	if t.MinAmount > 0 {
		u.Say("Edges excluded by min_amount: %d of %d.", f.Small, f.Edges)
	}
	if t.Neighbourhood {
		u.Say("The method is neighbourhood: an account's counterparties are its payers and its payees.")
	}
	if t.OpenShare > 0 {
		u.Say("The session releases joint scores for the top %s by score alone. "+
			"The disclosure figures cover only these.", human.Count(f.Opened, "account"))
	}
	if f.Budget > 0 {
		u.Say("The session releases only this bank's alerts, at most %d. Any account can be an alert, "+
			"so the disclosure figures cover all accounts.", f.Budget)
	}
	if t.CanStart() {
		f.sayCost(u, t)
	}
	f.sayPayers(u, t)
}

// sayCost prints the estimated cost of a run.
func (f *facts) sayCost(u *ui.UI, t terms) {
	u.Say("Estimated cost to this bank of %s with a %d-bit key: "+
		"%s written to the log, %s read from it, %s of memory and %s of CPU time.",
		human.Iterations(t.Iterations(), int(t.Periods)), t.keyBits(),
		human.Size(f.Cost.Written), human.Size(f.Cost.Read), human.Size(f.Cost.Memory), human.Duration(f.Cost.CPU))
	u.Say("That includes generating the session's key: %s written on average, and over %s in one run in 100.",
		human.Size(int64(f.Cost.Key)), human.Size(int64(f.Cost.KeyHigh)))
	if f.Cost.Comparison > 0 {
		u.Say("It also includes finding the alerts: %s written on average. Allow %s in the quota, since it varies.",
			human.Size(int64(f.Cost.Comparison)), human.Size(int64(f.Cost.comparisonHigh)))
	}
	u.Say("Key generation accounts for %s of the data read, on average.", human.Size(int64(f.Cost.KeyRead)))
	if f.Cost.Disk > 0 {
		u.Say("Allow %s of free disk space in the state folder for prefetching. With less, a run takes longer.",
			human.Size(f.Cost.Disk))
	}
	if f.Cost.Guessed {
		u.Say("The traffic also depends on the other banks' accounts, guessed at %d in total. If that is far off, "+
			"set each member's number under max_accounts in the session file.", f.Cost.Others)
	}
}

// maxPeers is the maximum number of peers listed by name in the income table.
const maxPeers = 5

// sayIncome shows where the income of the bank's accounts comes from.
func (f *facts) sayIncome(u *ui.UI, t terms) {
	all := f.Own + f.Inside + f.Outside
	for _, p := range f.Peers {
		all += p.Income
	}
	table := human.Table{Left: []int{0, 2}}
	add := func(name string, amount float64, remark string) {
		if amount > 0 {
			table.Add(name, percent(amount, all), remark)
		}
	}
	table.Add("income from", "share")
	add("own funds, such as cash", f.Own, map[bool]string{false: "does not count"}[t.OwnFunds])
	add(f.Bank+" itself", f.Inside, "")
	rest := 0.0
	for i, p := range f.Peers {
		if i < maxPeers {
			add(human.Printable(p.Name), p.Income, "")
		} else {
			rest += p.Income
		}
	}
	add(human.Count(len(f.Peers)-maxPeers, "more bank"), rest, "")
	add("banks that do not take part", f.Outside,
		map[bool]string{true: "counts with a score of 0", false: "does not count"}[t.Outside])
	if all > 0 {
		u.Table(&table)
	}
	if f.counts.Repeated > 0 {
		u.Say("Possible duplicates, with the same accounts, period and amount as another transaction: %d.",
			f.counts.Repeated)
	}
	if f.counts.LeftOut > 0 {
		u.Say("Transactions of kinds that the session excludes: %d.", f.counts.LeftOut)
	}
}

// sayPayers prints how many accounts have only a few payers at other banks (or counterparties, with
// the neighbourhood method). The final score of such an account can reveal those payers' scores.
func (f *facts) sayPayers(u *ui.UI, t terms) {
	switch {
	case f.Payers[0] == f.Accounts:
		u.Say("No account has a %s at another bank that takes part, so the scores do not depend on other banks.",
			t.source())
		return
	case f.Opened > 0 && f.Payers[0] == f.Opened && f.Withheld[payerCap] == 0:
		u.Say("No released account has a counterparty at another bank that takes part.")
		return
	}
	sources, all := "payers", "all scores"
	if t.Neighbourhood {
		sources = "counterparties"
	}
	if t.OpenShare > 0 {
		all = "these scores"
	}
	u.Say("Disclosure: if an account has few %s at other banks, its final score can reveal theirs.", sources)
	table := human.Table{Left: []int{0, 3}}
	table.Add(sources+" at other banks", "accounts", "share", "withheld with")
	table.Add("0", strconv.Itoa(f.Payers[0]), f.share(f.Payers[0]))
	for n := 1; n < payerCap; n++ {
		table.Add(strconv.Itoa(n), strconv.Itoa(f.Payers[n]), f.share(f.Payers[n]),
			fmt.Sprintf("min_sources: %d, which withholds %s of %s", n+1, f.share(f.Withheld[n+1]), all))
	}
	table.Add("more", strconv.Itoa(f.Payers[payerCap]), f.share(f.Payers[payerCap]))
	u.Table(&table)
	u.Say("A run withholds more where the two banks' amounts differ, as with fees: " +
		"such an account does not count towards the minimum.")
	u.Say("Accounts that are withheld get no joint score: riskprop evaluate measures the loss in precision.")
	if k := int(t.MinSources); k > 0 {
		u.Say("The session has min_sources: %d, which withholds %s of %s.", k, f.share(f.Withheld[k]), all)
	}
}

// share formats a number of accounts as a percentage of f.Opened, or of all accounts if f.Opened is
// 0.
func (f *facts) share(accounts int) string {
	return percent(float64(accounts), float64(cmp.Or(f.Opened, f.Accounts)))
}

// percent formats part as a percentage of whole.
func percent(part, whole float64) string {
	if whole == 0 {
		return human.Unknown
	}
	return fmt.Sprintf("%.0f %%", 100*part/whole)
}
