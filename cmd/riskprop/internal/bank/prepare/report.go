package prepare

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// counts are rows that were read, and those that are left out or noteworthy.
type counts struct {
	toItself, nothing, paidOut, nowhere, early, late, others, reversals int

	far int // rows from before or after the margin

	twice, unbooked, unmarked, unmatched, bothWays, conflicts, dummies, movedToUTC, unreadZone tally
	floats, padded, deposits, cashless, domestic, overlaps, unconverted                        tally
	nameless, twins, overruled, strangers, returns, undirected                                 tally

	mirrored, unmatchedMoney float64
}

// tally counts rows and remembers the place of the first.
type tally struct {
	count int
	first string
}

// add counts the current row, and reports whether it is the first.
func (c *tally) add(t *table) bool {
	first := c.first == "" && !t.givesUp() // a fork must not read the count
	if first {
		c.first = t.place()
	}
	t.increment(&c.count)
	return first
}

// addValue is add for a row of which a value is shown too.
func (c *tally) addValue(t *table, value string) {
	if c.add(t) {
		c.first += " (" + ledger.Quote(value) + ")"
	}
}

func (c *tally) addAt(place string) { c.count, c.first = c.count+1, cmp.Or(c.first, place) }

// when returns a day as people write it.
func (n *network) when(d day) string {
	switch {
	case n.described.Time.Layout != "":
		return d.date().Format(time.DateOnly)
	case n.described.Time.Unit > 0:
		return "day " + strconv.Itoa(int(d))
	}
	return "period " + strconv.Itoa(int(d))
}

// reporter tells people about a network.
type reporter struct {
	*network
	*ui.UI
}

// report says what was read, what was left out, and what was written.
func (n reporter) report(dir string, banks []uint32) error {
	accounts, used := 0, make(map[uint32]bool)
	for _, bank := range banks {
		used[bank] = true
	}
	for _, a := range n.all {
		accounts++
		used[a.bank] = true
	}
	rows := n.totals.fates[fateRead].rows
	n.Say("Rows of transactions: %d, from %s to %s. Accounts: %d at %d banks.",
		rows, n.when(n.counted.first), n.when(n.counted.last), accounts, len(used))
	leftOut, written := map[string]int{}, map[string]any{}
	for _, left := range []struct {
		count    int
		key, why string
	}{
		{n.totals.fates[fateFiltered].rows, "filtered", "by only and skip"},
		{n.totals.fates[fateRepeated].rows, "repeated", "with the id of an earlier row"},
		{n.left.toItself, "to_itself", "from an account to itself"},
		{n.left.nothing, "zero_amount", "with an amount of 0"},
		{n.left.paidOut, "cash_out", "with cash that was paid out"},
		{n.left.nowhere, "no_destination", "without a destination"},
		{n.left.early, "early", "from before the first period"},
		{n.left.late, "late", "from after time.end"},
		{n.left.others, "other_banks", "between other banks"},
	} {
		leftOut[left.key] = left.count
		if left.count > 0 {
			n.Say("Rows left out: %d, %s.", left.count, left.why)
		}
	}
	if n.left.reversals > 0 {
		n.Say("Reversals, netted against their payments: %d.", n.left.reversals)
	}
	if n.left.mirrored > 0 {
		n.Say("Money that is in the statements of both payer and payee, and counts once: %.2f.", n.left.mirrored)
	}
	if name := n.resultCurrency(); name != "" {
		n.Say("Amounts are in %s.", name)
	}
	n.reportPayerless()
	n.reportMargin()
	if t := n.described.Time; n.own != "" && t.Layout != "" && t.Start.IsZero() {
		n.Warn("period 0 begins on %s, the first day in these tables: "+
			"other banks must begin on the same day, so write it under time.start",
			n.when(n.counted.first))
	}
	if n.left.others > 0 {
		n.Warn(
			"the tables of %s have payments between other banks: if one of the names %s means %s, say so under banks",
			n.own, n.otherBanks(), n.own)
	}
	if count, first := n.unlisted(banks); count > 0 {
		n.Warn("accounts that have payments and are in no table of accounts: %d, the first %s at %s; "+
			"check that both tables write them in the same way: spreadsheets remove zeros at the beginning",
			count, ledger.Quote(n.accounts[first].id), human.Printable(n.banks[n.accounts[first].bank]))
	}
	n.warnOfPeriods()
	n.warnOfRows()
	n.warnOfCodes()
	n.warnOfOddIDs()
	n.warnOfBanks()
	n.Table(n.totals.table())
	n.reportSources()
	n.Say("Control sum, of the amounts as they are written: %s.", n.totals.control.amount().FloatString(2))
	table := human.Table{}
	table.Add("bank", "accounts", "transactions, added up")
	for _, bank := range banks {
		accounts, payments := n.count(bank)
		table.Add(human.Printable(n.banks[bank]), strconv.Itoa(accounts), strconv.Itoa(payments))
		written[n.banks[bank]] = map[string]int{"accounts": accounts, "transactions": payments}
		r := n.records[n.banks[bank]]
		for _, a := range r.Alarms {
			n.Warn("a large change at %s: %s", human.Printable(n.banks[bank]), a.Message)
		}
		if r.Alarms != nil && len(r.Alarms) == 0 {
			n.Say("No large change from last month at %s.", human.Printable(n.banks[bank]))
		}
	}
	n.Table(&table)
	n.Say("Wrote %s. See what is in it: riskprop check --data %s", dir, filepath.Join(dir, n.banks[banks[0]]))
	return n.Report(map[string]any{"out": dir, "rows": rows, "left_out": leftOut, "banks": written,
		"totals": n.records})
}

// reportPayerless says what became of money without a payer.
func (n reporter) reportPayerless() {
	var income, cash, unlisted []string
	rows := 0
	for _, k := range n.kinds {
		if k.withoutPayer > 0 {
			income, rows = append(income, k.name), rows+k.withoutPayer
			if isCash(k.name) && !k.cashOut {
				unlisted = append(unlisted, k.name)
			}
		}
		if k.takenAsCash > 0 && k.name != "" {
			cash = append(cash, k.name)
		}
	}
	if rows > 0 {
		n.Say(
			"Rows without a payer that are not under cash.in: %d, of the kinds %s. They are income with a score of 0.",
			rows, ledger.QuoteAll(income))
	}
	if unlisted != nil {
		n.Warn("the kinds %s look like cash and raise no score: list deposits under cash.in", ledger.QuoteAll(unlisted))
	}
	if cash != nil {
		n.Warn("money without a payer counts as cash, also of the kinds %s: list the kinds that are cash under cash.in",
			ledger.QuoteAll(cash))
	}
}

// reportMargin says if a bank's export does not cover the margin. A weekend without bookings may
// shorten it, so only a side that is missing altogether deserves a warning.
func (n reporter) reportMargin() {
	c := n.calendar()
	if c.Margin == 0 || n.own == "" || c.Layout == "" {
		return
	}
	last := c.lastDay(c.period(n.counted.last))
	if !c.End.IsZero() {
		last = dayOf(c.End)
	}
	from, to := c.first-day(c.Margin), last+day(c.Margin)
	text := fmt.Sprintf("the export does not cover the margin: it has rows from %s to %s; "+
		"to confirm payments that another bank books on other days, export %s to %s",
		n.when(n.exported.first), n.when(n.exported.last), n.when(from), n.when(to))
	switch {
	case n.exported.first <= from && n.exported.last >= to:
	case c.End.IsZero() || c.Start.IsZero():
		n.Say("%s, and set time.start and time.end.", human.Capitalize(text))
	case n.exported.first >= c.first || n.exported.last <= last:
		n.Warn("%s", text)
	default:
		n.Say("%s.", human.Capitalize(text))
	}
}

// unlisted returns how many accounts of some banks are in no table of accounts, if there is one,
// and the index of the first.
func (n *network) unlisted(banks []uint32) (count int, first uint32) {
	for i, a := range n.all {
		if _, there := n.listed[i]; there || len(n.listed) == 0 || !slices.Contains(banks, a.bank) {
			continue
		}
		count++
		if count == 1 {
			first = i
		}
	}
	return count, first
}

// count returns the accounts and the added-up payments of a bank.
func (n *network) count(bank uint32) (accounts, payments int) {
	for _, a := range n.all {
		if a.bank == bank {
			accounts++
		}
	}
	for _, count := range parallel.Map(len(n.payments), rangeSize, func(from, to int) (count int) {
		for _, p := range n.payments[from:to] {
			if n.involves(p, bank) {
				count++
			}
		}
		return count
	}) {
		payments += count
	}
	return accounts, payments
}
