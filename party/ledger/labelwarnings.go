package ledger

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"riskprop/party/ledger/warning"
)

// warningAt returns a private warning about a line of the labels file.
func (j *Journal) warningAt(line int, format string, args ...any) warning.Warning {
	return warning.At(warning.Label, j.Name, line, format, args...)
}

// describeIgnored adds warnings about lines that seem to reopen a cleared case, but have no effect.
func (j *Journal) describeIgnored(labels *Labels, ignored []reopening) {
	warnings := firstFew(j, ignored, shown, "lines that do not reopen a case", func(r reopening) warning.Warning {
		return j.warningAt(r.line, "this line does not reopen the case, which stays cleared: if the clearance on "+
			"line %d was a mistake, delete that line; for a new case, date this line in a later month than that one",
			r.clearing)
	})
	labels.Notices = append(labels.Notices, warnings.Texts()...)
	labels.Warnings = append(labels.Warnings, warnings...)
}

// describeConflicts adds warnings about clearances that withdraw or contradict a report.
// Withdrawals are listed first, in reverse line order.
func (j *Journal) describeConflicts(labels *Labels, all caseHistory) {
	slices.SortFunc(all.withdrawals, func(a, b conflict) int { return b.clearing.Line - a.clearing.Line })
	withdraws := func(c conflict) warning.Warning {
		text := "this clearance withdraws the report of %s on line %d; " +
			"if the file is a case system's export, name its columns in labels.yaml"
		if c.clearing.Date == 0 {
			text = "a clearance without a date withdraws every report of %s, such as that on line %d: " +
				"give it the date of the payments that it clears"
		}
		return j.warningAt(c.clearing.Line, text, Quote(c.report.ID), c.report.Line)
	}
	remains := func(c conflict) warning.Warning {
		return j.warningAt(c.report.Line, "the report of %s remains despite the clearance on line %d, "+
			"since the file is an export: to withdraw the report, edit its row", Quote(c.report.ID), c.clearing.Line)
	}
	stands := func(c conflict) warning.Warning {
		return j.warningAt(c.clearing.Line, "this clearance leaves the report on line %d standing: "+
			"to withdraw the report, give both lines the same date; to keep it, repeat it with its date at the end",
			c.report.Line)
	}
	withdrawn := firstFew(j, all.withdrawals, shownWithdrawals, "earlier withdrawals", withdraws)
	overruled := firstFew(j, all.overruled, shown, "reports that remain despite a clearance", remains)
	standing := firstFew(j, all.conflicts, shown, "clearances that leave a report standing", stands)
	labels.Notices = append(labels.Notices, standing.Texts()...)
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
		w := j.warningAt(warning.WholeFile, "unknown words give no status, and do not train: %s; "+
			"list them under reported, cleared or open in labels.yaml", words)
		labels.Notices = []string{w.String()}
		labels.Warnings = append(labels.Warnings, w)
	default:
		w := j.warningAt(warning.WholeFile, "unknown labels count as launderers: %s; "+
			"this applies only to evaluation: to use them for alert status and training, "+
			"list them under reported or cleared in labels.yaml", counts(unknown))
		labels.Warnings = append(labels.Warnings, w)
	}
}

// wrongIDs returns a warning if at least five accounts are labelled and none of them is in l, which
// suggests that the labels file uses another kind of id.
func (j *Journal) wrongIDs(l *Ledger, labels Labels) warning.List {
	if labels.labelled < 5 || len(l.Accounts) == 0 || labels.found > 0 {
		return nil
	}
	return warning.List{warning.New(warning.Misfit, "none of the %d ids in %s matches an account in the data: "+
		"use the account ids from the payments, not customer or case numbers", labels.labelled, j.Name)}
}

// Strangers returns warnings about labelled accounts that are missing from l. The warnings do not
// list accounts whose labels are dated outside l's month. With [JournalFormat.Saved], they also
// cover new ids that look rounded and could represent several accounts.
func (j *Journal) Strangers(l *Ledger, labels Labels) warning.List {
	warnings, _ := j.strangers(l, labels)
	return warnings
}

// strangers implements Strangers, and also returns the warnings with account ids redacted.
func (j *Journal) strangers(l *Ledger, labels Labels) (warnings, redacted warning.List) {
	const kind = "unknown accounts"
	const text = "accounts.csv has no account %s: fix the id, or, if the account is closed, " +
		"give a date in a month in which it was active"
	if labels.labelled == 0 && len(labels.Words) > 0 { // caller-constructed Labels are missing the unexported fields
		labels = j.Labels(l)
	}
	warnings = firstFew(j, labels.unknownAccounts, shown, kind, func(s unknownAccount) warning.Warning {
		return j.warningAt(s.line, text, Quote(s.id))
	})
	redacted = firstFew(j, labels.unknownAccounts, shown, kind, func(s unknownAccount) warning.Warning {
		return warning.At(warning.Misfit, j.Name, s.line, text, "with this id")
	})
	wrong := append(j.wrongIDs(l, labels), j.ambiguousIDs(l)...)
	return slices.Concat(wrong, warnings), slices.Concat(wrong, redacted)
}

// Doubts returns the warnings from [Journal.Strangers], plus warnings about labels dated after both
// today and l's month. The now argument is today's date (YYYY-MM-DD). The notices result holds the
// same warnings without account ids, so that saved reports do not name an account in months after
// it was closed.
func (j *Journal) Doubts(l *Ledger, labels Labels, now string) (warnings warning.List, notices []string) {
	covered, today := l.month(), parseDate(now)
	var future []int
	for _, e := range j.Events {
		begun := e.Date <= today || (e.NoDay && e.month() == month(today/100))
		if !begun && e.month() > covered && e.Line > 0 {
			future = append(future, e.Line)
		}
	}
	lines := firstFew(j, future, shown, "dates in the future", func(line int) warning.Warning {
		return warning.At(warning.Misfit, j.Name, line, "the date is in the future: use the date of the payments")
	})
	warnings, redacted := j.strangers(l, labels)
	return append(warnings, lines...), append(redacted, lines...).Texts()
}

// shown limits the number of warnings of one kind. Warnings about withdrawn reports use
// shownWithdrawals instead.
const shown, shownWithdrawals = 5, 10_000

// firstFew returns a warning for each of the first limit findings, followed by a count of the rest.
// If only one finding is left over, it is shown instead of the count.
func firstFew[T any](j *Journal, findings []T, limit int, noun string,
	describe func(T) warning.Warning) (warnings warning.List) {
	for i, finding := range findings {
		if i == limit && len(findings) > limit+1 {
			more := len(findings) - limit
			return append(warnings, warning.New(warning.Omitted, "%s has %d more %s", j.Name, more, noun))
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
