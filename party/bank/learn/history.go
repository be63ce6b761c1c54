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

// MinReported is the minimum number of reported accounts, and of unreported ones, required for
// training.
const MinReported = 5

// ErrTooFew indicates that there are too few reported or unreported accounts to train on. It is
// returned wrapped.
var ErrTooFew = errors.New("too few labels to learn from")

// Month holds the features and labels from one export of a bank's data. Despite the name, it may
// cover a period of any length.
type Month struct {
	*Features
	Labels ledger.Labels
	Dates  map[string]ledger.Date // label dates by account id; see [ledger.Labels]
}

// History holds a bank's training data for a sequence of months. Each report of a suspicious
// account is assigned to the month it concerns. A History is immutable.
type History struct {
	ByMonth  []int // number of reports used for training in each month
	Unplaced int   // number of reports whose date or account is not in the data

	months      []Month
	reported    []string       // sorted ids of reported accounts, even if missing from the data
	current     []string       // ids of accounts reported for the last month
	undated     bool           // whether any report for the last month has no date
	extraLabels []string       // labels to train on besides ledger.Reported
	trained     map[string]int // number of reported examples per label
	starts      []position     // position of each month's first example, then the total number of examples

	// classes[0] holds the unreported examples, sorted by position, and classes[1] the reported
	// ones, sorted by id. Months without reports contribute to neither class. A reported account
	// appears only in the months for which it was reported.
	classes      [2]class
	firstReports []position // one example of each reported account
}

// report is a label that marks an account as a positive training example.
type report struct {
	label string
	month int // index of the report's month in History.months, or -1; see NewHistory
	date  ledger.Date
}

// reports returns the reports in m by account id; k is m's index in the history. If m.Dates is nil,
// each account has at most one report. The argument more lists additional labels that count as
// reports.
func (m Month) reports(k int, more []string) map[string][]report {
	reports := make(map[string][]report)
	for id, label := range m.Labels.ByID {
		if isTrainingLabel(label, more) {
			reports[id] = []report{{label, k, m.Dates[id]}}
		}
	}
	if m.Dates == nil {
		return reports
	}
	for id, dates := range m.Labels.Reports {
		label := cmp.Or(m.Labels.ByID[id], ledger.Reported)
		for _, date := range dates {
			if date != m.Labels.Dates[id] { // skip the report that the first loop already handled
				reports[id] = append(reports[id], report{label, k, date})
			}
		}
		slices.SortFunc(reports[id], func(a, b report) int { return cmp.Compare(a.date, b.date) })
	}
	return reports
}

// NewHistory builds a history from one or more months, oldest first. The more argument lists
// additional labels to train on, as in [Features.Select]. All months but the last may come from
// [Features.Unloaded].
//
// A report is assigned to the month of its date or, if undated, to the first month that lists it. A
// later month's labels can add a date to the report, or withdraw it by clearing the account.
func NewHistory(months []Month, more ...string) (*History, error) {
	reports := make(map[string][]report)
	for k, m := range months {
		if err := months[0].header("", "").checkFeatures(m.Features); err != nil {
			return nil, err
		}
		if k > 0 && m.dates.last != 0 && m.dates.last < months[k-1].dates.last {
			return nil, fmt.Errorf("%s is older than %s: list the oldest month first", m.source, months[k-1].source)
		}
		lists := m.reports(k, more)
		for id, listed := range lists {
			if old := reports[id]; old != nil && old[0].date == 0 && listed[0].date == 0 {
				listed[0].month = old[0].month // a repeated undated report keeps its original month
			}
		}
		maps.DeleteFunc(reports, func(id string, _ []report) bool { return m.Labels.Outcomes[id] == ledger.Cleared })
		for id, listed := range lists {
			if reports[id] == nil || slices.ContainsFunc(listed, func(r report) bool { return r.date != 0 }) {
				reports[id] = listed
			}
		}
	}
	h := &History{trained: make(map[string]int), ByMonth: make([]int, len(months)), months: months, extraLabels: more}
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

// placement links a report to its training example. The position and hash fields are valid only if
// the account was found in the report's month.
type placement struct {
	report
	id       string
	found    bool
	position position
	hash     idHash
}

// assignMonth sets r.month to the month that covers r.date, or to -1 if none does. If months
// overlap, it picks the one in which the date is furthest from either end. An undated report keeps
// its month. If r applies to the last month, assignMonth also adds id to h.current.
func (h *History) assignMonth(id string, r *report) error {
	if r.date != 0 {
		r.month = -1
		nearest := math.Inf(1)
		for k, m := range h.months {
			if m.dates.last == 0 {
				return fmt.Errorf("the report of %s has a date, but %s has no date column in YYYY-MM-DD format: "+
					"add one with riskprop prepare --days", ledger.Quote(id), m.source)
			}
			// The distance is negative if the date is inside the month's range.
			distance := math.Abs(ordinal(r.date)-m.dates.middle()) - m.dates.span()/2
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

// addMonth looks up the accounts reported for month k and records their positions in reports. If it
// finds any, it adds that month's unreported accounts to h.classes[0].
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
		account, found := f.Ledger.Find(r.id) // an earlier month may spell the id differently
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

// addReports fills h.classes[1] and the report counts. reports must be sorted by id.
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
			h.firstReports = append(h.firstReports, r.position)
		}
		lastID = r.id
	}
}

// isCurrent reports whether r applies to account id in the last month. r.month must already be
// assigned.
func (h *History) isCurrent(id string, r report) bool {
	last := len(h.months) - 1
	m := h.months[last]
	if _, found := m.Ledger.Index(id); !found {
		return false
	}
	return r.month == last && (r.date != 0 || m.Labels.Outcomes[id] != ledger.Cleared)
}

// checkClassSizes returns an error wrapping ErrTooFew if there are too few reported or unreported
// accounts.
func (h *History) checkClassSizes() error {
	reported := len(h.firstReports)
	if min(h.classes[0].size(), reported) >= MinReported {
		return nil
	}
	l := h.months[len(h.months)-1].Ledger
	return fmt.Errorf("%w: %d of the %d accounts at %s reported, but training needs %d reported and %[5]d unreported",
		ErrTooFew, reported, len(l.Accounts), l.Bank, MinReported)
}
