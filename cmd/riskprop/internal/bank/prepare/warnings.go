package prepare

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"riskprop/party/ledger"
)

// warnOfPeriods warns of dates that leave out most rows, or leave all periods empty, or more than a
// year in a row.
func (n reporter) warnOfPeriods() {
	c := n.calendar()
	if rows := n.totals.fates[fateRead].rows - n.totals.fates[fateFiltered].rows; 2*n.left.far > rows {
		n.Warn("time.start and time.end leave out %d of %d rows, besides the margin: "+
			"check that the mapping is for the period of this export", n.left.far, rows)
	}
	if n.idle {
		n.Warn("no payment is from time.start to time.end: all are in the margin")
	}
	for i := 1; i < len(n.payments) && c.Layout != ""; i++ {
		if n.payments[i-1].day == n.payments[i].day {
			continue
		}
		if a, b := n.periodOf(n.payments[i-1]), n.periodOf(n.payments[i]); c.lastDay(b-1)-c.lastDay(a) > 366 {
			n.Warn("no payment is from %s to %s, and the last is in %s: "+
				"correct wrong dates, or set time.start and time.end",
				n.when(c.lastDay(a)+1), n.when(c.lastDay(b-1)), n.latest)
			return
		}
	}
}

// warnOfRows names the rows that may have been meant otherwise.
func (n reporter) warnOfRows() {
	twice := "rows that are the same as an earlier one in every column"
	if n.repeats.partial {
		twice += " that is mapped"
	}
	if n.repeats.mask > 0 {
		twice += ", in a sample"
	}
	for _, w := range []struct {
		tally
		what, remedy string
	}{
		{n.left.twice, twice, "they count, so check that nothing was exported twice"},
		{n.left.overlaps, "files with the same payments or cash deposits as another on a whole day",
			"they count twice, so map transactions.id if extracts overlap, or skip what two sources list"},
		{n.left.unconverted, "columns of amounts whose file or folder is named after another currency",
			"they are not converted, so give each currency a source with the keys files and currency"},
		{n.left.nameless, "rows without a transaction id", "they count each time that they were exported"},
		{n.left.twins, "payments that two sources list with the same id",
			"they count twice, so give both sources the same name if they are the same payments"},
		{n.left.overruled, "payments of which only or skip leaves out another version",
			"they count, so remove the row that counts if the other one cancels it"},
		{n.left.strangers, "rows in which neither payer nor payee is the statement's account",
			"that account replaces the payer of a debit and the payee of a credit, so check transactions.account"},
		{n.left.returns, "credits that name another payee, and debits that name another payer",
			"that party is taken for the other side, so mark returned payments under reversals"},
		{n.left.undirected, "rows whose parties do not show the direction",
			"they count as credits, so map transactions.direction, or write negative: debit if debits have a minus"},
		{n.left.unbooked, "rows whose status says that they were not booked",
			"they count unless you list that status under skip"},
		{n.left.unmarked, "rows whose kind suggests a reversal",
			"they count as payments unless you list that kind under reversals"},
		{n.left.unmatched, "reversals that exceed the earlier payments between their accounts",
			fmt.Sprintf("the excess of %.2f is left out; if a minus marks a debit, write negative: debit",
				n.left.unmatchedMoney)},
		{n.left.bothWays, "reversals that fit a payment in either direction",
			"they are taken off the latest; export them with the original's payer and a negative amount to be exact"},
		{n.left.conflicts, "accounts whose IBAN belongs to another bank than their row says",
			"the row counts, so add its code under banks if both are the same bank"},
		{n.left.dummies, "account ids that look like placeholders",
			"if they stand for no account, list them under missing"},
		{n.left.floats, "account ids that look like floating-point numbers",
			"they count as written, so export ids as text"},
		{n.left.padded, "pairs of ids that differ only in leading zeros",
			"they are two accounts, so export all ids in one form if they are not"},
		{n.left.cashless, "rows of cash that have no account on the usual side",
			"they are left out, so list their kind under both cash.in and cash.out, or set cash.account"},
		{n.left.deposits, "rows with the direction D, which the mapping does not list",
			"they are debits unless you list D, for a deposit, under direction.credit"},
		{n.left.movedToUTC, "times that may fall on another day in UTC",
			"that day counts unless time.zone names the consortium's zone"},
		{n.left.unreadZone, "times that end in an unknown zone",
			"they count as written; export an offset such as +01:00"},
	} {
		if w.count > 0 {
			n.Warn("%s: %d, the first in %s; %s", w.what, w.count, w.first, w.remedy)
		}
	}
	for _, l := range n.layouts {
		n.warnOfLayout(l)
	}
}

// warnOfLayout warns of what all rows of a layout have in common.
func (n reporter) warnOfLayout(l *layout) {
	of := ""
	if n.described.Sources != nil {
		of = " of the source " + ledger.Quote(l.Name)
	}
	if slices.Min(l.sides[:]) == 0 && slices.Max(l.sides[:]) > 1 && !l.oneSided() {
		n.Warn("all rows%s have the same direction: if a column tells debits from credits, name it under "+
			"transactions.direction, and list its values under direction.debit and direction.credit", of)
	}
	if l.clock.atMidnight() {
		n.Warn("all times%s are at the same hour, as local midnight is in UTC, so dates may be a day early: "+
			"set time.zone, and time.export_zone: UTC if the times have no offset", of)
	}
}

// warnOfCodes names the bank codes that neither the mapping nor the rows assign to a bank.
func (n reporter) warnOfCodes() {
	if n.inferred != nil {
		n.Warn("IBANs with the bank codes %s count as accounts of %s, since their payments have no other customer: "+
			"list the codes of %[2]s under banks", ledger.QuoteAll(n.inferred), n.own)
	}
	unknown := make(map[string]bool)
	count, first := 0, ""
	for _, a := range n.all {
		if !n.standIn[a.bank] {
			continue
		}
		if c := bankCodeOf(a.id); c == (bankCode{}) {
			count++
			first = cmp.Or(first, a.id)
		} else if isDigit(c.code[0]) || len(n.directory.offices) == 0 { // letters would have matched a member's BIC
			unknown[n.banks[a.bank]] = true
		}
	}
	if len(unknown) > 0 {
		n.Warn("IBANs with the bank codes %s count as outside the consortium: list those of members under banks",
			ledger.QuoteAll(slices.Sorted(maps.Keys(unknown))))
	}
	if count > 0 {
		n.Warn("accounts with neither a bank nor an IBAN: %d, the first %s; they count as outside the consortium "+
			"unless a table of accounts lists them", count, ledger.Quote(first))
	}
}

// warnOfOddIDs names customers without an IBAN at a bank whose others have one. They may be foreign
// accounts whose bank was left empty. It also names such accounts at peers, who will not match them.
func (n reporter) warnOfOddIDs() {
	ibans := 0
	odd := tally{}
	atPeers := tally{}
	for _, a := range n.all {
		switch {
		case n.banks[a.bank] != n.own:
			if n.directory.isMember(n.banks[a.bank]) && bankCodeOf(a.id) == (bankCode{}) {
				atPeers.addAt(a.id)
			}
		case bankCodeOf(a.id) != bankCode{}:
			ibans++
		default:
			odd.addAt(a.id)
		}
	}
	if atPeers.count > 0 && ibans > 0 {
		n.Warn("accounts of other members that have no IBAN: %d, the first %s; they match only if their bank writes "+
			"the same, so export IBANs, or list placeholders under missing", atPeers.count, ledger.Quote(atPeers.first))
	}
	if odd.count > 0 && ibans > 0 && len(n.listed) == 0 {
		n.Warn("accounts of %s that have no IBAN, unlike its others: %d, the first %s; if they are no customers, "+
			"fill in their bank, or list placeholders under missing", n.own, odd.count, ledger.Quote(odd.first))
	}
}

// warnOfBanks names the banks that differ from one in the description only in leading zeros or in the
// branch: the last three of the eleven characters of a SWIFT code.
func (n reporter) warnOfBanks() {
	office := func(code string) string {
		if len(code) == 11 && !isDigit(code[0]) {
			code = code[:8]
		}
		return strings.ToUpper(strings.TrimLeft(asWhole(code), "0"))
	}
	offices, members := make(map[string]bool), make(map[string]bool)
	for code, name := range n.described.Banks {
		offices[office(code)], members[name] = true, true
	}
	near := slices.DeleteFunc(slices.Clone(n.banks), func(name string) bool {
		return members[name] || !offices[office(name)]
	})
	if len(near) > 0 {
		n.Warn("these banks look like some under banks, but for the branch or leading zeros, and count as others: %s; "+
			"add them there if they are the same", ledger.QuoteAll(near))
	}
}
