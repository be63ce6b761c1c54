package convert

import (
	"fmt"
	"slices"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/cmd/riskprop/internal/convert/columns"
	"riskprop/cmd/riskprop/internal/convert/tables"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/ledger"
)

// Doubt is a finding which means that the sums are wrong, unless the user rejects it.
type Doubt struct {
	Kind    string // its name, which "dismiss" lists unless IsOfColumn is set
	Summary string // what was found; the same for all exports, so it names no account
	Detail  string // where it was found, and the remedy if it is true; may quote any value

	IsOfColumn bool // the finding is about the values of a column, which "ignore" lists

	caveat string // the message for the report, which quotes no value
}

// text returns the message for d. A preset is a mapping that the user cannot edit.
func (d Doubt) text(isPreset bool) string {
	mapping := "the mapping"
	if isPreset {
		mapping = "a mapping from riskprop prepare --suggest, and use that instead of --from"
	}
	if d.IsOfColumn && isPreset {
		return fmt.Sprintf("%s: %s; write that in %s", d.Summary, d.Detail, mapping)
	}
	if d.IsOfColumn {
		return d.Summary + ": " + d.Detail
	}
	return fmt.Sprintf("%s: %s; if the export is right, add dismiss: [%s] to %s", d.Summary, d.Detail, d.Kind, mapping)
}

// doubt records a doubt unless the mapping dismisses its kind.
func (n *network) doubt(kind, summary, detail string) {
	n.addDoubt(Doubt{Kind: kind, Summary: summary, Detail: detail, caveat: summary})
}

func (n *network) addDoubt(d Doubt) {
	if !n.dismisses(d.Kind) {
		n.doubts = append(n.doubts, d)
	}
}

func (n *network) dismisses(kind string) bool { return slices.Contains(n.mapping.Dismiss, kind) }

// doubtRows records a doubt if rows has counted any.
func (n *network) doubtRows(kind, summary string, rows tally, remedy string) {
	if rows.count > 0 {
		n.doubt(kind, summary, fmt.Sprintf("%d, the first in %s; %s", rows.count, rows.first, remedy))
	}
}

// findDoubts completes n.doubts after the last file. banks lists the banks that get a folder.
func (n *network) findDoubts(banks []uint32) {
	f := n.findings
	n.doubtShapes()
	for _, l := range n.layouts {
		n.doubtColumns(l)
		n.doubtPayees(l)
		if l.hasOnlyUnstatedCredits() {
			n.doubt(config.OneDirection, "all rows count as credits", "map the column"+n.ofSource(l)+
				" that tells debits from credits as transactions.direction, "+
				"or set negative: debit if a debit would have a minus")
		}
	}
	n.doubtDuplicates()
	n.doubtRows(config.CurrencyInName, "amount columns are not converted, although their file or folder is named "+
		"after another currency", f.unconverted,
		"give each currency a source with the keys files and currency, and a rate under rates")
	n.doubtIDs(banks)
	if banks != nil { // otherwise earlier problems left the payments incomplete
		n.doubtCash()
		n.doubtMissingDays()
		n.doubtOwnCodes()
	}
}

// doubtMissingDays records a doubt if a week of the stated period has no payments, unless so few
// payments could leave that gap by chance.
func (n *network) doubtMissingDays() {
	const week, manyRows = 7, 30
	w := &n.journal.window
	if w.Start.IsZero() || w.End.IsZero() {
		return
	}
	gap := n.journal.longestGap(cell.Span{First: w.start, Last: w.end, Set: true}, week)
	expected := n.journal.totals.outcomes[outcomeKept].rows * int(gap.Last-gap.First+1) / int(w.end-w.start+1)
	if gap.Set && expected >= manyRows {
		n.doubt(config.MissingDays, "a week or more of the period has no payments", fmt.Sprintf(
			"%s to %s; export all payments %s", w.format(gap.First), w.format(gap.Last), n.describeWindow()))
	}
}

// doubtOwnCodes records a doubt if payments are dropped that may belong to the exporting bank under
// another code. If that bank has no code at all, the table is probably pooled, and only a warning
// is given.
func (n *network) doubtOwnCodes() {
	if n.findings.strangers == nil || !n.banks.directory.isMember(n.banks.own) {
		return
	}
	remedy := "map it under banks"
	if n.month != "" {
		remedy = "ask the operator to add it to the invitation's codes, so that all banks know it"
	}
	n.doubt(config.OwnCodes, "payments involve none of this bank's accounts, and are dropped", fmt.Sprintf(
		"if one of %s means %s, %s", ledger.QuoteAll(n.findings.strangers), n.banks.own, remedy))
}

// doubtSheets records a doubt if t seems to continue on sheets that are not read.
func (n *network) doubtSheets(t *tables.Table) {
	if len(t.Continued) > 0 {
		n.doubt(config.UnreadSheets, "a table seems to continue on another sheet, which is not read", fmt.Sprintf(
			"%s in %s; save each sheet as a separate file with the header", ledger.QuoteAll(t.Continued), t.Name))
	}
}

// doubtDuplicates records the doubts about payments that count twice, or were cancelled.
func (n *network) doubtDuplicates() {
	d := n.duplicates
	const mapID = "or map transactions.id if a payment has the same id wherever it is listed"
	const overlap = "two files list the same payments, so they count twice"
	withinFiles := true // the repeats across files have a finding of their own
	switch {
	case d.exportedTwice():
		n.doubt(config.OverlappingFiles, overlap,
			d.copies.copied.first+", possibly with other amounts; move an outdated file out of the export, "+mapID)
	case d.overlaps.count > 0:
		n.doubt(config.OverlappingFiles, overlap,
			"a whole day of "+d.overlaps.first+"; remove that day from one file, skip its rows in one source, "+mapID)
	default:
		withinFiles = false
	}
	if place := d.repeats.firstCopy(withinFiles); place != "" {
		remedy := "remove them if they were exported twice"
		if !n.layouts.hasColumn(columns.ID) {
			remedy += ", " + mapID
		}
		n.doubt(config.IdenticalRows, "many payments, in all or on one day, equal an earlier one, and count again",
			"the first in "+place+"; "+remedy)
	}
	n.doubtRows(config.OverlappingSources, "payments count twice, since two sources list them with the same id",
		d.inTwoSources, "give both sources the same name")
	n.doubtRows(config.CancelledVersions, "payments count although only or skip excludes another version of them",
		d.partlyFiltered, "remove the remaining row if the excluded one cancels it")
}

// caveats returns one caveat for each kind of doubt, for the report of a month that runs anyway.
func (n *network) caveats() (list []store.Caveat) {
	for _, d := range n.doubts {
		if !slices.ContainsFunc(list, func(c store.Caveat) bool { return c.Kind == d.Kind }) {
			list = append(list, store.Caveat{Kind: d.Kind, Message: d.caveat})
		}
	}
	return list
}
