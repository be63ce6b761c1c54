package ledger

import (
	"bytes"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"riskprop/party/internal/parallel"
	"riskprop/party/ledger/tabular"
)

// A row depends on those before it: they name accounts, banks and kinds, and settle the currency
// and the decimal mark. But few rows add to that state, and what is settled never changes. So forks
// of the reader parse the lines ahead concurrently, with the state as it is. The reader takes over
// their drafts in order, and itself reads each line that a fork has given up on: one that would
// change the state, causes a warning or an error, or is no row by itself. The result is the same as
// if it had read all.

// Limits of a batch. The first ones are small, since they find the state unsettled.
const (
	firstBatch = 1 << 12 // bytes
	maxBatch   = 1 << 20
	maxDrafts  = 1 << 15 // lines
	pieceSize  = 1 << 14 // bytes that one fork parses
)

// draft is what a fork makes of a line.
type draft struct {
	kept
	size                int32 // of the line, with its end
	month               month // of its date, if it is dated
	valid, keeps, dated bool

	leftOut, fromOutside, toOutside, ownFunds int8 // added to the Counts
}

// batch holds the drafts of consecutive lines.
type batch struct {
	*reader
	table  *Table
	row    func(*reader, *Table) error
	size   int // of the next batch
	first  int // the line of drafts[0]
	drafts []draft
}

// each is like [Table.each], on all processors. Row must call [Table.postpone] before it changes
// anything but the counts.
func (r *reader) each(t *Table, row func(*reader, *Table) error) error {
	b := &batch{reader: r, table: t, row: row, size: r.batch}
	return t.eachThen(func() error { return row(r, t) }, b.advance)
}

// advance takes over drafts, up to the next line that the reader has to read itself.
func (b *batch) advance() {
	for {
		text, line := b.table.unread()
		if text == nil {
			return
		}
		if line >= b.first+len(b.drafts) {
			b.first = line
			b.parse(text.Peek(b.size))
		}
		rest, count, size := b.drafts[line-b.first:], 0, 0
		for ; count < len(rest) && rest[count].valid; count++ {
			b.take(&rest[count])
			size += int(rest[count].size)
		}
		if b.table.skip(count, size); count == 0 || count < len(rest) {
			return
		}
	}
}

func (b *batch) take(d *draft) {
	c := &b.ledger.Counts
	c.LeftOut, c.OwnFunds = c.LeftOut+int(d.leftOut), c.OwnFunds+int(d.ownFunds)
	c.FromOutside, c.ToOutside = c.FromOutside+int(d.fromOutside), c.ToOutside+int(d.toOutside)
	if d.dated {
		b.ledger.months[d.month]++
	}
	if d.keeps {
		b.store(&d.kept)
	}
}

// parse replaces the drafts by those of the first lines of a text.
func (b *batch) parse(text []byte) {
	var pieces [][]byte
	starts := []int{0}
	for len(text) > 0 && starts[len(pieces)] < maxDrafts {
		end := min(len(text)-1, pieceSize)
		end += bytes.IndexByte(text[end:], '\n') + 1
		starts = append(starts, starts[len(pieces)]+bytes.Count(text[:end], []byte{'\n'}))
		pieces, text = append(pieces, text[:end]), text[end:]
	}
	b.drafts = slices.Grow(b.drafts[:0], starts[len(pieces)])[:starts[len(pieces)]]
	parallel.For(len(pieces), func(i int) { b.draft(string(pieces[i]), b.drafts[starts[i]:starts[i+1]]) })
	if b.size == maxBatch && b.payments != nil {
		b.payments.List = reserve(b.payments.List, len(b.drafts), b.table.source)
	} else if b.size == maxBatch {
		b.rows = reserve(b.rows, len(b.drafts), b.table.source)
	}
	b.size = min(2*b.size, maxBatch)
}

// reserve makes room for the rows of a batch, and for those that the rest of the file is likely to
// have. Growing by steps would hold most of them twice.
func reserve[T any](rows []T, batch int, file *io.SectionReader) []T {
	if len(rows)+batch <= cap(rows) {
		return rows
	}
	read, _ := file.Seek(0, io.SeekCurrent) // never fails
	likely := int64(len(rows)+batch) * (file.Size() << 10 / max(1, read) * 21 / 20) >> 10
	for likely > 64*int64(len(rows)+batch) { // the rest may be no table at all
		likely /= 8
	}
	return append(make([]T, 0, likely), rows...)
}

// draft parses the lines of a text with a fork.
func (b *batch) draft(text string, drafts []draft) {
	r, t := *b.reader, b.table.newFork()
	r.ledger = new(*r.ledger)
	for i := range drafts {
		line, rest, _ := strings.Cut(text, "\n")
		d, c := &drafts[i], &r.ledger.Counts
		*d, *c, r.draft, text = draft{size: int32(len(line) + 1)}, Counts{}, d, rest
		d.valid = t.parse(line) && b.row(&r, t) == nil && !t.fork.postponed && (t.strict() || t.fork.reader.Neutral())
		d.leftOut, d.ownFunds = int8(c.LeftOut), int8(c.OwnFunds)
		d.fromOutside, d.toOutside = int8(c.FromOutside), int8(c.ToOutside)
	}
}

// fork is the state of a table that parses single lines.
type fork struct {
	reader    *tabular.Fork  // unless the table is strict
	line      strings.Reader // what Rows reads otherwise
	postponed bool
}

func (t *Table) newFork() *Table {
	f := &Table{Name: t.Name, Columns: t.Columns, Field: t.Field, dateField: t.dateField, fork: new(fork)}
	if t.strict() {
		f.Rows = NewRows(&f.fork.line, t.Comma)
		f.apostropheOnly, f.FieldsPerRecord, f.begun = true, t.FieldsPerRecord, true
	} else {
		f.fork.reader = t.reader.Fork()
		f.reader = &f.fork.reader.Reader
	}
	return f
}

// parse makes a line the current row of a fork, and reports whether it is one.
func (t *Table) parse(line string) (ok bool) {
	if t.fork.postponed = false; !t.strict() {
		ok = t.fork.reader.Parse(line)
		t.Row = t.reader.Row
		return ok
	}
	if len(line) > tabular.MaxRow || !utf8.ValidString(line) {
		return false
	}
	t.fork.line.Reset(line)
	row, err := t.Read()
	t.Row = row
	return err == nil
}

// postpone reports whether the table is a fork, and if so leaves the current row to the reader.
func (t *Table) postpone() bool {
	if t.fork != nil {
		t.fork.postponed = true
	}
	return t.fork != nil
}

// unread returns the text after the current row and the number of its first line, or nil.
func (t *Table) unread() (*tabular.Lines, int) {
	if t.strict() {
		return t.records.lines, t.records.count + 1
	}
	return t.reader.Unread()
}

// skip passes over the first lines of that text, given their size.
func (t *Table) skip(lines, size int) {
	if !t.strict() {
		t.reader.Skip(lines, size)
		return
	}
	t.records.lines.Discard(size)
	t.records.count, t.skipped = t.records.count+lines, t.skipped+lines
}
