package analysis

import (
	"cmp"
	"net/url"
	"path/filepath"
	"slices"

	"riskprop/party/config"
	"riskprop/party/ledger"
)

// recording holds the report's instructions for recording a decision in the labels file.
type recording struct {
	File    string
	Monthly bool   // whether File is the base name of a labels file shared by all months
	Month   string // month of the payments, if known
	Span    string // range of the payments' months, if Month misrepresents them; see [renderer.span]
	Command string // command that rebuilds the report
	ledger.JournalLayout

	report *Report
}

func newRecording(r renderer) recording {
	source := config.LabelsOf(r.dataFolder())
	if source.Monthly { // omit the folder, whose path may differ between a service and its users
		source.Path = filepath.Base(source.Path)
	}
	return recording{File: source.Path, Monthly: source.Monthly, Month: r.month(), Span: r.span(),
		Command: r.reportCommand(), JournalLayout: r.labels.Layout, report: r.Report}
}

// span returns the range of the payments' months, such as "2026-01 to 2026-06". It returns "" if
// the session has a month, or if at most a tenth of the dated rows lie outside [Result.month].
func (r renderer) span() string {
	if r.Run.month() != "" || r.month() == "" {
		return ""
	}
	var first, last ledger.Date
	var dated int
	rows := make(map[ledger.Date]int) // number of rows by month, as YYYYMM
	for _, row := range r.book().List {
		if row.Date <= ledger.BadDate {
			continue
		}
		first = min(cmp.Or(first, row.Date), row.Date)
		last = max(last, row.Date)
		rows[row.Date/100]++
		dated++
	}
	monthOf := func(date ledger.Date) string { return ledger.Outcome{Date: date}.Month() }
	var outside int
	for month, n := range rows {
		if monthOf(100*month+1) != r.month() {
			outside += n
		}
	}
	if 10*outside <= dated {
		return ""
	}
	return monthOf(first) + " to " + monthOf(last)
}

// Choices returns, for each possible outcome of alert e, the line to add to the labels file. It
// returns nil if no decision is needed. The lines are percent-encoded because the HTML page would
// replace unprintable characters in an id.
func (rec recording) Choices(e Entry) map[string]string {
	if !e.Status.Open() && rec.report.earlierReport(e) == "" {
		return nil
	}
	date := rec.date(e.ID)
	lines := map[string]string{ledger.Reported: url.PathEscape(rec.Line(e.ID, ledger.Reported, date))}
	cleared := ledger.Cleared
	if own := rec.report.history.own; own.Listed != nil && !own.lists(e.ID) {
		cleared = ledger.ClearedOnPage
	}
	// Do not offer a clearance without a day if it would withdraw one of the account's reports.
	isWithdrawn := func(o ledger.Outcome) bool { return o.Reported && (date == "" || date == o.Month()) }
	if !slices.ContainsFunc(rec.report.writtenOutcomes(e.ID), isWithdrawn) {
		lines[ledger.Cleared] = url.PathEscape(rec.Line(e.ID, cleared, date))
	}
	return lines
}

// date returns the date to record with an outcome: the day of the account's largest payment in
// rec.Month, or else the month itself. An outcome dated in an earlier month would leave the alert
// open, and one on the day of a report would repeat or withdraw it. The result is "" if the labels
// file has no dates.
func (rec recording) date(id string) string {
	if !rec.HasDates() {
		return ""
	}
	b, outcomes := rec.report.book(), rec.report.writtenOutcomes(id)
	rows := without(b.rowsOf(b.number(id)), func(row ledger.Payment) bool {
		report := ledger.Outcome{Reported: true, Date: row.Date}
		return row.Date == 0 || report.Month() != rec.Month || slices.Contains(outcomes, report)
	})
	if len(rows) == 0 {
		return rec.Month
	}
	return slices.MaxFunc(rows, byAmount).Date.String()
}
