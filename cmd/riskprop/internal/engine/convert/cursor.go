package convert

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/cmd/riskprop/internal/engine/convert/columns"
	"riskprop/cmd/riskprop/internal/engine/convert/sniff"
	"riskprop/cmd/riskprop/internal/engine/tables"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// cursor is an open table at its current row. It returns the row's cells by the columns of the
// mapping, and records the problems with them.
type cursor struct {
	*tables.Table
	columns.Binding
	layout *layout
	status []int           // the fields that may have the status of a payment
	used   []int           // the fields that are mapped or watched
	blanks map[string]bool // a cache for blank

	// Set by network.watch.
	shapes *sniff.Detector
	codes  [columns.FirstCondition][]sniff.CodeField // by column of accounts
	flags  []cell.StatusFlag

	problems *ledger.Problems
	failed   bool // the current row has a problem, or a fork has aborted it

	forked   bool   // the cursor belongs to a fork: see batch.go
	counters []*int // in a fork: those that the current row increments when it is booked
}

// selectFields tells the table which fields to decode, and which hold the ids of accounts.
func (c *cursor) selectFields() {
	c.Use(c.Fields...)
	if c.IsList {
		c.used = c.Fields
		c.Keys(c.Fields[columns.ListID])
		return
	}
	conditions := c.Fields[columns.FirstCondition:]
	for field, name := range c.Header {
		if cell.IsStatusHeader(name) || field == c.Fields[columns.Kind] || slices.Contains(conditions, field) {
			c.status = append(c.status, field)
		}
	}
	c.used = slices.Concat(c.Fields, c.status)
	if c.Format == tables.Parquet { // the status columns would stay empty
		c.Use(c.used...)
	}
	c.Keys(c.Fields[columns.Source], c.Fields[columns.Destination],
		c.Fields[columns.Account], c.Fields[columns.Counterparty])
}

// next moves to the next row and calls add, or records why the row cannot be read. It returns false
// at the end of the table.
func (c *cursor) next(add func()) bool {
	switch err := c.Next(); err {
	case nil:
		c.begin()
		add()
	case io.EOF:
		return false
	default:
		c.problems.Add(withRemedy(err))
	}
	return true
}

// withRemedy adds to an error of the table's reader how the mapping can fix it.
func withRemedy(err error) error {
	switch {
	case errors.Is(err, tabular.ErrEmpty):
		return fmt.Errorf("%w: expected a header line", err)
	case errors.Is(err, tabular.ErrEncoding):
		return fmt.Errorf("%w, or set its encoding in the mapping, such as encoding: windows-1250", err)
	case errors.Is(err, tabular.ErrAmbiguous):
		return fmt.Errorf(`%w, or set decimal: "," or "." in the mapping`, err)
	}
	return err
}

// begin prepares a new row: it resets failed, and empties the cells with NULL and those of unused
// partitions.
func (c *cursor) begin() {
	c.failed = false
	for i, text := range c.Row { // an unused partition, such as the date of a load, would hide repeats
		if isNull(text) || (i >= len(c.Reader.Header) && !slices.Contains(c.used, i)) {
			c.Row[i] = ""
		}
	}
}

// isNull reports whether a text is what databases write where there is no value.
func isNull(text string) bool {
	switch text {
	case `\N`, `\\N`, "NULL", "null", "(null)":
		return true
	}
	return false
}

// has reports whether the mapping names a column.
func (c *cursor) has(column int) bool { return c.Fields[column] >= 0 }

// text returns the value of a column in the current row.
func (c *cursor) text(column int) string {
	if !c.has(column) {
		return ""
	}
	return c.Row[c.Fields[column]]
}

// blank reports whether a column is empty or has a placeholder such as N/A. A failed lookup in a
// spreadsheet is not blank: there is a value, and it was lost.
func (c *cursor) blank(column int) bool {
	text := c.text(column)
	if lists(c.layout.Missing, text) {
		return true
	}
	if text == "" || cell.IsDigit(text[len(text)-1]) {
		return text == ""
	}
	blank, cached := c.blanks[text]
	if !cached {
		blank = tabular.IsPlaceholder(text) && !cell.IsFailedLookup(text)
		if len(c.blanks) < 1000 && len(text) <= ledger.MaxID {
			c.blanks[strings.Clone(text)] = blank
		}
	}
	return blank
}

// place returns the file and line of the current row.
func (c *cursor) place() string { return fmt.Sprintf("%s:%d", c.Name, c.Line) }

// fail adds a problem with the value of a column.
func (c *cursor) fail(column int, why string) {
	c.failed = true
	c.problems.Addf("%s:%d: column %s: %s, found %s",
		c.Name, c.Line, c.Names[column], why, ledger.Quote(c.text(column)))
}

// clean returns the value of a column, and records a problem if a ledger file could not hold it.
func (c *cursor) clean(column int) string {
	text := c.text(column)
	switch {
	case len(text) <= ledger.MaxID && isPrintableASCII(text):
	case !utf8.ValidString(text):
		c.fail(column, withRemedy(tabular.ErrEncoding).Error())
	case len(text) > ledger.MaxID && utf8.RuneCountInString(text) > ledger.MaxID:
		c.fail(column, fmt.Sprintf("the value must have at most %d characters", ledger.MaxID))
	case strings.ContainsFunc(text, unicode.IsControl):
		c.fail(column, "the value must not contain control characters")
	}
	return text
}

func isPrintableASCII(text string) bool {
	for _, c := range []byte(text) {
		if c < ' ' || c > '~' {
			return false
		}
	}
	return true
}

// id returns the value of a column with the id of an account.
func (c *cursor) id(column int) string {
	id := c.clean(column)
	switch {
	case c.blank(column):
		c.fail(column, "an account id is missing")
	case cell.IsFailedLookup(id):
		c.fail(column, "the account id is a failed spreadsheet lookup (correct it in the spreadsheet)")
	case ledger.IsRounded(id):
		c.fail(column, "a spreadsheet or data frame has rounded this account number (export the ids again as text)")
	}
	return cell.NormalAccountID(id)
}

// maxCount is the largest count that a party reads.
const maxCount = 1_000_000_000

// count returns the number of payments that the current row adds up.
func (c *cursor) count() uint32 {
	if c.blank(columns.Count) {
		return 1
	}
	count, err := strconv.ParseUint(strings.TrimSuffix(c.text(columns.Count), ".0"), 10, 32)
	if err != nil || count < 1 || count > maxCount {
		c.fail(columns.Count, "the count must be a whole number from 1 to a billion, without separators")
	}
	return uint32(count)
}

// labelIn returns the meaning of a column that says yes or no.
func (c *cursor) labelIn(column int) tabular.Label {
	if text := c.text(column); text == "" || text == "0" { // nearly all rows
		return tabular.Negative
	}
	return tabular.ClassifyLabel(c.text(column))
}

// isPositive reports whether a label says yes. If it says neither yes nor no, it records a problem
// with its column.
func (c *cursor) isPositive(column int, l tabular.Label) bool {
	if l != tabular.Negative && l != tabular.Positive {
		c.fail(column, "the label must be 0, 1, true or false")
	}
	return l == tabular.Positive
}

// paymentID returns the id of the current row, or "" if it has none. Leading zeros and the ending
// .0 do not count, since one of two extracts may have passed through a spreadsheet or a data frame.
func (c *cursor) paymentID() string {
	if !c.has(columns.ID) || c.blank(columns.ID) {
		return ""
	}
	return cell.NormalPaymentID(c.text(columns.ID))
}

// hasParties reports whether a statement names payer and payee, as camt.053 does, in place of one
// counterparty. The side of the statement's account may be empty.
func (c *cursor) hasParties() bool { return c.has(columns.Account) && c.has(columns.Source) }
