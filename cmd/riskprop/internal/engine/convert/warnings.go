package convert

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/party/human"
	"riskprop/party/ledger"
)

// Note is a remark about an export that was converted.
type Note struct {
	Text    string
	Warning bool // the export or its mapping may be wrong
}

type notes []Note

func (list *notes) say(format string, args ...any) {
	*list = append(*list, Note{Text: fmt.Sprintf(format, args...)})
}

func (list *notes) warn(format string, args ...any) {
	*list = append(*list, Note{Text: fmt.Sprintf(format, args...), Warning: true})
}

// review returns the notes about a conversion that wrote the folders of some banks.
func (n *network) review(banks []uint32) []Note {
	out := new(notes)
	n.reportPayerless(out)
	n.reportMargin(out)
	if t := n.described.Time; n.own != "" && t.Layout != "" && t.Start.IsZero() {
		out.warn("period 0 begins on %s, the first day in these tables: "+
			"other banks must begin on the same day, so write it under time.start",
			n.window.format(n.counted.First))
	}
	if n.leftOut.OtherBanks > 0 {
		out.warn(
			"the tables of %s have payments between other banks: if one of the names %s means %s, say so under banks",
			n.own, n.otherBanks(), n.own)
	}
	if count, first := n.unlisted(banks); count > 0 {
		out.warn("accounts that have payments and are in no table of accounts: %d, the first %s at %s; "+
			"check that both tables write them in the same way: spreadsheets remove zeros at the beginning",
			count, ledger.Quote(n.accounts[first].id), human.Printable(n.banks[n.accounts[first].bank]))
	}
	n.warnOfPeriods(out)
	n.warnOfRows(out)
	n.warnOfCodes(out)
	n.warnOfOddIDs(out)
	n.warnOfBanks(out)
	return *out
}

// reportPayerless says what became of money without a payer.
func (n *network) reportPayerless(out *notes) {
	var income, cash, unlisted []string
	rows := 0
	for _, k := range n.kinds {
		if k.withoutPayer > 0 {
			income, rows = append(income, k.name), rows+k.withoutPayer
			if cell.IsCash(k.name) && !k.cashOut {
				unlisted = append(unlisted, k.name)
			}
		}
		if k.takenAsCash > 0 && k.name != "" {
			cash = append(cash, k.name)
		}
	}
	if rows > 0 {
		out.say(
			"Rows without a payer that are not under cash.in: %d, of the kinds %s. They are income with a score of 0.",
			rows, ledger.QuoteAll(income))
	}
	if unlisted != nil {
		out.warn("the kinds %s look like cash and raise no score: list deposits under cash.in", ledger.QuoteAll(unlisted))
	}
	if cash != nil {
		out.warn("money without a payer counts as cash, also of the kinds %s: list the kinds that are cash under cash.in",
			ledger.QuoteAll(cash))
	}
}

// reportMargin says if a bank's export does not cover the margin. A weekend without bookings may
// shorten it, so only a side that is missing altogether deserves a warning.
func (n *network) reportMargin(out *notes) {
	c := n.calendar()
	if c.Margin == 0 || n.own == "" || c.Layout == "" {
		return
	}
	last := c.lastDay(c.period(n.counted.Last))
	if !c.End.IsZero() {
		last = cell.DayOf(c.End)
	}
	from, to := c.first-cell.Day(c.Margin), last+cell.Day(c.Margin)
	text := fmt.Sprintf("the export does not cover the margin: it has rows from %s to %s; "+
		"to confirm payments that another bank books on other days, export %s to %s",
		n.window.format(n.exported.First), n.window.format(n.exported.Last), n.window.format(from), n.window.format(to))
	switch {
	case n.exported.First <= from && n.exported.Last >= to:
	case c.End.IsZero() || c.Start.IsZero():
		out.say("%s, and set time.start and time.end.", human.Capitalize(text))
	case n.exported.First >= c.first || n.exported.Last <= last:
		out.warn("%s", text)
	default:
		out.say("%s.", human.Capitalize(text))
	}
}

// warnOfPeriods warns of dates that leave out most rows, or leave all periods empty, or more than a
// year in a row.
func (n *network) warnOfPeriods(out *notes) {
	c := n.calendar()
	if rows := n.totals.fates[fateRead].rows - n.totals.fates[fateFiltered].rows; 2*n.left.far > rows {
		out.warn("time.start and time.end leave out %d of %d rows, besides the margin: "+
			"check that the mapping is for the period of this export", n.left.far, rows)
	}
	if n.idle {
		out.warn("no payment is from time.start to time.end: all are in the margin")
	}
	for i := 1; i < len(n.payments) && c.Layout != ""; i++ {
		if n.payments[i-1].day == n.payments[i].day {
			continue
		}
		if a, b := n.periodOf(n.payments[i-1]), n.periodOf(n.payments[i]); c.lastDay(b-1)-c.lastDay(a) > 366 {
			out.warn("no payment is from %s to %s, and the last is in %s: "+
				"correct wrong dates, or set time.start and time.end",
				n.window.format(c.lastDay(a)+1), n.window.format(c.lastDay(b-1)), n.latest)
			return
		}
	}
}

// warnOfRows names the rows that may have been meant otherwise.
func (n *network) warnOfRows(out *notes) {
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
			out.warn("%s: %d, the first in %s; %s", w.what, w.count, w.first, w.remedy)
		}
	}
	for _, l := range n.layouts {
		n.warnOfLayout(out, l)
	}
}

// warnOfLayout warns of what all rows of a layout have in common.
func (n *network) warnOfLayout(out *notes, l *layout) {
	of := ""
	if n.described.Sources != nil {
		of = " of the source " + ledger.Quote(l.Name)
	}
	if slices.Min(l.sides[:]) == 0 && slices.Max(l.sides[:]) > 1 && !l.oneSided() {
		out.warn("all rows%s have the same direction: if a column tells debits from credits, name it under "+
			"transactions.direction, and list its values under direction.debit and direction.credit", of)
	}
	if l.clock.AtMidnight() {
		out.warn("all times%s are at the same hour, as local midnight is in UTC, so dates may be a day early: "+
			"set time.zone, and time.export_zone: UTC if the times have no offset", of)
	}
}

// warnOfCodes names the bank codes that neither the mapping nor the rows assign to a bank.
func (n *network) warnOfCodes(out *notes) {
	if n.inferred != nil {
		out.warn("IBANs with the bank codes %s count as accounts of %s, since their payments have no other customer: "+
			"list the codes of %[2]s under banks", ledger.QuoteAll(n.inferred), n.own)
	}
	unknown := make(map[string]bool)
	count, first := 0, ""
	for _, a := range n.all {
		if !n.standIn[a.bank] {
			continue
		}
		if c := cell.BankCodeOf(a.id); c == (cell.BankCode{}) {
			count++
			first = cmp.Or(first, a.id)
		} else if cell.IsDigit(c.Code[0]) || len(n.directory.offices) == 0 { // letters would have matched a member's BIC
			unknown[n.banks[a.bank]] = true
		}
	}
	if len(unknown) > 0 {
		out.warn("IBANs with the bank codes %s count as outside the consortium: list those of members under banks",
			ledger.QuoteAll(slices.Sorted(maps.Keys(unknown))))
	}
	if count > 0 {
		out.warn("accounts with neither a bank nor an IBAN: %d, the first %s; they count as outside the consortium "+
			"unless a table of accounts lists them", count, ledger.Quote(first))
	}
}

// warnOfOddIDs names customers without an IBAN at a bank whose others have one. They may be foreign
// accounts whose bank was left empty. It also names such accounts at peers, who will not match them.
func (n *network) warnOfOddIDs(out *notes) {
	ibans := 0
	odd := tally{}
	atPeers := tally{}
	for _, a := range n.all {
		switch {
		case n.banks[a.bank] != n.own:
			if n.directory.isMember(n.banks[a.bank]) && cell.BankCodeOf(a.id) == (cell.BankCode{}) {
				atPeers.addAt(a.id)
			}
		case cell.BankCodeOf(a.id) != cell.BankCode{}:
			ibans++
		default:
			odd.addAt(a.id)
		}
	}
	if atPeers.count > 0 && ibans > 0 {
		out.warn("accounts of other members that have no IBAN: %d, the first %s; they match only if their bank writes "+
			"the same, so export IBANs, or list placeholders under missing", atPeers.count, ledger.Quote(atPeers.first))
	}
	if odd.count > 0 && ibans > 0 && len(n.listed) == 0 {
		out.warn("accounts of %s that have no IBAN, unlike its others: %d, the first %s; if they are no customers, "+
			"fill in their bank, or list placeholders under missing", n.own, odd.count, ledger.Quote(odd.first))
	}
}

// warnOfBanks names the banks that differ from one in the description only in leading zeros or in the
// branch: the last three of the eleven characters of a SWIFT code.
func (n *network) warnOfBanks(out *notes) {
	office := func(code string) string {
		if len(code) == 11 && !cell.IsDigit(code[0]) {
			code = code[:8]
		}
		return strings.ToUpper(strings.TrimLeft(cell.AsWhole(code), "0"))
	}
	offices, members := make(map[string]bool), make(map[string]bool)
	for code, name := range n.described.Banks {
		offices[office(code)], members[name] = true, true
	}
	near := slices.DeleteFunc(slices.Clone(n.banks), func(name string) bool {
		return members[name] || !offices[office(name)]
	})
	if len(near) > 0 {
		out.warn("these banks look like some under banks, but for the branch or leading zeros, and count as others: %s; "+
			"add them there if they are the same", ledger.QuoteAll(near))
	}
}

// sourceWarnings names the rows of cash whose source writes accounts differently from the others.
func (n *network) sourceWarnings() []string {
	ownIBAN := func(a account) bool { return cell.IsIBAN(a.id) && n.banks[a.bank] == n.own }
	rows := n.left.domestic
	if rows.count == 0 || !slices.ContainsFunc(n.accounts, ownIBAN) {
		return nil
	}
	return []string{fmt.Sprintf(
		"rows of cash whose account is no IBAN, unlike others of the bank: %d, the first in %s; "+
			"an account number and its IBAN count as two accounts, so export one form", rows.count, rows.first)}
}
