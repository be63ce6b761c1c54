package tabular

import (
	"io"
	"slices"
	"strings"
)

// Unread returns the input after the current row and the number of its first line. It returns nil
// if r has read ahead, has finished, or is not reading delimited text. Together with [Reader.Fork]
// and [Reader.Skip], it lets callers parse a large table concurrently.
func (r *Reader) Unread() (*Lines, int) {
	if r.text == nil || r.ended || len(r.ahead) > 0 || r.text.head < len(r.text.ahead) {
		return nil, 0
	}
	return &r.text.Lines, r.text.consumed + 1
}

// Skip advances r past lines that a [Fork] has already parsed and accepted. The arguments are the
// number of lines and their total size in bytes, counted from the start of [Reader.Unread].
func (r *Reader) Skip(lines, size int) {
	r.text.Discard(size)
	r.text.consumed += lines
	r.text.lastRow = r.text.consumed - r.text.breaks
	r.text.wasted = max(0, r.text.wasted-8*(size-lines))
}

// Fork is a copy of a Reader that parses individual lines. If [Fork.Parse] and [Fork.Neutral] both
// return true for a line, the parent Reader would parse that line the same way, in its current
// state or any later one. Forks may run concurrently while the parent is idle.
type Fork struct {
	Reader
	parent *Reader
}

// Fork returns a new fork of r, which must be reading delimited text.
func (r *Reader) Fork() *Fork {
	f := &Fork{*r, r}
	f.Row = nil
	f.ahead = nil
	f.notes = nil
	f.ended = true
	f.formatChanged = false
	f.columns = slices.Clone(r.columns)
	f.text = &scanner{delimiter: r.text.delimiter, width: r.text.width, notes: &f.notes}
	f.text.escapes = r.text.escapes
	f.text.ahead, f.text.err = []string{""}, io.EOF
	return f
}

// Parse makes line the current row. It returns false unless line is a complete data row that causes
// no error or warning.
func (f *Fork) Parse(line string) bool {
	if f.formatChanged {
		copy(f.columns, f.parent.columns)
		f.formatChanged = false
	}
	f.notes = nil
	f.text.wasted = 0
	if f.width == 0 || len(line) > MaxRow || strings.TrimLeft(line, f.text.delimiter) == "" {
		return false
	}
	f.text.ahead[0] = strings.TrimPrefix(line, "\ufeff")
	if len(f.text.possible) > 1 && f.text.mayHaveEscape(line) { // leave dialect detection to the parent
		return false
	}
	record, _ := f.text.record(0)
	return record.err == nil && f.text.wasted == 0 && !isEmpty(record.Cells) && f.skipReason(record.Cells) == "" &&
		f.accept(record) == nil && f.notes == nil
}

// Neutral reports whether the inferred number formats are unchanged after parsing the current row
// and any calls to Number. If they have changed, the parent Reader must read the line itself.
func (f *Fork) Neutral() bool { return !f.formatChanged }
