package analysis

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"sort"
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

func (b *booking) undated() bool { return math.IsNaN(b.day) }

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

func (c reconciler) size(b *booking) float64 {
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
	// The second term allows for floating-point error, since the sums are added in different orders.
	c.rounding = min(0.5, halfCent*float64(len(listed))) + 1e-14*c.size(&wanted)
	result, closest := finding{differs: c.aspect}, math.Inf(1)
	p := c.newPlacement(own)
	for sum := range p.moves(doubtful) {
		f := finding{inMargin: sum.inMargin, nearEdge: sum.nearEdge}
		size := c.size(&booking{amount: sum.amount, count: sum.count})
		equal := math.Abs(size-c.size(&wanted)) <= c.rounding && (listed == nil || sum.rows > 0)
		undated := (listed != nil && listed[0].undated()) || sum.undated
		switch excess := sum.count - wanted.count; {
		case equal && undated:
			f.unchecked = aspectDate
			return f
		case equal && c.covers(p.booked, listed):
			return f
		case result.unchecked != "": // keep an inconclusive result unless an exact match is found
		case equal:
			result = finding{differs: aspectDate}
		// A row near a month boundary may sum several payments, some of which the other bank
		// assigned to a different month.
		case 0 < excess && excess <= sum.spare && c.covers(p.booked, listed) && c.covers(listed, p.whole),
			c.aspect == aspectCount && undated && listed != nil && sum.rows > 0: // undated rows may be totals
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
// Each listed row matches the first remaining booking whose size and date are about the same. Both
// lists must be sorted as for compare.
func (c reconciler) unmatched(listed, own []booking) (rows []string) {
	bySize := make(map[float64][]int) // indices in own of the bookings that may still match
	for i, b := range own {
		bySize[c.size(&b)] = append(bySize[c.size(&b)], i)
	}
	sizes, matched := slices.Sorted(maps.Keys(bySize)), make([]bool, len(own))
	for _, l := range listed {
		from := sort.Search(len(sizes), func(i int) bool { return c.size(&l)-sizes[i] <= halfCent })
		to := sort.Search(len(sizes), func(i int) bool { return sizes[i]-c.size(&l) > halfCent })
		at := len(own)
		for _, size := range sizes[from:to] {
			// Comparisons with an unknown day (NaN) are false, so it matches any day.
			queue := bySize[size]
			for len(queue) > 0 && (matched[queue[0]] || own[queue[0]].day < l.day-settlementDays) {
				queue = queue[1:]
			}
			bySize[size] = queue
			if len(queue) > 0 && !(own[queue[0]].day > l.day+settlementDays) {
				at = min(at, queue[0])
			}
		}
		if at < len(own) {
			matched[at] = true
		} else {
			rows = append(rows, l.describe()+" is only in the request")
		}
	}
	for i, b := range own {
		if !b.margin && !matched[i] {
			rows = append(rows, b.describe()+" is only in our books")
		}
	}
	return rows
}

func (b booking) describe() string {
	return fmt.Sprintf("%s, %s to %s: %.2f", human.Printable(cmp.Or(b.when, "undated")),
		human.Printable(b.from.ID), human.Printable(b.to.ID), b.amount)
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

// covers reports whether the first list accounts for the amount or count of every booking in the
// second. Matching rows must be at most settlementDays apart; an undated row matches any day. The
// two lists may group payments into rows differently.
func (c reconciler) covers(have, wanted []booking) bool {
	used, missing := 0.0, 0.0 // quantity consumed from have[0]; unmatched quantity in wanted
	for i := range wanted {
		b := &wanted[i]
		need := c.size(b)
		for need > 0 && len(have) > 0 && !(have[0].day > b.day+settlementDays) {
			left := c.size(&have[0]) - used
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
		if missing > c.rounding {
			return false
		}
	}
	return true
}
