package convert

import (
	"cmp"

	"riskprop/party/ledger"
)

// findings counts the rows and accounts that were read in a way that the bank may not have meant.
// [notes.warnOfRows] says what they mean.
type findings struct {
	placeholderIDs, floatIDs, paddedIDs, bankConflicts tally
	withoutHolder, returns, undirected, unlistedD      tally
	cashWithoutAccount, cashWithoutIBAN                tally
	droppedPayers, droppedPayees                       tally // by cash.in and cash.out
	unbooked, unmarkedReversals, unconverted           tally
	movedToUTC, unreadZone, groupedIDs                 tally

	subaccounts bool // an id such as 41.1 has shown that 41.0 may be a subaccount, not a float
}

// tally counts rows and remembers the place of the first.
type tally struct {
	count int
	first string
}

// add counts the current row, and reports whether it is the first.
func (c *tally) add(row *cursor) bool {
	first := c.first == "" && !row.abortFork() // a fork must not read the count
	if first {
		c.first = row.place()
	}
	row.increment(&c.count)
	return first
}

// addValue is like add, and also remembers the offending value of the first row.
func (c *tally) addValue(row *cursor, value string) {
	if c.add(row) {
		c.first += " (" + ledger.Quote(value) + ")"
	}
}

func (c *tally) addAt(place string) { c.count, c.first = c.count+1, cmp.Or(c.first, place) }
