// Package tabular reads tables as people export and save them, in bounded memory, and writes CSV
// that is safe to open in a spreadsheet. It does not use the file system. docs/formats.md lists the
// accepted forms.
//
//	r, err := tabular.NewReader(name, text, tabular.Options{IsHeader: tabular.HasColumns("id", "amount")})
//	id, amount := tabular.Column(r.Header, "id"), tabular.Column(r.Header, "amount") // -1 if missing
//	r.Use(id, amount)
//	r.Keys(id)
//	for err := r.Next(); err != io.EOF; err = r.Next() {
//		// Report err and continue, or use r.Row[id], r.Number(amount) and r.Line.
//	}
//	warnings := r.Notes()
//
// This package is exported for riskprop's own commands. Programs should use
// [riskprop/party/riskprop].
package tabular

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
)

// Limits of a table.
const (
	MaxRow     = 1 << 20 // bytes in a row
	MaxColumns = 1 << 14

	maxTitles    = 100       // rows searched for the header
	maxAhead     = 4 << 20   // bytes read ahead for the header or a decimal mark
	maxBlank     = 32 << 20  // bytes of consecutive empty lines
	maxSkipped   = 1_100_000 // consecutive rows without data; more than a worksheet holds
	maxMalformed = 10_000    // malformed rows before reading stops
)

// Errors that callers may want to extend with a remedy of their own.
var (
	ErrEmpty    = errors.New("the file is empty")
	ErrEncoding = errors.New("not valid UTF-8: save the file as UTF-8")
)

// Options describe a table. The zero value detects everything.
type Options struct {
	Delimiter rune   // 0: that of a "sep=" line, or else a comma, semicolon, tab, bar, tilde or U+0001
	Encoding  string // see CheckEncoding; "": UTF-8, UTF-16 or, with a note, Windows-1252
	Decimal   rune   // '.' or ','; 0: see Reader.Number

	// IsHeader recognises the header among the first 100 rows; see [HasColumns]. If it is nil or
	// accepts none, the header is the first row as wide as the table, so that the caller can say
	// which columns are missing. That row may be data: see [LooksLikeData].
	IsHeader func(row []string) bool
	// NoHeader says that the table has no header. Its columns are named "column 1" and so on.
	NoHeader bool
	// Headerless, if set, is given the row that would be the header, and can declare it data.
	Headerless func(row []string) bool

	// MixedCurrencies allows different currency signs in one column. The caller must then check
	// each amount with [Number.In].
	MixedCurrencies bool
	// Canonical says that the format prescribes a decimal point in comma-delimited text, so that
	// reading 12.345 that way needs no note.
	Canonical bool

	// Reopen, if set, returns a second reader of the text, and makes backslash escapes a dialect of
	// the whole text. Without it, they apply only to the rows that are malformed otherwise.
	Reopen func() (io.Reader, error)
}

// Kind is the type of a cell. Typed formats deliver canonical text, to which a user's settings for
// decimal marks and date layouts do not apply.
type Kind uint8

// The kinds of cells. Booleans are the Text "true" or "false", and nulls are empty Text.
const (
	Text      Kind = iota // as the user wrote it
	Numeric               // -1234.5; a float too large to be exact is written as 1.2345E+17
	Date                  // 2006-01-02
	LocalTime             // 2006-01-02T15:04:05.999999999, a wall-clock time without a zone
	Instant               // 2006-01-02T15:04:05.999999999Z, RFC 3339 in UTC
)

// Record is a row as a source delivers it. Its slices may be reused for the next one.
type Record struct {
	Cells  []string
	Kinds  []Kind // of the cells; nil if all are Text
	Line   int
	Faults []Fault // never reused

	sawEscape bool  // the cells may depend on the dialect
	stray     []int // cells with a quote that is not CSV syntax
	foreign   []int // cells that were not UTF-8
	err       error // why the row is malformed
}

// Fault says why a cell has no usable value. It is an error only if the field is used.
type Fault struct {
	Field int
	Err   error
}

// faulty is the text of a cell with a Fault, so that its row is not empty.
const faulty = "\ufffd"

func (r Record) clone() Record {
	r.Cells, r.Kinds = slices.Clone(r.Cells), slices.Clone(r.Kinds)
	return r
}

// size estimates the memory of a record in bytes.
func (r Record) size() int {
	n := 128
	for _, cell := range r.Cells {
		n += 16 + len(cell)
	}
	return n
}

// Reader reads the data rows of a table. It skips empty rows, and also titles, comments, totals and
// repeated headers, which it lists in [Reader.Notes].
type Reader struct {
	Name       string // of the file, for messages
	Header     []string
	HeaderLine int
	Delimiter  rune // 0 unless the table is text

	// Row is the current row, as wide as Header, trimmed and unescaped (see [Escape]). Next reuses
	// the slice. Its strings stay valid, but each keeps the whole row in memory.
	Row  []string
	Line int // on which Row begins, from 1

	// IsData, if set, can claim a row that would be skipped as a total.
	IsData func(row []string) bool
	// AtEnd, if set, is called after the last row, and Next returns its error before io.EOF.
	AtEnd func() error
	// MinWidth, if set, lets a row end after so many fields. The rest is then empty.
	MinWidth int

	options Options
	source  func() (Record, error)
	text    *scanner // nil unless the table is text
	kinds   []Kind
	ahead   []Record // read from source but not yet returned
	ended   bool     // source has no more records

	unused           []bool
	keys             []int
	named            int // width of the header without trailing empty names
	width, widthLine int // of the first data row
	malformed        int
	columns          []numberColumn
	learned          bool // a number has changed columns
	notes            notes
}

// NewReader reads delimited text up to its header. Errors begin with the name.
func NewReader(name string, text io.Reader, o Options) (*Reader, error) {
	r := &Reader{Name: name, options: o}
	decoded, err := decode(text, o.Encoding)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	r.text = &scanner{notes: &r.notes}
	r.text.in = decoded
	r.Delimiter = r.text.detect(o)
	r.text.allowEscapes(o)
	r.source = r.text.next
	if err := r.readHeader(r.text.sample()); err != nil {
		return nil, err
	}
	r.text.width = r.named
	return r, nil
}

// FromRecords is like NewReader for a format that has cells of its own. The function next returns
// io.EOF after the last record. Records may omit trailing empty cells.
func FromRecords(name string, next func() (Record, error), o Options) (*Reader, error) {
	r := &Reader{Name: name, options: o}
	r.source = func() (record Record, err error) {
		for range maxSkipped {
			record, err = next()
			for _, fault := range record.Faults {
				record.Cells[fault.Field] = faulty
			}
			for i, cell := range record.Cells {
				record.Cells[i] = trim(cell)
			}
			if err != nil || !isEmpty(record.Cells) {
				return record, err
			}
		}
		return record, errNoData
	}
	r.readAhead(1)
	if len(r.ahead) > 0 && (o.IsHeader == nil || !o.IsHeader(r.ahead[0].Cells)) {
		r.readAhead(maxTitles)
	}
	if err := r.readHeader(r.ahead); err != nil {
		return nil, err
	}
	return r, nil
}

// Use declares the fields whose values matter; negative ones are ignored. Stray quotes and unknown
// encodings are errors only in these. Until Use is called, all fields matter.
func (r *Reader) Use(fields ...int) {
	for i := range r.unused {
		r.unused[i] = !slices.Contains(fields, i)
	}
}

// Uses reports whether a field matters; see [Reader.Use].
func (r *Reader) Uses(field int) bool { return field < len(r.unused) && !r.unused[field] }

// Keys declares the fields that hold account ids; negative ones are ignored. A row with an id is
// never taken for a total. Until Keys is called, the first field is the key.
func (r *Reader) Keys(fields ...int) {
	r.keys = slices.DeleteFunc(slices.Clone(fields), func(field int) bool { return field < 0 })
}

// Kind returns the type of a cell of the current row.
func (r *Reader) Kind(field int) Kind {
	if field < 0 || field >= len(r.kinds) {
		return Text
	}
	return r.kinds[field]
}

var errNoData = errors.New("over a million consecutive rows have no data: remove them")

// Next advances to the next data row, and returns io.EOF after the last. Other errors have the form
// "NAME:LINE: cause: remedy", and the caller may go on: after a fatal one, Next returns io.EOF.
func (r *Reader) Next() error {
	for range maxSkipped {
		record, ok := r.take()
		if check := r.AtEnd; !ok && check != nil {
			r.AtEnd = nil
			return cmp.Or(check(), io.EOF)
		}
		if !ok {
			return io.EOF
		}
		r.Line = record.Line
		if record.err == nil {
			if why := r.skip(record.Cells); why != "" {
				r.notes.add(why, record.Line)
				continue
			}
			record.err = r.accept(record)
			if record.err != nil && record.sawEscape {
				record.err = fmt.Errorf("%w; a backslash must be an escape in all rows or in none", record.err)
			}
		}
		if record.err == nil {
			return nil
		}
		r.malformed++
		if r.malformed == maxMalformed {
			r.ahead = nil
			record.err = r.stop(record.err)
		}
		return fmt.Errorf("%s:%d: %w", r.Name, r.Line, record.err)
	}
	r.ahead = nil
	return fmt.Errorf("%s:%d: %w", r.Name, r.Line, r.stop(errNoData))
}

func (r *Reader) stop(err error) error {
	r.ended = true
	return fmt.Errorf("%w; the rest of the file was not read", err)
}

// take returns the next record, whether it was read ahead or not.
func (r *Reader) take() (Record, bool) {
	if len(r.ahead) == 0 {
		return r.read()
	}
	record := r.ahead[0]
	r.ahead = r.ahead[1:]
	return record, true
}

// read returns the next record of the source. A fatal error becomes a last, malformed record.
func (r *Reader) read() (Record, bool) {
	if r.ended {
		return Record{}, false
	}
	record, err := r.source()
	if err != nil {
		record = Record{Line: record.Line, err: r.stop(err)}
	}
	return record, err != io.EOF
}

// readAhead buffers up to this many records, within maxAhead bytes.
func (r *Reader) readAhead(records int) {
	r.kinds = slices.Clone(r.kinds)
	for size := 0; len(r.ahead) < records && size < maxAhead; {
		record, ok := r.read()
		if !ok {
			return
		}
		r.ahead = append(r.ahead, record.clone())
		size += record.size()
	}
}

// accept makes a record the current row, unless it is malformed.
func (r *Reader) accept(record Record) error {
	cells := record.Cells
	if at := slices.IndexFunc(record.stray, r.Uses); at >= 0 {
		if cell := cells[record.stray[at]]; cell != "" && cell[0] != '"' {
			return errors.New("a quote within a field: put the field in quotes and double the quotes inside")
		}
		return errOpenQuote
	}
	for _, fault := range record.Faults {
		if r.Uses(fault.Field) {
			return fmt.Errorf("column %.40q: %w", r.Header[fault.Field], fault.Err)
		}
	}
	for _, field := range record.foreign {
		if r.Uses(field) {
			if r.options.Encoding != "" || r.text.sawUTF8 || !isWestern(cells[field]) {
				return ErrEncoding
			}
			r.notes.add(noteWindows, record.Line)
		}
	}
	if r.text != nil {
		if err := r.checkWidth(record); err != nil {
			return err
		}
	}
	if len(record.stray) > 0 {
		r.notes.add(noteStray, record.Line)
	}
	for len(cells) < len(r.Header) {
		cells = append(cells, "")
	}
	// A copy: reading ahead overwrites the cells while callers still hold Row.
	r.Row = append(r.Row[:0], cells[:len(r.Header)]...)
	r.kinds = record.Kinds
	return nil
}

var errOpenQuote = errors.New(
	"unterminated quoted field: add a closing quote just before the delimiter or the end of the line")

// checkWidth allows trailing delimiters only if all data rows have the same: a single wider row has
// an unquoted delimiter in it, which shifts its values.
func (r *Reader) checkWidth(record Record) error {
	const remedy = "quote any field that contains the delimiter"
	n, header := len(record.Cells), len(r.Header)
	fits := n >= r.named && isEmpty(record.Cells[min(n, header):])
	if fits && r.width == 0 {
		r.width = n
		r.widthLine = record.Line
		if n > header {
			r.notes.add(noteTrailing, record.Line)
		}
	}
	switch {
	case fits && n == r.width:
		return nil
	case len(record.stray) > 0:
		return errOpenQuote
	case r.MinWidth > 0 && n >= r.MinWidth && isEmpty(record.Cells[min(n, header):]):
		return nil
	case n == 1:
		return fmt.Errorf("the line has 1 field, the header has %d: complete it, or remove it if it is not data",
			header)
	case fits && r.width != header:
		return fmt.Errorf("the line has %d fields, line %d has %d: %s", n, r.widthLine, r.width, remedy)
	}
	return fmt.Errorf("the line has %d fields, the header has %d: %s", n, header, remedy)
}

func isEmpty(cells []string) bool { return lastFilled(cells) < 0 }
