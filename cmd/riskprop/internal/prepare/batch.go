package prepare

import (
	"bytes"
	"slices"
	"strings"
	"sync"

	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// Forks of a table parse the lines ahead concurrently, while the table rests, and the table takes
// their drafts in order. A fork only reads the network. It lists accounts and counts in the draft,
// and leaves a line to the table if it has a problem or would change anything else, as a new bank or
// kind does. The result is the same as if the table had parsed all lines.

// Sizes in bytes. The first batches are small, since most of their rows bring something new.
const (
	firstBatch = 1 << 12
	maxBatch   = 1 << 20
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
	size   int // of the next batch
	pieces [maxBatch / pieceSize]piece
	rest   []piece // not yet passed
	first  int     // the line on which rest begins
	taken  int     // drafts of rest[0] that are passed
}

// next passes over the next line and returns its draft, or nil if the table has to read it.
func (b *batch) next() *rowDraft {
	t := b.table
	text, line := t.Unread()
	if text == nil || t.customers || t.serial {
		return nil
	}
	for len(b.rest) > 0 && line >= b.first+b.rest[0].lines {
		b.first += b.rest[0].lines
		b.rest = b.rest[1:]
		b.taken = 0
	}
	if len(b.rest) == 0 {
		b.first = line
		b.fill(text.Peek(b.size))
	}
	if len(b.rest) == 0 {
		return nil
	}
	drafts := b.rest[0].drafts
	if line == b.first {
		t.prefetchSlots(&b.rest[0])
	}
	for b.taken < len(drafts) && b.first+drafts[b.taken].line < line {
		b.taken++
	}
	if b.taken == len(drafts) || b.first+drafts[b.taken].line > line {
		return nil
	}
	t.Skip(1, drafts[b.taken].size)
	t.Line = line
	return &drafts[b.taken]
}

// fill replaces the drafts by those of a text.
func (b *batch) fill(text []byte) {
	count := 0
	for ; len(text) > 0; count++ {
		end := min(pieceSize, len(text))
		end += bytes.IndexByte(text[end-1:], '\n')
		b.pieces[count].text = text[:end]
		text = text[end:]
	}
	b.rest = b.pieces[:count]
	parallel.For(count, func(i int) { b.pieces[i] = b.draft(b.pieces[i]) })
	b.size = min(2*b.size, maxBatch)
}

// draft parses the text of a piece with a fork, and reuses its memory.
func (b *batch) draft(old piece) piece {
	t := b.table
	f, pooled := b.forks.Get().(*table)
	if !pooled {
		f = t.fork()
	}
	defer b.forks.Put(f)
	text := t.Fork()
	f.Table = &text.Table
	p := &piece{drafts: old.drafts[:0], cells: old.cells[:0], counters: old.counters[:0], mentions: old.mentions[:0]}
	for line := range strings.Lines(string(old.text)) {
		p.lines++
		if !text.Parse(line[:len(line)-1]) {
			continue
		}
		f.signs = t.signs
		f.counters = f.counters[:0]
		f.mentions = f.mentions[:0]
		f.beginRow()
		f.parsePayment()
		if f.failed || f.signs != t.signs || !text.Neutral() {
			continue
		}
		p.drafts = append(p.drafts, rowDraft{
			row: f.parsed, line: p.lines - 1, size: len(line), cells: store(&p.cells, f.Row),
			counters: store(&p.counters, f.counters), mentions: store(&p.mentions, f.mentions),
		})
	}
	t.known.prefetch(p.mentions)
	accepted := p.drafts[:0]
	for i := range p.drafts {
		if f.lookUp(&p.drafts[i]) {
			accepted = append(accepted, p.drafts[i])
		}
	}
	p.drafts = accepted
	return *p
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
	f.times = new(newClock(t.times.Time))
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
	if !d.filtered && t.has(timeColumn) && t.times.mayBeMidnight() {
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
