package ledger

import (
	"cmp"

	"riskprop/party/parallel"
)

// This file converts a reader's rows to ledger entries. A reader numbers endpoints in order of
// appearance: 0 is the zero Endpoint, followed by the bank's accounts.

// compare orders links by period, destination and source. This matches the order of Ledger.Edges if
// accounts are numbered in order of bank and id.
func (k link) compare(o link) int {
	if k.period != o.period {
		return cmp.Compare(k.period, o.period)
	}
	return cmp.Compare(uint64(k.destination)<<32|uint64(k.source), uint64(o.destination)<<32|uint64(o.source))
}

// addUp sorts rows and merges them in place into one sum per account pair and period. It also
// counts duplicate rows. Accounts must be numbered in order of bank and id.
func (r Rules) addUp(rows []link) (sums []link, repeated int) {
	parallel.Sort(rows, func(a, b link) int {
		if c := a.compare(b); c != 0 || a.leftOut == b.leftOut {
			return cmp.Or(c, a.amount.Compare(b.amount))
		} else if a.leftOut {
			return 1
		}
		return -1
	})
	var previous link
	sums = rows[:0]
	for _, row := range rows {
		if len(sums) == 0 || previous.compare(row) != 0 {
			sums = append(sums, row)
			previous = row
			continue
		}
		if row == previous && row.source != 0 { // source 0 is any non-member payer, so equal rows may not be duplicates
			repeated++
		}
		// Within an edge, included rows sort first. With Reconcile, an excluded row is dropped if
		// the edge has an included row.
		if sum := &sums[len(sums)-1]; !r.Reconcile || sum.leftOut == row.leftOut {
			sum.amount, sum.leftOut = sum.amount.Add(row.amount), row.leftOut
		}
		previous = row
	}
	return sums, repeated
}

// finish builds the compact ledger from the collected rows.
func (r *reader) finish() *Ledger {
	l := r.ledger
	rows, margin := r.rows, r.marginRows
	sorted, final := r.sortEndpoints()
	ranks := inverse(sorted)
	relabel(rows, ranks)
	relabel(margin, ranks)
	rows, l.Counts.Repeated = l.Rules.addUp(rows)
	l.Counts.Small = l.Rules.leaveOutSmall(rows, 0)
	rows, margin = l.Rules.addMargin(rows, margin)
	numbers := pick(inverse(final), sorted)
	relabel(rows, numbers)
	relabel(margin, numbers)
	l = l.withGraph(newGraph(rows, margin, newDirectory(r.endpoints[len(l.Accounts):])))
	if r.list != nil {
		l.Payments = r.list.finish(final)
		l.learnable = l.Rules.Reconcile && !r.list.needsReread && l.Payments.Warnings == nil &&
			len(l.Payments.Kinds) < maxKinds
		l.warn(l.Payments.Warnings...)
	}
	return l
}

// sortEndpoints returns two orderings of the reader's account numbers. sorted is ordered by bank
// and id, and final follows [Ledger.Numbers]. r.endpoints is rearranged to match final, so no more
// rows can be read afterwards.
func (r *reader) sortEndpoints() (sorted, final []uint32) {
	r.banks, r.others = nil, nil // free the per-bank id tables
	sorted = identity(len(r.endpoints))
	parallel.Sort(sorted, byEndpoint(r.endpoints))
	var others []uint32
	for _, number := range sorted {
		if r.isScored(number) {
			final = append(final, number)
		} else {
			others = append(others, number)
		}
	}
	final = append(final, others...)
	r.endpoints = pick(r.endpoints, final)
	return sorted, final
}

func byEndpoint(endpoints []Endpoint) func(a, b uint32) int {
	return func(a, b uint32) int { return endpoints[a].Compare(endpoints[b]) }
}

// relabel replaces each account number n in links with numbers[n].
func relabel(links []link, numbers []uint32) {
	parallel.Ranges(len(links), stride, func(from, to int) {
		for i := from; i < to; i++ {
			links[i].source, links[i].destination = numbers[links[i].source], numbers[links[i].destination]
		}
	})
}

// identity returns the identity permutation of length n.
func identity(n int) []uint32 {
	numbers := make([]uint32, n)
	for i := range numbers {
		numbers[i] = uint32(i)
	}
	return numbers
}

// inverse returns the inverse of the permutation order.
func inverse(order []uint32) []uint32 {
	places := make([]uint32, len(order))
	for i, number := range order {
		places[number] = uint32(i)
	}
	return places
}

// pick returns the elements of list at the given indices.
func pick[T any](list []T, indices []uint32) []T {
	picked := make([]T, len(indices))
	for i, at := range indices {
		picked[i] = list[at]
	}
	return picked
}
