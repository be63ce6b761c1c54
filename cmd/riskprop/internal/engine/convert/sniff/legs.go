package sniff

import (
	"fmt"
	"math/bits"
	"strings"

	"github.com/cespare/xxhash/v2"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/cmd/riskprop/internal/engine/convert/columns"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

var referenceRole = newRole(
	`(ref(erence|erenz|erentie)?|journal|voucher|beleg|boekstuk|piece|doc(ument)?|endtoend|^txn?|^tran|^bel|^je\w*)`+
		`(id|no|nr|num(ber|mer)?)?$|(trans|txn?|trx)\w*(guid|key)$`, "",
	`batch|bulk|statement|stmt|file|mandat|merchant|terminal|atm|customer|`+accountWords, nil, false)

// referencesIn returns the fields that may link the legs of a transfer.
func referencesIn(header []string, fields []int) (references []int) {
	for field, name := range header {
		name = tabular.Fold(name)
		if isSoleID(fields, field) || referenceRole.fits(name) || paymentIDRole.fits(name) {
			references = append(references, field)
		}
	}
	return references
}

// isSoleID reports whether the mapping says that a field alone identifies a payment.
func isSoleID(fields []int, field int) bool {
	return field == fields[columns.ID] && fields[columns.IDPart] < 0
}

// legGroup summarises the legs under one reference. A leg is a debit or credit that names no other
// party. The fields are narrow, so that a group takes 16 bytes.
type legGroup struct {
	key     uint64 // hash of the reference
	balance uint16 // sum of the legs' hashed amounts and days, with debits negated
	line    uint16 // low bits of the last leg's line
	account uint16 // hash of the last leg's account
	debit   bool   // side of the last leg
	state   groupState
}

// groupState says whether the legs under a reference look like a transfer.
type groupState uint8

const (
	singleLeg  groupState = iota
	balanced              // opposite legs in different accounts cancel out
	unbalanced            // unrelated rows share the reference, as they may share a cash machine
	groupStates
)

// referenceEvidence is the evidence that one column links the legs of transfers.
type referenceEvidence struct {
	groups [groupStates]int // number of references by state; that of singleLeg is unused
	cash   bool             // the mapping lists the rows as cash
	found  Finding
}

// legTable remembers groups in 4 MB. The recent ones show the pairs that are close together. A
// sample by key shows pairs at any distance, and thins out as legs are added, so that few cost a
// cache miss.
type legTable struct {
	recent, sampled []legGroup
	added           uint64
	columns         []referenceEvidence // in the order of Detector.references
}

// slots returns the slots for key. The second is nil if the key is not sampled.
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
	if sampled != nil && (sampled.key == 0 || g.key <= sampled.key) { // smaller keys stay sampled longer
		*sampled = g
	}
	t.added++
}

// finding returns the evidence of the first column in which more than a fifth of the repeated
// references are transfers. Chance can explain a few pairs among cash, where amounts are round, and
// a few that a further leg such as a fee has unbalanced, so these need several.
func (t *legTable) finding() Finding {
	const several = 3
	for _, c := range t.columns {
		repeated := c.groups[balanced] + c.groups[unbalanced]
		transfers := min(c.found.Rows, repeated) // balanced at some time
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

// addLeg adds a row to the group of each of its references. Under the mapped id, any opposite legs
// are a transfer. Under another reference, all legs must cancel out in amount and day. If it is as
// short as a line number on a statement, they must also be close together.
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

// isDateOrMachine matches the references that unrelated rows commonly share.
var isDateOrMachine = cell.Matcher(`(?i)^atm|` +
	`^(20\d\d[-/.]?(0[1-9]|1[0-2]|q\d)([-/.]?[0-3]\d)?|` +
	`((\d\d?[-/.]){1,2}|(jan|feb|ma[ry]|apr|ju[nl]|aug|sep|oct|nov|dec)-?)20\d\d)$`)

// newGroup returns the group of a single leg.
func (d *Detector) newGroup(row *Row, key uint64) legGroup {
	const goldenRatio = 0x9e3779b97f4a7c15 // for multiplicative hashing
	g := legGroup{key: key, line: uint16(row.Line), account: d.hashAccount(row), debit: row.NoPayee}
	g.balance = max(1, uint16(row.Booking*goldenRatio>>48))
	if g.debit {
		g.balance = -g.balance
	}
	return g
}

// join adds the earlier legs of the same reference to g. exact says that this is the mapped id.
func (g *legGroup) join(earlier legGroup, exact bool) {
	g.balance += earlier.balance
	transfer := g.account != earlier.account && g.balance == 0
	if exact {
		transfer = earlier.state == balanced || (g.account != earlier.account && g.debit != earlier.debit)
	}
	switch {
	case transfer:
		g.state = balanced
	case !exact: // a repeated id is a duplicate, which is no evidence against other transfers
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

// isIdentifier reports whether a text looks like an account number or a reference, not like a name.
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
