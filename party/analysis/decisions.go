package analysis

import (
	"net/url"
	"path/filepath"
	"slices"

	"riskprop/party/config"
	"riskprop/party/ledger"
)

// recording tells the page how to record a decision in the bank's labels.
type recording struct {
	File    string
	Monthly bool   // File is the bank's one file for all months, and lacks its folder
	Month   string // of the payments, if it is known
	Command string // rebuilds the report
	ledger.JournalLayout

	result *Result
}

func newRecording(r *Result) recording {
	source := config.LabelsOf(r.dataFolder())
	if source.Monthly { // a service may know the folder by another path than its users do
		source.Path = filepath.Base(source.Path)
	}
	return recording{File: source.Path, Monthly: source.Monthly, Month: r.month(), Command: r.reportCommand(),
		JournalLayout: r.Labels.Layout, result: r}
}

// Choices returns the line for each outcome that an alert can get, or nil if it needs none. The
// lines are percent-encoded, since the page would replace an unprintable character in an id.
func (rec recording) Choices(e Entry) map[string]string {
	if !e.due() && rec.result.earlierReport(e) == "" {
		return nil
	}
	date := rec.date(e.ID)
	lines := map[string]string{ledger.Reported: url.PathEscape(rec.Line(e.ID, ledger.Reported, date))}
	if date != "" || rec.result.Labels.Reports[e.ID] == nil { // an undated clearance withdraws all reports
		lines[ledger.Cleared] = url.PathEscape(rec.Line(e.ID, ledger.Cleared, date))
	}
	return lines
}

// date returns the day of an account's largest payment in the month, or else the month. An outcome
// for an earlier month would leave the alert open, even if the data begin then.
func (rec recording) date(id string) string {
	if !rec.HasDates() {
		return ""
	}
	b := rec.result.book()
	rows := without(b.of(b.number(id)), func(row ledger.Payment) bool {
		return row.Date == 0 || ledger.Outcome{Date: row.Date}.Month() != rec.Month
	})
	if len(rows) == 0 {
		return rec.Month
	}
	return slices.MaxFunc(rows, byAmount).Date.String()
}
