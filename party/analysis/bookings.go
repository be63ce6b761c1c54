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
	settlementDays = 3 // maximum weekdays between two banks' dates for the same payment
	// A payment within edgeDays weekdays of a month boundary may fall in the adjacent month at the
	// other bank.
	edgeDays = 2
	// maxDoubtful limits the number of bookings that reconciler.compare considers moving across a
	// month boundary, since it tries every subset of them.
	maxDoubtful = 12

	halfCent = 0.00501 // tolerance for an amount rounded to two decimals

	aspectAmount = "amount"
	aspectCount  = "count"
	aspectDate   = "date"
)

// booking is a payment row from another bank's request or from our own data.
type booking struct {
	pair
	amount, count float64
	when          string
	day           float64 // date as numbered by businessDay; NaN if unknown
	// margin marks a row that we booked just outside the month.
	margin bool
}

// pair is a payer and a payee, in the canonical form used for comparisons between banks.
type pair struct{ from, to ledger.Endpoint }

func pairOf(from, to ledger.Endpoint) pair {
	from.ID, to.ID = ledger.NormalizeID(from.ID), ledger.NormalizeID(to.ID)
	e := ledger.Rules{Reconcile: true}.Canonical(ledger.Edge{Source: from, Destination: to})
	return pair{e.Source, e.Destination}
}

// businessDay returns a sequential day number for date, counting only Monday to Friday. Weekend
// days get the preceding Friday's number.
func businessDay(date time.Time) float64 {
	days := date.Unix()/86400 + 3 // days since Monday, 29 December 1969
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

// reconciler compares a request with our bookings for one payer and payee.
type reconciler struct {
	before, after float64 // the day before our first month and the day after our last; see monthBounds
	aspect        string  // quantity to compare: aspectAmount, or aspectCount if the currencies differ
	coarse        bool    // only totals are known for days outside the month; see hasCoarseMargin
	rounding      float64 // tolerance for totals, since a spreadsheet may have rounded to two decimals
}

// finding is the result of reconciler.compare.
type finding struct {
	differs, unchecked string // aspect that differs, and aspect that could not be compared; empty if none
	inMargin, nearEdge float64
}

func (c reconciler) size(b booking) float64 {
	if c.aspect == aspectCount {
		return b.count
	}
	return b.amount
}

// fromEdge returns the number of business days between b's date and the nearer month boundary.
func (c reconciler) fromEdge(b booking) float64 {
	return min(math.Abs(b.day-c.before), math.Abs(b.day-c.after))
}

func (c reconciler) atEdge(b booking) bool { return c.fromEdge(b) <= edgeDays }

// doubtful reports whether the other bank may have assigned our booking b to a different month.
func (c reconciler) doubtful(b booking, listed []booking) bool {
	if !b.margin {
		return c.atEdge(b)
	}
	return slices.ContainsFunc(listed, func(l booking) bool {
		// A comparison with an unknown day (NaN) is false, so it does not rule out a match.
		tooFarApart := math.Abs(l.day-b.day) > settlementDays
		tooFarFromEdge := b.undated() && c.fromEdge(l) > settlementDays
		return !(tooFarApart || tooFarFromEdge)
	})
}

// compare checks the request's rows (listed) against our bookings (own). The other bank may have
// booked payments near a month boundary in a different month, so compare tries moving combinations
// of them into or out of the month until the lists match. Both lists must be sorted by day, with
// undated rows first.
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
		case result.unchecked != "": // keep an inconclusive result unless an exact match is found
		case equal:
			result = finding{differs: aspectDate}
		case c.matchesIfSplit(listed, booked, excess),
			c.aspect == aspectCount && undated && listed != nil && booked != nil: // undated rows may be totals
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

// unmatched describes the rows that appear only in the request (listed) or only in our data (own).
// Two rows match if their sizes and dates are about the same.
func (c reconciler) unmatched(listed, own []booking) (rows []string) {
	own = slices.Clone(own)
	for _, l := range listed {
		at := slices.IndexFunc(own, func(b booking) bool {
			// The day comparison is negated so that an unknown day (NaN) matches any day.
			return math.Abs(c.size(b)-c.size(l)) <= halfCent && !(math.Abs(b.day-l.day) > settlementDays)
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

// matchesIfSplit reports whether splitting rows could make our bookings (booked) match the request
// (listed). A row near a month boundary may sum several payments, some of which the other bank
// assigned to a different month. excess is our payment count minus the request's.
func (c reconciler) matchesIfSplit(listed, booked []booking, excess float64) bool {
	whole := without(booked, func(b booking) bool { return b.count > 1 && (b.margin || c.atEdge(b)) })
	spare := totalOf(booked).count - totalOf(whole).count - float64(len(booked)-len(whole))
	return 0 < excess && excess <= spare && c.covers(booked, listed) && c.covers(listed, whole)
}

// marginMayHide reports whether a mismatch could be explained by payments just outside the month
// whose details were not kept; see hasCoarseMargin.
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

// move moves bookings into or out of the month. It returns the month's resulting bookings and the
// amount moved in each direction. Bit i of subset selects own[doubtful[i]] for moving.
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

// covers reports whether the first list accounts for the amount or count of every booking in the
// second. Matching rows must be at most settlementDays apart; an undated row matches any day. The
// two lists may group payments into rows differently.
func (c reconciler) covers(have, wanted []booking) bool {
	used, missing := 0.0, 0.0 // quantity consumed from have[0]; unmatched quantity in wanted
	for _, b := range wanted {
		need := c.size(b)
		for need > 0 && len(have) > 0 && !(have[0].day > b.day+settlementDays) {
			left := c.size(have[0]) - used
			if have[0].day < b.day-settlementDays {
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
