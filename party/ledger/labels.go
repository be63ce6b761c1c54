package ledger

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"iter"
	"maps"
	"slices"
	"strings"

	"riskprop/party/ledger/tabular"
)

// Reported is the label of an account that its bank has already reported as suspicious. The report
// may have raised the account's initial score, so ranking it highly does not count as detecting it.
const Reported = "reported"

// Cleared is the outcome of an investigation that found nothing.
const Cleared = "cleared"

// Open is the status of an investigation that has no outcome yet.
const Open = "open"

// ParseLabels parses a file with the columns id and label, such as a list of known launderers, and
// returns the labels by account id. It omits accounts with a negative or undecided label, such as
// 0, FALSCH, cleared or pending, and includes all others. Use [Ledger.ReadLabels] to learn how each
// label was interpreted.
func ParseLabels(f File) (map[string]string, error) {
	j := ReadJournal(f, JournalFormat{})
	return j.buildLabels(new(Ledger), func(id string) string { return id }, nil).asWritten().ByID, j.Err()
}

// Labels holds a bank's labelled accounts, and diagnostics from reading the labels file.
type Labels struct {
	ByID     map[string]string // label by account id; see ParseLabels
	Outcomes map[string]string // Reported or Cleared, for the accounts that have been investigated
	Summary  string            // tells the user how each label was interpreted
	Warnings []string          // user-facing warnings, such as unknown words and skipped lines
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
	// withdrawn reports and keeps the earliest remaining report of each month. Outcomes are in file
	// order, unless the file was exported from a case management system.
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
	Date     Date `json:"date,omitempty"` // date of the investigated payments
}

// Month returns the month of the investigated payments, such as 2026-11, or "" if it is unknown.
func (o Outcome) Month() string { return month(o.Date / 100).name() }

// ReadLabels is like [ParseLabels], but spells each IBAN as the ledger does and also returns
// diagnostics. Unlike [Journal.Labels], neither function replaces synonyms such as SAR with
// [Reported].
func (l *Ledger) ReadLabels(f File) (Labels, error) {
	j := ReadJournal(f, JournalFormat{})
	for _, word := range slices.Sorted(maps.Keys(j.words[Reported])) {
		if tabular.Fold(word) != Reported { // keep the summary consistent with ByID
			j.count(positive, word, j.words[Reported][word])
			delete(j.words[Reported], word)
		}
	}
	return j.Labels(l).asWritten(), j.Err()
}

func (labels Labels) asWritten() Labels {
	for _, id := range slices.Sorted(maps.Keys(labels.ByID)) {
		if word := labels.Words[id]; tabular.Fold(word) != Reported {
			labels.ByID[id] = word
		}
	}
	return labels
}

// ReadLabelDates returns the optional date column of a labels file, keyed by account id. A month
// such as 2026-11 is read as its 15th day.
func (l *Ledger) ReadLabelDates(f File) (map[string]Date, error) {
	j := ReadJournal(f, JournalFormat{})
	return j.Labels(l).Dates, cmp.Or(j.Err(), j.DateErr())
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
			if e := j.Events[i]; e.Meaning == Cleared || slices.Contains(h.reports, e) {
				labels.History[normal] = append(labels.History[normal], Outcome{e.Meaning == Reported, e.Date})
			}
		}
		labels.add(id, status, j.Format.OutcomesOnly)
	}
	j.describe(&labels)
	j.describeConflicts(&labels, all)
	j.describeIgnored(&labels, ignored)
	return labels
}

// describeIgnored adds warnings about lines that seem to reopen a cleared case, but have no effect.
func (j *Journal) describeIgnored(labels *Labels, ignored []reopening) {
	warnings := firstFew(j, ignored, shown, "lines that do not reopen a case", func(r reopening) string {
		return fmt.Sprintf("%s:%d: this line does not reopen the case, which stays cleared: if the clearance on "+
			"line %d was a mistake, delete that line; for a new case, date this line in a later month than that one",
			j.Name, r.line, r.clearing)
	})
	labels.Notices = append(labels.Notices, warnings...)
	labels.Warnings = append(labels.Warnings, warnings...)
}

// describeConflicts adds warnings about clearances that withdraw or contradict a report.
// Withdrawals are listed first, in reverse line order.
func (j *Journal) describeConflicts(labels *Labels, all caseHistory) {
	slices.SortFunc(all.withdrawals, func(a, b conflict) int { return b.clearing.Line - a.clearing.Line })
	withdrawn := firstFew(j, all.withdrawals, shownWithdrawals, "earlier withdrawals", func(c conflict) string {
		text := "%s:%d: this clearance withdraws the report of %s on line %d; " +
			"if the file is a case system's export, name its columns in labels.yaml"
		if c.clearing.Date == 0 {
			text = "%s:%d: a clearance without a date withdraws every report of %s, such as that on line %d: " +
				"give it the date of the payments that it clears"
		}
		return fmt.Sprintf(text, j.Name, c.clearing.Line, Quote(c.report.ID), c.report.Line)
	})
	overruled := firstFew(j, all.overruled, shown, "reports that remain despite a clearance", func(c conflict) string {
		return fmt.Sprintf("%s:%d: the report of %s remains despite the clearance on line %d, "+
			"since the file is an export: to withdraw the report, edit its row",
			j.Name, c.report.Line, Quote(c.report.ID), c.clearing.Line)
	})
	standing := firstFew(j, all.conflicts, shown, "clearances that leave a report standing", func(c conflict) string {
		return fmt.Sprintf("%s:%d: this clearance leaves the report on line %d standing: "+
			"to withdraw the report, give both lines the same date; to keep it, repeat it with its date at the end",
			j.Name, c.clearing.Line, c.report.Line)
	})
	labels.Notices = append(labels.Notices, standing...)
	labels.Warnings = slices.Concat(labels.Warnings, withdrawn, overruled, standing)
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

// describe fills in the summary and warnings that explain how the label words were interpreted.
func (j *Journal) describe(labels *Labels) {
	counts := func(meanings ...string) string {
		lines := make(map[string]int)
		for _, meaning := range meanings {
			maps.Copy(lines, j.words[meaning])
		}
		return QuoteCounts(lines)
	}
	labels.Summary = fmt.Sprintf("%s: counted as launderers: %s; not counted: %s",
		j.Name, counts(positive, unknown), counts(Reported, Cleared, Open, ""))
	if j.Format.OutcomesOnly {
		labels.Summary = fmt.Sprintf("%s: reported: %s; cleared: %s; no outcome: %s",
			j.Name, counts(Reported), counts(Cleared), counts(Open, unknown, ""))
	}
	labels.Warnings = slices.Clone(j.Warnings)
	switch {
	case j.words[unknown] == nil:
	case j.Format.OutcomesOnly:
		words := counts(unknown)
		if at := slices.IndexFunc(j.Events, func(e Event) bool { return e.Meaning == unknown && e.Line > 0 }); at >= 0 {
			words += fmt.Sprintf(", first on line %d", j.Events[at].Line)
		}
		labels.Notices = []string{fmt.Sprintf("%s: unknown words give no status, and do not train: %s; "+
			"list them under reported, cleared or open in labels.yaml", j.Name, words)}
		labels.Warnings = append(labels.Warnings, labels.Notices...)
	default:
		labels.Warnings = append(labels.Warnings, fmt.Sprintf("%s: unknown labels count as launderers: %s; "+
			"this applies only to evaluation: to use them for alert status and training, "+
			"list them under reported or cleared in labels.yaml",
			j.Name, counts(unknown)))
	}
}

// wrongIDs returns a warning if at least five accounts are labelled and none of them is in l, which
// suggests that the labels file uses another kind of id.
func (j *Journal) wrongIDs(l *Ledger, labels Labels) []string {
	if labels.labelled < 5 || len(l.Accounts) == 0 || labels.found > 0 {
		return nil
	}
	return []string{fmt.Sprintf("none of the %d ids in %s matches an account in the data: "+
		"use the account ids from the payments, not customer or case numbers", labels.labelled, j.Name)}
}

// Strangers returns warnings about labelled accounts that are missing from l. The warnings do not
// list accounts whose labels are dated outside l's month. With [JournalFormat.Saved], they also
// cover new ids that look rounded and could represent several accounts.
func (j *Journal) Strangers(l *Ledger, labels Labels) []string {
	warnings, _ := j.strangers(l, labels)
	return warnings
}

// strangers implements Strangers, and also returns the warnings with account ids redacted.
func (j *Journal) strangers(l *Ledger, labels Labels) (warnings, redacted []string) {
	const kind = "unknown accounts"
	const text = "%s:%d: accounts.csv has no account %s: fix the id, or, if the account is closed, " +
		"give a date in a month in which it was active"
	if labels.labelled == 0 && len(labels.Words) > 0 { // caller-constructed Labels are missing the unexported fields
		labels = j.Labels(l)
	}
	warnings = firstFew(j, labels.unknownAccounts, shown, kind, func(s unknownAccount) string {
		return fmt.Sprintf(text, j.Name, s.line, Quote(s.id))
	})
	redacted = firstFew(j, labels.unknownAccounts, shown, kind, func(s unknownAccount) string {
		return fmt.Sprintf(text, j.Name, s.line, "with this id")
	})
	wrong := append(j.wrongIDs(l, labels), j.ambiguousIDs(l)...)
	return slices.Concat(wrong, warnings), slices.Concat(wrong, redacted)
}

// Doubts returns the warnings from [Journal.Strangers], plus warnings about labels dated after both
// today and l's month. The now argument is today's date (YYYY-MM-DD). The notices result holds the
// same warnings without account ids, so that saved reports do not name an account in months after
// it was closed.
func (j *Journal) Doubts(l *Ledger, labels Labels, now string) (warnings, notices []string) {
	covered, today := l.month(), parseDate(now)
	var future []int
	for _, e := range j.Events {
		begun := e.Date <= today || (e.NoDay && e.month() == month(today/100))
		if !begun && e.month() > covered && e.Line > 0 {
			future = append(future, e.Line)
		}
	}
	lines := firstFew(j, future, shown, "dates in the future", func(line int) string {
		return fmt.Sprintf("%s:%d: the date is in the future: use the date of the payments", j.Name, line)
	})
	warnings, notices = j.strangers(l, labels)
	return append(warnings, lines...), append(notices, lines...)
}

// shown limits the number of warnings of one kind. Warnings about withdrawn reports use
// shownWithdrawals instead.
const shown, shownWithdrawals = 5, 10_000

// firstFew returns a warning for each of the first limit findings, followed by a count of the rest.
// If only one finding is left over, it is shown instead of the count.
func firstFew[T any](j *Journal, findings []T, limit int, kind string, describe func(T) string) (warnings []string) {
	for i, finding := range findings {
		if i == limit && len(findings) > limit+1 {
			return append(warnings, fmt.Sprintf("%s has %d more %s", j.Name, len(findings)-limit, kind))
		}
		warnings = append(warnings, describe(finding))
	}
	return warnings
}

// speller returns a function that converts an account id to the spelling used in l. It normalizes
// ids that are not in l.
func (l *Ledger) speller() func(id string) string {
	spelled := make(map[string]string) // normalized id to original; protocol 4 ledgers keep ids verbatim
	if !l.Rules.Reconcile {
		for _, a := range l.Accounts {
			if normal := NormalizeID(a.ID); normal != a.ID {
				spelled[normal] = a.ID
			}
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

// QuoteCounts formats the 20 most frequent labels and their counts for a message.
func QuoteCounts(accounts map[string]int) string {
	const limit = 20
	labels := slices.Sorted(maps.Keys(accounts))
	slices.SortStableFunc(labels, func(a, b string) int { return accounts[b] - accounts[a] })
	var list []string
	for _, label := range labels[:min(limit, len(labels))] {
		list = append(list, fmt.Sprintf("%s (%d)", Quote(label), accounts[label]))
	}
	if len(labels) > limit {
		list = append(list, fmt.Sprintf("and %d more", len(labels)-limit))
	}
	return cmp.Or(strings.Join(list, ", "), "none")
}
