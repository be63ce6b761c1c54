package convert

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/cmd/riskprop/internal/convert/columns"
	"riskprop/party/human"
	"riskprop/party/ledger"
)

// Note is a remark about an export that was converted.
type Note struct {
	Text    string
	Warning bool // the export or its mapping may be wrong
}

type notes []Note

func (out *notes) say(format string, args ...any) {
	*out = append(*out, Note{Text: fmt.Sprintf(format, args...)})
}

func (out *notes) warn(format string, args ...any) {
	*out = append(*out, Note{Text: fmt.Sprintf(format, args...), Warning: true})
}

// review returns the notes and warnings for a finished conversion. banks lists the banks whose
// folders were written.
func (n *network) review(banks []uint32, sums *periodSums) []Note {
	out := new(notes)
	out.reportPayerless(n.kinds)
	out.warnOfDropped(n.findings, n.layouts[0].preset)
	if n.banks.own != "" {
		out.reportMargin(n.journal, sums.calendar)
	}
	if t := n.mapping.Time; n.banks.own != "" && t.Layout != "" && t.Start.IsZero() {
		out.warn("period 0 begins on %s, the first day in these tables: "+
			"set time.start so that all banks begin on the same day",
			n.journal.window.format(n.journal.counted.First))
	}
	if n.findings.strangers != nil && !n.banks.directory.isMember(n.banks.own) {
		out.warn(
			"the tables of %s have payments between other banks: if one of the names %s means %s, map it under banks",
			n.banks.own, ledger.QuoteAll(n.findings.strangers), n.banks.own)
	}
	if twice := n.duplicates.identical; twice.count > 0 && !n.layouts.hasColumn(columns.ID) {
		out.say("Payments with the same accounts, amount and day as an earlier one: %d, the first in %s. "+
			"They are included.", twice.count, twice.first)
	}
	if count, first := n.accounts.unlisted(banks); count > 0 {
		a := n.accounts.list[first]
		out.warn("accounts with payments that are not in any accounts table: %d, the first %s at %s; "+
			"check that both tables use the same id format (spreadsheets remove leading zeros)",
			count, ledger.Quote(a.id), human.Printable(n.banks.names[a.bank]))
	}
	out.warnOfPeriods(n, sums)
	out.warnOfRows(n.findings, n.duplicates, &n.journal.netter)
	for _, l := range n.layouts {
		out.warnOfLayout(l, n.ofSource(l))
		out.warnOfUncounted(l.surveyed)
	}
	out.warnOfCodes(n.banks, n.accounts, n.month != "")
	out.warnOfOddIDs(n.banks, n.accounts)
	out.warnOfBanks(n.banks)
	return *out
}

// reportPayerless adds a note that says which kinds of rows without a payer were treated as income.
func (out *notes) reportPayerless(kinds *kindTable) {
	var income []string
	rows := 0
	for _, k := range kinds.list {
		if k.asIncome > 0 {
			income, rows = append(income, k.name), rows+k.asIncome
		}
	}
	if rows > 0 {
		out.say(
			"Rows without a payer that are not under cash.in: %d, of the kinds %s. "+
				"They count as income with a score of 0.",
			rows, ledger.QuoteAll(income))
	}
}

// warnOfDropped warns about rows whose payer or payee was ignored because the mapping classifies
// them as cash deposits or withdrawals.
func (out *notes) warnOfDropped(f *findings, preset string) {
	for _, w := range []struct {
		tally
		rows, party, key string
	}{
		{f.droppedPayers, "deposits", "payer", "cash.in"},
		{f.droppedPayees, "withdrawals", "payee", "cash.out"},
	} {
		remedy := fmt.Sprintf("if these are transfers, remove their kind from %s; "+
			"if the %s is a till, list it under missing", w.key, w.party)
		if preset != "" {
			remedy = "that is intended with --from " + preset
		}
		if w.count > 0 {
			out.warn("cash %s whose %s was dropped: %d, the first in %s; %s", w.rows, w.party, w.count, w.first, remedy)
		}
	}
}

// reportMargin adds a note if the export does not cover the c.Margin days before and after the date
// range. A few missing days may just be a weekend, so the note is a warning only if the export has
// no rows at all before the range, or none after it.
func (out *notes) reportMargin(j *journal, c calendar) {
	if c.Margin == 0 || c.Layout == "" {
		return
	}
	last := c.lastDay(c.period(j.counted.Last))
	if !c.End.IsZero() {
		last = cell.DayOf(c.End)
	}
	from, to := c.first-cell.Day(c.Margin), last+cell.Day(c.Margin)
	text := fmt.Sprintf("the export does not cover the margin: it has rows from %s to %s; "+
		"to confirm payments that another bank books on other days, export %s to %s",
		c.format(j.exported.First), c.format(j.exported.Last), c.format(from), c.format(to))
	switch {
	case j.exported.First <= from && j.exported.Last >= to:
	case c.End.IsZero() || c.Start.IsZero():
		out.say("%s, and set time.start and time.end.", human.Capitalize(text))
	case j.exported.First >= c.first || j.exported.Last <= last:
		out.warn("%s", text)
	default:
		out.say("%s.", human.Capitalize(text))
	}
}

// warnOfPeriods warns about dates that are probably wrong: most rows are well outside the
// configured date range, no payment is inside it, or there is a gap of more than a year.
func (out *notes) warnOfPeriods(n *network, sums *periodSums) {
	j, c := n.journal, sums.calendar
	if rows := j.totals.outcomes[outcomeRead].rows - j.totals.outcomes[outcomeFiltered].rows; 2*j.beyondMargin > rows {
		out.warn("%d of %d rows are neither %s nor in the margin: check that the export is for this period",
			j.beyondMargin, rows, n.describeWindow())
	}
	if j.onlyMargin {
		out.warn("this export has no payments %s: all are in the margin", n.describeWindow())
	}
	if gap := sums.gap; gap.Set {
		from, to := gap.First, gap.Last
		if !c.OnePeriod { // shrink the gap to whole periods
			from, to = c.lastDay(c.period(from-1))+1, c.lastDay(c.period(to+1)-1)
		}
		if to-from >= daysPerYear {
			// The wrong dates are probably on the side with fewer rows.
			end, place := "latest", j.latest
			if sums.earlyGap {
				end, place = "earliest", j.earliest
			}
			out.warn("the prepared data have no payments from %s to %s, and the %s is in %s: "+
				"correct any wrong dates, or set time.start and time.end", c.format(from), c.format(to), end, place)
		}
	}
}

// warnOfRows warns of the rows that may have been misread, and says how to correct the mapping or
// the export.
func (out *notes) warnOfRows(f *findings, d *duplicates, netted *netter) {
	for _, w := range []struct {
		tally
		what, remedy string
	}{
		{d.withoutID, "rows without a transaction id", "duplicates among them are not removed"},
		{f.withoutHolder, "rows in which neither payer nor payee is the statement's account",
			"that account replaces the payer of a debit and the payee of a credit, so check transactions.account"},
		{f.returns, "credits that name another payee, and debits that name another payer",
			"that party is treated as the counterparty, so mark returned payments under reversals"},
		{f.undirected, "rows whose parties do not show the direction",
			"they count as credits, so map transactions.direction, or set negative: debit if debits are negative"},
		{f.roundedAway, "amounts that are rounded to 0", scaleAmounts},
		{netted.unmatched, "reversals that exceed the earlier payments between their accounts",
			fmt.Sprintf("the excess of %.2f is ignored; if a minus marks a debit, set negative: debit",
				netted.unmatchedMoney)},
		{netted.bothWays, "reversals that match a payment in either direction",
			"they are deducted from the latest; to be exact, " +
				"export them with the original payer and a negative amount"},
		{f.bankConflicts, "accounts whose IBAN and bank column name different banks",
			"the bank column is used, so add its code under banks if both are the same bank"},
		{f.floatIDs, "account ids that look like floating-point numbers",
			"they are used as written, so export ids as text"},
		{f.groupedIDs, "account ids that seem to have thousands separators",
			"the same number without them is another account, so export ids as text unless all banks write them so"},
		{f.twinIDs, "pairs of ids that differ only in case",
			"they count as one account, so export other ids if they are two"},
		{f.similarBanks, "pairs of banks whose names differ only in case or punctuation",
			"they count as two banks, so give them one name under banks if they are the same"},
		{f.cashWithoutAccount, "cash rows that have no account on the usual side",
			"they are skipped, so list their kind under both cash.in and cash.out, or set cash.account"},
		{f.unlistedD, "rows with the direction D, which the mapping does not list",
			"they count as debits, so list D under direction.credit if it means deposit"},
		{f.movedToUTC, "times that may fall on another day in UTC",
			"the UTC day is used unless you set time.zone to the consortium's zone"},
		{f.unreadZone, "times that end in an unknown zone",
			"they are used as written, so export an offset such as +01:00"},
	} {
		if w.count > 0 {
			out.warn("%s: %d, the first in %s; %s", w.what, w.count, w.first, w.remedy)
		}
	}
}

// warnOfUncounted warns of the rows that do not count, but are used although a column says that
// they are unbooked or reversed.
func (out *notes) warnOfUncounted(surveyed []*surveyedColumn) {
	for _, c := range surveyed {
		at := slices.IndexFunc(c.values, func(v *columnValue) bool { return v.uncounted.count > 0 && !v.isAccepted })
		if at >= 0 {
			out.warn("rows that are no payments of the period say unbooked or reversed, as in %s (%s): as reversals, "+
				"withdrawals or rows of the margin they are still used, unless you list that status under skip",
				c.values[at].uncounted.first, ledger.Quote(c.name+": "+c.values[at].text))
		}
	}
}

// warnOfLayout warns if all rows of l have the same direction or the same suspicious time of day.
// of names l's source. If the mapping declares none, it also warns if rows name only one account.
func (out *notes) warnOfLayout(l *layout, of string) {
	if l.hasOneDirection() && !l.hasOnlyUnstatedCredits() {
		out.warn("all rows%s have the same direction: if a column distinguishes debits from credits, "+
			"map it as transactions.direction, and list its values under direction.debit and direction.credit", of)
	}
	if l.oneSided() && of == "" {
		out.warn("each row has only one account, so risk cannot spread: " +
			"map transactions.source and .destination if the table has payer and payee, " +
			"or transactions.counterparty if it is a statement")
	}
	if l.clock.AtMidnight() {
		out.warn("all times%s are at the same hour, possibly local midnight in UTC, so dates may be a day early: "+
			"set time.zone, and time.export_zone: UTC if the times have no offset", of)
	}
}

// warnOfCodes warns about guessed or unknown IBAN bank codes, and about accounts with neither a
// bank nor an IBAN.
func (out *notes) warnOfCodes(banks *bankTable, accounts *accountTable, invited bool) {
	if banks.inferred != nil {
		out.warn("IBANs with the bank codes %s count as accounts of %s, "+
			"since their payments would otherwise involve none of its customers: list the codes of %[2]s under banks",
			ledger.QuoteAll(banks.inferred), banks.own)
	}
	unknown := make(map[string]bool)
	count, first := 0, ""
	for _, a := range accounts.all {
		if !banks.standIn[a.bank] {
			continue
		}
		if c := cell.BankCodeOf(a.id); c == (cell.BankCode{}) {
			count++
			first = cmp.Or(first, a.id)
		} else if cell.IsDigit(c.Code[0]) || len(banks.directory.offices) == 0 {
			// If the mapping lists BICs, an unknown alphabetic code needs no warning. A member's
			// code would have matched the start of its BIC.
			unknown[banks.names[a.bank]] = true
		}
	}
	if len(unknown) > 0 {
		alternative := ""
		if invited {
			alternative = ", or ask the operator to add them to the invitation's codes"
		}
		out.warn("IBANs with the bank codes %s count as outside the consortium: "+
			"list members' codes under banks in the mapping%s",
			ledger.QuoteAll(slices.Sorted(maps.Keys(unknown))), alternative)
	}
	if count > 0 {
		out.warn("accounts with neither a bank nor an IBAN: %d, the first %s; "+
			"they count as outside the consortium unless an accounts table lists them", count, ledger.Quote(first))
	}
}

// warnOfOddIDs warns about accounts without an IBAN if the exporting bank otherwise uses IBANs. If
// such an account is attributed to the exporting bank, it may really be an external account whose
// bank column was empty. If it belongs to another member, that member probably uses a different id.
func (out *notes) warnOfOddIDs(banks *bankTable, accounts *accountTable) {
	ibans := 0
	odd := tally{}
	atPeers := tally{}
	for _, a := range accounts.all {
		switch {
		case banks.names[a.bank] != banks.own:
			if banks.directory.isMember(banks.names[a.bank]) && cell.BankCodeOf(a.id) == (cell.BankCode{}) {
				atPeers.addAt(a.id)
			}
		case cell.BankCodeOf(a.id) != cell.BankCode{}:
			ibans++
		default:
			odd.addAt(a.id)
		}
	}
	if atPeers.count > 0 && ibans > 0 {
		out.warn("accounts of other members that have no IBAN: %d, the first %s; "+
			"they match only if their bank uses the same ids, so export IBANs, or list placeholders under missing",
			atPeers.count, ledger.Quote(atPeers.first))
	}
	if odd.count > 0 && ibans > 0 && len(accounts.listed) == 0 {
		out.warn("accounts of %s that have no IBAN, unlike its others: %d, the first %s; if they are not customers, "+
			"fill in their bank, or list placeholders under missing", banks.own, odd.count, ledger.Quote(odd.first))
	}
}

// warnOfBanks warns about bank codes that differ from a mapped code only in leading zeros or in the
// branch (the last three characters of an 11-character BIC).
func (out *notes) warnOfBanks(banks *bankTable) {
	office := func(code string) string {
		if len(code) == 11 && !cell.IsDigit(code[0]) {
			code = code[:8]
		}
		return strings.ToUpper(strings.TrimLeft(cell.AsWhole(code), "0"))
	}
	offices, members := make(map[string]bool), make(map[string]bool)
	for code, name := range banks.mapping.Banks {
		offices[office(code)], members[name] = true, true
	}
	near := slices.DeleteFunc(slices.Clone(banks.names), func(name string) bool {
		return members[name] || !offices[office(name)]
	})
	if len(near) > 0 {
		out.warn("these codes differ from entries under banks only in the branch or leading zeros, "+
			"but count as different banks: %s; add them under banks if they are the same", ledger.QuoteAll(near))
	}
}

// sourceWarnings returns a warning if some cash rows have no IBAN although the exporting bank uses
// IBANs for other accounts.
func (n *network) sourceWarnings() []string {
	ownIBAN := func(a account) bool { return cell.IsIBAN(a.id) && n.banks.names[a.bank] == n.banks.own }
	rows := n.findings.cashWithoutIBAN
	if rows.count == 0 || !slices.ContainsFunc(n.accounts.list, ownIBAN) {
		return nil
	}
	return []string{fmt.Sprintf(
		"cash rows whose account is not an IBAN, unlike other accounts of the bank: %d, the first in %s; "+
			"an account number and its IBAN count as two accounts, so export ids in one format",
		rows.count, rows.first)}
}
