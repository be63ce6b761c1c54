package evaluate

import (
	"slices"

	"riskprop/crypto/fixed"
	"riskprop/schema"
)

// Row describes one way to rank accounts, and the tactics that a curious (semi-honest) bank uses to
// infer other banks' scores from the results.
type Row struct {
	Method string `json:"method"`           // flow, neighbourhood, localModel, or one of simpleLists
	Scores string `json:"scores,omitempty"` // input to the propagation: initialScores or modelScores
	Limits
	Chains bool `json:"chains,omitempty"` // the curious bank adds chains of fake accounts
	// Runs is the number of runs on the same data. The curious bank averages their results to
	// reduce the noise. Zero means one run.
	Runs int `json:"runs,omitempty"`
	// Hidden makes all banks propagate scores that hide which accounts they have reported, as learn
	// does by default.
	Hidden bool `json:"reports_hidden,omitempty"`
}

// Limits are the session settings that restrict disclosure. The zero value imposes no limits.
type Limits struct {
	Noise      float64      `json:"noise,omitempty"`
	OpenShare  float64      `json:"open_share,omitempty"` // fraction of joint scores to release; 0 means all
	MinAmount  fixed.Amount `json:"min_amount,omitzero"`
	AlertShare float64      `json:"alert_share,omitempty"`
}

// Values of Row.Method and Row.Scores.
const (
	flow          = schema.Flow
	neighbourhood = schema.Neighbourhood
	localModel    = "local model"
	initialScores = "initial"
	modelScores   = "model"
)

const monthlyRuns = 12

func amount(whole uint64) fixed.Amount { return fixed.Units(whole * 10_000) }

// limits returns the given method's disclosure limits for the summary table's "noise" row. The
// values come from the flags.
func (o Options) limits(method string) Limits {
	l := Limits{Noise: o.Noise, MinAmount: o.MinAmount}
	if method == neighbourhood && o.OpenShare < 1 {
		l.OpenShare = o.OpenShare
	}
	return l
}

// rows returns the rows to measure, without duplicates.
func (o Options) rows(hasModel bool) []Row {
	var rows []Row
	for _, name := range simpleLists() {
		rows = append(rows, Row{Method: name})
	}
	all := o.summary(hasModel)
	if o.Sweep {
		all = append(all, sweep(hasModel)...)
	}
	for _, r := range append(all, o.alerts(hasModel)...) {
		if !slices.Contains(rows, r) {
			rows = append(rows, r)
		}
	}
	return rows
}

// defaultRows returns one row per propagation method, with the input scores that the method is
// designed for.
func defaultRows(hasModel bool) []Row {
	rows := []Row{{Method: flow, Scores: initialScores}, {Method: neighbourhood, Scores: initialScores}}
	if hasModel {
		rows[1].Scores = modelScores
	}
	return rows
}

// summary returns the main rows of the summary table. The table's other rows come from simpleLists
// and [Options.alerts].
func (o Options) summary(hasModel bool) (rows []Row) {
	scores := []string{initialScores}
	if hasModel {
		rows, scores = []Row{{Method: localModel}}, append(scores, modelScores)
	}
	for _, exact := range defaultRows(hasModel) {
		for _, s := range scores {
			rows = append(rows, Row{Method: exact.Method, Scores: s})
			if limits := o.limits(exact.Method); s == exact.Scores && limits != (Limits{}) {
				rows = append(rows, Row{Method: exact.Method, Scores: s, Limits: limits})
			}
		}
	}
	return rows
}

// alerts returns the rows that use alert_share. If hasModel is set, they include rows in which the
// banks hide which accounts they have reported.
func (o Options) alerts(hasModel bool) (rows []Row) {
	if o.AlertShare == 0 {
		return nil
	}
	for _, r := range defaultRows(hasModel) {
		r.Limits = Limits{AlertShare: o.AlertShare, MinAmount: o.MinAmount}
		if r.Scores == initialScores {
			rows = append(rows, r)
		}
		if hasModel {
			r.Scores = modelScores
			rows = append(rows, r)
			r.Hidden = true
			rows = append(rows, r)
		}
	}
	return rows
}

// sweep returns the rows for --sweep, which vary one limit at a time.
func sweep(hasModel bool) (rows []Row) {
	for _, r := range defaultRows(hasModel) {
		add := func(l Limits, chains bool, runs int) {
			rows = append(rows, Row{r.Method, r.Scores, l, chains, runs, false})
		}
		for _, sigma := range []float64{0, 0.02, 0.05, 0.1} {
			add(Limits{Noise: sigma}, false, 0)
			add(Limits{Noise: sigma}, true, 0)
			if sigma > 0 {
				add(Limits{Noise: sigma}, false, monthlyRuns)
			}
		}
		for _, least := range []uint64{1, 10, 50, 100, 500} {
			add(Limits{MinAmount: amount(least)}, false, 0)
		}
		if r.Method == neighbourhood {
			add(Limits{OpenShare: 0.25}, false, 0)
			add(Limits{OpenShare: 0.1}, false, 0)
		}
	}
	return rows
}
