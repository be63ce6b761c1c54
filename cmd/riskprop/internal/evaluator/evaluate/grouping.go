package evaluate

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/exampledata"
	"riskprop/party/analysis"
	"riskprop/party/bank/learn"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/party/propagate/plain"
)

// grouping holds the statistics for one way of grouping a method's alerts into cases. The Figures
// map has an entry for each applicable statistic in [groupFigures].
type grouping struct {
	Method  string               `json:"method"`
	Rule    string               `json:"rule"`
	Figures map[string]*Estimate `json:"figures"`
}

// groupFigure is a named ratio of two counters in a [tally].
type groupFigure struct {
	key, text   string
	percent     bool
	part, whole int
}

func groupFigures(t tally) []groupFigure {
	return []groupFigure{
		{"alerts", "alerts per bank", false, t.alerts, t.banks},
		{"launderers", "launderers among them, %", true, t.launderers, t.alerts},
		{"alerts_per_case", "alerts per case", false, t.alerts, t.cases},
		{"largest", "alerts in a bank's largest case", false, t.largest, t.banks},
		{"launderers_in_largest", "launderers among them, %", true, t.inLargest, t.largest},
		{"precision", "precision, all pairs, %", true, t.right, t.joined},
		{"precision_of_launderers", "of launderers only, %", true, t.right, t.joinedGuilty},
		{"recall", "recall, %", true, t.right, t.related},
		{"linkable", "pairs that a bank can link, %", true, t.linkable, t.related},
		{"asked_in_scheme", "asked about and in the scheme, %", true, t.askedRight, t.asked},
		{"listed", "accounts to ask about, per bank", false, t.listed, t.lists},
		{"launderers_listed", "launderers among them, %", true, t.listedRight, t.listed},
	}
}

// groupAll returns each network's case statistics, keyed by method.
func (o Options) groupAll(ctx context.Context, u *ui.UI) ([]map[string]tallies, error) {
	if o.Data == "" {
		return eachNetwork(ctx, u, "network", o.seeds(), func(i int) (map[string]tallies, error) {
			return o.groupGenerated(ctx, o.size(i))
		})
	}
	d, err := o.readData(u)
	if err != nil {
		return nil, err
	}
	return each(ctx, 1, func(int) (map[string]tallies, error) { return o.groupBoth(ctx, d, d, nil, o.Seed) })
}

// runGrouping implements --cases: it reports how well alerts are grouped into cases.
func (o Options) runGrouping(ctx context.Context, u *ui.UI) error {
	networks, err := o.groupAll(ctx, u)
	if err != nil {
		return err
	}
	var columns []grouping
	for _, method := range []string{flow, neighbourhood} {
		for rule, name := range groupRules {
			g := grouping{method, name, make(map[string]*Estimate)}
			for i, f := range groupFigures(tally{}) {
				e := estimate(samplesOf(networks, func(n map[string]tallies) (float64, bool) {
					ratio := groupFigures(n[method][rule])[i]
					return float64(ratio.part) / float64(ratio.whole), ratio.whole > 0
				}))
				if e == nil {
					continue
				}
				if !f.percent {
					e = &Estimate{e.Mean / 100, e.Plus / 100}
				}
				g.Figures[f.key] = e
			}
			columns = append(columns, g)
		}
	}
	showGrouping(u, columns)
	return u.Report(struct {
		Groupings []grouping `json:"groupings"`
		HubLimit  uint32     `json:"hub_limit,omitempty"`
	}{columns, o.HubLimit})
}

func showGrouping(u *ui.UI, columns []grouping) {
	methods, names := []string{""}, []string{"grouped by"}
	for _, g := range columns {
		methods, names = append(methods, g.Method), append(names, g.Rule)
	}
	t := &human.Table{Left: []int{0}}
	t.Add(methods...)
	t.Add(names...)
	for _, f := range groupFigures(tally{}) {
		cells := []string{f.text}
		for _, g := range columns {
			cells = append(cells, interval(g.Figures[f.key]))
		}
		if cmp.Or(cells[1:]...) != "" {
			t.Add(cells...)
		}
	}
	u.Table(t)
	u.Say("The baselines group alerts by direct payments only, or also by any shared counterparty.")
	u.Say("Precision is the share of same-case alert pairs that also share a scheme; recall is the reverse.")
}

// groupGenerated generates a network and tallies its cases. The flow method starts from cash-based
// scores, and the neighbourhood method from a trained model.
func (o Options) groupGenerated(ctx context.Context, size exampledata.Size) (map[string]tallies, error) {
	n, reported, err := o.generate(size)
	if err != nil {
		return nil, err
	}
	cash, err := export(n, exampledata.Layout{Periods: 1})
	if err != nil {
		return nil, err
	}
	return o.groupBoth(ctx, cash, reported, n.Schemes(), size.Seed)
}

// groupBoth tallies the cases of the flow and neighbourhood methods. The flow method starts from
// the scores in the first data set. The neighbourhood method uses models trained on the second.
func (o Options) groupBoth(
	ctx context.Context, initial, reported *data, schemes map[string]int, seed uint64,
) (map[string]tallies, error) {
	model, err := reported.train(ctx, seed)
	if err != nil {
		return nil, fmt.Errorf("%s cases need a local model: %w", neighbourhood, err)
	}
	both := make(map[string]tallies)
	if both[flow], err = initial.group(config.Parameters{Method: flow}, nil, schemes); err == nil {
		p := config.Parameters{Method: neighbourhood, HubLimit: o.HubLimit}
		both[neighbourhood], err = reported.group(p, model.results, schemes)
	}
	return both, err
}

// group runs the propagation described by p and tallies every bank's cases. If model is non-nil,
// its scores replace the initial scores. schemes maps launderers' IDs to scheme numbers, and is nil
// if they are unknown.
func (d *data) group(p config.Parameters, model []*learn.Scoring, schemes map[string]int) (sum tallies, err error) {
	m, err := p.Propagate(1)
	if err != nil {
		return sum, err
	}
	ledgers, err := d.read(p.Rules())
	if err != nil {
		return sum, err
	}
	for bank, l := range ledgers {
		l = l.OnePeriod()
		if model != nil {
			for i, score := range model[bank].Scores {
				l.Accounts[i].Score = score
			}
		}
		if l.Payments, err = d.files[bank].Payments(l.Bank); err != nil {
			return sum, err
		}
		ledgers[bank] = l
	}
	for bank, scores := range plain.Join(ledgers).Run(plain.Options{Delta: p.Deltas(), Periods: 1}) {
		result := analysis.Joint(m, d.banks, ledgers[bank], scores.Matching, scores.Scores)
		outcomes := make(map[string]string)
		for id, label := range d.labels[bank] {
			if label == ledger.Reported {
				outcomes[id] = label
			}
		}
		r := analysis.NewReport(result, analysis.Options{Labels: ledger.Labels{Outcomes: outcomes}})
		sum.add(ledgers[bank].Payments, r.Cases(), truth{d.labels[bank], schemes})
		d.tallyAskList(&sum[0], r.Cases())
	}
	return sum, nil
}

// tallyAskList counts the counterparties that one bank's cases recommend for enquiries to other
// banks. It also counts the launderers among them. Accounts at non-member banks have no labels and
// are assumed honest.
func (d *data) tallyAskList(t *tally, cases []analysis.Case) {
	listed := make(map[int]bool) // set of counterparties already counted, keyed by AskRank
	for _, c := range cases {
		for _, p := range c.Counterparties {
			if p.AskRank > 0 && !listed[p.AskRank] {
				listed[p.AskRank] = true
				bank := slices.Index(d.banks, p.Bank)
				t.listedRight += count(bank >= 0 && d.labels[bank][p.ID] != "")
			}
		}
	}
	t.lists++
	t.listed += len(listed)
}
