package convert

import (
	"riskprop/cmd/riskprop/internal/convert/columns"
)

// booker adds one file's parsed rows to the journal in line order.
type booker struct {
	row      *cursor
	times    *timeReader // the main parser's time reader
	journal  *journal
	accounts *accountTable
	branches *branchTable
	kinds    *kindTable
	findings *findings
	mirrors  *mirrors
	surveyed []surveyedField
	checker  duplicateChecker

	hasKinds    bool // some layout has a kind column
	needsScores bool // each account that receives money must have a score in a customer list
}

// book adds r to the totals, and adds its payment to the journal unless the row is filtered out, is
// a duplicate or moves no money.
func (b *booker) book(r *parsedRow) {
	p := r.payment
	b.journal.totals.control.addTotal(r.written)
	if r.filtered {
		b.journal.totals.addRow(outcomeFiltered, p.amount)
		b.checker.recordFiltered(r)
		return
	}
	window := &b.journal.window
	isReversal := p.flags&reverses != 0
	movesMoney := p.amount != 0 && p.source != p.destination
	affectsSums := movesMoney && (window.covers(p.day) || (isReversal && !window.before(p.day)))
	// A repeated id may have another status than the row that is counted.
	counts := affectsSums && !isReversal && !r.paidOut && p.destination != 0
	for _, column := range b.surveyed {
		column.add(b.row, &p, counts)
	}
	if b.checker.isRepeat(r) {
		b.journal.totals.addRow(outcomeRepeated, p.amount)
		return
	}
	if b.row.isPositive(columns.Label, r.label) {
		b.accounts.labelled[p.source], b.accounts.labelled[p.destination] = true, true
	}
	included := b.journal.countRow(b.row, p, r.paidOut)
	if included && b.needsScores && b.accounts.list[p.destination].line == 0 {
		b.accounts.list[p.destination].line = uint32(b.row.Line)
	}
	if p.amount != 0 && !isReversal && window.covers(p.day) {
		b.recordCash(p, r.paidOut)
	}
	if !movesMoney {
		b.journal.totals.addRow(outcomeUnused, p.amount)
		return
	}
	if affectsSums {
		b.checker.addToDay(r)
	}
	if affectsSums && !isReversal {
		b.recordPayee(p)
	}
	if b.hasKinds {
		b.recordForMirrors(&p)
	}
	// Add p even if it is outside the date range, since a reversal may match it.
	b.journal.add(b.row, p)
}

// recordForMirrors passes p to b.mirrors, unless it is netted already. A minus alone does not net a
// reversal whose payer and payee are swapped.
func (b *booker) recordForMirrors(p *payment) {
	isOfStatement := b.row.has(columns.Account)
	switch {
	case p.flags&reverses == 0:
		b.mirrors.add(p, isOfStatement && !b.row.layout.oneSided())
	case !isOfStatement && p.flags&(eitherWay|orSwapped) == 0 && b.kinds.list[p.kind].mayReverse:
		b.mirrors.add(p, true)
	}
}

// bookDraft applies the changes deferred by a parser fork, then books d's row.
func (b *booker) bookDraft(d *rowDraft) {
	buffer := b.row.Row
	b.row.Row = d.cells
	b.row.failed = false
	for _, counter := range d.counters {
		*counter++
	}
	for i := range d.mentions {
		m := &d.mentions[i]
		if m.entry.account == 0 { // an earlier row of the batch may have added the account
			m.entry.account = b.accounts.known.find(m.entry).account
		}
		if m.entry.account == 0 {
			m.entry.account = b.accounts.insert(*m)
		}
		b.branches.record(b.row, m, b.accounts.known)
	}
	d.resolve()
	if !d.filtered && b.row.has(columns.Time) && b.times.clock.MayBeMidnight() {
		// [cell.Clock.AtMidnight] depends on all times read, but the fork used a separate clock.
		// Reread this time with the main parser's clock. The fork has already validated it.
		_, _, _ = b.times.read()
	}
	b.examine(&d.parsedRow)
	b.book(&d.parsedRow)
	b.row.Row = buffer
}

// prefetchSlots is like [accountTable.prefetch], but loads the hash table slots needed to book p's
// drafts.
//
//go:noinline
func (b *booker) prefetchSlots(p *piece) (sum uint32) {
	for i := range p.drafts {
		if id := &p.drafts[i].identity; id.hasID {
			sum += b.checker.seen.versions.shards[id.shard].touch(id.hash)
		}
	}
	return sum + b.accounts.known.prefetch(p.mentions)
}
