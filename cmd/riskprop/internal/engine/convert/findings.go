package convert

import (
	"cmp"

	"riskprop/party/ledger"
)

// counts are rows that were read, and those that are left out or noteworthy.
type counts struct {
	reversals int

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
