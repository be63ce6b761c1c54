package prepare

import (
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/party/ledger"
)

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

// report says what was read, what was left out, and what was written.
func (n *network) report(u *ui.UI, dir string, banks []uint32) {
	u.Say("Rows of transactions: %d, from %s to %s. Accounts: %d at %d banks.",
		n.left.rows, n.when(n.first), n.when(n.last), len(n.accounts)-1, len(n.banks))
	for _, left := range []struct {
		count int
		why   string
	}{
		{n.left.toItself, "from an account to itself"},
		{n.left.nothing, "with an amount of 0"},
		{n.left.paidOut, "with cash that was paid out"},
		{n.left.nowhere, "without a destination"},
		{n.left.early, "from before the first period"},
		{n.left.others, "between other banks"},
	} {
		if left.count > 0 {
			u.Say("Rows left out: %d, %s.", left.count, left.why)
		}
	}
	if t := n.described.Time; n.own != "" && t.Layout != "" && t.Start.IsZero() {
		u.Warn("period 0 begins on %s, the first day in these tables: other banks must begin on the same day, so write it under time.start",
			n.when(n.first))
	}
	if n.left.others > 0 {
		u.Warn("the tables of %s have payments between other banks: if one of the names %s means %s, say so under banks", n.own, n.otherBanks(), n.own)
	}
	if count, first := n.unlisted(banks); count > 0 {
		u.Warn("accounts that have payments and are in no table of accounts: %d, the first %s at %s; "+
			"check that both tables write them in the same way: spreadsheets remove zeros at the beginning",
			count, ledger.Quote(n.accounts[first].id), ui.Printable(n.banks[n.accounts[first].bank]))
	}
	n.warnOfKinds(u)
	n.warnOfBanks(u)
	table := ui.Table{}
	table.Add("bank", "accounts", "transactions, added up")
	for _, bank := range banks {
		accounts, payments := n.count(bank)
		table.Add(ui.Printable(n.banks[bank]), strconv.Itoa(accounts), strconv.Itoa(payments))
	}
	table.Say(u)
	if n.left.twice > 0 {
		u.Warn("rows that are the same as an earlier one in every column: %d, the first in %s; "+
			"they count, so check that nothing was exported twice",
			n.left.twice, n.left.twiceAt)
	}
	u.Say("Wrote %s. See what is in it: riskprop check --data %s", dir, filepath.Join(dir, n.banks[banks[0]]))
}

// warnOfKinds names the kinds that differ from one for cash only in case.
func (n *network) warnOfKinds(u *ui.UI) {
	cash := slices.Concat(slices.Sorted(maps.Keys(n.described.CashIn)), slices.Sorted(maps.Keys(n.described.CashOut)))
	for _, kind := range n.kinds {
		if at := slices.IndexFunc(cash, func(c string) bool { return strings.EqualFold(c, kind) }); at >= 0 && !slices.Contains(cash, kind) {
			u.Warn("the kind %s does not count as cash, as %s does: add it under cash", ledger.Quote(kind), ledger.Quote(cash[at]))
		}
	}
}

// warnOfBanks names the banks that differ from one in the description only in case, or in the
// branch: the last three of the eleven characters of a SWIFT code.
func (n *network) warnOfBanks(u *ui.UI) {
	office := func(code string) string {
		if len(code) == 11 {
			code = code[:8]
		}
		return strings.ToUpper(code)
	}
	offices, members := make(map[string]bool), make(map[string]bool)
	for code, name := range n.described.Banks {
		offices[office(code)], members[name] = true, true
	}
	near := slices.DeleteFunc(slices.Clone(n.banks), func(name string) bool { return members[name] || !offices[office(name)] })
	if len(near) > 0 {
		u.Warn("these banks look like some under banks, and count as others: %s; add them there if they are the same", ledger.QuoteAll(near))
	}
}

// unlisted returns how many accounts of some banks are in no table of accounts, if there is one,
// and the index of the first.
func (n *network) unlisted(banks []uint32) (count, first int) {
	for i, a := range n.accounts {
		if _, there := n.listed[uint32(i)]; i == 0 || there || len(n.listed) == 0 || !slices.Contains(banks, a.bank) {
			continue
		}
		if count++; count == 1 {
			first = i
		}
	}
	return count, first
}

// count returns the accounts and the added-up payments of a bank.
func (n *network) count(bank uint32) (accounts, payments int) {
	for _, a := range n.accounts[1:] {
		if a.bank == bank {
			accounts++
		}
	}
	for _, p := range n.payments {
		if n.accounts[p.destination].bank == bank || p.source > 0 && n.accounts[p.source].bank == bank {
			payments++
		}
	}
	return accounts, payments
}
