package analysis

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"riskprop/party/human"
	"riskprop/party/ledger"
)

const (
	settlement  = 3  // weekdays by which two banks may date a payment apart
	edgeDays    = 2  // weekdays at each end of the month, which the other bank may count to the adjacent one
	maxDoubtful = 12 // bookings of two accounts of which every subset is tried

	halfCent = 0.00501 // by which rounding to two decimals can change an amount

	aspectAmount = "amount"
	aspectCount  = "count"
	aspectDate   = "date"
)

// booking is a row of a request or of the books.
type booking struct {
	pair
	amount, count float64
	when          string
	day           float64 // see weekdayOf; NaN if unknown
	margin        bool
}

// pair is a payer and a payee, spelled as two banks compare them.
type pair struct{ from, to ledger.Endpoint }

func pairOf(from, to ledger.Endpoint) pair {
	from.ID, to.ID = ledger.NormalizeID(from.ID), ledger.NormalizeID(to.ID)
	e := ledger.Rules{Reconcile: true}.Canonical(ledger.Edge{Source: from, Destination: to})
	return pair{e.Source, e.Destination}
}

// weekdayOf numbers the days from Monday to Friday. A weekend has the number of its Friday.
func weekdayOf(date time.Time) float64 {
	days := date.Unix()/86400 + 3 // since a Monday
	return float64(days/7*5 + min(days%7, 4))
}

func (b booking) undated() bool { return math.IsNaN(b.day) }

func byDay(a, b booking) int { return cmp.Compare(a.day, b.day) }

func totalOf(list []booking) (sum booking) {
	for _, b := range list {
		sum.amount += b.amount
		sum.count += b.count
	}
	return sum
}

// reconciler compares what a request and the books have from one account to another.
type reconciler struct {
	before, after float64 // the days next to the months of the books; NaN if unknown
	aspect        string  // amounts, or counts if the currencies differ
	coarse        bool    // see hasCoarseMargin
	rounding      float64 // by which sums may differ, since a spreadsheet may have saved two decimals
}

// finding is the result of such a comparison.
type finding struct {
	differs, unchecked string // an aspect, or empty
	inMargin, nearEdge float64
}

func (c reconciler) size(b booking) float64 {
	if c.aspect == aspectCount {
		return b.count
	}
	return b.amount
}

// fromEdge returns the distance of a booking from the nearer end of the month.
func (c reconciler) fromEdge(b booking) float64 {
	return min(math.Abs(b.day-c.before), math.Abs(b.day-c.after))
}

func (c reconciler) atEdge(b booking) bool { return c.fromEdge(b) <= edgeDays }

// doubtful reports whether the other bank may have one of our bookings in another month than we do.
func (c reconciler) doubtful(b booking, listed []booking) bool {
	if !b.margin {
		return c.atEdge(b)
	}
	return slices.ContainsFunc(listed, func(l booking) bool {
		return !(math.Abs(l.day-b.day) > settlement || (b.undated() && c.fromEdge(l) > settlement)) // true for NaN
	})
}

// compare looks for doubtful bookings that make the books fit the request if they change months.
// Both lists are in the order of time, with undated rows first.
func (c reconciler) compare(listed, own []booking) finding {
	var doubtful []int
	for i, b := range own {
		if c.doubtful(b, listed) {
			doubtful = append(doubtful, i)
		}
	}
	slices.SortStableFunc(doubtful, func(i, j int) int { return cmp.Compare(c.fromEdge(own[i]), c.fromEdge(own[j])) })
	doubtful = doubtful[:min(len(doubtful), maxDoubtful)]
	wanted := totalOf(listed)
	c.rounding = min(0.5, halfCent*float64(len(listed)))
	result, closest := finding{differs: c.aspect}, math.Inf(1)
	for subset := range 1 << len(doubtful) {
		booked, f := move(own, doubtful, subset)
		sum := totalOf(booked)
		equal := math.Abs(c.size(sum)-c.size(wanted)) <= c.rounding && (listed == nil || booked != nil)
		undated := (listed != nil && listed[0].undated()) || (booked != nil && booked[0].undated())
		switch excess := sum.count - wanted.count; {
		case equal && undated:
			f.unchecked = aspectDate
			return f
		case equal && c.covers(booked, listed):
			return f
		case result.unchecked != "": // only an exact fit is better
		case equal:
			result = finding{differs: aspectDate}
		case c.splits(listed, booked, excess),
			c.aspect == aspectCount && undated && listed != nil && booked != nil: // sums of a period have no count
			f.unchecked = c.aspect
			result = f
		case result.differs == c.aspect && f.nearEdge == 0 && math.Abs(excess) < closest:
			result.inMargin, closest = f.inMargin, math.Abs(excess)
		}
	}
	if result.differs != "" && c.marginMayHide(listed, own) {
		return finding{unchecked: c.aspect, inMargin: result.inMargin}
	}
	return result
}

// unmatched describes the rows for which the other side has none of the same size and time.
func (c reconciler) unmatched(listed, own []booking) (rows []string) {
	own = slices.Clone(own)
	for _, l := range listed {
		at := slices.IndexFunc(own, func(b booking) bool {
			return math.Abs(c.size(b)-c.size(l)) <= halfCent && !(math.Abs(b.day-l.day) > settlement) // true for NaN
		})
		if at < 0 {
			rows = append(rows, l.describe()+" is only in the request")
		} else {
			own = slices.Delete(own, at, at+1)
		}
	}
	for _, b := range own {
		if !b.margin {
			rows = append(rows, b.describe()+" is only in our books")
		}
	}
	return rows
}

func (b booking) describe() string {
	return fmt.Sprintf("%s, %s to %s: %.2f", human.Printable(cmp.Or(b.when, "undated")),
		human.Printable(b.from.ID), human.Printable(b.to.ID), b.amount)
}

// splits reports whether the books fit the request without some payments of their sums at the
// edges: the other bank's month may end within such a sum.
func (c reconciler) splits(listed, booked []booking, excess float64) bool {
	whole := without(booked, func(b booking) bool { return b.count > 1 && (b.margin || c.atEdge(b)) })
	spare := totalOf(booked).count - totalOf(whole).count - float64(len(booked)-len(whole))
	return 0 < excess && excess <= spare && c.covers(booked, listed) && c.covers(listed, whole)
}

// marginMayHide reports whether a difference can be due to what a coarse margin leaves out.
func (c reconciler) marginMayHide(listed, own []booking) bool {
	inner := without(listed, c.atEdge)
	switch {
	case !c.coarse || own == nil || len(inner) == len(listed):
		return false
	case own[0].margin:
		return len(inner) == 0 && c.covers(own, listed)
	}
	return c.covers(own, inner) && c.covers(listed, without(own, c.atEdge))
}

func without[T any](list []T, drop func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(list), drop)
}

// move returns the bookings of the month if a subset of the doubtful ones changes months.
func move(own []booking, doubtful []int, subset int) (booked []booking, f finding) {
	for i, b := range own {
		bit := slices.Index(doubtful, i)
		moved := bit >= 0 && subset>>bit&1 == 1
		if moved == b.margin {
			booked = append(booked, b)
		}
		if moved && b.margin {
			f.inMargin += b.amount
		} else if moved {
			f.nearEdge += b.amount
		}
	}
	return booked, f
}

// covers reports whether some bookings have all of the wanted ones, each within settlement. That
// does not depend on how the payments are added up into rows. An undated row fits any day.
func (c reconciler) covers(have, wanted []booking) bool {
	used, missing := 0.0, 0.0 // of have[0], and of wanted
	for _, b := range wanted {
		need := c.size(b)
		for need > 0 && len(have) > 0 && !(have[0].day > b.day+settlement) {
			left := c.size(have[0]) - used
			if have[0].day < b.day-settlement {
				left = 0
			}
			used += need
			need -= left
			if need >= 0 {
				have, used = have[1:], 0
			}
		}
		missing += max(0, need)
	}
	return missing <= c.rounding
}
