package ledger

// Protocol 4 reads strict CSV. Stored runs and banks that have not upgraded depend on the digests
// that this gives, so a file that is accepted here must never be read differently.

import (
	"bytes"
	"errors"
	"strings"
	"unicode/utf8"

	"riskprop/party/ledger/tabular"
)

// errNotStrict never reaches users: the file is read again with [open].
var errNotStrict = errors.New("not strict CSV")

func (t *Table) strict() bool { return t.reader == nil }

// openStrict is the opener of protocol 4.
func openStrict(f File, columns []string, required int) (*Table, error) {
	if !utf8.Valid(f.Data) {
		return nil, errNotStrict
	}
	comma := f.Rows().Comma
	text, err := boundRecords(bytes.TrimPrefix(f.Data, []byte("\ufeff")), byte(comma))
	if err != nil {
		return nil, err
	}
	t := &Table{Rows: NewRows(bytes.NewReader(text), comma), Name: f.Name, Columns: columns}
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

// boundRecords keeps huge records from encoding/csv, which needs 100 bytes for each field. It drops
// those without values, and refuses those that cannot be a row: with one field, or over a million.
func boundRecords(text []byte, comma byte) ([]byte, error) {
	var kept []byte
	copied, start, commas, quoted := 0, 0, 0, false
	for i := 0; i <= len(text); i++ {
		switch {
		case i == len(text), (text[i] == '\n' || text[i] == '\r') && !quoted:
			if i-start > tabular.MaxRow && (commas == 0 || commas > tabular.MaxRow) {
				if len(bytes.Trim(text[start:i], " \t\""+string(rune(comma)))) > 0 {
					return nil, errNotStrict
				}
				kept, copied = append(kept, text[copied:start]...), i
			}
			start, commas = i+1, 0
		case text[i] == '"':
			quoted = !quoted
		case text[i] == comma && !quoted:
			commas++
		}
	}
	if copied == 0 {
		return text, nil
	}
	return append(kept, text[copied:]...), nil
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
