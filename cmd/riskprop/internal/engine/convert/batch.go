package convert

import (
	"bytes"
	"slices"
	"strings"
	"sync"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/cmd/riskprop/internal/engine/convert/columns"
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
	row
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
	table  *table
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
	t := b.table
	for more := !t.IsList && !t.serial; more; {
		text, line := t.Unread()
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
	t, drafts := b.table, b.rest[0].drafts
	if line == b.first {
		t.prefetchSlots(&b.rest[0])
	}
	for b.taken < len(drafts) && b.first+drafts[b.taken].line < line {
		b.taken++
	}
	if b.taken == len(drafts) || b.first+drafts[b.taken].line > line {
		return false
	}
	t.Skip(1, drafts[b.taken].size)
	t.Line = line
	return yield(&drafts[b.taken])
}

// yieldRest yields the remaining drafts, which have no gaps, while it fills the batch again.
func (b *batch) yieldRest(yield func(*rowDraft) bool) (more bool) {
	t, rest := b.table, b.rest
	for _, p := range rest {
		t.Skip(p.lines, len(p.text))
	}
	t.Line = b.first - 1
	b.fill(func() {
		for k := range rest {
			t.prefetchSlots(&rest[k])
			for i := range rest[k].drafts {
				t.Line++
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
	t := b.table
	unread, line := t.Unread()
	b.pieces, b.spare = b.spare[:0], b.pieces
	for text := unread.Peek(b.size); len(text) > 0; {
		end := min(pieceSize, len(text))
		end += bytes.IndexByte(text[end-1:], '\n')
		b.pieces = slices.Grow(b.pieces, 1)[:len(b.pieces)+1]
		b.pieces[len(b.pieces)-1].text = text[:end]
		text = text[end:]
	}
	frozen := new(*t) // meanwhile changes the table's current row
	frozen.Table = &t.Fork().Table
	withFork := func(i int, do func(*table, piece) piece) {
		f, pooled := b.forks.Get().(*table)
		if !pooled {
			f = frozen.fork()
		}
		defer b.forks.Put(f)
		f.Table, f.signs = frozen.Table, frozen.signs
		b.pieces[i] = do(f, b.pieces[i])
	}
	parallel.For(1+len(b.pieces), func(i int) {
		if i == 0 {
			meanwhile()
		} else {
			withFork(i-1, (*table).draft)
		}
	})
	parallel.For(len(b.pieces), func(i int) { withFork(i, (*table).lookUpAll) })
	b.rest, b.first = b.pieces, line
	b.taken = 0
	b.size = min(2*b.size, maxBatch)
}

// draft parses the text of a piece in a fork, and reuses its memory.
func (t *table) draft(old piece) piece {
	text, signs := t.Fork(), t.signs
	t.Table = &text.Table
	p := &piece{text: old.text, drafts: old.drafts[:0],
		cells: old.cells[:0], counters: old.counters[:0], mentions: old.mentions[:0]}
	for line := range strings.Lines(string(old.text)) {
		p.lines++
		if !text.Parse(line[:len(line)-1]) {
			continue
		}
		t.signs = signs
		t.counters = t.counters[:0]
		t.mentions = t.mentions[:0]
		t.beginRow()
		t.parsePayment()
		if t.failed || t.signs != signs || !text.Neutral() {
			continue
		}
		p.drafts = append(p.drafts, rowDraft{
			row: t.parsed, line: p.lines - 1, size: len(line), cells: store(&p.cells, t.Row),
			counters: store(&p.counters, t.counters), mentions: store(&p.mentions, t.mentions),
		})
	}
	return *p
}

// lookUpAll keeps the drafts of a piece for which lookUp succeeds.
func (t *table) lookUpAll(p piece) piece {
	t.known.prefetch(p.mentions)
	accepted := p.drafts[:0]
	for i := range p.drafts {
		if t.lookUp(&p.drafts[i]) {
			accepted = append(accepted, p.drafts[i])
		}
	}
	p.drafts = accepted
	return p
}

// lookUp finds the accounts of a draft that are known, in a fork. It fails if there is something to
// note about a new one, since only its first row counts.
func (t *table) lookUp(d *rowDraft) bool {
	t.failed = false
	t.counters = t.counters[:0]
	known := true
	for i := range d.mentions {
		m := &d.mentions[i]
		m.entry.account = t.known.find(m.entry).account
		if m.entry.account == 0 {
			known = false
			t.admit(m)
		}
	}
	if known {
		d.resolve()
	}
	return !t.failed && len(t.counters) == 0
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

// fork returns a copy of the table with caches of its own.
func (t *table) fork() *table {
	f := new(*t)
	f.forked = true
	f.problems = new(ledger.Problems)
	f.joined = nil
	f.blanks = make(map[string]bool)
	f.times = new(cell.NewClock(t.times.Time))
	return f
}

// givesUp comes before each change that parsing makes to the network. It reports whether this is a
// fork, which then leaves the row to the table.
func (t *table) givesUp() bool {
	t.failed = t.failed || t.forked
	return t.forked
}

// increment adds the current row to a counter of the network.
func (t *table) increment(counter *int) {
	if t.forked {
		t.counters = append(t.counters, counter)
	} else {
		*counter++
	}
}

// addDraft has the effect of addPayment on the line of a draft.
func (t *table) addDraft(d *rowDraft) {
	own := t.Row
	t.Row = d.cells
	t.failed = false
	for _, counter := range d.counters {
		*counter++
	}
	for i := range d.mentions {
		m := &d.mentions[i]
		if m.entry.account == 0 { // an earlier row of the batch may have added it
			m.entry.account = t.known.find(m.entry).account
		}
		if m.entry.account == 0 {
			m.entry.account = t.insert(*m)
		}
	}
	d.resolve()
	if !d.filtered && t.has(columns.Time) && t.times.MayBeMidnight() {
		_, _, _ = t.readTime() // for the table's own clock; the fork has found no error
	}
	t.book(&d.row)
	t.Row = own
}

// prefetchSlots is like [network.prefetch], for the slots of hash tables that drafts will need.
//
//go:noinline
func (n *network) prefetchSlots(p *piece) (sum uint32) {
	for i := range p.drafts {
		if id := &p.drafts[i].identity; id.named {
			sum += n.versions.shards[id.shard].touch(id.hash)
		}
	}
	return sum + n.known.prefetch(p.mentions)
}
