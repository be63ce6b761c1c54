package convert

import (
	"cmp"
	"slices"
	"sync/atomic"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/cmd/riskprop/internal/convert/columns"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/schema"
)

// network is a compact in-memory representation of the input tables. Its methods implement the
// conversion steps that need several of its fields.
type network struct {
	mapping    *config.Map // settings shared by all tables; per-format settings are in layouts
	layouts    layouts
	banks      *bankTable
	accounts   *accountTable
	branches   *branchTable
	kinds      *kindTable
	currencies *currencies
	duplicates *duplicates
	mirrors    *mirrors
	journal    *journal
	findings   *findings
	doubts     []Doubt
	month      string     // YYYY-MM if an invitation sets the date range, otherwise empty
	scores     *scoreList // the content of Job.Scores; nil without one
}

func newNetwork(job Job) *network {
	n := &network{
		mapping:    job.Mapping,
		layouts:    layoutsIn(job.Mapping, job.Preset),
		banks:      newBankTable(job.Mapping, job.Bank),
		accounts:   newAccountTable(),
		kinds:      newKindTable(),
		currencies: newCurrencies(job.Mapping),
		duplicates: newDuplicates(),
		mirrors:    new(mirrors),
		journal:    newJournal(job.Mapping.Time),
		findings:   &findings{masked: make(map[string]string)},
	}
	if job.Scores != "" {
		n.scores = &scoreList{ScoreList: ScoreList{File: job.Scores}}
	}
	if job.Invited {
		n.month = job.Mapping.Time.Start.Format("2006-01")
	}
	n.branches = newBranchTable(n.banks)
	if job.Bank == "" && !n.layouts.hasColumn(columns.SourceBank) {
		n.banks.addSynthetic(job.Banks)
	}
	return n
}

// describeWindow describes the date range for messages, in the form the user specified it.
func (n *network) describeWindow() string {
	switch t := n.mapping.Time; {
	case n.month != "":
		return "in " + n.month
	case t.End.IsZero():
		return "on or after time.start"
	case t.Start.IsZero():
		return "on or before time.end"
	}
	return "between time.start and time.end"
}

// ofSource returns the words that name l's source in a message, or "" if the mapping has no
// sources.
func (n *network) ofSource(l *layout) string {
	if n.mapping.Sources == nil {
		return ""
	}
	return " of the source " + ledger.Quote(l.Name)
}

// settle resolves each account's bank and spelling, nets the payments, and totals each account's
// cash and income.
func (n *network) settle(keepWithdrawals bool, problems *ledger.Problems) {
	if n.findings.floatIDs.count > 0 && !n.findings.subaccounts {
		problems.Addf("%s: account ids were written as floating-point numbers, which lose zeros and digits: "+
			"export them as text (in pandas: dtype=str)", n.findings.floatIDs.first)
	}
	n.markMirroredKinds()
	if len(n.banks.standIn) > 0 {
		moved := n.accounts.place(n.banks, n.journal.payments)
		n.journal.renumber(moved)
	}
	n.mergeTwins(problems)
	n.accounts.freeze()
	n.journal.net(n.kinds.list, keepWithdrawals)
	for _, p := range n.journal.payments {
		switch a := &n.accounts.list[p.destination]; {
		case !n.journal.window.covers(p.day):
		case p.source == 0 && p.flags&notCash == 0:
			a.cash += p.amount.float()
		default:
			a.income += p.amount.float()
		}
	}
	unmatched := n.journal.netter.unmatched
	signUnexplained := func(l *layout) bool { return l.used && l.Negative == "" && l.Reversals == nil }
	if slices.ContainsFunc(n.layouts, signUnexplained) && unmatched.count > 0 &&
		(!n.journal.counted.Set || unmatched.count > max(2, n.journal.totals.outcomes[outcomeRead].rows/10)) {
		problems.Addf("%s: negative amounts that reverse no payment: %d; if this is a statement, "+
			"map account and counterparty; if a minus marks outgoing payments, set negative: debit; "+
			"otherwise set negative: reversal",
			unmatched.first,
			unmatched.count)
	}
}

// calendar returns the calendar that assigns days to periods. If time.start is unset, the start of
// period 0 may depend on the rows read so far.
func (n *network) calendar() calendar {
	c := calendar{&n.journal.window, n.journal.counted.First, n.journal.counted.Last}
	switch {
	case !c.Start.IsZero():
		c.first = cell.DayOf(c.Start)
	case n.banks.own != "" && c.Unit > 0:
		c.first = 0 // align periods across banks whose data starts on different days
	}
	return c
}

// chooseBanks returns the banks to write folders for, and drops payments that involve none of them.
// Problems that prevent writing are added to p.
func (n *network) chooseBanks(count int, p *ledger.Problems) []uint32 {
	if p.Count > 0 {
		return nil // earlier problems left the data incomplete
	}
	j := n.journal
	if !j.counted.Set && j.leftOut.Early+j.leftOut.Late > 0 {
		if !j.withinMargin(n.calendar()) {
			p.Addf("this export has no payments %s: its rows are from %s to %s; "+
				"check that it is the right export, and that time.layout matches its dates", n.describeWindow(),
				j.window.format(j.exported.First), j.window.format(j.exported.Last))
			return nil
		}
		j.counted, j.onlyMargin = j.exported, true
	}
	if outgoing := j.leftOut.NoDestination + j.leftOut.CashOut; !j.counted.Set && outgoing+j.leftOut.ZeroAmount > 0 {
		remedy := "check the account and amount columns in the mapping"
		if n.findings.roundedAway.count > 0 {
			remedy = scaleAmounts
		}
		p.Addf("no payments into an account were found (rows without a payee: %d; "+
			"with an amount that rounds to 0: %d): %s", outgoing, j.leftOut.ZeroAmount, remedy)
		return nil
	}
	if !j.counted.Set {
		p.Addf("no payments were found: check that the files include payments between two accounts, " +
			"and that the only and skip filters do not exclude them all")
		return nil
	}
	if _, there := n.banks.byName[n.banks.own]; !there && n.banks.own != "" {
		p.Addf("no account belongs to bank %s: the tables name the banks %s; map its code to its name under banks",
			n.banks.own, ledger.QuoteAll(n.banks.names))
		return nil
	}
	banks := n.banks.largest(count, n.accounts)
	if len(banks) == 0 {
		p.Addf("no account is at a known bank: list the codes %s under banks",
			ledger.QuoteAll(n.banks.names[n.banks.numSynthetic:]))
	}
	chosen := make([]bool, len(n.banks.names))
	for _, bank := range banks {
		chosen[bank] = true
		if err := schema.ValidateName(n.banks.names[bank]); err != nil {
			p.Addf("cannot name a folder after a bank: %v; map the bank to another name under banks", err)
		}
	}
	n.checkSpan(p)
	if n.needsListedScores() {
		for i, a := range n.accounts.all {
			if chosen[a.bank] && a.cash+a.income > 0 && !n.accounts.isListed(i) {
				p.Addf("account %s of bank %s receives money on line %d but is not in any accounts table: "+
					"list every account, or pass a list of only some accounts as --scores FILE",
					ledger.Quote(a.id), ledger.Quote(n.banks.names[a.bank]), a.line)
			}
		}
	}
	n.dropOthers(chosen, p)
	return banks
}

// needsListedScores reports whether a customer list is the only source of scores. It must then list
// each account that receives money.
func (n *network) needsListedScores() bool { return n.mapping.Accounts.Score != "" && n.scores == nil }

// checkSpan adds a problem if the payments span too many periods, or implausibly many days.
func (n *network) checkSpan(p *ledger.Problems) {
	const maxYears = 800 // roughly ledger.MaxPeriod months
	j := n.journal
	if periods := n.calendar().period(j.counted.Last); periods > ledger.MaxPeriod {
		p.Addf("the payments span %d periods, from %s to %s, but the limit is %d: "+
			"check the dates (the latest is in %s), or use a longer time.period",
			periods+1, j.window.format(j.counted.First), j.window.format(j.counted.Last),
			ledger.MaxPeriod+1, j.latest)
	}
	if j.window.OnePeriod && j.counted.Last-j.counted.First > maxYears*daysPerYear {
		p.Addf("the payments span more than %d years, from %s to %s: "+
			"check the dates (the latest is in %s) and time.layout",
			maxYears, j.window.format(j.counted.First), j.window.format(j.counted.Last), j.latest)
	}
}

// dropOthers removes payments that involve no chosen bank. Remaining payments outside the
// configured date range stay in the journal, but are counted under outcomeOutside.
func (n *network) dropOthers(chosen []bool, p *ledger.Problems) {
	j := n.journal
	before, unusedRows := len(j.payments), j.totals.outcomes[outcomeUnused].rows
	dropped := make([]atomic.Bool, len(chosen)) // the bank has a dropped payment in the period
	j.drop(outcomeUnused, func(p payment) bool {
		from, to := n.accounts.bankAt[cmp.Or(p.source, p.destination)], n.accounts.bankAt[p.destination]
		isOthers := !chosen[from] && !chosen[to]
		if isOthers && j.window.covers(p.day) {
			dropped[from].Store(true)
			dropped[to].Store(true)
		}
		return isOthers
	})
	if n.banks.own != "" {
		for i, name := range n.banks.names {
			if dropped[i].Load() && !n.banks.directory.isMember(name) {
				n.findings.strangers = append(n.findings.strangers, name)
			}
		}
		j.leftOut.OtherBanks = j.totals.outcomes[outcomeUnused].rows - unusedRows
		if before > 0 && len(j.payments) == 0 {
			p.Addf(
				"no payment involves bank %s: the tables name the banks %s; map its code to its name under banks",
				n.banks.own, n.banks.otherNames())
		}
	}
	for _, p := range j.payments {
		if !j.window.covers(p.day) { // the payment is kept for margin.csv and adjacent.csv
			j.totals.move(outcomeOutside, p.rows, p.amount)
		}
	}
}

// sumByPeriod aggregates the journal's payments by period, or by day if daily is set. It empties
// the journal and reuses its memory.
func (n *network) sumByPeriod(daily bool) *periodSums {
	s := &periodSums{calendar: n.calendar(), daily: daily, payments: n.journal.payments}
	if all := n.journal.counted; n.journal.window.Layout != "" && all.Last-all.First > daysPerYear {
		s.gap = n.journal.longestGap(all, daysPerYear+1)
	}
	s.earlyGap = s.gap.Set && n.journal.fewerBefore(s.gap.First)
	n.journal.payments = nil
	s.separateAdjacent(n.accounts.bankAt, n.banks.standIn)
	s.assign(n.journal.withdrawals, n.accounts.bankAt)
	return s
}
