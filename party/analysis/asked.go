package analysis

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"riskprop/party/cases"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// Asked is an account of the bank that another bank's request names.
type Asked struct {
	ID      string   `json:"id"`
	Known   bool     `json:"known"` // the run has it; otherwise nothing is booked
	Status  Status   `json:"status,omitempty"`
	Rank    int      `json:"rank,omitempty"`
	Cases   []int    `json:"cases,omitempty"` // the one of which it is an alert, or those that name it
	Reasons []string `json:"reasons,omitempty"`
	Listed  float64  `json:"listed"` // the sum of its payments in the request
	Booked  float64  `json:"booked"` // of those with the same accounts in the data of the run

	// The time of the first of those payments, or empty; see [Transfer].
	ListedFrom string `json:"listed_from,omitempty"`
	BookedFrom string `json:"booked_from,omitempty"`

	ListedCurrency string `json:"listed_currency,omitempty"`
	BookedCurrency string `json:"booked_currency,omitempty"`

	InMargin float64 `json:"in_margin,omitempty"` // beyond Booked: booked just outside the month
	NearEdge float64 `json:"near_edge,omitempty"` // of Booked: not listed, and at an end of the month

	// What differs, and what could not be compared: "amount", "count" or "date".
	Differs   []string `json:"differs,omitempty"`
	Unchecked []string `json:"unchecked,omitempty"`

	Unmatched []string `json:"-"` // for people: the rows that only one side has, where something differs
}

// ReadRequest reads the CSV file of another bank's request, and returns the accounts that it names,
// by id. The result is for a person in the bank, and is no answer: it has ranks and outcomes.
func (r *Result) ReadRequest(path string) ([]*Asked, error) {
	rows, asked, err := r.readRequest(path)
	if err != nil {
		return nil, err
	}
	list := slices.SortedFunc(maps.Values(asked), func(a, b *Asked) int { return cmp.Compare(a.ID, b.ID) })
	list = slices.Compact(list)
	var own []booking
	currency := r.Currency()
	for _, a := range list {
		a.BookedCurrency = currency
		own = append(own, r.lookUp(a, asked)...)
	}
	margin, err := r.readMargin(asked, byPair(own))
	if err != nil {
		return nil, err
	}
	r.reconcile(asked, rows, byPair(append(own, margin...)))
	for _, a := range list {
		slices.Sort(a.Unmatched)
	}
	return list, nil
}

// byPair groups bookings, in the order of time.
func byPair(rows []booking) map[pair][]booking {
	groups := make(map[pair][]booking)
	for _, b := range slices.SortedStableFunc(slices.Values(rows), byDay) {
		groups[b.pair] = append(groups[b.pair], b)
	}
	return groups
}

// reconcile compares the rows of a request with the books. With ambiguous dates, it reports only a
// difference that every reading has.
func (r *Result) reconcile(asked map[pair]*Asked, rows []booking, own map[pair][]booking) {
	var listed []map[pair][]booking
	all := readings(rows)
	for _, read := range all {
		listed = append(listed, byPair(read))
	}
	for i, b := range all[0] {
		if a := asked[b.pair]; len(all) > 1 {
			a.ListedFrom = cmp.Or(a.ListedFrom, rows[i].when)
			a.Unchecked = []string{aspectDate}
		} else if a.ListedFrom == "" || (!b.undated() && b.when < a.ListedFrom) {
			a.ListedFrom = b.when
		}
	}
	before, after := r.edges()
	coarse := r.hasCoarseMargin()
	for p, a := range asked {
		c := reconciler{before: before, after: after, aspect: aspectAmount, coarse: coarse}
		if !tabular.SameCurrency(a.ListedCurrency, a.BookedCurrency) {
			c.aspect = aspectCount
			a.Unchecked = withAspect(a.Unchecked, aspectAmount)
		}
		var f finding
		for _, read := range listed {
			f = c.compare(read[p], own[p])
			if f.differs == "" {
				break
			}
		}
		if f.differs != "" {
			a.Unmatched = append(a.Unmatched, c.unmatched(listed[0][p], own[p])...)
		}
		a.InMargin = math.Round((a.InMargin+f.inMargin)*1e4) / 1e4
		a.NearEdge = math.Round((a.NearEdge+f.nearEdge)*1e4) / 1e4
		a.Differs = withAspect(a.Differs, f.differs)
		a.Unchecked = withAspect(a.Unchecked, f.unchecked)
		a.Unchecked = slices.DeleteFunc(a.Unchecked, func(s string) bool { return slices.Contains(a.Differs, s) })
	}
}

// withAspect adds an aspect to a sorted set, unless it is empty.
func withAspect(set []string, aspect string) []string {
	if at, found := slices.BinarySearch(set, aspect); aspect != "" && !found {
		return slices.Insert(set, at, aspect)
	}
	return set
}

// edges returns the days before and after the months of the books, or NaN.
func (r *Result) edges() (before, after float64) {
	var first, last ledger.Date
	for _, row := range r.book().List {
		if row.Date != 0 {
			first, last = min(cmp.Or(first, row.Date), row.Date), max(last, row.Date)
		}
	}
	month := r.Run.month()
	start, err := time.Parse("2006-01", cmp.Or(month, first.String()[:7]))
	if err != nil {
		return math.NaN(), math.NaN()
	}
	end, _ := time.Parse("2006-01", cmp.Or(month, last.String()[:7])) // valid if start is
	return weekdayOf(start.AddDate(0, 0, -1)), weekdayOf(end.AddDate(0, 1, 0))
}

// lookUp fills in what the bank knows of an asked account, and returns its rows in the asked pairs.
func (r *Result) lookUp(a *Asked, asked map[pair]*Asked) (rows []booking) {
	var e *Entry
	named := r.endpoint(a.ID)
	for _, id := range []string{a.ID, ledger.NormalizeID(a.ID), strings.ToUpper(a.ID), strings.ToLower(a.ID)} {
		if p := pairOf(named, r.endpoint(id)); e == nil && p.from == p.to {
			e = r.work().own(r, r.endpoint(id))
		}
	}
	if e == nil {
		return nil
	}
	a.Known = true
	a.Status, a.Rank = e.Status, e.Rank
	a.Reasons = r.Reasons(e.Account)
	for _, c := range r.Cases() {
		named := slices.ContainsFunc(c.Counterparties, func(p Contact) bool { return p.Own != nil && p.ID == e.ID })
		if c.Number == e.Case || (e.Case == 0 && named) {
			a.Cases = append(a.Cases, c.Number)
		}
	}
	var sum cases.Flow
	for _, row := range r.book().of(r.book().number(e.ID)) {
		f := r.book().flow(row)
		b := booking{pair: pairOf(f.From, f.To), amount: f.Amount, count: float64(f.Count), when: f.When.First()}
		if asked[b.pair] != nil {
			sum.Add(f)
			rows = append(rows, b.dated())
		}
	}
	a.Booked, a.BookedFrom = sum.Amount, sum.When.First()
	return rows
}
