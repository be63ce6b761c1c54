package ledger

import (
	"cmp"
	"hash/fnv"
	"iter"
	"maps"
	"slices"

	"riskprop/party/ledger/tabular"
	"riskprop/party/ledger/warning"
)

// Reported is the label of an account that its bank has already reported as suspicious. The report
// may have raised the account's initial score, so ranking it highly does not count as detecting it.
const Reported = "reported"

// Cleared is the outcome of an investigation that found nothing.
const Cleared = "cleared"

// ClearedOnPage is a word for [Cleared] which also says that the investigator saw the alert in a
// report of the line's month. A report offers it if it could not record its alerts.
const ClearedOnPage = "cleared on own page"

// Open is the status of an investigation that has no outcome yet.
const Open = "open"

// ParseLabels parses a file with the columns id and label, such as a list of known launderers, and
// returns the labels by account id. It omits accounts with a negative or undecided label, such as
// 0, FALSCH, cleared or pending, and includes all others. Unlike [Journal.Labels], it does not
// replace synonyms such as SAR with [Reported].
func ParseLabels(f File) (map[string]string, error) {
	j := ReadJournal(f, JournalFormat{})
	return j.buildLabels(new(Ledger), func(id string) string { return id }, nil).asWritten().ByID, j.Err()
}

// Labels holds a bank's labelled accounts, and diagnostics from reading the labels file.
type Labels struct {
	ByID     map[string]string // label by account id; see ParseLabels
	Outcomes map[string]string // Reported or Cleared, for the accounts that have been investigated
	Summary  string            // tells the user how each label was interpreted
	Warnings warning.List      // user-facing warnings, such as unknown words and skipped lines
	Notices  []string          // warnings shown at the top of the results report
	Layout   JournalLayout     // how to format new lines for the labels file

	// Words and Dates hold the label text and date of the line that determines each account's
	// status.
	Words map[string]string
	Dates map[string]Date
	NoDay map[string]bool // whether the date gives only a month; see [Event.NoDay]

	// Reports holds the dates of each account's reports, at most one per month, regardless of the
	// account's current status. Withdrawn reports are omitted. An undated report has date 0.
	Reports map[string][]Date

	// History lists each account's clearances and reports, keyed by [NormalizeID]. It omits
	// withdrawn reports, and has one report for each date. Outcomes are in file order,
	// unless the file was exported from a case management system.
	History map[string][]Outcome

	// labelled counts the accounts with a label or outcome; found counts how many of them are in
	// the ledger.
	labelled, found int
	unknownAccounts []unknownAccount // missing accounts that Journal.Strangers warns about
}

// unknownAccount is a labelled account that is missing from the ledger.
type unknownAccount struct {
	id   string
	line int
}

// Outcome is the result of an investigation: reported or cleared.
type Outcome struct {
	Reported bool `json:"reported"`
	Date     Date `json:"date,omitempty"`    // date of the investigated payments
	OnPage   bool `json:"on_page,omitempty"` // whether the word is ClearedOnPage
}

// Month returns the month of the investigated payments, such as 2026-11, or "" if it is unknown.
func (o Outcome) Month() string { return month(o.Date / 100).name() }

func (labels Labels) asWritten() Labels {
	for _, id := range slices.Sorted(maps.Keys(labels.ByID)) {
		if word := labels.Words[id]; tabular.Fold(word) != Reported {
			labels.ByID[id] = word
		}
	}
	return labels
}

// Labels derives each account's label from the journal's events, using l's spelling of the ids.
func (j *Journal) Labels(l *Ledger) Labels { return j.Select(l, nil) }

// Select is like [Journal.Labels], but saves memory by storing only the accounts for which keep
// returns true. keep is passed the account's reports that have not been withdrawn, and the event
// that determines its status. Warnings still cover all accounts.
func (j *Journal) Select(l *Ledger, keep func(id string, reports []Event, status Event) bool) Labels {
	return j.buildLabels(l, l.speller(), keep)
}

// byAccount groups j.Events by account. It yields each account's id, as returned by spell, and the
// indices of its events, in order of first appearance. It uses a custom hash table because a Go map
// would need as much memory as the events themselves.
func (j *Journal) byAccount(spell func(id string) string) iter.Seq2[string, []uint32] {
	n := len(j.Events)
	slots := make([]uint32, 2*n) // 1 + the index of an account's latest event
	next, later := make([]uint32, n), make([]bool, n)
	for i, e := range j.Events {
		id := spell(e.ID)
		hash := fnv.New64a()
		_, _ = hash.Write([]byte(id)) // never fails
		at := int(hash.Sum64() % uint64(len(slots)))
		for ; slots[at] != 0; at = (at + 1) % len(slots) {
			if above := slots[at] - 1; j.Events[above].ID == e.ID || spell(j.Events[above].ID) == id {
				next[above] = uint32(i)
				later[i] = true
				break
			}
		}
		slots[at] = uint32(i) + 1
	}
	return func(yield func(string, []uint32) bool) {
		var own []uint32
		for first := range uint32(n) {
			if later[first] {
				continue
			}
			own = append(own[:0], first)
			for i := next[first]; i != 0; i = next[i] {
				own = append(own, i)
			}
			if !yield(spell(j.Events[first].ID), own) {
				return
			}
		}
	}
}

func (j *Journal) buildLabels(l *Ledger, spell func(id string) string, keep func(string, []Event, Event) bool) Labels {
	labels := Labels{
		ByID: make(map[string]string), Reports: make(map[string][]Date), Dates: make(map[string]Date),
		Outcomes: make(map[string]string), Words: make(map[string]string),
		History: make(map[string][]Outcome), NoDay: make(map[string]bool), Layout: j.Layout,
	}
	covered := l.month()
	elsewhere := func(c conflict) bool { return covered != 0 && c.clearing.month() != covered }
	var all caseHistory
	var ignored []reopening
	for id, own := range j.byAccount(spell) {
		h := newCaseHistory(j.Events, own)
		all.withdrawals = append(all.withdrawals, h.withdrawals...)
		all.overruled = append(all.overruled, h.overruled...)
		all.conflicts = append(all.conflicts, slices.DeleteFunc(h.conflicts, elsewhere)...)
		status := h.status(covered)
		inMonth := covered == 0 || !status.Dated() || status.month() == covered
		if h.ignored != nil && status.Meaning == Cleared && inMonth {
			ignored = append(ignored, reopening{h.ignored.Line, status.Line})
		}
		if status.Meaning != Open {
			labels.labelled++
			if l.hasAccount(id) {
				labels.found++
			} else if status.Line > 0 && inMonth {
				labels.unknownAccounts = append(labels.unknownAccounts, unknownAccount{id, status.Line})
			}
		}
		if keep != nil && !keep(id, h.reports, status) {
			continue
		}
		for _, report := range h.reports {
			labels.Reports[id] = append(labels.Reports[id], report.Date)
		}
		normal := NormalizeID(id)
		for _, i := range own {
			if e := j.Events[i]; e.Meaning == Cleared || slices.Contains(h.allReports, e) {
				outcome := Outcome{Reported: e.Meaning == Reported, Date: e.Date, OnPage: e.Word == ClearedOnPage}
				labels.History[normal] = append(labels.History[normal], outcome)
			}
		}
		labels.add(id, status, j.Format.OutcomesOnly)
	}
	j.describe(&labels)
	j.describeConflicts(&labels, all)
	j.describeIgnored(&labels, ignored)
	return labels
}

func (labels *Labels) add(id string, e Event, outcomesOnly bool) {
	if e.Date != 0 {
		labels.Dates[id] = e.Date
		labels.NoDay[id] = e.NoDay
	}
	if e.Meaning != Open {
		labels.Words[id] = e.Word
	}
	switch {
	case e.Meaning == Reported:
		labels.ByID[id] = Reported
		labels.Outcomes[id] = Reported
	case e.Meaning == Cleared:
		labels.Outcomes[id] = Cleared
	case e.Meaning != Open && !outcomesOnly:
		labels.ByID[id] = e.Word
	}
}

// speller returns a function that converts an account id to the spelling used in l. It normalizes
// ids that are not in l.
func (l *Ledger) speller() func(id string) string {
	spelled := make(map[string]string) // normalized id to original; a ledger does not normalize every id
	for _, a := range l.Accounts {
		if normal := NormalizeID(a.ID); normal != a.ID {
			spelled[normal] = a.ID
		}
	}
	return func(id string) string {
		switch normal := NormalizeID(id); {
		case normal == id && spelled[id] == "", l.hasAccount(id):
			return id
		case l.hasAccount(normal):
			return normal
		default:
			return cmp.Or(spelled[normal], normal)
		}
	}
}
