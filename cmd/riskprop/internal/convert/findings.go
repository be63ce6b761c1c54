package convert

import (
	"cmp"

	"riskprop/party/ledger"
)

// findings counts rows and accounts that may have been misinterpreted. See [network.findDoubts]
// and [notes.warnOfRows] for the resulting refusals and warnings.
type findings struct {
	floatIDs, bankConflicts                       tally
	withoutHolder, returns, undirected, unlistedD tally
	cashWithoutAccount, cashWithoutIBAN           tally
	droppedPayers, droppedPayees                  tally // counterparties ignored in cash rows
	unconverted                                   tally
	movedToUTC, unreadZone, groupedIDs            tally
	twinIDs                                       tally
	similarBanks, roundedAway                     tally

	strangers []string // non-members in payments that involve no account of the exporting bank

	masked map[string]string // where each masked account id first occurs, for a message

	subaccounts bool // an id such as 41.1 was seen, so 41.0 may be a subaccount rather than a float
}

// tally counts occurrences and records the location of the first.
type tally struct {
	count int
	first string
}

// add counts the current row, and reports whether it is the first.
func (c *tally) add(row *cursor) bool {
	// Test c.first rather than c.count, which the booker may be updating while a parser fork runs.
	first := c.first == "" && !row.abortFork()
	if first {
		c.first = row.place()
	}
	row.increment(&c.count)
	return first
}

// addValue is like add, but also records the offending value of the first row.
func (c *tally) addValue(row *cursor, value string) {
	if c.add(row) {
		c.first += " (" + ledger.Quote(value) + ")"
	}
}

func (c *tally) addAt(place string) { c.count, c.first = c.count+1, cmp.Or(c.first, place) }
