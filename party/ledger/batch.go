package ledger

import (
	"bytes"
	"slices"

	"riskprop/party/parallel"
)

// Parsing a row changes nothing but the state of the text, such as its decimal mark. Few rows do,
// and what is settled never changes. So forks of the text parse the lines ahead concurrently, and
// their rows are taken in order. The text itself reads each line that would change its state, is no
// row by itself, or has a value that a later state may explain. The result is the same as if it had
// read all.

// Limits of a batch. The first ones are small, since they find the state unsettled.
const (
	firstBatch = 1 << 12 // bytes
	maxBatch   = 1 << 19
	maxDrafts  = 1 << 13 // lines
	pieceSize  = 1 << 8  // lines that one fork parses
)

// draft is what a fork makes of a line.
type draft[T any] struct {
	value T
	valid bool
}

// batch holds the drafts of consecutive lines.
type batch[T any] struct {
	table  *Table
	parse  func(*Table, *T) (flawless bool)
	size   int // of the next batch
	first  int // the line of drafts[0]
	text   []byte
	starts []int // of each line in text, and one more
	drafts []draft[T]
}

// eachParsed parses the rows of a table on all processors, given the size of the first batch, and
// calls take for them in order. It returns the errors of take, like [Table.each]. Parse must
// overwrite the whole value.
func eachParsed[T any](t *Table, size int, parse func(*Table, *T) (flawless bool), take func(*T) error) error {
	b := &batch[T]{table: t, parse: parse, size: size}
	var value T
	return t.eachOf(func() error {
		if d := b.next(); d != nil {
			return take(&d.value)
		}
		if err := t.text.next(t); err != nil {
			return err
		}
		parse(t, &value)
		return take(&value)
	})
}

// each is [eachParsed] for the transactions and the margin.
func (r *reader) each(t *Table, parse func(*Table, *row) error, take func(*row) error) error {
	return eachParsed(t, r.batch, func(t *Table, w *row) bool {
		*w = row{}
		w.err = parse(t, w)
		return w.err == nil && w.item.flaw == ""
	}, take)
}

// next passes over the next line and returns its draft, or nil if the text has to read it.
func (b *batch[T]) next() *draft[T] {
	t := b.table
	text, line := t.text.Unread()
	if text == nil {
		return nil
	}
	if line >= b.first+len(b.drafts) {
		b.first = line
		b.fill(text.Peek(b.size))
	}
	if len(b.drafts) == 0 || !b.drafts[line-b.first].valid {
		return nil
	}
	d := &b.drafts[line-b.first]
	t.text.Skip(1, b.starts[line-b.first+1]-b.starts[line-b.first])
	t.line, t.idLine = line, line
	return d
}

// fill replaces the drafts by those of the first lines of a text.
func (b *batch[T]) fill(text []byte) {
	b.text, b.starts = text, append(b.starts[:0], 0)
	size := 0
	for size < len(text) && len(b.starts) <= maxDrafts {
		size += bytes.IndexByte(text[size:], '\n') + 1
		b.starts = append(b.starts, size)
	}
	lines := len(b.starts) - 1
	b.drafts = slices.Grow(b.drafts[:0], lines)[:lines]
	parallel.Ranges(len(b.drafts), pieceSize, b.draft)
	b.size = min(2*b.size, maxBatch)
	t := b.table
	t.likely = t.size * int64(len(b.drafts)) / int64(size+1) * 21 / 20
	for t.likely > 64*int64(b.first+len(b.drafts)) { // the rest may be no table at all
		t.likely /= 8
	}
}

// draft parses some of the lines with a fork.
func (b *batch[T]) draft(from, to int) {
	t := new(*b.table)
	var d *draft[T]
	var flawless bool
	parse := t.text.fork(t, func() { flawless = b.parse(t, &d.value) })
	lines := string(b.text[b.starts[from]:b.starts[to]])
	for i := from; i < to; i++ {
		line := lines[b.starts[i]-b.starts[from] : b.starts[i+1]-b.starts[from]-1]
		d = &b.drafts[i]
		d.valid = parse(line) && flawless
	}
}

// room returns the rows of a sink. If they are full, it makes room for those that the rest of the
// file is likely to have: growing by steps would hold most of them twice.
func room[T any](rows []T, t *Table) []T {
	if len(rows) < cap(rows) {
		return rows
	}
	kept, line := int64(len(rows)), int64(t.line)
	if more := (t.likely - line) * min(kept, line) / line; more > kept/4 {
		return append(make([]T, 0, kept+more), rows...)
	}
	return rows
}

// grown returns a list with room for one more element. Unlike append, it copies on all processors.
func grown[T any](list []T) []T {
	if len(list) < cap(list) {
		return list
	}
	return parallel.Clone(list, len(list)+len(list)/4+64)
}
