package analysis

import (
	"iter"
	"slices"
)

// placement assigns our bookings for one payer and payee to the month or to its margin. There are
// thousands of assignments to try, so each changes only the bookings that differ from the previous.
type placement struct {
	own      []booking
	maySplit []bool // whether each booking sums payments that the other bank may have in two months
	// booked is a copy of own in which the bookings outside the month have no amount or count. In
	// whole, neither have the bookings that may be split.
	booked, whole []booking
}

// tally sums up a placement.
type tally struct {
	amount, count      float64 // of the bookings in the month
	spare              float64 // number of payments that splitting those bookings can remove
	rows               int     // number of those bookings
	undated            bool    // whether any of them is undated
	inMargin, nearEdge float64 // amounts moved into and out of the month
}

func (c reconciler) newPlacement(own []booking) *placement {
	p := &placement{own: own, booked: slices.Clone(own), whole: slices.Clone(own)}
	for _, b := range own {
		p.maySplit = append(p.maySplit, b.count > 1 && (b.margin || c.atEdge(b)))
	}
	return p
}

// moves moves every subset of the doubtful bookings across the month's boundary in turn, and yields
// the resulting tallies. doubtful holds indices in p.own, and its first elements move first.
func (p *placement) moves(doubtful []int) iter.Seq[tally] {
	return func(yield func(tally) bool) {
		var fixed tally
		for i := range p.own {
			if !slices.Contains(doubtful, i) {
				fixed = p.place(i, false, fixed)
			}
		}
		p.try(doubtful, fixed, yield)
	}
}

// try implements moves, given the tally of all other bookings. It returns false once yield does.
func (p *placement) try(doubtful []int, sum tally, yield func(tally) bool) bool {
	if len(doubtful) == 0 {
		return yield(sum)
	}
	rest, last := doubtful[:len(doubtful)-1], doubtful[len(doubtful)-1]
	return p.try(rest, p.place(last, false, sum), yield) && p.try(rest, p.place(last, true, sum), yield)
}

// place puts booking i on its own side of the boundary, or on the other if moved is set. It returns
// sum with that booking included.
func (p *placement) place(i int, moved bool, sum tally) tally {
	b := &p.own[i]
	if moved && b.margin {
		sum.inMargin += b.amount
	} else if moved {
		sum.nearEdge += b.amount
	}
	booked, whole := &p.booked[i], &p.whole[i]
	booked.amount, booked.count = 0, 0
	whole.amount, whole.count = 0, 0
	if moved != b.margin { // outside the month
		return sum
	}
	booked.amount, booked.count = b.amount, b.count
	if p.maySplit[i] {
		sum.spare += b.count - 1
	} else {
		whole.amount, whole.count = b.amount, b.count
	}
	sum.amount += b.amount
	sum.count += b.count
	sum.rows++
	sum.undated = sum.undated || b.undated()
	return sum
}
