package ledger

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"riskprop/party/ledger/tabular"
	"riskprop/party/parallel"
)

// Reported is the label of an account that its bank has reported already. Its initial score may say
// so, and then it is no merit to rank it first.
const Reported = "reported"

// Cleared is the outcome of an investigation that found nothing.
const Cleared = "cleared"

// Open is the meaning of a word for an investigation without an outcome.
const Open = "open"

// ParseLabels parses a file with the columns id and label: accounts of which it is known what they
// are, such as launderers. It leaves out accounts whose label is negative or undecided, such as 0,
// FALSCH, cleared or pending. Any other text counts: see [Ledger.ReadLabels] for a report of that.
func ParseLabels(f File) (map[string]string, error) {
	j := ReadJournal(f, JournalFormat{})
	return j.fold(func(id string) string { return id }, 0).asWritten().ByID, j.Err()
}

// Labels are the labelled accounts of a bank, and how their file was understood.
type Labels struct {
	ByID     map[string]string // as from ParseLabels
	Outcomes map[string]string // Reported or Cleared, for the accounts that have been investigated
	Summary  string            // for the user: which labels were counted, and which not
	Warnings []string          // for the user: unknown words and skipped lines
	Notices  []string          // for the top of a report

	// Words and Dates are those of the line that gives each account its label or outcome.
	Words map[string]string
	Dates map[string]Date
	NoDay map[string]bool // see [Event.NoDay]

	// Reports has a date for each month that an account was reported for, whatever its outcome is
	// today. The date is 0 for a report without one.
	Reports map[string][]Date

	// History has all clearings and standing reports in the order of their lines, by [NormalizeID].
	History map[string][]Outcome
}

// Outcome is a report or a clearing.
type Outcome struct {
	Reported bool `json:"reported"`
	Date     Date `json:"date,omitempty"` // of the payments
}

// Month returns the month of the payments, as in 2026-11, or "" if it is unknown.
func (o Outcome) Month() string { return month(o.Date / 100).name() }

// ReadLabels is like [ParseLabels], and spells each IBAN as the ledger's account does. Both
// leave a word such as SAR as it is in ByID, where [Journal.Labels] has [Reported].
func (l *Ledger) ReadLabels(f File) (Labels, error) {
	j := ReadJournal(f, JournalFormat{})
	for _, word := range slices.Sorted(maps.Keys(j.words[Reported])) {
		if tabular.Fold(word) != Reported { // the summary describes ByID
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

// ReadLabelDates returns the dates in the optional column date of a file of labels, by id. A month,
// such as 2026-11, stands for its middle.
func (l *Ledger) ReadLabelDates(f File) (map[string]Date, error) {
	j := ReadJournal(f, JournalFormat{})
	return j.Labels(l).Dates, cmp.Or(j.Err(), j.DateErr())
}

// Labels returns what the events say of each account, spelled as in a ledger.
func (j *Journal) Labels(l *Ledger) Labels { return j.fold(l.speller(), l.month()) }

// byAccount returns the accounts as spell has them, in the order of their first lines, and the indices
// of the events of each.
func (j *Journal) byAccount(spell func(id string) string) (ids []string, lines parallel.Groups) {
	numbers := make(map[string]uint32) // by any spelling; spell leaves its own results as they are
	accounts := make([]uint32, len(j.Events))
	for i, e := range j.Events {
		number, known := numbers[e.ID]
		if !known {
			id := spell(e.ID)
			number, known = numbers[id]
			if !known {
				number = uint32(len(ids))
				numbers[id] = number
				ids = append(ids, id)
			}
			numbers[e.ID] = number
		}
		accounts[i] = number
	}
	account := func(i int) (a, b uint32) { return accounts[i], accounts[i] }
	return ids, parallel.Group(len(accounts), uint32(len(ids)), account)
}

func (j *Journal) fold(spell func(id string) string, covered month) Labels {
	ids, lines := j.byAccount(spell)
	labels := Labels{
		ByID: make(map[string]string), Reports: make(map[string][]Date), Dates: make(map[string]Date, len(ids)),
		Outcomes: make(map[string]string, len(ids)), Words: make(map[string]string, len(ids)),
		History: make(map[string][]Outcome, len(ids)), NoDay: make(map[string]bool, len(ids)),
	}
	var withdrawals []int
	var conflicts []conflict
	for account, id := range ids {
		own := lines.Of(uint32(account))
		h := newCaseHistory(j.Events, own)
		withdrawals = append(withdrawals, h.withdrawals...)
		conflicts = append(conflicts, h.conflicts...)
		for _, report := range h.reports {
			labels.Reports[id] = append(labels.Reports[id], report.Date)
		}
		normal := NormalizeID(id)
		history := slices.Grow(labels.History[normal], len(own))
		for _, i := range own {
			if e := j.Events[i]; e.Meaning == Cleared || slices.Contains(h.reports, e) {
				history = append(history, Outcome{e.Meaning == Reported, e.Date})
			}
		}
		if len(history) > 0 {
			labels.History[normal] = history
		}
		labels.add(id, h.status(covered), j.Format.OutcomesOnly)
	}
	j.describe(&labels, withdrawals)
	j.describeConflicts(&labels, conflicts, covered)
	return labels
}

// describeConflicts warns of the conflicts of a month, or of all if the month is unknown.
func (j *Journal) describeConflicts(labels *Labels, conflicts []conflict, covered month) {
	var lines []string
	for _, c := range conflicts {
		if covered == 0 || c.clearing.month() == covered {
			lines = append(lines, fmt.Sprintf("%s:%d: this clearance leaves the report on line %d standing: "+
				"to withdraw the report, give both lines the same date; to keep it, repeat it with its date at the end",
				j.Name, c.clearing.Line, c.report.Line))
		}
	}
	lines = j.firstFew(lines, "clearances that leave a report standing")
	labels.Notices = append(labels.Notices, lines...)
	labels.Warnings = append(labels.Warnings, lines...)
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

// describe says how the words were understood. For withdrawals, see [caseHistory].
func (j *Journal) describe(labels *Labels, withdrawals []int) {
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
	if len(withdrawals) > 0 {
		labels.Warnings = append(labels.Warnings, fmt.Sprintf("%s:%d: a clearance without a date withdraws "+
			"every report of its account above it (%d in all): give it the date of the payments that it clears",
			j.Name, slices.Max(withdrawals), len(withdrawals)))
	}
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
		labels.Warnings = append(labels.Warnings, fmt.Sprintf("%s: unknown labels count as launderers: %s; that is "+
			"in an evaluation only: to give a status and to train, list them under reported or cleared in labels.yaml",
			j.Name, counts(unknown)))
	}
}

// wrongIDs warns if the labels seem to have another kind of id than a ledger.
func (j *Journal) wrongIDs(l *Ledger, labels Labels) []string {
	labelled := func(a Account) bool { return labels.Words[a.ID] != "" }
	if len(labels.Words) < 5 || len(l.Accounts) == 0 || slices.ContainsFunc(l.Accounts, labelled) {
		return nil
	}
	return []string{fmt.Sprintf("none of the %d ids in %s is an account of these data: "+
		"give the ids that the payments have, not numbers of customers or cases", len(labels.Words), j.Name)}
}

// Strangers warns of labelled accounts that a ledger lacks, unless their labels are of another
// month.
func (j *Journal) Strangers(l *Ledger, labels Labels) []string {
	warnings, _ := j.strangers(l, labels)
	return warnings
}

// strangers returns the warnings of Strangers, and the same without the ids.
func (j *Journal) strangers(l *Ledger, labels Labels) (warnings, redacted []string) {
	const kind = "unknown accounts"
	const text = "%s:%d: accounts.csv has no account %s: fix the id, or, if the account is closed, " +
		"give a date in a month in which it was active"
	covered := l.month()
	strangers := maps.Clone(labels.Words)
	maps.DeleteFunc(strangers, func(id, _ string) bool {
		dated := month(labels.Dates[id] / 100)
		return dated != covered && dated != 0 && covered != 0 || l.hasAccount(id)
	})
	for _, e := range j.Events {
		if id := NormalizeID(e.ID); strangers[id] != "" && e.Date == labels.Dates[id] && e.Line > 0 {
			delete(strangers, id)
			warnings = append(warnings, fmt.Sprintf(text, j.Name, e.Line, Quote(id)))
			redacted = append(redacted, fmt.Sprintf(text, j.Name, e.Line, "with this id"))
		}
	}
	wrong := j.wrongIDs(l, labels)
	return slices.Concat(wrong, j.firstFew(warnings, kind)), slices.Concat(wrong, j.firstFew(redacted, kind))
}

// Doubts returns [Journal.Strangers], and warns of dates after both the ledger's month and now,
// which is a day such as 2026-11-03. The notices say the same for a stored page, without the ids:
// a former customer must not outlast its months there.
// It is exported for riskprop's own commands.
func (j *Journal) Doubts(l *Ledger, labels Labels, now string) (warnings, notices []string) {
	covered, today := l.month(), parseDate(now)
	var lines []string
	for _, e := range j.Events {
		begun := e.Date <= today || e.NoDay && e.month() == month(today/100)
		if !begun && e.month() > covered && e.Line > 0 {
			lines = append(lines, fmt.Sprintf("%s:%d: the date is in the future: give that of the payments",
				j.Name, e.Line))
		}
	}
	lines = j.firstFew(lines, "dates in the future")
	warnings, notices = j.strangers(l, labels)
	return append(warnings, lines...), append(notices, lines...)
}

// firstFew shortens a list of warnings of one kind, so that they hide no others.
func (j *Journal) firstFew(warnings []string, kind string) []string {
	const shown = 5
	if len(warnings) <= shown+1 {
		return warnings
	}
	return append(warnings[:shown:shown], fmt.Sprintf("%s has %d more %s", j.Name, len(warnings)-shown, kind))
}

// speller returns a function that maps any spelling of an account's id to the ledger's.
func (l *Ledger) speller() func(id string) string {
	spelled := make(map[string]string) // a ledger of protocol 4 has ids as they were written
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

// QuoteCounts lists the most frequent labels for a message, with their numbers of accounts.
// It is exported for riskprop's own commands.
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
