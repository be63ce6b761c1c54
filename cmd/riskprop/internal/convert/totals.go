package convert

import (
	"encoding/json"
	"fmt"
	"math/big"
	"math/bits"
	"strconv"

	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/ledger/tabular"
)

// total is a row count and a sum of amounts, which may exceed 64 bits.
type total struct {
	rows int
	high int64 // upper half of the 128-bit two's-complement sum
	low  uint64
}

func (t *total) add(rows int, m int64) { t.addTotal(total{rows, m >> 63, uint64(m)}) }

func (t *total) addTotal(other total) {
	low, carry := bits.Add64(t.low, other.low, 0)
	*t = total{t.rows + other.rows, t.high + other.high + int64(carry), low}
}

func (t *total) subtract(other total) {
	low, borrow := bits.Sub64(t.low, other.low, 0)
	*t = total{t.rows - other.rows, t.high - other.high - int64(borrow), low}
}

// amount returns the exact sum, scaled from ten-thousandths to currency units.
func (t *total) amount() *big.Rat {
	sum := new(big.Int).Lsh(big.NewInt(t.high), 64)
	sum.Add(sum, new(big.Int).SetUint64(t.low))
	return new(big.Rat).SetFrac(sum, big.NewInt(int64(unit)))
}

// Possible outcomes of a transaction row. The total for outcomeRead is the sum of the others.
const (
	outcomeRead     = iota
	outcomeKept     // contributes to the scores
	outcomeNetted   // a reversal, a reversed payment, or a debit that is also listed as a credit
	outcomeFiltered // excluded by the "only" or "skip" filter
	outcomeOutside  // dated before time.start or after time.end
	outcomeUnused   // cannot affect any score, such as a cash withdrawal
	outcomeRepeated // an earlier row has the same id
)

var outcomeNames = [...]string{"read", store.RowsKept, "netted", "filtered", store.RowsOutside, "unused", "repeated"}

// totals sums the transaction rows by outcome and by source.
type totals struct {
	outcomes [len(outcomeNames)]total
	// control sums the amounts as exported: signed and without currency conversion. control.rows
	// counts the amounts that had to be rounded.
	control total

	sources map[string]*sourceTotal
	source  *sourceTotal // totals for the current file's source
}

// addWritten adds an exported amount to t, with its sign and without currency conversion. It uses
// t.rows to count the amounts that were rounded to four decimal places.
func (t *total) addWritten(number tabular.Number) {
	m, _ := toMoney(number, config.OneRate) // 0 on overflow, which shows up as a control sum mismatch
	signed, rounded := int64(m), 0
	if number.Negative {
		signed = -signed
	}
	if len(number.Fraction) > 4 {
		rounded = 1
	}
	t.add(rounded, signed)
}

// addRow records one row with amount m under outcome.
func (t *totals) addRow(outcome int, m money) {
	t.outcomes[outcomeRead].add(1, int64(m))
	t.outcomes[outcome].add(1, int64(m))
	t.source.add(1, int64(m))
}

// move transfers a row count and an amount from outcomeKept to outcome.
func (t *totals) move(outcome int, rows uint32, m money) {
	t.outcomes[outcomeKept].add(-int(rows), -int64(m))
	t.outcomes[outcome].add(int(rows), int64(m))
}

// check compares the totals with the expected row count and sum. A nil argument is not checked.
func (t *totals) check(rows, sum *big.Rat) error {
	if read := t.outcomes[outcomeRead].rows; rows != nil && rows.RatString() != strconv.Itoa(read) {
		return fmt.Errorf("--control-rows is %s, but the tables have %d: look for a missing, "+
			"truncated or duplicated file or sheet; nothing was written", rows.RatString(), read)
	}
	if sum == nil {
		return nil
	}
	read := t.control.amount()
	difference := new(big.Rat).Sub(sum, read)
	tolerance := big.NewRat(100+int64(t.control.rows), 2*int64(unit)) // half a cent plus rounding error
	if difference.Abs(difference).Cmp(tolerance) > 0 {
		return fmt.Errorf("--control-sum is %s, but the amounts add up to %s: look for missing rows, "+
			"and check the amount column, its signs and its decimal mark; nothing was written",
			sum.FloatString(2), read.FloatString(2))
	}
	return nil
}

// names returns the outcome names to report. It omits "repeated" if there are no such rows, so that
// totals still compare equal to those of release 0.3.0, which lacks that outcome.
func (t *totals) names() []string {
	if t.outcomes[outcomeRepeated].rows == 0 {
		return outcomeNames[:outcomeRepeated]
	}
	return outcomeNames[:]
}

func (t *totals) record() *store.Totals {
	r := &store.Totals{
		Version: 1, Rows: make(map[string]int), Money: make(map[string]json.Number),
		Figures: make(map[string]store.Figure), ControlSum: json.Number(t.control.amount().FloatString(4)),
	}
	for outcome, name := range t.names() {
		r.Rows[name] = t.outcomes[outcome].rows
		r.Money[name] = json.Number(t.outcomes[outcome].amount().FloatString(4))
	}
	return r
}
