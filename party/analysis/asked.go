package analysis

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"riskprop/party/analysis/internal/cases"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// Asked describes one of this bank's accounts that is named in another bank's request.
type Asked struct {
	ID     string `json:"id"`
	Known  bool   `json:"known"` // whether the account is in the run; if not, Booked is 0
	Status Status `json:"status,omitempty"`
	Rank   int    `json:"rank,omitempty"`
	// Cases holds the account's case number if the account is an alert. Otherwise it lists the
	// cases in which the account is a counterparty.
	Cases   []int    `json:"cases,omitempty"`
	Reasons []string `json:"reasons,omitempty"`
	Listed  float64  `json:"listed"` // total of the account's payments in the request
	Booked  float64  `json:"booked"` // total in our data for the payer and payee pairs in the request

	// ListedFrom and BookedFrom give the time of the earliest payment in the request and in our
	// data, respectively, or "" if unknown; see [Transfer]. If the request's dates are ambiguous,
	// ListedFrom is the first date listed, as written.
	ListedFrom string `json:"listed_from,omitempty"`
	BookedFrom string `json:"booked_from,omitempty"`

	ListedCurrency string `json:"listed_currency,omitempty"`
	BookedCurrency string `json:"booked_currency,omitempty"`

	// InMargin is the amount that we booked just outside the month and that the request appears to
	// include. It is not part of Booked.
	InMargin float64 `json:"in_margin,omitempty"`
	// NearEdge is the part of Booked that is missing from the request but dated near the start or
	// end of the month, so the other bank may have booked it in an adjacent month.
	NearEdge float64 `json:"near_edge,omitempty"`

	// Differs lists the aspects ("amount", "count" or "date") in which the request differs from our
	// data. Unchecked lists the aspects that could not be compared.
	Differs   []string `json:"differs,omitempty"`
	Unchecked []string `json:"unchecked,omitempty"`

	Unmatched []string `json:"-"` // on a mismatch, describes the rows found only in the request or only in our data
}

// ReadRequest reads another bank's request from a CSV file and returns our accounts that it names,
// sorted by ID. The result contains ranks and outcomes, so it is for internal use and must not be
// sent as the reply.
func (r Requests) ReadRequest(path string) ([]*Asked, error) {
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

// byPair groups rows by payer and payee, sorting each group by day.
func byPair(rows []booking) map[pair][]booking {
	groups := make(map[pair][]booking)
	for _, b := range slices.SortedStableFunc(slices.Values(rows), byDay) {
		groups[b.pair] = append(groups[b.pair], b)
	}
	return groups
}

// reconcile compares a request's rows with our own bookings and records the findings in each Asked
// value. If the date format is ambiguous, it reports a difference only if no interpretation
// matches.
func (r Requests) reconcile(asked map[pair]*Asked, rows []booking, own map[pair][]booking) {
	var listed []map[pair][]booking
	all := dateInterpretations(rows)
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
	before, after := r.monthBounds()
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

// withAspect inserts aspect into the sorted set. An empty aspect is ignored.
func withAspect(set []string, aspect string) []string {
	if at, found := slices.BinarySearch(set, aspect); aspect != "" && !found {
		return slices.Insert(set, at, aspect)
	}
	return set
}

// monthBounds returns the day before the first month of our data and the day after the last month,
// as numbered by businessDay. Both are NaN if the months are unknown.
func (r Requests) monthBounds() (before, after float64) {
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
	end, _ := time.Parse("2006-01", cmp.Or(month, last.String()[:7])) // cannot fail if start was parsed
	return businessDay(start.AddDate(0, 0, -1)), businessDay(end.AddDate(0, 1, 0))
}

// lookUp finds the account a.ID in the bank's data and fills in its status, rank, reasons, cases
// and booked total. It returns the account's payments for the requested payer and payee pairs.
func (r Requests) lookUp(a *Asked, asked map[pair]*Asked) (rows []booking) {
	var e *Entry
	named := r.endpoint(a.ID)
	for _, id := range append(ledger.Spellings(a.ID), strings.ToUpper(a.ID), strings.ToLower(a.ID)) {
		if p := pairOf(named, r.endpoint(id)); e == nil && p.from == p.to {
			e = r.work().own(r.Report, r.endpoint(id))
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
	for _, row := range r.book().rowsOf(r.book().number(e.ID)) {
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
