package convert

import (
	"math"
	"slices"
	"sort"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/party/parallel"
)

// booking is the key by which rows are aggregated. A zero source or destination means no payer or
// no payee, respectively.
type booking struct {
	source, destination uint32
	day                 cell.Day
	kind                uint16
	flags               entryFlags
}

type entryFlags uint8

const (
	debited   entryFlags = 1 << iota // row from the payer's statement; the payee's statement may also list it
	reverses                         // reversal of a payment from source to destination
	eitherWay                        // the reversed payment may be in either direction
	orSwapped                        // the opposite direction is tried if the reversal matches no payment
	notCash                          // income that has no payer but is not a cash deposit
)

// payment is the sum of the rows that share a booking key.
type payment struct {
	booking
	amount money
	count  uint32 // number of individual payments left after netting
	rows   uint32 // number of input rows left after netting; at least 1, except in periodSums.margin
}

// pair returns a key for b's two accounts that is independent of direction.
func (b *booking) pair() uint64 {
	return uint64(min(b.source, b.destination))<<32 | uint64(max(b.source, b.destination))
}

// rangeSize is the number of items, such as payments or accounts, per parallel task.
const rangeSize = 1 << 12

// closeGaps concatenates parts at the front of payments. The parts must be subslices of payments,
// in ascending order.
func closeGaps(payments []payment, parts [][]payment) []payment {
	payments = payments[:0]
	for _, part := range parts {
		payments = append(payments, part...)
	}
	return payments
}

// addUp sorts payments by o and merges those with the same booking key, in place.
func addUp(payments []payment, o order) []payment {
	o.resort(payments)
	var parts [][]payment
	for rest := payments; len(rest) > 0; {
		end := min(rangeSize, len(rest))
		for end < len(rest) && rest[end].booking == rest[end-1].booking {
			end++
		}
		parts = append(parts, rest[:end])
		rest = rest[end:]
	}
	parallel.For(len(parts), func(i int) { parts[i] = addUpSorted(parts[i]) })
	return closeGaps(payments, parts)
}

func addUpSorted(payments []payment) []payment {
	sums := payments[:0]
	for _, p := range payments {
		if last := len(sums) - 1; last >= 0 && sums[last].booking == p.booking &&
			sums[last].amount+p.amount <= math.MaxInt64 {
			sums[last].amount += p.amount
			sums[last].count = min(maxCount, sums[last].count+p.count)
			sums[last].rows += p.rows
			continue
		}
		sums = append(sums, p)
	}
	return sums
}

// collect appends p to payments. If the slice is full, collect first merges payments with the same
// booking key. Memory use thus depends on the number of keys rather than rows.
func collect(payments []payment, p payment) []payment {
	if len(payments) == cap(payments) {
		payments = addUp(payments, byPair)
		if needed := len(payments) + max(1024, len(payments)/2); needed > cap(payments) {
			payments = parallel.Clone(payments, nextCapacity(cap(payments), needed))
		}
	}
	return append(payments, p)
}

// nextCapacity returns the capacity to which append would grow a slice of payments. The exact value
// affects the output, because it determines when collect sorts the payments. That changes the order
// in which learnCodes finds bank codes, and a warning lists them in that order.
func nextCapacity(size, needed int) int {
	if needed > 2*size {
		size = needed
	}
	for size < needed {
		size += size/4 + 192
	}
	return (size + 255) / 256 * 256
}

const (
	// settlementDays is the maximum number of days between a payment's dates in the payer's and
	// payee's statements.
	settlementDays = 5
	// maxLookBack limits how many payments between two accounts are searched for a match.
	maxLookBack = 1000
)

// netter nets the payments between two accounts. It removes duplicates that appear in both
// accounts' statements, and offsets reversals against their originals.
type netter struct {
	window     *window
	totals     *totals
	reversalAt map[booking]string // file and line of the first reversal row with each booking key

	mirrored       float64 // total amount found in both the payer's and the payee's statement
	unmatched      tally   // reversals that exceed the earlier payments
	unmatchedMoney float64 // total reversed amount with no matching payment
	bothWays       tally   // reversals that match payments in both directions equally well
}

// upTo returns the payments dated on or before the given day, limited to the latest maxLookBack.
// The input must be sorted by day.
func upTo(pair []payment, last cell.Day) []payment {
	end := sort.Search(len(pair), func(i int) bool { return pair[i].day > last })
	return pair[max(0, end-maxLookBack):end]
}

// dropMirrored cancels debits that also appear as credits in the payee's statement, so that each
// payment is counted once. pair holds the payments between two accounts.
func (n *netter) dropMirrored(pair []payment) {
	isDebit := func(p payment) bool { return p.flags&debited != 0 }
	if len(pair) == 1 || !slices.ContainsFunc(pair, isDebit) {
		return
	}
	credits := slices.DeleteFunc(slices.Clone(pair), isDebit)
	match := func(days cell.Day, exact bool) {
		for i := range pair {
			d := &pair[i]
			near := upTo(credits, d.day+days)
			for j := 0; j < len(near) && isDebit(*d) && d.amount > 0; j++ {
				c := &near[j]
				isMirror := c.source == d.source && c.flags == d.flags&^debited && c.day >= d.day-days
				if isMirror && (!exact || c.amount == d.amount) {
					m, count := min(d.amount, c.amount), min(d.count, c.count)
					n.mirrored += m.float()
					n.deduct(d, m, count)
					c.amount -= m
					c.count -= count
				}
			}
		}
	}
	var days cell.Day
	if n.window.hasDays() {
		days = settlementDays
	}
	match(days, true)
	match(days, false)
}

// deduct subtracts m from p.amount and count from p.count, and updates the netted totals. p.rows
// stays at least 1, so that any remaining amount belongs to a row.
func (n *netter) deduct(p *payment, m money, count uint32) {
	rows := min(count, p.rows-1)
	p.amount -= m
	p.count -= count
	p.rows -= rows
	n.totals.move(outcomeNetted, rows, m)
}

// matchScore rates how well p matches the reversal r. Higher is better, and 0 means that r cannot
// reverse p. The criteria, most important first, are that p is at least as large as r, has the same
// kind, and has exactly the same amount.
func matchScore(r, p *payment) int {
	if p.amount == 0 || p.flags&reverses != 0 || (p.source != r.source && r.flags&eitherWay == 0) {
		return 0
	}
	rating := 1
	for _, holds := range []bool{p.amount >= r.amount, p.kind == r.kind, p.amount == r.amount} {
		rating *= 2
		if holds {
			rating++
		}
	}
	return rating
}

// reverse subtracts the reversal r from the earlier payments that match it best. Ties go to the
// most recent payment.
func (n *netter) reverse(r *payment, earlier []payment) {
	where, relevant := n.reversalAt[r.booking], n.window.covers(r.day)
	for r.amount > 0 {
		var best *payment
		rating, bothWays := 0, false
		for i := range slices.Backward(earlier) {
			p := &earlier[i]
			if f := matchScore(r, p); f > rating {
				best = p
				rating = f
				bothWays = false
			} else if f > 0 && f == rating && p.source != best.source {
				bothWays = true
			}
		}
		if best == nil && r.flags&orSwapped != 0 {
			r.flags ^= orSwapped | eitherWay
			continue
		}
		if best == nil {
			if relevant {
				n.unmatched.addAt(where)
				n.unmatchedMoney += r.amount.float()
			}
			return
		}
		if bothWays {
			n.bothWays.addAt(where)
		}
		r.source = best.source
		r.destination = best.destination
		r.flags &^= eitherWay | orSwapped
		m, count := min(r.amount, best.amount), min(r.count, best.count)
		n.deduct(r, m, count)
		n.deduct(best, m, count)
	}
}
