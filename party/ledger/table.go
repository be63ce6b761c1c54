package ledger

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"

	"riskprop/party/ledger/internal/idtable"
	"riskprop/party/ledger/tabular"
	"riskprop/party/ledger/warning"
)

// table reads the rows of a CSV file, locating columns by name.
type table struct {
	*rows
	Name    string   // file name
	Columns []string // names of the requested columns
	Field   []int    // index in Row of each requested column, or -1 if absent
	Row     []string // the current row
	ignored []string // names of columns that were not requested
	last    int      // starting line of the current row's last field, or line of its parse error
	ended   bool     // a read error ended the input early

	// The remaining fields are used only by tables that this package opens (see opener). Such
	// tables read their rows through the text field.
	text                 rowSource
	reader               *tabular.Reader // lenient parser that replaces rows; nil for strict CSV
	size, estimatedLines int64           // file size in bytes, and estimated line count
	line, idLine         int             // starting lines of the current row and of its id field
	rowWarnings          warning.List

	// dateField is the index in Row of the date column, or -1. It is located separately from
	// Columns so that a duplicate or malformed date column does not cause the file to be rejected.
	dateField int
}

// next reads the next row, starting with the header. It returns io.EOF at the end of the file.
// Other errors include the file name and line.
func (t *table) next() error {
	if t.ended {
		return io.EOF
	}
	var err error
	if t.Row, err = t.Read(); err == nil {
		t.last = t.Line(len(t.Row) - 1)
		return nil
	}
	if err == io.EOF {
		return err
	}
	parse, ok := errors.AsType[*csv.ParseError](err)
	if !ok {
		t.ended = true
		return fmt.Errorf("%s:%d: %w; the rest of the file was not read", t.Name, t.last+1, err)
	}
	t.last, err = t.explain(parse, len(t.Row))
	return fmt.Errorf("%s:%d: %w", t.Name, t.last, err)
}

// has reports whether the file has the column.
func (t *table) has(column int) bool { return t.Field[column] >= 0 }

// Text returns the current row's value in column, or "" if the file has no such column. The string
// remains valid after the next row is read.
func (t *table) Text(column int) string {
	if !t.has(column) {
		return ""
	}
	return t.Row[t.Field[column]]
}

// Line returns the 1-based line number on which the given field of the current row begins.
func (t *table) Line(field int) int {
	line, _ := t.FieldPos(field)
	return line
}

// Problems accumulates errors found in input files.
type Problems struct {
	First []error // the first 20 errors at most
	Count int
}

func (p *Problems) Error() string {
	return fmt.Sprintf("%v; and %d more in this file", p.First[0], p.Count-1)
}

// Unwrap returns the errors retained in First.
func (p *Problems) Unwrap() []error { return p.First }

// maxKept limits the errors retained by a Problems and the distinct row warnings retained by a
// table.
const maxKept = 20

// Add adds an error, unless it is nil.
func (p *Problems) Add(err error) {
	if err == nil {
		return
	}
	p.Count++
	if p.Count <= maxKept {
		p.First = append(p.First, err)
	}
}

// Addf adds a formatted error. It skips the formatting if First is already full.
func (p *Problems) Addf(format string, args ...any) {
	p.Count++
	if p.Count <= maxKept {
		p.First = append(p.First, fmt.Errorf(format, args...))
	}
}

// err returns nil if p is empty, the error itself if there is just one, and p otherwise.
func (p *Problems) err() error {
	switch p.Count {
	case 0:
		return nil
	case 1:
		return p.First[0]
	}
	return p
}

// ValueError describes an invalid value in a bank's files. Err may quote account ids and scores;
// Where does not.
type ValueError struct {
	Where string // file, line and column
	Err   error
}

func (e *ValueError) Error() string { return e.Where + ": " + e.Err.Error() }

// Unwrap returns the underlying error, without the location.
func (e *ValueError) Unwrap() error { return e.Err }

// errorf returns an error about the current row's value in a column.
func (t *table) errorf(column int, format string, args ...any) error {
	return &ValueError{
		Where: fmt.Sprintf("%s:%d: column %s", t.Name, t.line, t.Columns[column]),
		Err:   fmt.Errorf(format, args...),
	}
}

// invalidValue is like errorf, but appends the quoted value to the message.
func (t *table) invalidValue(column int, format string, args ...any) error {
	return t.errorf(column, format+", found %s", append(args, Quote(t.Text(column)))...)
}

// id validates and returns the account id in column.
func (t *table) id(column int) (string, error) {
	id := t.Text(column)
	switch {
	case id == "":
		return "", t.errorf(column, "an account id is missing")
	case utf8.RuneCountInString(id) > MaxID:
		return "", t.invalidValue(column, "an account id must have at most %d characters", MaxID)
	case strings.ContainsFunc(id, unicode.IsControl):
		return "", t.invalidValue(column, "an account id must not contain control characters")
	case isSpreadsheetRounded(id):
		return "", t.invalidValue(column, rounded)
	}
	return id, nil
}

// addID records the current line number for id in the lines table. It returns an error if id is
// already there.
func (t *table) addID(column int, id string, lines *idtable.Table) error {
	if line := lines.Get(id); line != 0 {
		return t.errorf(column, "duplicate account %s, first seen on line %d", Quote(id), line)
	}
	lines.Add(id, uint32(t.line))
	return nil
}
