package convert

import (
	"math"
	"slices"
	"sort"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/party/parallel"
)

// booking is the key by which rows are added up. Account 0 means that the row has no payer, or no
// payee.
type booking struct {
	source, destination uint32
	day                 cell.Day
	kind                uint16
	flags               entryFlags
}

type entryFlags uint8

const (
	debited   entryFlags = 1 << iota // from the payer's statement; the payee's may have it too
	reverses                         // takes back a payment from source to destination
	eitherWay                        // or one from destination to source
	orSwapped                        // the same, but only if there is none from source to destination
	notCash                          // has no payer, and is no cash either
)

// payment is the sum of the rows of a booking.
type payment struct {
	booking
	amount money
	count  uint32 // of payments, less those that were netted
	rows   uint32 // of the tables, less those that were netted; at least 1
}

// pair identifies the two accounts, in either direction.
func (b *booking) pair() uint64 {
	return uint64(min(b.source, b.destination))<<32 | uint64(max(b.source, b.destination))
}

// rangeSize is the number of payments that one processor takes at a time.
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

// addUp sorts payments and adds up those of the same booking, in place.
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

// collect appends a payment. A full list is added up before it may grow, so its size follows the
// distinct bookings and not the rows.
func collect(payments []payment, p payment) []payment {
	if len(payments) == cap(payments) {
		payments = addUp(payments, byPair)
		if needed := len(payments) + max(1024, len(payments)/2); needed > cap(payments) {
			payments = parallel.Clone(payments, nextCapacity(cap(payments), needed))
		}
	}
	return append(payments, p)
}

// nextCapacity returns the capacity to which append would grow a list of payments. The capacity
// decides when collect sorts the list, and so the order in which learnCodes finds the bank codes
// that a warning names.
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
	// settlementDays is how far apart two statements of one bank may date the same payment.
	settlementDays = 5
	// maxLookBack is how many bookings between two accounts are searched for the counterpart
	// of one.
	maxLookBack = 1000
)

// netter cancels out payments between the same two accounts: the second statement's copy of a
// payment, and a reversal with its original.
type netter struct {
	window     *window
	totals     *totals
	reversalAt map[booking]string // the file and line of each reversal

	mirrored       float64 // money that is in the statements of both payer and payee
	unmatched      tally   // reversals that exceed the earlier payments
	unmatchedMoney float64 // their excess
	bothWays       tally   // reversals that fit a payment in either direction
}

// upTo returns the latest bookings of a pair that are not after a day.
func upTo(pair []payment, last cell.Day) []payment {
	end := sort.Search(len(pair), func(i int) bool { return pair[i].day > last })
	return pair[max(0, end-maxLookBack):end]
}

// dropMirrored removes the debits of a pair that the payee's statement has as credits.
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
				if c.source == d.source && c.flags == d.flags&^debited && c.day >= d.day-days &&
					(!exact || c.amount == d.amount) {
					m, count := min(d.amount, c.amount), min(d.count, c.count)
					n.mirrored += m.float()
					n.takeOff(d, m, count)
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

// takeOff subtracts money and a number of payments from p, and accounts for them as netted. It
// leaves p at least one row, to which the remaining money belongs.
func (n *netter) takeOff(p *payment, m money, count uint32) {
	rows := min(count, p.rows-1)
	p.amount -= m
	p.count -= count
	p.rows -= rows
	n.totals.move(fateNetted, rows, m)
}

// fit rates a payment as the original of a reversal; 0 rules it out. Being large enough weighs
// most, then the same kind, then the same amount.
func fit(r, p *payment) int {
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

// reverse takes a reversal off the earlier payments that fit best, the latest first.
func (n *netter) reverse(r *payment, earlier []payment) {
	where, relevant := n.reversalAt[r.booking], n.window.covers(r.day)
	for r.amount > 0 {
		var best *payment
		rating, bothWays := 0, false
		for i := range slices.Backward(earlier) {
			p := &earlier[i]
			if f := fit(r, p); f > rating {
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
		n.takeOff(r, m, count)
		n.takeOff(best, m, count)
	}
}
