package ledger

// This file implements protocol 4's strict CSV reader. Stored runs, and banks that have not
// upgraded, depend on the resulting ledger digests, so the interpretation of a file accepted here
// must never change.

import (
	"bytes"
	"errors"
	"io"
	"math"
	"strings"
	"unicode/utf8"

	"riskprop/party/ledger/tabular"
)

// errNotStrict indicates that a file is not strict CSV. Users never see it, because the file is
// then read again with [open].
var errNotStrict = errors.New("not strict CSV")

// openStrict opens f as strict CSV, for protocol 4.
func openStrict(f Input, columns []string, required int) (*table, error) {
	comma, source := delimiterOf(io.LimitReader(textOf(f), 1<<14)), textOf(f)
	text := &strictText{lines: tabular.NewLines(source), comma: byte(comma)}
	name, _ := f.Open()
	t := &table{rows: newRows(&lineReader{next: text.nextRecord}, comma), Name: name, Columns: columns, text: text,
		size: source.Size()}
	t.apostropheOnly = true
	if err := t.next(); err != nil {
		return nil, err
	}
	t.line = t.Line(0)
	return t, t.locate(t.Row, required, func(header []string, name string) (fields []int) {
		for field, other := range header {
			if strings.EqualFold(name, other) {
				fields = append(fields, field)
			}
		}
		return fields
	})
}

// strictText feeds encoding/csv one record at a time, to prevent it from reading ahead. It rejects
// invalid UTF-8.
type strictText struct {
	lines   *tabular.Lines
	comma   byte
	count   int // lines consumed so far
	skipped int // lines consumed by Skip, which encoding/csv has not seen
}

func (s *strictText) next(t *table) error {
	err := t.next()
	if err == nil {
		t.line, t.idLine = s.skipped+t.Line(0), s.skipped+t.Line(t.Field[0])
	}
	return err
}

// review warns if a quoted field seems to contain whole rows. It returns false after the first
// error, since the file is then reread leniently.
func (s *strictText) review(t *table, problems int) bool {
	for _, field := range t.Row {
		if t.multiline && strings.Count(field, string(t.Comma)) >= len(t.Row)-1 {
			t.warn("a quoted field spans lines that look like rows, which are ignored: remove any stray quotes")
		}
	}
	t.multiline = false // t.Read also resets this, but is not called for rows parsed in parallel
	return problems == 0
}

func (s *strictText) fork(t *table, use func()) func(line string) bool {
	var source strings.Reader
	rows := newRows(&source, t.Comma)
	rows.FieldsPerRecord = t.FieldsPerRecord
	rows.apostropheOnly, rows.begun = true, true
	t.rows = rows
	return func(line string) bool {
		source.Reset(line)
		if len(line) > tabular.MaxRow || !utf8.ValidString(line) || t.next() != nil {
			return false
		}
		use()
		return true
	}
}

func (s *strictText) Unread() (*tabular.Lines, int) { return s.lines, s.count + 1 }

func (s *strictText) Skip(lines, size int) {
	s.lines.Discard(size)
	s.count += lines
	s.skipped += lines
}

// nextRecord returns the next CSV record. Because encoding/csv needs about 100 bytes per field, a
// record longer than tabular.MaxRow bytes must pass hasValidFieldCount. If it does not, nextRecord
// returns an error, or an empty line if the record is blank.
func (s *strictText) nextRecord() ([]byte, error) {
	record, err := s.joinLines()
	if len(record) > tabular.MaxRow && !s.hasValidFieldCount(record) {
		record = bytes.Trim(record, " \t\""+string(rune(s.comma)))
		if len(record) > 0 {
			return nil, errNotStrict
		}
	}
	return record, err
}

// joinLines reads one record by joining lines until one ends outside quotes.
func (s *strictText) joinLines() (record []byte, err error) {
	for quotes := 0; ; record = append(record, '\n') {
		line, err := s.lines.Next(math.MaxInt)
		if (err == io.EOF && record != nil) || !utf8.Valid(line) {
			return nil, errNotStrict
		}
		if err != nil {
			return nil, err
		}
		s.count++
		quotes += bytes.Count(line, []byte{'"'})
		if quotes%2 == 0 && record == nil {
			return line, nil
		}
		record = append(record, line...)
		if quotes%2 == 0 {
			return record, nil
		}
		if s.endsInStrayQuote(line) {
			return nil, errNotStrict
		}
	}
}

// endsInStrayQuote reports whether the last quote in line comes after other text in its field.
// encoding/csv rejects such a quote regardless of what follows. The caller must ensure that line
// ends inside quotes.
func (s *strictText) endsInStrayQuote(line []byte) bool {
	before := line[:max(0, bytes.LastIndexByte(line, '"'))]
	field := bytes.TrimSpace(before[bytes.LastIndexByte(before, s.comma)+1:])
	return len(field) > 0 && field[len(field)-1] != '"'
}

// hasValidFieldCount reports whether record has between 1 and tabular.MaxRow unquoted delimiters.
func (s *strictText) hasValidFieldCount(record []byte) bool {
	commas, quoted := 0, false
	for _, c := range record {
		switch {
		case c == '"':
			quoted = !quoted
		case c == s.comma && !quoted:
			commas++
		}
	}
	return 0 < commas && commas <= tabular.MaxRow
}

// cutApostrophe is protocol 4's version of [Unescape].
func cutApostrophe(text string) string {
	if len(text) > 1 && text[0] == '\'' && strings.Contains("=+-@\t\r'", text[1:2]) {
		return text[1:]
	}
	return text
}

// ambiguousAmount reports whether t is strict CSV and text is an amount such as 9.000, which is
// read as 9 but might mean 9000. In a comma-separated file, only amounts ending in 0 are considered
// ambiguous.
func (t *table) ambiguousAmount(text string) bool {
	hasThreeDecimals := len(text) > 4 && text[len(text)-4] == '.'
	if t.isStrict() && hasThreeDecimals && (t.Comma != ',' || strings.HasSuffix(text, "0")) {
		_, err := tabular.ParseNumber(text, 0)
		return err != nil
	}
	return false
}
