package convert

import (
	"bytes"
	"slices"
	"strings"
	"sync"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// Text tables are parsed concurrently. A fork is a copy of the main parser that parses lines ahead
// of the cursor into drafts, which the booker then applies in order. Forks do not write shared
// state: each draft lists the accounts to add and the counters to increment. If a line is invalid
// or needs any other state change, such as adding a bank or payment kind, the fork leaves it to the
// main parser. The result is the same as with sequential parsing.
//
// If every line of a batch has a draft, the forks parse the next batch while the current one is
// booked. Therefore paymentParser.parse must not read anything that booker.bookDraft writes. That
// includes the account index, so forks look up accounts in a second pass, while booking is paused.

// Batch sizes in bytes. Early rows often introduce a new bank or payment kind, and the main parser
// must parse those rows again. Batches start small to limit this wasted work.
const (
	firstBatch = 1 << 12
	maxBatch   = 1 << 19
	pieceSize  = 1 << 14 // unit of work for one parser fork
)

// rowDraft is a line parsed by a fork, with its deferred changes to shared state.
type rowDraft struct {
	parsedRow
	line     int // zero-based line number within the piece
	size     int // line length in bytes
	cells    []string
	counters []*int    // counters to increment when the row is booked
	mentions []mention // accounts to resolve; see firstMention
}

// A fork does not know account indices while it parses, so it uses placeholders: firstMention
// refers to the row's mentions[0], and firstMention+1 to mentions[1]. A row names at most two
// accounts.
const firstMention = 1<<32 - 2

// piece is a block of whole lines parsed by one fork, with a draft for each accepted line.
type piece struct {
	text   []byte
	lines  int
	drafts []rowDraft

	// Backing storage for the slices in drafts.
	cells    []string
	counters []*int
	mentions []mention
}

// batch holds the drafts of consecutive lines.
type batch struct {
	row      *cursor
	parser   *paymentParser      // main parser, from which forks are copied
	prefetch func(*piece) uint32 // warms the CPU cache before a piece's drafts are yielded
	serial   bool                // disables concurrent parsing

	forks  sync.Pool
	size   int     // size of the next batch in bytes
	pieces []piece // pieces of the current batch
	spare  []piece // previous batch's pieces, kept for reuse
	rest   []piece // pieces that the cursor has not yet passed
	first  int     // line number at which rest[0] starts
	taken  int     // number of drafts in rest[0] that the cursor has passed
}

// drafts advances the cursor and yields each line's draft, stopping at a line that the main parser
// must read. yield may run on another goroutine, concurrently with the forks.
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

// yieldLine yields the next line's draft. It returns false if there is no draft or yield returns
// false.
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

// yieldRest yields the remaining drafts while parsing the next batch. Every remaining line must
// have a draft.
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

// fill parses the next batch of unread text into drafts. The callback runs concurrently with
// parsing, and fill waits for it to return before looking up accounts.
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
	frozen := b.parser.snapshot() // copy, because the callback modifies the current row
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

// draft parses old.text into drafts, reusing old's buffers. p must be a fork.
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
			parsedRow: p.parsed, line: next.lines - 1, size: len(line), cells: keepIn(&next.cells, p.row.Row),
			counters: keepIn(&next.counters, p.row.counters), mentions: keepIn(&next.mentions, p.parties.mentions),
		})
	}
	return *next
}

// lookUpAll calls lookUp on each draft in p and drops the drafts it rejects.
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

// lookUp finds the indices of d's accounts that already exist. It runs in a fork. If a new account
// triggers a warning, lookUp returns false to leave the row to the main parser: the warning must be
// counted only for the account's first row, which a fork cannot identify.
func (r *accountReader) lookUp(d *rowDraft) bool {
	r.row.failed = false
	r.row.counters = r.row.counters[:0]
	known := true
	for i := range d.mentions {
		m := &d.mentions[i]
		found := r.accounts.known.find(m.entry)
		m.entry.account = found.account
		if m.entry.account == 0 {
			known = false
			r.admit(m)
		}
		// If the account's branch differs from the stored one, leave d unresolved so that bookDraft
		// records the branch.
		known = known && (m.entry.branch == 0 || m.entry.branch == found.branch)
	}
	if known {
		d.resolve()
	}
	return !r.row.failed && len(r.row.counters) == 0
}

// resolve replaces d's placeholder account indices with the real ones.
func (d *rowDraft) resolve() {
	if d.source >= firstMention {
		d.source = d.mentions[d.source-firstMention].entry.account
	}
	if d.destination >= firstMention {
		d.destination = d.mentions[d.destination-firstMention].entry.account
	}
	d.mentions = nil
}

// keepIn appends list to *memory and returns the copy. Sharing one buffer avoids an allocation per
// row.
func keepIn[T any](memory *[]T, list []T) []T {
	from := len(*memory)
	*memory = append(*memory, list...)
	return slices.Clip((*memory)[from:])
}

// snapshot returns a copy of p that is unaffected when p's cursor advances. It is used only as a
// template for forks.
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
	row.blanks = make(cellCache)

	f := new(*p)
	f.row = row
	f.parties.row = row
	f.amounts.row = row
	f.times.row = row
	f.times.clock = new(cell.NewClock(p.times.clock.Time))
	return f
}

// abortFork must be called before parsing modifies shared state. In a fork, it marks the row as
// failed, so that the main parser rereads it, and returns true. The caller must then skip the
// modification.
func (c *cursor) abortFork() bool {
	c.failed = c.failed || c.forked
	return c.forked
}

// increment adds 1 to a shared counter. In a fork, the update is deferred until the row is booked.
func (c *cursor) increment(counter *int) {
	if c.forked {
		c.counters = append(c.counters, counter)
	} else {
		*counter++
	}
}
