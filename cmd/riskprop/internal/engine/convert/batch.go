package convert

import (
	"bytes"
	"slices"
	"strings"
	"sync"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// Forks of a table parse the lines ahead concurrently, and the table takes their drafts in order. A
// fork only reads the network. It lists accounts and counts in the draft, and leaves a line to the
// table if it has a problem or would change anything else, as a new bank or kind does. The result is
// the same as if the table had parsed all lines.
//
// If every line of a batch has a draft, the forks parse the next batch while the table takes these.
// So parsePayment must read nothing that addDraft writes. Accounts are looked up while the table rests.

// Sizes in bytes. The first batches are small, since most of their rows bring something new.
const (
	firstBatch = 1 << 12
	maxBatch   = 1 << 19
	pieceSize  = 1 << 14 // for one fork
)

// rowDraft is what a fork makes of a line.
type rowDraft struct {
	parsedRow
	line     int // within its piece, from 0
	size     int // in bytes
	cells    []string
	counters []*int    // to increment
	mentions []mention // see firstMention
}

// firstMention stands for the account rowDraft.mentions[0]. A row has at most two.
const firstMention = 1<<32 - 2

// piece is a run of whole lines, with the drafts of those that a fork has accepted.
type piece struct {
	text   []byte
	lines  int
	drafts []rowDraft

	// The memory for the lists of the drafts.
	cells    []string
	counters []*int
	mentions []mention
}

// batch holds the drafts of consecutive lines.
type batch struct {
	row      *cursor
	parser   *paymentParser      // the main one
	prefetch func(*piece) uint32 // is called before the drafts of a piece are yielded
	serial   bool                // draft nothing

	forks  sync.Pool
	size   int     // of the next batch
	pieces []piece // of this batch
	spare  []piece // the memory of the one before
	rest   []piece // not yet passed
	first  int     // the line on which rest begins
	taken  int     // drafts of rest[0] that are passed
}

// drafts passes over lines and yields their drafts, up to a line that the table has to read. The
// loop's body may run on another goroutine, beside the forks.
func (b *batch) drafts(yield func(*rowDraft) bool) {
	for more := !b.serial; more; {
		text, line := b.row.Unread()
		if text == nil {
			return
		}
		for len(b.rest) > 0 && line >= b.first+b.rest[0].lines {
			b.first += b.rest[0].lines
			b.rest = b.rest[1:]
			b.taken = 0
		}
		if len(b.rest) == 0 {
			b.fill(func() {})
		}
		switch {
		case len(b.rest) == 0:
			return
		case line == b.first && !slices.ContainsFunc(b.rest, func(p piece) bool { return len(p.drafts) < p.lines }):
			more = b.yieldRest(yield)
		default:
			more = b.yieldLine(line, yield)
		}
	}
}

// yieldLine yields the draft of the next line. It fails if there is none.
func (b *batch) yieldLine(line int, yield func(*rowDraft) bool) bool {
	drafts := b.rest[0].drafts
	if line == b.first {
		b.prefetch(&b.rest[0])
	}
	for b.taken < len(drafts) && b.first+drafts[b.taken].line < line {
		b.taken++
	}
	if b.taken == len(drafts) || b.first+drafts[b.taken].line > line {
		return false
	}
	b.row.Skip(1, drafts[b.taken].size)
	b.row.Line = line
	return yield(&drafts[b.taken])
}

// yieldRest yields the remaining drafts, which have no gaps, while it fills the batch again.
func (b *batch) yieldRest(yield func(*rowDraft) bool) (more bool) {
	rest := b.rest
	for _, p := range rest {
		b.row.Skip(p.lines, len(p.text))
	}
	b.row.Line = b.first - 1
	b.fill(func() {
		for k := range rest {
			b.prefetch(&rest[k])
			for i := range rest[k].drafts {
				b.row.Line++
				if !yield(&rest[k].drafts[i]) {
					return
				}
			}
		}
		more = true
	})
	return more
}

// fill replaces the drafts by those of the unread text, and calls meanwhile beside the parsing.
func (b *batch) fill(meanwhile func()) {
	unread, line := b.row.Unread()
	b.pieces, b.spare = b.spare[:0], b.pieces
	for text := unread.Peek(b.size); len(text) > 0; {
		end := min(pieceSize, len(text))
		end += bytes.IndexByte(text[end-1:], '\n')
		b.pieces = slices.Grow(b.pieces, 1)[:len(b.pieces)+1]
		b.pieces[len(b.pieces)-1].text = text[:end]
		text = text[end:]
	}
	frozen := b.parser.snapshot() // meanwhile changes the current row
	withFork := func(do func(*paymentParser)) {
		f, pooled := b.forks.Get().(*paymentParser)
		if !pooled {
			f = frozen.fork()
		}
		defer b.forks.Put(f)
		f.row.Table = frozen.row.Table
		f.signs = frozen.signs
		do(f)
	}
	parallel.For(1+len(b.pieces), func(i int) {
		if i == 0 {
			meanwhile()
		} else {
			withFork(func(f *paymentParser) { b.pieces[i-1] = f.draft(b.pieces[i-1]) })
		}
	})
	parallel.For(len(b.pieces), func(i int) {
		withFork(func(f *paymentParser) { b.pieces[i] = f.parties.lookUpAll(b.pieces[i]) })
	})
	b.rest, b.first = b.pieces, line
	b.taken = 0
	b.size = min(2*b.size, maxBatch)
}

// draft parses the text of a piece in a fork, and reuses its memory.
func (p *paymentParser) draft(old piece) piece {
	text, signs := p.row.Fork(), p.signs
	p.row.Table = &text.Table
	next := &piece{text: old.text, drafts: old.drafts[:0],
		cells: old.cells[:0], counters: old.counters[:0], mentions: old.mentions[:0]}
	for line := range strings.Lines(string(old.text)) {
		next.lines++
		if !text.Parse(line[:len(line)-1]) {
			continue
		}
		p.signs = signs
		p.row.counters = p.row.counters[:0]
		p.parties.mentions = p.parties.mentions[:0]
		p.row.begin()
		p.parse()
		if p.row.failed || p.signs != signs || !text.Neutral() {
			continue
		}
		next.drafts = append(next.drafts, rowDraft{
			parsedRow: p.parsed, line: next.lines - 1, size: len(line), cells: store(&next.cells, p.row.Row),
			counters: store(&next.counters, p.row.counters), mentions: store(&next.mentions, p.parties.mentions),
		})
	}
	return *next
}

// lookUpAll keeps the drafts of a piece for which lookUp succeeds.
func (r *accountReader) lookUpAll(p piece) piece {
	r.accounts.known.prefetch(p.mentions)
	accepted := p.drafts[:0]
	for i := range p.drafts {
		if r.lookUp(&p.drafts[i]) {
			accepted = append(accepted, p.drafts[i])
		}
	}
	p.drafts = accepted
	return p
}

// lookUp finds the accounts of a draft that are known, in a fork. It fails if there is something to
// note about a new one, since only its first row counts.
func (r *accountReader) lookUp(d *rowDraft) bool {
	r.row.failed = false
	r.row.counters = r.row.counters[:0]
	known := true
	for i := range d.mentions {
		m := &d.mentions[i]
		m.entry.account = r.accounts.known.find(m.entry).account
		if m.entry.account == 0 {
			known = false
			r.admit(m)
		}
	}
	if known {
		d.resolve()
	}
	return !r.row.failed && len(r.row.counters) == 0
}

// resolve replaces the mentions by the indices that were found for them.
func (d *rowDraft) resolve() {
	if d.source >= firstMention {
		d.source = d.mentions[d.source-firstMention].entry.account
	}
	if d.destination >= firstMention {
		d.destination = d.mentions[d.destination-firstMention].entry.account
	}
	d.mentions = nil
}

// store appends a list to some memory, and returns that copy.
func store[T any](memory *[]T, list []T) []T {
	from := len(*memory)
	*memory = append(*memory, list...)
	return slices.Clip((*memory)[from:])
}

// snapshot returns a copy of the parser that stays as it is while the original's cursor moves on.
// It serves only as the template of forks.
func (p *paymentParser) snapshot() *paymentParser {
	s := new(*p)
	s.row = new(*p.row)
	s.row.Table = &p.row.Fork().Table
	return s
}

// fork returns a copy of the parser with its own cursor, buffers and caches.
func (p *paymentParser) fork() *paymentParser {
	row := new(*p.row)
	row.forked = true
	row.problems = new(ledger.Problems)
	row.blanks = make(map[string]bool)

	f := new(*p)
	f.row = row
	f.parties.row = row
	f.amounts.row = row
	f.times.row = row
	f.times.clock = new(cell.NewClock(p.times.clock.Time))
	f.hasher.joined = nil
	return f
}

// abortFork comes before each change that parsing makes to the network. It reports whether this is a
// fork, which then leaves the row to the table.
func (c *cursor) abortFork() bool {
	c.failed = c.failed || c.forked
	return c.forked
}

// increment adds the current row to a counter of the network.
func (c *cursor) increment(counter *int) {
	if c.forked {
		c.counters = append(c.counters, counter)
	} else {
		*counter++
	}
}
