package evaluate

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/cmd/riskprop/internal/evaluator/evaluate/infer"
	"riskprop/party/human"
)

// result holds the outcome of each of [Options.rows] on one network.
type result struct {
	outcomes []outcome
	noModel  error     // why no local model is available, or nil
	ahead    []float64 // average precision on a new month for each entry of stepNames; nil without models
	noAhead  error     // why ahead is nil
}

// line holds a row's figures, averaged over all networks. Each Estimate is in percent, or is nil if
// it does not apply.
type line struct {
	Row
	Alone            *Estimate `json:"alone,omitempty"`
	Joint            *Estimate `json:"joint,omitempty"`
	Dominant         int       `json:"dominant_sources,omitempty"` // mean number of dominant sources; see infer.View
	Recovered        *Estimate `json:"scores_recovered,omitempty"`
	Guessed          *Estimate `json:"scores_guessed,omitempty"`
	Correlation      *Estimate `json:"scores_correlation,omitempty"`
	InitialRecovered *Estimate `json:"initial_scores_recovered,omitempty"`
	InitialGuessed   *Estimate `json:"initial_scores_guessed,omitempty"`
	ReportsFound     *Estimate `json:"reports_inferred,omitempty"`
	ReportsSuspected *Estimate `json:"reports_from_own_data,omitempty"`
	ReportsAUC       *Estimate `json:"reports_auc_among_launderers,omitempty"`
}

// summarize averages the per-network results into r. It sets r.BestList to the baseline ranking in
// simpleLists with the highest average precision.
func (r *report) summarize(results []result) {
	r.summarizeNewMonth(results)
	best := math.Inf(-1)
	for i, row := range r.options.rows(r.noModel == nil) {
		var e [numFigures]*Estimate
		for figure := range e {
			e[figure] = estimate(samplesOf(results, func(one result) (float64, bool) {
				x := one.outcomes[i][figure]
				return x, !math.IsNaN(x)
			}))
		}
		r.Rows = append(r.Rows, line{row, e[alone], e[joint], int(math.Round(meanOf(e[dominant]) / 100)),
			e[recovered], e[guessed], e[correlation], e[initialRecovered], e[initialGuessed],
			e[reportsFound], e[reportsSuspected], e[reportsAUC]})
		if slices.Contains(simpleLists(), row.Method) && meanOf(e[alone]) > best {
			best, r.BestList = meanOf(e[alone]), row.Method
		}
	}
}

func meanOf(e *Estimate) float64 { return cmp.Or(e, new(Estimate)).Mean }

// line returns the figures for row, which must have been measured.
func (r *report) line(row Row) line {
	return r.Rows[slices.IndexFunc(r.Rows, func(l line) bool { return l.Row == row })]
}

// display prints a report in human-readable form.
type display struct {
	*report
	*ui.UI
}

func (r display) show() {
	if r.Data != "" {
		r.Say("%s: %d accounts at %d banks.", r.Data, r.Accounts, r.Banks)
	} else {
		r.Say(
			"%d accounts at %d banks, four weeks, %d networks of the scenario %s, %.0f %% of the launderers reported.",
			r.Accounts, r.Banks, r.Seeds, r.options.Scenario, 100*r.options.Reported)
	}
	if r.NewMonth != nil {
		r.showNewMonth()
	}
	r.showSummary()
	if r.options.Sweep {
		r.showSweep()
	}
	if r.networks != nil {
		r.showGrid()
	}
}

// showSummary prints the main table and its legend.
func (r display) showSummary() {
	t := &human.Table{Left: []int{0, 1, 2}}
	t.Add("ranking", "scores", "limits", "alone", "joint", "scores recovered", "correlation", "reports inferred")
	t.Add("best list: "+r.BestList, "", "", interval(r.line(Row{Method: r.BestList}).Alone))
	model := r.noModel == nil
	for _, row := range append(r.options.summary(model), r.options.alerts(model)...) {
		l := r.line(row)
		t.Add(row.Method, row.Scores, row.limitsName(), interval(l.Alone), interval(l.Joint),
			l.recovery(), withBaseline(l.Correlation, nil), withBaseline(l.ReportsFound, l.ReportsSuspected))
	}
	r.Table(t)
	if r.Data != "" {
		r.Say("All figures are in percent.")
	} else {
		r.Say("All figures are in percent; ± is a 95 %% confidence interval.")
	}
	t = &human.Table{Left: []int{0, 1}}
	t.Add("alone, joint", "average precision, if each bank ranks its unreported accounts")
	t.Add("scores recovered",
		fmt.Sprintf("share of scores that the largest bank infers to within %v (in parentheses: a constant guess),",
			infer.Tolerance))
	t.Add("", "among the foreign accounts that dominate one of its own")
	t.Add("correlation", "between its estimates and those scores")
	t.Add("reports inferred",
		"average precision of its guesses at reported foreign accounts (in parentheses: own data only)")
	t.Add("alerts", fmt.Sprintf("alert_share %v and min_amount %v", r.options.AlertShare, r.options.MinAmount))
	t.Add("noise", fmt.Sprintf("noise %v, min_amount %v and, with neighbourhood, open_share %v",
		r.options.Noise, r.options.MinAmount, r.options.OpenShare))
	r.Table(t)
	if r.noModel != nil {
		r.Note("skipping the local model rows: %v", r.noModel)
	}
	if r.noAhead != nil && (r.Data == "" || r.noModel == nil) { // with --data, both have the same cause
		r.Note("skipping the table for a new month: %v", r.noAhead)
	}
	if r.periods > 1 {
		r.Note("the %d periods are merged into one", r.periods)
	}
}

// limitsName returns the text of the "limits" column in the summary table.
func (r Row) limitsName() string {
	switch {
	case r.Hidden:
		return "alerts, reports hidden"
	case r.AlertShare > 0:
		return "alerts"
	case r.Limits != Limits{}:
		return "noise"
	}
	return ""
}

// showSweep prints a table of the precision and the remaining disclosure under each limit.
func (r display) showSweep() {
	r.Say("Each limit separately. The largest bank may add chains of accounts, " +
		"or take the mean of runs over the same data:")
	t := &human.Table{Left: []int{0, 1, 2, 3}}
	t.Add("method", "scores", "limit", "with", "joint",
		"scores recovered", "correlation", "initial scores", "reports inferred")
	for _, row := range sweep(r.noModel == nil) {
		l := r.line(row)
		limit := "none"
		with := ""
		switch {
		case row.Noise > 0:
			limit = fmt.Sprint("noise ", row.Noise)
		case row.OpenShare > 0:
			limit = fmt.Sprint("open_share ", row.OpenShare)
		case !row.MinAmount.IsZero():
			limit = fmt.Sprint("min_amount ", row.MinAmount)
		}
		if row.Chains {
			with = "chains"
		} else if row.Runs > 0 {
			with = fmt.Sprint(row.Runs, " runs")
		}
		t.Add(row.Method, row.Scores, limit, with, interval(l.Joint), l.recovery(), withBaseline(l.Correlation, nil),
			withBaseline(l.InitialRecovered, l.InitialGuessed), withBaseline(l.ReportsFound, l.ReportsSuspected))
	}
	r.Table(t)
}

// recovery formats the "scores recovered" column: the percentage recovered, the percentage that a
// constant guess achieves, and the number of scores targeted.
func (l line) recovery() string {
	if l.Recovered == nil {
		return ""
	}
	return fmt.Sprintf("%s of %4d", withBaseline(l.Recovered, l.Guessed), l.Dominant)
}

// interval formats e with its confidence interval, if it has one.
func interval(e *Estimate) string {
	switch {
	case e == nil:
		return ""
	case e.Plus == 0:
		return fmt.Sprintf("%.1f", e.Mean)
	}
	return fmt.Sprintf("%.1f ±%4.1f", e.Mean, e.Plus)
}

// withBaseline formats e, followed by baseline in parentheses if it is not nil.
func withBaseline(e, baseline *Estimate) string {
	switch {
	case e == nil:
		return ""
	case baseline == nil:
		return fmt.Sprintf("%.0f", e.Mean)
	}
	return fmt.Sprintf("%.0f (%2.0f)", e.Mean, baseline.Mean)
}
