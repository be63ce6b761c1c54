package learn

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// MinReported is the least number of reported accounts, and of other accounts, to train on.
const MinReported = 5

// ErrTooFew is wrapped by the error of training if there is too little to learn from.
var ErrTooFew = errors.New("too few labels to learn from")

// Month is one export of a bank, with the labels that lie beside it. It may have any length.
type Month struct {
	*Features
	Labels ledger.Labels
	Dates  map[string]ledger.Date // as from [ledger.Ledger.ReadLabelDates]
}

// History is a bank's months, with each report in the month that it concerns. It never changes.
type History struct {
	ByMonth  []int // the numbers of reports that train
	Unplaced int   // reports whose date or account is not in the data

	months   []Month
	reported []string       // sorted ids, also of those that are unplaced
	current  []string       // the ids of the reports about the last month
	undated  bool           // one of those has no date
	more     []string       // further labels that train
	trained  map[string]int // by label
	starts   []position     // by month, and one more

	// The other accounts, and the reported ones. A month without a report is in neither class, and a
	// reported account is left out of the months that its report does not concern.
	// The others are in the order of their positions, and the reported ones in that of their ids.
	classes [2]class
	once    []position // one example of each reported account
}

// report is a label that trains.
type report struct {
	label string
	month int // the first that lists it
	date  ledger.Date
}

// reports returns the reports that the k-th month lists. Without Dates, an account has at most one.
func (m Month) reports(k int, more []string) map[string][]report {
	reports := make(map[string][]report)
	for id, label := range m.Labels.ByID {
		if trains(label, more) {
			reports[id] = []report{{label, k, m.Dates[id]}}
		}
	}
	if m.Dates == nil {
		return reports
	}
	for id, dates := range m.Labels.Reports {
		label := cmp.Or(m.Labels.ByID[id], ledger.Reported)
		for _, date := range dates {
			if date != m.Labels.Dates[id] { // which stands for the report in ByID
				reports[id] = append(reports[id], report{label, k, date})
			}
		}
		slices.SortFunc(reports[id], func(a, b report) int { return cmp.Compare(a.date, b.date) })
	}
	return reports
}

// NewHistory takes one or more months, the oldest first, and labels to train on as in
// [Features.Select]. A report concerns the month that its date names or, without a date,
// the first month that lists it. A later month can give it a date, or clear the account.
// All months but the last may be [Features.Unloaded].
func NewHistory(months []Month, more ...string) (*History, error) {
	reports := make(map[string][]report)
	for k, m := range months {
		if err := months[0].header("", "").fits(m.Features); err != nil {
			return nil, err
		}
		if k > 0 && m.dates.last != 0 && m.dates.last < months[k-1].dates.last {
			return nil, fmt.Errorf("%s is older than %s: list the oldest month first", m.source, months[k-1].source)
		}
		lists := m.reports(k, more)
		for id, listed := range lists {
			if old := reports[id]; old != nil && old[0].date == 0 && listed[0].date == 0 {
				listed[0].month = old[0].month // it is carried forward
			}
		}
		maps.DeleteFunc(reports, func(id string, _ []report) bool { return m.Labels.Outcomes[id] == ledger.Cleared })
		for id, listed := range lists {
			if reports[id] == nil || slices.ContainsFunc(listed, func(r report) bool { return r.date != 0 }) {
				reports[id] = listed
			}
		}
	}
	h := &History{trained: make(map[string]int), ByMonth: make([]int, len(months)), months: months, more: more}
	h.reported = slices.Sorted(maps.Keys(reports))
	h.starts = make([]position, len(months)+1)
	for k, m := range months {
		h.starts[k+1] = h.starts[k] + position(m.accounts)
	}
	var placed []placement
	for _, id := range h.reported {
		for _, r := range reports[id] {
			if err := h.assignMonth(id, &r); err != nil {
				return nil, err
			}
			placed = append(placed, placement{report: r, id: id})
		}
	}
	for k := range months {
		if err := h.addMonth(k, placed); err != nil {
			return nil, err
		}
	}
	h.addReports(placed)
	return h, nil
}

// placement is a report with its example, if the month that it concerns has the account.
type placement struct {
	report
	id       string
	found    bool
	position position
	hash     idHash
}

// assignMonth gives a dated report its month, or -1. Of two months that cover its date, the one in
// which it lies deeper gets it.
func (h *History) assignMonth(id string, r *report) error {
	if r.date != 0 {
		r.month = -1
		nearest := math.Inf(1)
		for k, m := range h.months {
			if m.dates.last == 0 {
				return fmt.Errorf("the report of %s has a date, but %s has no date column in YYYY-MM-DD format: "+
					"add one with riskprop prepare --days", ledger.Quote(id), m.source)
			}
			distance := math.Abs(ordinal(r.date)-m.dates.middle()) - m.dates.span()/2 // negative inside
			if m.dates.covers(r.date) && distance < nearest {
				r.month, nearest = k, distance
			}
		}
	}
	if h.isCurrent(id, *r) {
		h.current = append(h.current, id)
		h.undated = h.undated || r.date == 0
	}
	return nil
}

// addMonth finds the accounts of the reports about the k-th month. If there is one, the accounts
// without any report join their class.
func (h *History) addMonth(k int, reports []placement) error {
	if !slices.ContainsFunc(reports, func(r placement) bool { return r.month == k }) {
		return nil
	}
	f, err := h.months[k].Loaded(false)
	if err != nil {
		return err
	}
	reported, concerned := make([]bool, f.accounts), false
	for i := range reports {
		r := &reports[i]
		account, found := f.Ledger.Index(r.id)
		if !found {
			continue
		}
		reported[account] = true
		if r.month == k {
			concerned = true
			r.found = true
			r.position = h.starts[k] + position(account)
			r.hash = f.hash(account)
		}
	}
	if !concerned {
		return nil
	}
	others := &h.classes[0]
	first, rest := others.size(), int(h.starts[len(h.months)]-h.starts[k])
	others.positions = slices.Grow(others.positions, rest)
	for account := range f.accounts {
		if !reported[account] {
			others.positions = append(others.positions, h.starts[k]+position(account))
		}
	}
	others.hashes = slices.Grow(others.hashes, rest)[:others.size()]
	parallel.Each(others.size()-first, batch, func(i int) {
		others.hashes[first+i] = f.hash(int(others.positions[first+i] - h.starts[k]))
	})
	return nil
}

// addReports makes the class of the reported accounts, from reports that are sorted by id.
func (h *History) addReports(reports []placement) {
	class, seen := &h.classes[1], make(map[position]bool)
	var lastID string
	for _, r := range reports {
		if !r.found {
			h.Unplaced++
		}
		if !r.found || seen[r.position] {
			continue
		}
		seen[r.position] = true
		class.positions = append(class.positions, r.position)
		class.hashes = append(class.hashes, r.hash)
		h.trained[r.label]++
		h.ByMonth[r.month]++
		if r.id != lastID {
			h.once = append(h.once, r.position)
		}
		lastID = r.id
	}
}

// isCurrent reports whether a placed report is about the last month.
func (h *History) isCurrent(id string, r report) bool {
	last := len(h.months) - 1
	m := h.months[last]
	if _, found := m.Ledger.Index(id); !found {
		return false
	}
	return r.month == last && (r.date != 0 || m.Labels.Outcomes[id] != ledger.Cleared)
}

// enough returns an error that wraps ErrTooFew if a class is too small.
func (h *History) enough() error {
	reported := len(h.once)
	if min(h.classes[0].size(), reported) >= MinReported {
		return nil
	}
	l := h.months[len(h.months)-1].Ledger
	return fmt.Errorf("%w: %d of the %d accounts at %s reported, but training needs %d reported and %[5]d unreported",
		ErrTooFew, reported, len(l.Accounts), l.Bank, MinReported)
}
