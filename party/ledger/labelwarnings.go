package ledger

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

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
