package ledger

import (
	"bufio"
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"riskprop/party/ledger/tabular"
)

// Rows reads the rows of a CSV file as people save it. Lines end in LF, CRLF or CR. Spaces around a
// value do not count, nor do rows without any value, nor the apostrophe of [Escape]. A no-break
// space is a space.
type Rows struct {
	*csv.Reader
	begun bool // a row was read

	apostropheOnly bool // unescape as protocol 4 does
	multiline      bool // the last row has a line break in a field
}

// NewRows returns a reader for text with this character between the values. If comma is 0, it is the
// comma, semicolon, tab or bar that the header has most often. A row is valid until the next one is
// read.
func NewRows(text io.Reader, comma rune) *Rows {
	all := tabular.NewLines(text)
	return newRows(&lines{next: func() ([]byte, error) { return all.Next(math.MaxInt) }}, comma)
}

// newRows is like NewRows, for text whose lines end in LF.
func newRows(text io.Reader, comma rune) *Rows {
	buffered := bufio.NewReader(text)
	if comma == 0 {
		start, _ := buffered.Peek(buffered.Size()) // an error comes again
		header, _, _ := strings.Cut(strings.TrimSpace(string(start)), "\n")
		comma = ','
		for _, other := range ";\t|" {
			if strings.Count(header, string(other)) > strings.Count(header, string(comma)) {
				comma = other
			}
		}
	}
	r := csv.NewReader(buffered)
	r.Comma = comma
	r.ReuseRecord = true
	r.TrimLeadingSpace = comma != '\t'
	return &Rows{Reader: r}
}

// Rows returns a reader for the file.
func (f File) Rows() *Rows {
	return NewRows(textOf(f), 0)
}

// Header returns the first row, which stays valid. See [Column].
func (r *Rows) Header() ([]string, error) {
	row, err := r.Read()
	return slices.Clone(row), err
}

// Column returns the position of a name in a header, in upper or lower case, or -1.
func Column(header []string, name string) int {
	return slices.IndexFunc(header, func(other string) bool { return strings.EqualFold(name, other) })
}

// Read returns the next row.
func (r *Rows) Read() ([]string, error) {
	unescape := Unescape
	if r.apostropheOnly {
		unescape = cutApostrophe
	}
	for {
		row, err := r.Reader.Read()
		empty := err == nil || errors.Is(err, csv.ErrFieldCount)
		r.multiline = false
		for i, value := range row {
			r.multiline = r.multiline || strings.IndexByte(value, '\n') >= 0
			row[i] = unescape(strings.TrimSpace(strings.ReplaceAll(value, "\u00a0", " ")))
			empty = empty && row[i] == ""
		}
		if !empty {
			r.begun = true
			return row, err
		}
		if !r.begun {
			r.FieldsPerRecord = 0 // as many as in the header
		}
	}
}

// explain returns the line of a row for which Read has returned an error, and what to do about it.
func (r *Rows) explain(parse *csv.ParseError, fields int) (line int, plain error) {
	switch parse.Err {
	case csv.ErrFieldCount:
		return parse.Line, fmt.Errorf("the line has %d fields, the header has %d: "+
			"quote any field that contains the delimiter", fields, r.FieldsPerRecord)
	case csv.ErrBareQuote:
		return parse.Line, errors.New("a quote within a field: put the field in quotes and double the quotes inside")
	}
	return parse.StartLine, errors.New("unterminated quoted field: " +
		"add a closing quote just before the delimiter or the end of the line")
}

// lines is a text in which every line ends in LF. It asks for the next line only when it needs it.
type lines struct {
	next func() ([]byte, error)
	rest bytes.Buffer
}

func (l *lines) Read(p []byte) (int, error) {
	if l.rest.Len() == 0 {
		line, err := l.next()
		if err != nil {
			return 0, err
		}
		l.rest.Write(line)
		l.rest.WriteByte('\n')
	}
	return l.rest.Read(p)
}
