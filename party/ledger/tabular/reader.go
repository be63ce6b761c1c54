// Package tabular reads exported and manually edited tables in bounded memory, and writes CSV that
// is safe to open in a spreadsheet. It does not use the file system. docs/formats.md lists the
// accepted formats.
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
	"strings"
)

// Limits on table input.
const (
	MaxRow     = 1 << 20 // maximum bytes per row
	MaxColumns = 1 << 14

	maxTitles    = 100       // maximum rows searched for the header
	maxAhead     = 4 << 20   // maximum bytes read ahead to find the header or a decimal mark
	maxBlank     = 32 << 20  // maximum bytes of consecutive empty lines
	maxSkipped   = 1_100_000 // maximum consecutive rows without data; more than a worksheet holds
	maxMalformed = 10_000    // reading stops after this many malformed rows
)

// Errors that callers may want to extend with a remedy of their own.
var (
	ErrEmpty    = errors.New("the file is empty")
	ErrEncoding = errors.New("not valid UTF-8: save the file as UTF-8")
)

// Options configures how a table is read. The zero value detects the format automatically.
type Options struct {
	// Delimiter separates fields. If 0, it is taken from a "sep=" line or detected among comma,
	// semicolon, tab, bar, tilde and U+0001.
	Delimiter rune
	// Encoding names the character encoding; see [CheckEncoding]. The default is UTF-8. A byte
	// order mark of UTF-8 or UTF-16 overrides it.
	Encoding string
	// Decimal is the decimal mark, '.' or ','. If 0, [Reader.Number] infers it.
	Decimal rune

	// IsHeader reports whether a row is the header; see [HasColumns]. It is tried on the first 100
	// rows. If it is nil or accepts none, the first row about as wide as the table becomes the
	// header, so that the caller can report missing columns. That row may really be data; see
	// [LooksLikeData].
	IsHeader func(row []string) bool
	// NoHeader says that the table has no header. Its columns are named "column 1" and so on.
	NoHeader bool
	// Headerless, if set, reports whether the row chosen as the header is actually data.
	Headerless func(row []string) bool
	// IsNoTitle, if set, keeps a short row from being skipped as a title if IsHeader accepts no
	// row.
	IsNoTitle func(row []string) bool

	// MixedCurrencies allows different currency signs in one column. The caller must then check
	// each amount with [Number.In].
	MixedCurrencies bool
	// Canonical suppresses the warning that a number such as 12.345 was assumed to have a decimal
	// point. Set it if the file's format requires decimal points in comma-delimited text.
	Canonical bool

	// Reopen, if set, returns a second reader of the same input, used to decide for the whole file
	// whether backslashes are escapes. If Reopen is nil, backslashes are treated as escapes only in
	// rows that parse better that way.
	Reopen func() (io.Reader, error)
}

// Kind is the type of a cell. Cells of any kind other than Text have a fixed format, so the user's
// decimal mark and date layout settings do not apply to them.
type Kind uint8

// The kinds of cells. Booleans are the Text "true" or "false", and nulls are empty Text.
const (
	Text      Kind = iota // free-form text, as written by the user
	Numeric               // a decimal such as -1234.5, or 1.2345E+17 for a float too large to be exact
	Date                  // a date in the layout 2006-01-02
	LocalTime             // 2006-01-02T15:04:05.999999999, a wall-clock time without a zone
	Instant               // 2006-01-02T15:04:05.999999999Z, RFC 3339 in UTC
)

// Record is a raw row from a table source. The source may reuse its slices for the next record.
type Record struct {
	Cells  []string
	Kinds  []Kind // type of each cell; nil if all are Text
	Line   int
	Faults []Fault // unusable cells; the source must not reuse this slice

	sawEscape bool  // the record may contain a backslash escape
	stray     []int // indexes of cells with a quote that violates CSV syntax
	notText   []int // indexes of cells that fail [CheckText]
	err       error // why the row is malformed
}

// Fault describes why a cell has no usable value. It causes an error only if the caller uses that
// field; see [Reader.Use].
type Fault struct {
	Field int
	Err   error
}

// Faulty is the placeholder text for a cell with a Fault. It keeps the row from being skipped as
// empty.
const Faulty = "\ufffd"

func (r Record) clone() Record {
	r.Cells, r.Kinds = slices.Clone(r.Cells), slices.Clone(r.Kinds)
	return r
}

// size estimates the record's memory use in bytes.
func (r Record) size() int {
	n := 128
	for _, cell := range r.Cells {
		n += 16 + len(cell)
	}
	return n
}

// Reader reads the data rows of a table. It skips empty rows silently. It also skips titles,
// comments, totals and repeated headers, and reports these in [Reader.Notes].
type Reader struct {
	Name       string // file name used in messages
	Header     []string
	HeaderLine int
	Delimiter  rune // field delimiter; 0 unless reading delimited text

	// Row is the current row. It has as many cells as Header, each trimmed and unescaped (see
	// [Escape]). Next reuses the slice. The strings stay valid, but each keeps the whole row in
	// memory.
	Row  []string
	Line int // line number at which Row begins, starting at 1

	// IsData, if set, reports whether a complete row that looks like a total is data and must be
	// kept.
	IsData func(row []string) bool
	// AtEnd, if set, is called after the last row. If it fails, Next returns that error before
	// io.EOF.
	AtEnd func() error
	// MinWidth, if positive, allows short rows with at least this many fields. Missing fields are
	// empty.
	MinWidth int
	// ChecksCutOff says that the caller checks [Reader.FillsWorksheet], so Notes does not warn of
	// it.
	ChecksCutOff bool

	options Options
	source  func() (Record, error)
	text    *scanner // scanner for delimited text; nil for other input
	kinds   []Kind
	ahead   []Record // records read from source but not yet returned
	ended   bool     // source has no more records

	unused           []bool
	keys             []int
	namedWidth       int // width of the header without trailing empty names
	width, widthLine int // field count and line number of the first data row
	malformed        int
	columns          []numberColumn
	formatChanged    bool // Number has updated a column's inferred format
	notes            notes
}

// NewReader returns a Reader for delimited text, positioned after the header. Errors are prefixed
// with name.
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
	r.text.width = r.namedWidth
	return r, nil
}

// FromRecords is like NewReader for input that is already split into cells. next must return io.EOF
// after the last record. Records may omit trailing empty cells.
func FromRecords(name string, next func() (Record, error), o Options) (*Reader, error) {
	r := &Reader{Name: name, options: o}
	r.source = func() (record Record, err error) {
		for range maxSkipped {
			record, err = next()
			for _, fault := range record.Faults {
				record.Cells[fault.Field] = Faulty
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

// Use declares which fields the caller reads; negative indexes are ignored. In other fields, a
// stray quote, invalid text or a [Fault] is tolerated. By default, all fields are used.
func (r *Reader) Use(fields ...int) {
	for i := range r.unused {
		r.unused[i] = !slices.Contains(fields, i)
	}
}

// Uses reports whether field is in use; see [Reader.Use].
func (r *Reader) Uses(field int) bool { return field < len(r.unused) && !r.unused[field] }

// Keys declares which fields hold account ids; the default is the first field. Negative indexes are
// ignored. A complete row with an account id is never skipped as a totals row. A caption such as
// "Total" does not count as an id.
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

// Next advances to the next data row, and returns io.EOF after the last. Errors in the input are
// prefixed with "NAME:LINE: ", while an error from AtEnd is returned unchanged. The caller may
// continue after any error; if it was fatal, no more rows follow.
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
			if why := r.skipReason(record.Cells); why != "" {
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

// accept makes a record the current row, unless it is malformed.
func (r *Reader) accept(record Record) error {
	cells := record.Cells
	if err := r.checkDelimiter(cells); err != nil {
		return err
	}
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
	if slices.ContainsFunc(record.notText, r.Uses) {
		return ErrEncoding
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
	// Copy the cells, because reading ahead overwrites them while callers still hold Row.
	r.Row = append(r.Row[:0], cells[:len(r.Header)]...)
	r.kinds = record.Kinds
	return nil
}

var errOpenQuote = errors.New(
	"unterminated quoted field: add a closing quote just before the delimiter or the end of the line")

// checkDelimiter returns an error if cells are too few for a row, but another delimiter would split
// them into enough.
func (r *Reader) checkDelimiter(cells []string) error {
	needed := cmp.Or(r.MinWidth, r.namedWidth)
	if r.text == nil || len(cells) >= needed {
		return nil
	}
	line := strings.Join(cells, "")
	for _, other := range ";\t|," {
		if other != r.Delimiter && strings.Count(line, string(other))+1 >= needed {
			return fmt.Errorf("the line is separated by %q, but the header by %q: separate all lines by %[2]q",
				other, r.Delimiter)
		}
	}
	return nil
}

// checkWidth validates the field count of record. Unless MinWidth is set, all data rows must have
// the same count, including trailing empty fields. One wider row suggests that an unquoted
// delimiter has shifted the row's values.
func (r *Reader) checkWidth(record Record) error {
	n, header := len(record.Cells), len(r.Header)
	remedy := "quote any field that contains the delimiter"
	if n < r.namedWidth {
		remedy = "add the missing fields, or quote any field that contains a line break"
	}
	fits := n >= r.namedWidth && isEmpty(record.Cells[min(n, header):])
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
