package results

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"os"

	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/owner"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/analysis"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/human"
)

// ReportOptions holds the flags of the report command.
type ReportOptions struct {
	storedRun
	Previous    flags.Folder `placeholder:"RUN" help:"Earlier run to compare with (default: the latest earlier month in a sibling folder)."`
	Out         flags.Folder `placeholder:"DIR" help:"New folder for the report and the cases (default: overwrite them in the run's folder). A month's alerts.json still records which alerts were listed."`
	Top         int          `default:"1000" help:"Maximum number of accounts in the report's table."`
	Alerts      *int         `placeholder:"N" help:"Maximum number of open alerts, besides those that start at 1 (default: monthly.alerts, or else a tenth of the accounts, from 10 to 100, if their scores stand out)."`
	MinTurnover *float64     `placeholder:"AMOUNT" help:"Minimum amount that an alert must have received or paid (default: a tenth of the median)."`
	Ask         *int         `placeholder:"N" help:"Number of accounts to ask other banks about (default: up to 50 that stand out)."`
	ui.Format
}

// Upper bounds for the flags. Higher values would make the report too large for a browser.
const (
	maxTop    = 100_000
	maxAlerts = config.MaxAlerts
)

// Validate checks the ranges of the numeric flags and the selection of the run.
func (o ReportOptions) Validate() error {
	switch {
	case o.Top < 1 || o.Top > maxTop:
		return fmt.Errorf("--top must be between 1 and %d, got %d; scores.csv lists all accounts", maxTop, o.Top)
	case o.Alerts != nil && (*o.Alerts < 1 || *o.Alerts > maxAlerts):
		return fmt.Errorf("--alerts must be between 1 and %d, got %d", maxAlerts, *o.Alerts)
	case o.Ask != nil && (*o.Ask < 1 || *o.Ask > maxAlerts):
		return fmt.Errorf("--ask must be between 1 and %d, got %d", maxAlerts, *o.Ask)
	case o.MinTurnover != nil && !(*o.MinTurnover >= 0 && *o.MinTurnover <= math.MaxInt64):
		return fmt.Errorf("invalid --min-turnover %v: expected an amount of 0 or more, such as 1000", *o.MinTurnover)
	}
	return o.storedRun.Validate()
}

// caseReport is one case in the report command's JSON output.
type caseReport struct {
	Case     int                `json:"case"`
	Open     int                `json:"open"`
	In       float64            `json:"amount_in"`
	Out      float64            `json:"amount_out"`
	Reason   string             `json:"reason"`
	Ask      []analysis.Inquiry `json:"ask"`
	Accounts []analysis.Member  `json:"accounts"`

	Reference string `json:"reference"`
	Fact      string `json:"fact"`
}

// Run regenerates the report and cases of a stored run, using the current labels.
func (o ReportOptions) Run(ctx context.Context, u *ui.UI) error {
	stored, labels, err := o.read(u)
	if err != nil {
		return err
	}
	u.Show("  reading earlier runs …")
	earlier, previous, err := o.readPrevious(u, stored, o.Previous)
	if err != nil {
		return err
	}
	limits := analysis.Limits{Top: o.Top, Alerts: *cmp.Or(o.Alerts, new(0)), MinTurnover: o.MinTurnover,
		Ask: *cmp.Or(o.Ask, new(0))}
	r := o.newReport(u, stored, earlier, analysis.Options{Labels: labels, Limits: limits, Folder: string(o.Out)})
	showCases(u, r)
	if r, err = o.recordAlerts(r); err != nil {
		return err
	}
	out, files := o.Out.Results(o.folder()), r.ReportFiles("")
	if err := context.Cause(ctx); err != nil {
		return err
	}
	if err := out.Write(files...); err != nil {
		return err
	}
	result := struct {
		Report   string                  `json:"report,omitempty"`
		Local    string                  `json:"local_report,omitempty"`
		Previous string                  `json:"previous,omitempty"`
		Alerts   map[analysis.Status]int `json:"alerts"`
		Cases    []caseReport            `json:"cases"`
		Earned   analysis.Earned         `json:"earned"`
	}{Previous: previous, Alerts: r.Statuses(), Cases: []caseReport{}, Earned: r.Earned()}
	path := func(name string) string { return out.Path(r.Run.FileName(name)) }
	if r.Run.Local != nil {
		result.Local = path(store.ReportFile)
	} else {
		result.Report = path(store.ReportFile)
	}
	for _, c := range r.Cases() {
		result.Cases = append(result.Cases, caseReport{c.Number, c.Open(), c.Money.In.Amount, c.Money.Out.Amount,
			c.Reason, c.Ask, r.Members(&c), c.Reference, c.Fact})
	}
	if previous != "" {
		u.Say("Compared with %s", previous)
	}
	u.Say("%s", r.Summary())
	u.Cases(r.OpenCases(), 10)
	u.Say("Wrote %s and %s", path(store.CasesFile), path(store.GraphFile))
	u.Say("Wrote %s: open it in a browser", path(store.ReportFile))
	return u.Report(result)
}

// recordAlerts records in the run's folder which alerts the report lists. With --out, it leaves
// another user's folder unchanged, even as root: that user could not read a file written by root.
func (o ReportOptions) recordAlerts(r *analysis.Report) (*analysis.Report, error) {
	if o.Out == "" {
		return r.RecordAlerts()
	}
	if user := owner.Of(o.folder()); user == nil || user.UID == os.Geteuid() {
		r, _ = r.RecordAlerts() // if the folder is read-only, the page offers ledger.ClearedOnPage
	}
	return r, nil
}

// showCases computes the cases, and shows progress messages for that step and for writing the
// report.
func showCases(u *ui.UI, r *analysis.Report) {
	u.Show("  grouping the alerts into cases …")
	u.Show("  writing the report of %s …", human.Count(len(r.Cases()), "case"))
}
