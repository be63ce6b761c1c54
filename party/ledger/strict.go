package ledger

// Protocol 4 reads strict CSV. Stored runs and banks that have not upgraded depend on the digests
// that this gives, so a file that is accepted here must never be read differently.

import (
	"bytes"
	"errors"
	"io"
	"math"
	"strings"
	"unicode/utf8"

	"riskprop/party/ledger/tabular"
)

// errNotStrict never reaches users: the file is read again with [open].
var errNotStrict = errors.New("not strict CSV")

func (t *Table) strict() bool { return t.reader == nil }

// openStrict is the opener of protocol 4.
func openStrict(f Input, columns []string, required int) (*Table, error) {
	comma, source := NewRows(textOf(f), 0).Comma, textOf(f)
	text := &records{lines: tabular.NewLines(source), comma: byte(comma)}
	t := &Table{Rows: NewRows(text, comma), Name: nameOf(f), Columns: columns, source: source, records: text}
	t.apostropheOnly = true
	if err := t.Next(); err != nil {
		return nil, err
	}
	return t, t.locate(t.Row, required, func(header []string, name string) (fields []int) {
		for field, other := range header {
			if strings.EqualFold(name, other) {
				fields = append(fields, field)
			}
		}
		return fields
	})
}

// records hands text to encoding/csv one record at a time, so that nothing is read ahead. It
// refuses text that is not UTF-8.
//
// It also keeps huge records from encoding/csv, which needs 100 bytes for each field. It drops
// those without values, and refuses those that cannot be a row: with one field, or over a million.
type records struct {
	lines  *tabular.Lines
	comma  byte
	count  int // lines taken so far
	record bytes.Buffer
}

func (r *records) Read(p []byte) (int, error) {
	if r.record.Len() > 0 {
		return r.record.Read(p)
	}
	record, err := r.next()
	if err != nil {
		return 0, err
	}
	if len(record) > tabular.MaxRow && !r.hasFields(record) {
		if record = bytes.Trim(record, " \t\""+string(rune(r.comma))); len(record) > 0 {
			return 0, errNotStrict
		}
	}
	r.record.Write(record)
	r.record.WriteByte('\n')
	return r.record.Read(p)
}

// next returns the lines up to one that ends outside quotes.
func (r *records) next() (record []byte, err error) {
	for quotes := 0; ; record = append(record, '\n') {
		line, err := r.lines.Next(math.MaxInt)
		if err == io.EOF && record != nil || !utf8.Valid(line) {
			return nil, errNotStrict
		}
		if err != nil {
			return nil, err
		}
		r.count++
		if quotes += bytes.Count(line, []byte{'"'}); quotes%2 == 0 && record == nil {
			return line, nil
		}
		if record = append(record, line...); quotes%2 == 0 {
			return record, nil
		}
		if r.endsInStrayQuote(line) {
			return nil, errNotStrict
		}
	}
}

// endsInStrayQuote reports whether the last quote of a line that ends within quotes follows other
// text of its field. Package csv refuses that, wherever the next quote may be.
func (r *records) endsInStrayQuote(line []byte) bool {
	before := line[:max(0, bytes.LastIndexByte(line, '"'))]
	field := bytes.TrimSpace(before[bytes.LastIndexByte(before, r.comma)+1:])
	return len(field) > 0 && field[len(field)-1] != '"'
}

// hasFields reports whether a record has as many fields as a row can.
func (r *records) hasFields(record []byte) bool {
	commas, quoted := 0, false
	for _, c := range record {
		if quoted = quoted != (c == '"'); c == r.comma && !quoted {
			commas++
		}
	}
	return 0 < commas && commas <= tabular.MaxRow
}

// cutApostrophe is [Unescape] as protocol 4 knows it.
func cutApostrophe(text string) string {
	if len(text) > 1 && text[0] == '\'' && strings.Contains("=+-@\t\r'", text[1:2]) {
		return text[1:]
	}
	return text
}

// doubtQuotes warns if a field of the current row holds a row's worth of delimiters across lines.
func (t *Table) doubtQuotes() {
	for _, field := range t.Row {
		if t.multiline && strings.Count(field, string(t.Comma)) >= len(t.Row)-1 {
			t.warn("a quoted field spans lines that look like rows, which do not count: remove any stray quotes")
		}
	}
}

// doubtAmount warns of an amount such as 9.000, which protocol 4 reads as 9.
func (t *Table) doubtAmount(text string) {
	if len(text) > 4 && text[len(text)-4] == '.' && (t.Comma != ',' || strings.HasSuffix(text, "0")) {
		if _, err := tabular.ParseNumber(text, 0); err != nil {
			t.warn("a point before three digits is read as a decimal point: if it separates thousands, remove it")
		}
	}
}

// doubtID warns of an id that protocol 5 reads differently.
func (t *Table) doubtID(id string) {
	switch {
	case tabular.IsPlaceholder(id), tabular.IsCaption(id):
		t.warn("a word such as N/A or Total counts as an account in a version 1 session: remove it, or use version 2")
	case NormalizeID(id) != id:
		t.warn("an IBAN with spaces or in lower case matches only the same spelling in a version 1 session: use version 2")
	}
}
