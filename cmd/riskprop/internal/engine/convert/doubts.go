package convert

import (
	"fmt"
	"slices"

	"riskprop/party/config"
	"riskprop/party/store"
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
	n.doubtRows(config.MaskedIDs, "ids of members' accounts are masked or garbled, so customers may be merged",
		n.maskedIDs(banks), "export the full ids")
}

// doubtDuplicates records the doubts about payments that count twice, or were cancelled.
func (n *network) doubtDuplicates() {
	d := n.duplicates
	const mapID = "or map transactions.id if a payment has the same id wherever it is listed"
	const overlap = "two files list the same payments, so they count twice"
	repeated := d.repeats.withinFiles
	switch {
	case d.exportedTwice():
		n.doubt(config.OverlappingFiles, overlap,
			d.copies.copied.first+", possibly with other amounts; move an outdated file out of the export, "+mapID)
	case d.overlaps.count > 0:
		n.doubt(config.OverlappingFiles, overlap,
			"a whole day of "+d.overlaps.first+"; remove that day from one file, skip its rows in one source, "+mapID)
	default:
		repeated += d.repeats.acrossFiles
	}
	const few = 10 // a handful of equal payments is common in a small export
	if n.dismisses(config.IdenticalRows) {
		d.identical = tally{} // this silences the warning too
	} else if rows := d.copies.rows; repeated > 0 && (2*repeated >= rows || (4*repeated >= rows && repeated >= few)) {
		n.doubt(config.IdenticalRows, "a quarter or more of the rows are identical to an earlier row",
			"the first in "+d.identical.first+"; remove the copies, "+mapID)
	}
	n.doubtRows(config.OverlappingSources, "payments count twice, since two sources list them with the same id",
		d.inTwoSources, "give both sources the same name")
	n.doubtRows(config.CancelledVersions, "payments count although only or skip excludes another version of them",
		d.partlyFiltered, "remove the remaining row if the excluded one cancels it")
}

// maskedIDs counts the masked ids of the members' accounts. A mask at another bank merges only
// accounts that have no score.
func (n *network) maskedIDs(banks []uint32) (masked tally) {
	if len(n.findings.masked) == 0 {
		return masked
	}
	for _, a := range n.accounts.all {
		name := n.banks.names[a.bank]
		isMember := name == n.banks.own || n.banks.directory.isMember(name) || slices.Contains(banks, a.bank)
		if place := n.findings.masked[a.id]; place != "" && isMember {
			masked.addAt(place)
		}
	}
	return masked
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
