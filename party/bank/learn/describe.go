package learn

import (
	"cmp"
	"math"
	"slices"

	"riskprop/party/internal/behaviour"
)

// describer computes features one account at a time, and emits them in a fixed order.
// docs/model.md lists the features.
type describer struct {
	*book
	emit func(side, name string, value float64)

	// rows holds the current account's payments by direction, and edges holds their sums per
	// counterparty. Both exclude unnamed and widely used counterparties.
	rows, edges [2][]flow
	times       []float64 // scratch buffer, reused across accounts
	matcher
}

// summary accumulates the moments, minimum and maximum of a sample. The zero value is an empty
// sample.
type summary struct{ n, mean, squares, min, max float64 }

func (s *summary) add(x float64) {
	if s.n == 0 {
		s.min, s.max = x, x
	}
	s.n++
	step := x - s.mean
	s.mean += step / s.n
	s.squares += step * (x - s.mean)
	s.min, s.max = min(s.min, x), max(s.max, x)
}

func (s summary) deviation() float64 { return math.Sqrt(s.squares / max(1, s.n)) }

// ln returns log(1+x), the scale used for counts and amounts.
func ln(x float64) float64 { return math.Log1p(x) }

func (d *describer) describe(a account) {
	var sums [2]float64
	var times [2]summary
	for direction, side := range [2]string{in: behaviour.In, out: behaviour.Out} {
		d.splitFlows(side, direction, a)
		sums[direction], times[direction] = d.describeEdges(side, d.edges[direction])
	}
	funds := 0.0
	for _, f := range a.flows[in] {
		if f.other != a.number {
			continue
		}
		funds += f.amount
		if !math.IsNaN(f.time) {
			d.rows[in] = append(d.rows[in], f) // cash deposits can also be passed on; see describePassThrough
		}
	}
	d.emit("", behaviour.OwnFunds, d.rate(funds))
	d.emit("", "imbalance", (sums[in]-sums[out])/(sums[in]+sums[out]+1))
	d.emit("", behaviour.Mutual, d.rate(float64(mutual(d.edges))))
	if d.column != "" {
		d.emit("", "lag", min(1, times[in].n*times[out].n)*(times[out].mean-times[in].mean))
	}
	d.describePassThrough(sums[out])
}

// splitFlows fills d.rows and d.edges with a's payments in one direction. It skips own funds. It
// also skips payments with unnamed or widely used counterparties, but emits their totals as
// features.
func (d *describer) splitFlows(side string, direction int, a account) {
	var mass, massCount float64
	// Preallocate, since repeated growth would leave several copies of a busy account's rows in
	// memory.
	size := len(a.flows[direction])
	rows, edges := slices.Grow(d.rows[direction][:0], size), d.edges[direction][:0]
	for _, f := range a.flows[direction] {
		switch last := len(edges) - 1; {
		case f.other == a.number:
		case d.isMass(f.other):
			mass += f.amount
			massCount += float64(f.count)
		case last >= 0 && edges[last].other == f.other:
			e := &edges[last]
			e.amount += f.amount
			e.count += f.count
			e.time += (f.time - e.time) * float64(f.count/e.count)
			rows = append(rows, f)
		default:
			rows, edges = append(rows, f), append(edges, f)
		}
	}
	d.rows[direction], d.edges[direction] = rows, edges
	d.emit(side, "mass_sum", d.rate(mass))
	d.emit(side, "mass_payments", d.rate(massCount))
}

// describeEdges emits the features for one direction's edges. It returns their total amount and a
// summary of their times, as fractions of d.span.
func (d *describer) describeEdges(side string, edges []flow) (sum float64, times summary) {
	var amounts, reach summary
	var payments, oneOff, repeats, weightedReach float64
	d.times = d.times[:0]
	for _, e := range edges {
		count := float64(e.count)
		sum += e.amount
		payments += count
		repeats = max(repeats, count)
		if count == 1 {
			oneOff++
		}
		amounts.add(ln(e.meanAmount()))
		logReach := ln(float64(d.reach[e.other]))
		reach.add(logReach)
		weightedReach += e.amount * logReach
		times.add(e.time / d.span)
		d.times = append(d.times, e.time)
	}
	d.emit(side, behaviour.Counterparties, d.rate(amounts.n))
	d.emit(side, behaviour.Sum, d.rate(sum))
	d.emit(side, behaviour.Payments, d.rate(payments))
	d.emit(side, behaviour.OneOff, d.rate(oneOff))
	d.emit(side, behaviour.MostRepeats, d.rate(repeats))
	d.emit(side, "amount_mean", amounts.mean)
	d.emit(side, "amount_deviation", amounts.deviation())
	d.emit(side, "amount_min", amounts.min)
	d.emit(side, behaviour.AmountMax, amounts.max)
	d.emit(side, "reach_mean", reach.mean)
	d.emit(side, "reach_min", reach.min)
	d.emit(side, "reach_weighted", weightedReach/(sum+1))
	if d.column != "" {
		d.emit(side, "time_mean", times.mean)
		d.emit(side, "time_deviation", times.deviation())
		d.emit(side, "burst", ln(float64(densest(d.times, d.quick))))
	}
	return sum, times
}

// describePassThrough emits the features that measure money arriving and soon leaving in a similar
// amount. It sorts d.rows and d.edges by time.
func (d *describer) describePassThrough(paid float64) {
	for _, flows := range [][]flow{d.edges[in], d.edges[out], d.rows[in], d.rows[out]} {
		slices.SortFunc(flows, func(a, b flow) int { return cmp.Compare(a.time, b.time) })
	}
	edges, _ := d.passed(d.edges, d.soon)
	d.emit("", "passed_edges", d.rate(edges))
	if d.column != "" {
		rows, sum := d.passed(d.rows, d.quick)
		d.emit("", "quick_rows", d.rate(rows))
		d.emit("", "quick_share", sum/(paid+1))
		d.emit("", "quick_sum", d.rate(sum))
		rows, sum = d.passed(d.rows, d.soon)
		d.emit("", "passed_rows", d.rate(rows))
		d.emit("", "passed_share", sum/(paid+1))
	}
}

// densest returns the maximum number of timestamps that fit in one window of the given length. It
// sorts times in place.
func densest(times []float64, window float64) (most int) {
	slices.Sort(times)
	for last, time := range times {
		if time-times[last-most] <= window {
			most++
		}
	}
	return most
}

// mutual counts the counterparties that both pay and are paid by an account. The edges must be
// sorted by counterparty.
func mutual(edges [2][]flow) (n int) {
	for a, b := edges[in], edges[out]; len(a) > 0 && len(b) > 0; {
		switch cmp.Compare(a[0].other, b[0].other) {
		case -1:
			a = a[1:]
		case 1:
			b = b[1:]
		default:
			a, b = a[1:], b[1:]
			n++
		}
	}
	return n
}

// matcher finds outgoing flows that follow an incoming flow of a similar amount. It groups amounts
// into buckets 2 % wide and keeps only the latest time in each, so the cost per flow is constant
// even for busy accounts.
type matcher struct {
	// latest records the most recent incoming flow in each bucket, for amounts from e^-40 to e^62.
	latest [5120]struct {
		generation int
		time       float64
	}
	generation int // incremented to invalidate the entries in latest without clearing them
}

// passed returns the count and total amount of the outgoing flows that appear to pass on an
// incoming flow. Such a flow follows the incoming one within the given time window, and their mean
// amounts differ by at most five buckets (about 10 %). The flows must be sorted by time.
func (m *matcher) passed(flows [2][]flow, window float64) (n, sum float64) {
	const near = 5
	bucket := func(f flow) int { return max(near, min(len(m.latest)-near-1, int(50*(40+math.Log(f.meanAmount()))))) }
	m.generation++
	incoming := flows[in]
	for _, f := range flows[out] {
		for ; len(incoming) > 0 && incoming[0].time <= f.time; incoming = incoming[1:] {
			latest := &m.latest[bucket(incoming[0])]
			latest.generation, latest.time = m.generation, incoming[0].time
		}
		for _, latest := range m.latest[bucket(f)-near:][:2*near+1] {
			if latest.generation == m.generation && f.time-latest.time <= window {
				n++
				sum += f.amount
				break
			}
		}
	}
	return n, sum
}
