package convert

import (
	"encoding/json"
	"fmt"
	"math/big"
	"math/bits"
	"strconv"

	"riskprop/party/config"
	"riskprop/party/ledger/tabular"
)

// total is a number of rows with their money, which may exceed 64 bits.
type total struct {
	rows int
	high int64 // the money has 128 bits, in two's complement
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

// amount returns the money in the currency of the result.
func (t *total) amount() *big.Rat {
	sum := new(big.Int).Lsh(big.NewInt(t.high), 64)
	sum.Add(sum, new(big.Int).SetUint64(t.low))
	return new(big.Rat).SetFrac(sum, big.NewInt(int64(unit)))
}

// What becomes of a row of transactions. The total of fateRead is the sum of the others.
const (
	fateRead     = iota
	fateKept     // counts in the scores
	fateNetted   // a reversal, what it takes back, or the second statement's copy of a payment
	fateFiltered // by only and skip
	fateOutside  // of the period
	fateUnused   // can change no score, like cash that is paid out
	fateRepeated // an earlier row has the same id
)

var fateNames = [...]string{"read", "kept", "netted", "filtered", "outside", "unused", "repeated"}

// totals account for the rows of transactions.
type totals struct {
	fates [len(fateNames)]total
	// control sums the amounts as they are written: signed and not converted. Its rows are the
	// amounts that had to be rounded.
	control total

	sources map[string]*sourceTotal
	source  *sourceTotal // of the current file
}

// addWritten adds an amount to a control sum.
func (t *total) addWritten(number tabular.Number) {
	m, _ := toMoney(number, config.OneRate) // 0 if it is too large, and then the sums differ
	signed, rounded := int64(m), 0
	if number.Negative {
		signed = -signed
	}
	if len(number.Fraction) > 4 {
		rounded = 1
	}
	t.add(rounded, signed)
}

// addRow accounts for a row that was read, under its fate.
func (t *totals) addRow(fate int, m money) {
	t.fates[fateRead].add(1, int64(m))
	t.fates[fate].add(1, int64(m))
	t.source.add(1, int64(m))
}

// move accounts for a part of the payments that is no longer kept.
func (t *totals) move(fate int, rows uint32, m money) {
	t.fates[fateKept].add(-int(rows), -int64(m))
	t.fates[fate].add(int(rows), int64(m))
}

// check compares what was read with the control totals, either of which may be nil.
func (t *totals) check(rows, sum *big.Rat) error {
	if read := t.fates[fateRead].rows; rows != nil && rows.RatString() != strconv.Itoa(read) {
		return fmt.Errorf("--control-rows is %s, but the tables have %d: look for a missing, "+
			"truncated or duplicated file or sheet; nothing was written", rows.RatString(), read)
	}
	if sum == nil {
		return nil
	}
	read := t.control.amount()
	difference := new(big.Rat).Sub(sum, read)
	tolerance := big.NewRat(100+int64(t.control.rows), 2*int64(unit)) // half a cent, and the rounding
	if difference.Abs(difference).Cmp(tolerance) > 0 {
		return fmt.Errorf("--control-sum is %s, but the amounts add up to %s: look for missing rows, "+
			"and check the amount column, its signs and its decimal mark; nothing was written",
			sum.FloatString(2), read.FloatString(2))
	}
	return nil
}

// names returns the names of the fates to show. It omits "repeated" if there are no such rows:
// release 0.3.0 lacked that fate, and its totals must still compare as equal.
func (t *totals) names() []string {
	if t.fates[fateRepeated].rows == 0 {
		return fateNames[:fateRepeated]
	}
	return fateNames[:]
}

// Record is the file of totals in a bank's folder. Next month's export is compared with it.
type Record struct {
	Version    int                    `json:"version"`
	Rows       map[string]int         `json:"rows"`  // by fate
	Money      map[string]json.Number `json:"money"` // by fate
	Currency   string                 `json:"currency,omitempty"`
	ControlSum json.Number            `json:"control_sum"`
	Daily      []float64              `json:"daily"` // rows kept; one entry if the days are unknown
	Figures    map[string]Figure      `json:"figures"`
	Alarms     []Alarm                `json:"alarms"` // nil without --previous

	Sources map[string]SourceRecord `json:"sources,omitempty"` // if the mapping has any
	Caveats []Caveat                `json:"caveats,omitempty"`
	Written Written                 `json:"written"`
}

// Written describes a bank's transactions file, so that its readers notice a truncation.
type Written struct {
	Bytes int64       `json:"bytes"`
	Money json.Number `json:"money"` // without withdrawals
}

// Caveat is a suspected problem of the export that would affect the result. The investigators'
// report shows it at the top.
type Caveat struct {
	Kind    string `json:"kind"`
	Message string `json:"message"` // names no account
}

func (t *totals) record() *Record {
	r := &Record{
		Version: 1, Rows: make(map[string]int), Money: make(map[string]json.Number),
		Figures: make(map[string]Figure), ControlSum: json.Number(t.control.amount().FloatString(4)),
	}
	for fate, name := range t.names() {
		r.Rows[name] = t.fates[fate].rows
		r.Money[name] = json.Number(t.fates[fate].amount().FloatString(4))
	}
	return r
}
