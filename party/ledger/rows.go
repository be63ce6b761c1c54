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

// rows is a lenient CSV reader. Lines may end in LF, CRLF or CR. It trims spaces around values,
// skips empty rows, removes the apostrophe added by [Escape], and converts no-break spaces to
// ordinary spaces.
type rows struct {
	*csv.Reader
	begun bool // a non-empty row has been read

	apostropheOnly bool // use protocol 4's unescaping; see cutApostrophe
	multiline      bool // the most recently read row has a line break in a field
}

// delimiterOf returns whichever of ',', ';', tab and '|' is most frequent in the header of text.
func delimiterOf(text io.Reader) rune {
	all := tabular.NewLines(text)
	buffered := bufio.NewReader(&lineReader{next: func() ([]byte, error) { return all.Next(math.MaxInt) }})
	start, _ := buffered.Peek(buffered.Size()) // reading the rows reports any error again
	header, _, _ := strings.Cut(strings.TrimSpace(string(start)), "\n")
	comma := ','
	for _, other := range ";\t|" {
		if strings.Count(header, string(other)) > strings.Count(header, string(comma)) {
			comma = other
		}
	}
	return comma
}

// newRows returns a CSV reader for text whose lines end in LF, with the field delimiter comma. A
// row is valid until the next one is read.
func newRows(text io.Reader, comma rune) *rows {
	r := csv.NewReader(text)
	r.Comma = comma
	r.ReuseRecord = true
	r.TrimLeadingSpace = comma != '\t'
	return &rows{Reader: r}
}

// indexFold returns the index of name in header, ignoring case, or -1 if it is absent.
func indexFold(header []string, name string) int {
	return slices.IndexFunc(header, func(other string) bool { return strings.EqualFold(name, other) })
}

// Read returns the next row.
func (r *rows) Read() ([]string, error) {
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
			r.FieldsPerRecord = 0 // let the header, not this empty row, set the field count
		}
	}
}

// explain converts a CSV parse error to a line number and an error that suggests a remedy.
func (r *rows) explain(parse *csv.ParseError, fields int) (line int, plain error) {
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

// lineReader is an io.Reader that fetches lines from next on demand and ends each with LF.
type lineReader struct {
	next func() ([]byte, error)
	rest bytes.Buffer
}

func (l *lineReader) Read(p []byte) (int, error) {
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
