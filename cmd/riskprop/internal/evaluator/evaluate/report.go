package evaluate

import (
	"fmt"

	"gonum.org/v1/gonum/floats"

	"riskprop/exampledata"
	"riskprop/party/analysis"
	"riskprop/party/human"
)

// report is the result of an evaluation.
type report struct {
	Data     string   `json:"data,omitempty"`  // the --data folder; empty for generated data
	Seeds    int      `json:"seeds,omitempty"` // number of networks generated per scenario
	Seed     uint64   `json:"seed,omitempty"`
	HubLimit uint32   `json:"hub_limit,omitempty"`
	Accounts int      `json:"accounts"`
	Banks    int      `json:"banks"`
	Grid     []figure `json:"cases,omitempty"`
	NewMonth []step   `json:"new_month,omitempty"`
	BestList string   `json:"best_list"`
	Rows     []line   `json:"rows"`

	// Matching shows how well the banks' records of their mutual payments agree. It is set only
	// with --data.
	Matching map[string][]analysis.Match `json:"matching,omitempty"`

	options  Options
	noModel  error       // why the local model's rows were skipped, or nil
	noAhead  error       // why NewMonth was skipped, or nil
	periods  int         // number of periods in user-supplied data
	layers   bool        // whether the labels identify layering accounts
	networks []qualities // --grid results, one entry per network
}

// figure holds the detection metrics of one variant, in percent.
type figure struct {
	variant
	Precision Estimate `json:"precision_at_20_percent_recall"`
	Average   Estimate `json:"average_precision"`
	First     Estimate `json:"recall_in_first_100"`
	Layers    Estimate `json:"layers_in_first_100"`
	Withheld  Estimate `json:"accounts_withheld"`
}

// values returns the given metric of v for each network on which v was measured.
func (r *report) values(v variant, measure int) []float64 {
	return samplesOf(r.networks, func(n qualities) (float64, bool) {
		q, measured := n[v]
		return q[measure], measured
	})
}

// summarizeGrid fills in r.Grid with the estimates for each measured variant.
func (r *report) summarizeGrid() {
	for _, w := range exampledata.Worlds() {
		for _, v := range variants(w.Name) {
			if r.values(v, Precision) == nil {
				continue
			}
			var e [measures]Estimate
			for measure := range e {
				e[measure] = *estimate(r.values(v, measure))
			}
			f := figure{v, e[Precision], e[Average], e[First], e[Layers], e[Withheld]}
			if r.Data != "" {
				f.World, f.Periods = "", r.periods
			}
			r.Grid = append(r.Grid, f)
		}
	}
}

// joint returns the given metric for each network when the banks propagate scores jointly.
func (r *report) joint(world string, s Setting, measure int) []float64 {
	return r.values(variant{world, Joint, s}, measure)
}

// alone returns the given metric for each network when every bank uses only its own data. Income
// from other banks is either ignored or given a score of 0, whichever yields the higher mean.
func (r *report) alone(world string, s Setting, measure int) []float64 {
	ignore := r.values(variant{world, AloneIgnore, s}, measure)
	income := r.values(variant{world, AloneIncome, s}, measure)
	if estimate(income).Mean > estimate(ignore).Mean {
		return income
	}
	return ignore
}

// minus returns the element-wise difference a - b.
func minus(a, b []float64) []float64 { return floats.SubTo(make([]float64, len(a)), a, b) }

// showGrid prints the tables for --grid.
func (r display) showGrid() {
	r.Say("The flow method on the initial scores, without limits. Each figure is the unweighted mean over the banks:")
	t := &human.Table{Left: []int{0, 1}}
	t.Add("precision", "precision at 20 % recall")
	t.Add("average", "average precision, over the whole ranking")
	t.Add("recall", "recall in the top 100 accounts of each bank")
	if r.layers {
		t.Add("layers", "the same for layering accounts, where no bank has seen cash")
	}
	t.Add("gain", "joint minus alone")
	r.Table(t)
	r.showRules()
	r.showSettings()
	r.showMinSources()
	if r.Data == "" {
		r.showWorlds()
	}
}

// cell formats the mean and confidence interval of samples.
func cell(samples []float64) string { return interval(estimate(samples)) }

// columns returns the headings of the displayed metrics, indexed like [Quality].
func (r *report) columns() []string {
	if r.layers {
		return []string{"precision", "average", "recall", "layers"}
	}
	return []string{"precision", "average", "recall"}
}

// showRules prints a table comparing the rules for which payments count as income.
func (r display) showRules() {
	r.Say("Rules:")
	t := &human.Table{Left: []int{0, 3}}
	t.Add(append([]string{"rules", "delta", "iterations", "score"}, r.columns()...)...)
	add := func(cells []string, samples func(measure int) []float64) {
		for measure := range r.columns() {
			cells = append(cells, cell(samples(measure)))
		}
		t.Add(cells...)
	}
	add([]string{"(initial score)", "", "", ""}, func(m int) []float64 { return r.values(initial(baseWorld()), m) })
	for _, s := range compared() {
		alone := func(m int) []float64 { return r.alone(baseWorld(), s, m) }
		joint := func(m int) []float64 { return r.joint(baseWorld(), s, m) }
		add([]string{s.Rules, fmt.Sprint(s.Delta), fmt.Sprint(s.Iterations), "alone"}, alone)
		add([]string{"", "", "", "joint"}, joint)
		add([]string{"", "", "", "gain"}, func(m int) []float64 { return minus(joint(m), alone(m)) })
	}
	r.Table(t)
}

// showSettings prints a table comparing values of delta, iterations and periods.
func (r display) showSettings() {
	r.Say("Settings, joint: precision / average, by the number of iterations in each period:")
	t := &human.Table{Left: []int{0}}
	header := []string{"rules", "periods", "delta"}
	for _, iterations := range grid.iterations {
		header = append(header, fmt.Sprint(iterations))
	}
	t.Add(header...)
	for _, name := range grid.rules {
		for _, periods := range grid.periods {
			if r.Data != "" && periods > 1 {
				break
			}
			for _, delta := range grid.deltas {
				row := []string{name, fmt.Sprint(max(periods, r.periods)), fmt.Sprint(delta)}
				for _, iterations := range grid.iterations {
					s := setting(name, delta, iterations, periods)
					row = append(row, fmt.Sprintf("%.0f / %.0f",
						estimate(r.joint(baseWorld(), s, Precision)).Mean,
						estimate(r.joint(baseWorld(), s, Average)).Mean))
				}
				t.Add(row...)
			}
		}
	}
	r.Table(t)
}

// showMinSources prints the detection metrics for each value of min_sources. That setting withholds
// scores that could reveal another bank's scores.
func (r display) showMinSources() {
	r.Say("min_sources, with own funds, delta %v, %d iterations. "+
		"Accounts with withheld scores are ranked by their score alone.",
		suggested.Delta, suggested.Iterations)
	t := new(human.Table)
	t.Add(append([]string{"min_sources", "withheld"}, r.columns()...)...)
	for _, least := range minSources {
		s := suggested
		s.MinSources = least
		row := []string{fmt.Sprint(least), fmt.Sprintf("%.0f", estimate(r.joint(baseWorld(), s, Withheld)).Mean)}
		for measure := range r.columns() {
			row = append(row, cell(r.joint(baseWorld(), s, measure)))
		}
		t.Add(row...)
	}
	r.Table(t)
}

// showWorlds prints the precision with and without propagation for each scenario.
func (r display) showWorlds() {
	r.Say("Scenarios: precision. Reference: delta %v, %d iteration. The others: delta %v, %d iterations.",
		classic.Delta, classic.Iterations, suggested.Delta, suggested.Iterations)
	t := &human.Table{Left: []int{0}}
	t.Add("scenario", "initial score", "reference", "own funds: alone", "joint", "gain", "no wages: joint")
	for _, w := range exampledata.Worlds() {
		alone, joint := r.alone(w.Name, suggested, Precision), r.joint(w.Name, suggested, Precision)
		t.Add(w.Text, cell(r.values(initial(w.Name), Precision)), cell(r.joint(w.Name, classic, Precision)),
			cell(alone), cell(joint), cell(minus(joint, alone)), cell(r.joint(w.Name, wageless, Precision)))
	}
	r.Table(t)
}
