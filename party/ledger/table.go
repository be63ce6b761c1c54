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
)

// Table reads the rows of a CSV file by the names of its columns.
type Table struct {
	*Rows
	Name    string   // of the file
	Columns []string // names of the wanted columns
	Field   []int    // the field of each wanted column; -1: not there
	Row     []string // the current row
	ignored []string // names of the other columns
	last    int      // line on which the current row ends
	ended   bool     // the text could not be read to its end

	// The rest is set by an opener. This package takes its rows from text.
	text         text
	reader       *tabular.Reader // takes the place of Rows, unless the text is strict
	size, likely int64           // the bytes of the file, and an estimate of its lines
	line, idLine int             // on which the current row begins, and its first wanted column
	rowWarnings  []rowWarning

	dateField int // -1: none. It is not among the wanted columns, so that it can fail no file
}

// Next reads the next row; the first one is the header. Its error is io.EOF at the end, or says
// which row cannot be read, and why.
func (t *Table) Next() error {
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

// Has reports whether the file has the column.
func (t *Table) Has(column int) bool { return t.Field[column] >= 0 }

// Text returns the value in a column, or nothing if the file does not have it. The string stays
// valid after the next row is read.
func (t *Table) Text(column int) string {
	if !t.Has(column) {
		return ""
	}
	return t.Row[t.Field[column]]
}

// Line returns the line, from 1, on which a field of the current row begins.
func (t *Table) Line(field int) int {
	line, _ := t.FieldPos(field)
	return line
}

// Problems are several errors about files.
type Problems struct {
	First []error // at most 20
	Count int
}

func (p *Problems) Error() string {
	return fmt.Sprintf("%v; and %d more in this file", p.First[0], p.Count-1)
}

// Unwrap returns the first errors.
func (p *Problems) Unwrap() []error { return p.First }

// maxKept is the largest number of problems that are kept.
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

// Addf adds an error with this text, which is only made if it is kept.
func (p *Problems) Addf(format string, args ...any) {
	p.Count++
	if p.Count <= maxKept {
		p.First = append(p.First, fmt.Errorf(format, args...))
	}
}

// err returns nil, the only error, or all of them.
func (p *Problems) err() error {
	switch p.Count {
	case 0:
		return nil
	case 1:
		return p.First[0]
	}
	return p
}

// ValueError is an error about one value of a bank's files. Err may quote account ids and scores,
// Where does not.
type ValueError struct {
	Where string // file, line and column
	Err   error
}

func (e *ValueError) Error() string { return e.Where + ": " + e.Err.Error() }

// Unwrap returns the error without its place.
func (e *ValueError) Unwrap() error { return e.Err }

// errorf returns an error about the current row's value in a column.
func (t *Table) errorf(column int, format string, args ...any) error {
	return &ValueError{
		Where: fmt.Sprintf("%s:%d: column %s", t.Name, t.line, t.Columns[column]),
		Err:   fmt.Errorf(format, args...),
	}
}

// refuse is errorf for an error that ends by quoting the value.
func (t *Table) refuse(column int, format string, args ...any) error {
	return t.errorf(column, format+", found %s", append(args, Quote(t.Text(column)))...)
}

// id checks the value of a column as an account id and returns it.
func (t *Table) id(column int) (string, error) {
	id := t.Text(column)
	switch {
	case id == "":
		return "", t.errorf(column, "an account id is missing")
	case utf8.RuneCountInString(id) > MaxID:
		return "", t.refuse(column, "an account id must have at most %d characters", MaxID)
	case strings.ContainsFunc(id, unicode.IsControl):
		return "", t.refuse(column, "an account id must not contain control characters")
	case isRefused(id):
		return "", t.refuse(column, Rounded)
	}
	return id, nil
}

// addID adds the current line of an id to lines, and refuses an id that is there already.
func (t *Table) addID(column int, id string, lines *idtable.Table) error {
	if line := lines.Get(id); line != 0 {
		return t.errorf(column, "duplicate account %s, first seen on line %d", Quote(id), line)
	}
	lines.Add(id, uint32(t.line))
	return nil
}
