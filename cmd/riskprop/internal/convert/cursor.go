package convert

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/cmd/riskprop/internal/convert/columns"
	"riskprop/cmd/riskprop/internal/convert/sniff"
	"riskprop/cmd/riskprop/internal/convert/tables"
	"riskprop/crypto/fixed"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// cursor iterates over a table's rows. It looks up cells by the mapping's columns and records
// problems with their values.
type cursor struct {
	*tables.Table
	columns.Binding
	layout *layout
	topics []cell.Column // interpretation of each field of a table of payments
	status []int         // fields that are named as a status, or that the mapping filters by

	blanks cellCache // results of isMissingMark

	listRemedy string // the advice if a score of [Job.Scores] is invalid; empty for other tables

	// network.watch sets these fields in order to inspect columns beyond the mapped ones.
	shapes *sniff.Detector
	codes  [columns.FirstCondition][]sniff.CodeField // possible branch code fields for each account column

	problems *ledger.Problems
	failed   bool // the current row is invalid, or a fork left it to the main parser

	forked   bool   // the cursor belongs to a parser fork; see batch.go
	counters []*int // current row's counter increments, deferred by a fork
}

// selectFields tells the table which fields to decode and which hold account ids.
func (c *cursor) selectFields() {
	c.Use(c.Fields...)
	if c.IsList {
		c.Keys(c.Fields[columns.ListID])
		return
	}
	conditions := c.Fields[columns.FirstCondition:]
	for field, name := range c.Header {
		c.topics = append(c.topics, cell.ColumnNamed(name))
		if c.topics[field].IsNamed() || field == c.Fields[columns.Kind] || slices.Contains(conditions, field) {
			c.status = append(c.status, field)
		}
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
		if c.listRemedy == "" { // the mapping does not apply to [Job.Scores]
			err = withRemedy(err)
		}
		c.problems.Add(err)
	}
	return true
}

// withRemedy appends advice to known table reader errors and returns other errors unchanged.
func withRemedy(err error) error {
	switch {
	case errors.Is(err, tabular.ErrEmpty):
		return fmt.Errorf("%w: expected a header line", err)
	case errors.Is(err, tabular.ErrEncoding):
		return fmt.Errorf("%w, or name its encoding in the mapping, such as encoding: windows-1252", err)
	case errors.Is(err, tabular.ErrAmbiguous):
		return fmt.Errorf(`%w, or set decimal: "," or "." in the mapping`, err)
	}
	return err
}

// begin prepares to parse a new row. It resets c.failed, and clears NULL cells.
func (c *cursor) begin() {
	c.failed = false
	for i, text := range c.Row {
		if isNull(text) {
			c.Row[i] = ""
		}
	}
}

// isNull reports whether text is a database export's marker for NULL.
func isNull(text string) bool {
	switch text {
	case `\N`, `\\N`, "NULL", "null", "(null)":
		return true
	}
	return false
}

// has reports whether column is mapped to a field of the table.
func (c *cursor) has(column int) bool { return c.Fields[column] >= 0 }

// text returns the value of a column in the current row.
func (c *cursor) text(column int) string {
	if !c.has(column) {
		return ""
	}
	return c.Row[c.Fields[column]]
}

// blank reports whether column is empty, holds a placeholder such as N/A, or holds a value that the
// mapping lists as missing. Spreadsheet errors such as #REF! are not placeholders, since they mean
// that a real value was lost.
func (c *cursor) blank(column int) bool {
	text := c.text(column)
	if containsValue(c.layout.Missing, text) {
		return true
	}
	if text == "" || cell.IsDigit(text[len(text)-1]) {
		return text == ""
	}
	return c.blanks.get(text, isMissingMark)
}

func isMissingMark(text string) bool {
	return tabular.IsPlaceholder(text) && !cell.IsFailedLookup(text)
}

// cellCache holds the results of one slow test, by cell text. Its size is bounded.
type cellCache map[string]bool

// get returns test(text), from the cache if possible.
func (c cellCache) get(text string, test func(string) bool) bool {
	result, cached := c[text]
	if !cached {
		result = test(text)
		if len(c) < 1000 && len(text) <= ledger.MaxID {
			c[strings.Clone(text)] = result
		}
	}
	return result
}

// place returns the file and line of the current row.
func (c *cursor) place() string { return fmt.Sprintf("%s:%d", c.Name, c.Line) }

// fail marks the current row as failed and records a problem with the value in column.
func (c *cursor) fail(column int, why string) {
	c.failed = true
	c.problems.Addf("%s:%d: column %s: %s, found %s",
		c.Name, c.Line, c.Names[column], why, ledger.Quote(c.text(column)))
}

// clean returns the value of column. It records a problem if the value is too long, is invalid
// UTF-8 or contains control characters.
func (c *cursor) clean(column int) string {
	text := c.text(column)
	switch {
	case len(text) <= ledger.MaxID && isPrintableASCII(text):
	case tabular.CheckText(text) != nil: // a typed table, whose reader does not check
		c.fail(column, tabular.ErrEncoding.Error())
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

// id validates the account id in column and returns it in normalized form.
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

// score validates the score in the current row of a list, and returns it as a plain decimal.
func (c *cursor) score() string {
	text := c.text(columns.ListScore)
	x, err := tabular.ParseScore(text)
	if err != nil || x < 0 || x > 1 {
		remedy := cmp.Or(c.listRemedy, "remove accounts.score from the mapping to score by cash")
		c.fail(columns.ListScore, "the score must be between 0 and 1 (rescale the column, or "+remedy+")")
	}
	text = strings.Replace(text, ",", ".", 1)
	if _, err := fixed.ParseDecimal(text); err != nil || !cell.IsDigit(text[0]) {
		return strconv.FormatFloat(math.Round(x*1e15)/1e15, 'f', -1, 64)
	}
	return strings.Clone(text)
}

// maxCount is the largest payment count that a party accepts in a row.
const maxCount = 1_000_000_000

// count returns the number of payments that the current row represents.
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

// labelIn parses column as a yes/no label.
func (c *cursor) labelIn(column int) tabular.Label {
	if text := c.text(column); text == "" || text == "0" { // fast path for nearly all rows
		return tabular.Negative
	}
	return tabular.ClassifyLabel(c.text(column))
}

// isPositive reports whether l is positive. If l is neither positive nor negative, it records a
// problem with column.
func (c *cursor) isPositive(column int, l tabular.Label) bool {
	if l != tabular.Negative && l != tabular.Positive {
		c.fail(column, "the label must be 0, 1, true or false")
	}
	return l == tabular.Positive
}

// paymentID returns the current row's payment id, or "" if it has none. It strips leading zeros and
// a trailing ".0", so that ids still match if one export has passed through a spreadsheet or data
// frame.
func (c *cursor) paymentID() string {
	if !c.has(columns.ID) || c.blank(columns.ID) {
		return ""
	}
	return cell.NormalPaymentID(c.text(columns.ID))
}

// hasParties reports whether the table is a statement with payer and payee columns, as in camt.053,
// rather than one counterparty column. The account holder's side may be blank.
func (c *cursor) hasParties() bool { return c.has(columns.Account) && c.has(columns.Source) }
