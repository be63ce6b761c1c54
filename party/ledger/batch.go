package ledger

import (
	"bytes"
	"slices"

	"riskprop/party/parallel"
)

// Rows are parsed speculatively in parallel. The only side effect of parsing is on the text
// reader's state, such as the detected decimal mark. Few rows change that state, and a setting
// never changes once detected. Copies of the reader (forks) can therefore parse ahead, and their
// rows are consumed in order. The main reader reparses any line that would change its state, is not
// a complete row, or has an invalid value, since a setting detected in the meantime may make it
// valid. The result is the same as with sequential parsing.

// Batch size limits. Early batches are small because the file's format is still being detected.
const (
	firstBatch = 1 << 12 // size of the first batch in bytes
	maxBatch   = 1 << 19
	maxDrafts  = 1 << 13 // maximum lines per batch
	pieceSize  = 1 << 8  // lines per parallel task
)

// draft is the result of speculatively parsing one line.
type draft[T any] struct {
	value T
	valid bool
}

// batch holds consecutive lines and the results of parsing them speculatively.
type batch[T any] struct {
	table  *table
	parse  func(*table, *T) (flawless bool)
	size   int // size of the next batch in bytes
	first  int // line number of drafts[0]
	text   []byte
	starts []int // offset of each line in text, followed by the end offset
	drafts []draft[T]
}

// eachParsed parses t's rows in parallel and passes each result to the take function, in order.
// Errors are collected as in [table.each]. The size argument is the first batch's size in bytes.
// The parse function must overwrite its whole *T, because values are reused.
func eachParsed[T any](t *table, size int, parse func(*table, *T) (flawless bool), take func(*T) error) error {
	b := &batch[T]{table: t, parse: parse, size: size}
	var value T
	return t.collectErrors(func() error {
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

// each parses the rows of a transactions or margin file and passes them to take; see [eachParsed].
func (r *reader) each(t *table, parse func(*table, *row) error, take func(*row) error) error {
	return eachParsed(t, r.batch, func(t *table, w *row) bool {
		*w = row{}
		w.err = parse(t, w)
		return w.err == nil && w.item.flaw == ""
	}, take)
}

// next consumes the next line and returns its speculatively parsed result. If there is no usable
// result, it returns nil and leaves the line for the caller to parse.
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

// fill replaces b.drafts by parsing up to maxDrafts lines of text, and re-estimates the file's line
// count.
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
	t.estimatedLines = t.size * int64(len(b.drafts)) / int64(size+1) * 21 / 20
	// Cap the estimate, in case the rest of the file holds far fewer rows than its size suggests.
	for t.estimatedLines > 64*int64(b.first+len(b.drafts)) {
		t.estimatedLines /= 8
	}
}

// draft parses the lines in [from, to) into b.drafts, using a copy of the reader.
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

// reserveRows returns rows, reallocated for the estimated length of the whole file if the slice is
// full and many more rows are expected. If append grew it step by step, the last copy would hold
// most rows in memory twice.
func reserveRows[T any](rows []T, t *table) []T {
	if len(rows) < cap(rows) {
		return rows
	}
	kept, line := int64(len(rows)), int64(t.line)
	if more := (t.estimatedLines - line) * min(kept, line) / line; more > kept/4 {
		return append(make([]T, 0, kept+more), rows...)
	}
	return rows
}

// growIfFull returns list with capacity for at least one more element. Unlike append, it copies in
// parallel.
func growIfFull[T any](list []T) []T {
	if len(list) < cap(list) {
		return list
	}
	return parallel.Clone(list, len(list)+len(list)/4+64)
}
