package sniff

import (
	"fmt"
	"math/bits"
	"strings"

	"github.com/cespare/xxhash/v2"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/cmd/riskprop/internal/convert/columns"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

var referenceRole = newRole(
	`(ref(erence|erenz|erentie)?|journal|voucher|beleg|boekstuk|piece|doc(ument)?|endtoend|^txn?|^tran|^bel|^je\w*)`+
		`(id|no|nr|num(ber|mer)?)?$|(trans|txn?|trx)\w*(guid|key)$`, "",
	`batch|bulk|statement|stmt|file|mandat|merchant|terminal|atm|customer|`+accountWords, nil, false)

// referencesIn returns the fields that may hold a reference shared by the debit and credit rows
// (the legs) of a transfer.
func referencesIn(header []string, fields []int) (references []int) {
	for field, name := range header {
		name = tabular.Fold(name)
		if isSoleID(fields, field) || referenceRole.fits(name) || paymentIDRole.fits(name) {
			references = append(references, field)
		}
	}
	return references
}

// isSoleID reports whether field is mapped as the transaction id, with no second id column.
func isSoleID(fields []int, field int) bool {
	return field == fields[columns.ID] && fields[columns.IDPart] < 0
}

// legGroup summarizes the legs that share a reference. A leg is a debit or credit without a
// counterparty. Narrow fields keep the struct at 16 bytes.
type legGroup struct {
	key     uint64 // hash of the reference
	balance uint16 // credits minus debits, each hashed from its amount and day; 0 if they cancel out
	line    uint16 // low bits of the last leg's line number
	account uint16 // hash of the last leg's account
	debit   bool   // whether the last leg is a debit
	state   groupState
}

// groupState indicates whether the legs that share a reference look like a transfer.
type groupState uint8

const (
	singleLeg  groupState = iota
	balanced              // opposite legs in different accounts cancel out
	unbalanced            // unrelated rows share the reference, such as a cash machine's id
	groupStates
)

// referenceEvidence is the evidence that one column links the legs of transfers.
type referenceEvidence struct {
	groups [groupStates]int // number of references by state; the singleLeg entry is unused
	cash   bool             // the first match was a cash row, and this column is not the transaction id
	found  Finding
}

// legTable is a 4 MB cache of leg groups, held in two hash tables. The small one, recent, matches
// legs in nearby rows. The large one, sampled, matches legs at any distance, but only for a
// fraction of the keys. To limit CPU cache misses, that fraction shrinks as more legs are added.
type legTable struct {
	recent, sampled []legGroup
	added           uint64
	columns         []referenceEvidence // evidence for each field in Detector.references
}

// slots returns the entries for key in t.recent and t.sampled. The second is nil if key is outside
// the range currently sampled.
func (t *legTable) slots(key uint64) (recent, sampled *legGroup) {
	const recentLegs, sampledLegs = 1 << 10, 1 << 18
	if t.recent == nil {
		t.recent, t.sampled = make([]legGroup, recentLegs), make([]legGroup, sampledLegs)
	}
	if bits.LeadingZeros64(key) >= bits.Len64(t.added/sampledLegs) {
		sampled = &t.sampled[key%sampledLegs]
	}
	return &t.recent[key%recentLegs], sampled
}

func (t *legTable) get(key uint64) (g legGroup, found bool) {
	slot, sampled := t.slots(key)
	if slot.key != key && sampled != nil {
		slot = sampled
	}
	return *slot, slot.key == key
}

func (t *legTable) put(g legGroup) {
	recent, sampled := t.slots(g.key)
	*recent = g
	// On a collision, keep the smaller key, which stays in the shrinking sample for longer.
	if sampled != nil && (sampled.key == 0 || g.key <= sampled.key) {
		*sampled = g
	}
	t.added++
}

// finding returns the evidence for the first column in which more than a fifth of the repeated
// references look like transfers.
//
// Weak evidence requires at least three matching pairs, since it can arise by chance. Cash rows are
// weak evidence because their amounts tend to be round. A pair is also weak evidence if a further
// row with its reference, such as a fee, unbalances it.
func (t *legTable) finding() Finding {
	const several = 3
	for _, c := range t.columns {
		repeated := c.groups[balanced] + c.groups[unbalanced]
		transfers := min(c.found.Rows, repeated) // groups that were balanced at some point
		if transfers < several {
			transfers = c.groups[balanced]
		}
		if 5*transfers > repeated && (!c.cash || transfers >= several) {
			c.found.Rows = transfers
			return c.found
		}
	}
	return Finding{}
}

// addLeg groups row with earlier rows that share one of its references. A debit and a credit in
// different accounts form a transfer if they share the mapped transaction id. If they share another
// reference, all legs with that reference must also cancel out in amount and day. If it is short
// enough to be a statement line number, the rows must be close together as well.
func (d *Detector) addLeg(row *Row) {
	const shortReference, nearby = 4, 10
	for i, field := range d.references {
		if i == len(d.legs.columns) {
			d.legs.columns = append(d.legs.columns, referenceEvidence{})
		}
		reference := row.Cells[field]
		exact := isSoleID(d.fields, field)
		if d.isBlank(reference) || strings.Trim(reference, "0.") == "" || (!exact && !isIdentifier(reference)) {
			continue
		}
		g := d.newGroup(row, xxhash.Sum64String(reference)+uint64(i))
		earlier, found := d.legs.get(g.key)
		if found && (exact || len(reference) > shortReference || g.line-earlier.line <= nearby) {
			g.join(earlier, exact)
			if !exact && g.state == balanced && isDateOrMachine(reference) {
				g.state = unbalanced
			}
			c := &d.legs.columns[i]
			c.groups[earlier.state]--
			c.groups[g.state]++
			if g.state == balanced && c.found.Add(TwoLegs, row) {
				c.cash = row.Cash && !exact
				c.found.Example = fmt.Sprintf("a debit and a credit without a counterparty both have %s in %s",
					ledger.Quote(reference), ledger.Quote(d.header[field]))
			}
		}
		d.legs.put(g)
	}
}

// isDateOrMachine matches references that are dates or ATM ids, which unrelated rows often share.
var isDateOrMachine = cell.Matcher(`(?i)^atm|` +
	`^(20\d\d[-/.]?(0[1-9]|1[0-2]|q\d)([-/.]?[0-3]\d)?|` +
	`((\d\d?[-/.]){1,2}|(jan|feb|ma[ry]|apr|ju[nl]|aug|sep|oct|nov|dec)-?)20\d\d)$`)

// newGroup returns a group with row as its only leg.
func (d *Detector) newGroup(row *Row, key uint64) legGroup {
	const goldenRatio = 0x9e3779b97f4a7c15 // for multiplicative hashing
	g := legGroup{key: key, line: uint16(row.Line), account: d.hashAccount(row), debit: row.NoPayee}
	g.balance = max(1, uint16(row.Booking*goldenRatio>>48))
	if g.debit {
		g.balance = -g.balance
	}
	return g
}

// join adds the earlier legs that share g's reference to g. The exact parameter says whether that
// reference is the mapped transaction id.
func (g *legGroup) join(earlier legGroup, exact bool) {
	g.balance += earlier.balance
	transfer := g.account != earlier.account && g.balance == 0
	if exact {
		transfer = earlier.state == balanced || (g.account != earlier.account && g.debit != earlier.debit)
	}
	switch {
	case transfer:
		g.state = balanced
	case !exact: // rows that share a transaction id may be duplicates, so they are not marked unbalanced
		g.state = unbalanced
	}
}

// hashAccount returns a hash of the one account that a row names.
func (d *Detector) hashAccount(row *Row) uint16 {
	for _, column := range columns.Accounts {
		if id := d.text(row, column); id != "" {
			return uint16(xxhash.Sum64String(id))
		}
	}
	return 0
}

// isIdentifier reports whether text looks like an account number or reference rather than a name.
func isIdentifier(text string) bool {
	for word := range strings.SplitSeq(text, " ") {
		if !hasDigit(word) {
			return cell.IsIBAN(text)
		}
	}
	return true
}

func hasDigit(text string) bool {
	return strings.ContainsFunc(text, func(r rune) bool { return r >= '0' && r <= '9' })
}
