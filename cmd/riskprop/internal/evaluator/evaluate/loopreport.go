package evaluate

import (
	"cmp"
	"context"
	"fmt"
	"maps"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/stat"

	"riskprop/cmd/riskprop/internal/cli/folders"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/bank/learn"
	"riskprop/party/human"
	"riskprop/party/ledger"
)

// loopReport is the result of a multi-month evaluation. Its statistics are averages over several
// simulations, called draws. They exclude the first month, which is only used for training.
type loopReport struct {
	Data           string    `json:"data,omitempty"`
	Seeds          int       `json:"seeds"`
	Seed           uint64    `json:"seed"`
	MeanScore      float64   `json:"mean_score"` // target mean of the scaled scores; 0 disables scaling
	HubLimit       uint32    `json:"hub_limit,omitempty"`
	Months         int       `json:"months"`
	Accounts       int       `json:"accounts"` // number of accounts in the first month
	Banks          int       `json:"banks"`
	BaseRate       float64   `json:"base_rate"`  // percentage of accounts that launder per month
	Launderers     float64   `json:"launderers"` // distinct launderers, excluding those reported initially
	Investigations float64   `json:"investigations"`
	Loops          []loopRow `json:"loops"`

	banks []string
}

// loopRow records how many launderers one policy finds.
type loopRow struct {
	Ranking   string             `json:"ranking"`
	Found     *Estimate          `json:"found"`
	Gain      *Estimate          `json:"gain"` // additional launderers found compared with the "alone" policy
	ByDraw    []float64          `json:"by_draw"`
	ByBank    map[string]float64 `json:"by_bank"`
	Untrained float64            `json:"months_without_model"` // months without a model, summed over banks
}

// runLoops runs a multi-month evaluation of the policies and prints the results.
func (o Options) runLoops(ctx context.Context, u *ui.UI) (err error) {
	var months []*month
	if o.Data != "" {
		if months, err = o.readMonths(ctx, u); err != nil {
			return err
		}
		months = months[:cmp.Or(o.Months, len(months))]
		last := months[len(months)-1].Ledgers
		u.Matching(folders.Matches(last, ledger.Match(last)), true)
	}
	r := &loopReport{Data: string(o.Data), Seeds: o.seeds(), Seed: o.Seed, MeanScore: o.meanScore, HubLimit: o.HubLimit}
	for i, p := range policies {
		if i <= jointPolicy || o.Sweep {
			r.Loops = append(r.Loops,
				loopRow{Ranking: p.name, ByDraw: make([]float64, r.Seeds), ByBank: make(map[string]float64)})
		}
	}
	for i := range r.Seeds {
		u.Show("%s draw %d of %d", ui.Bar(i, r.Seeds), i+1, r.Seeds)
		if o.Data == "" {
			if months, err = o.generateMonths(ctx, i); err != nil {
				return err
			}
		}
		d := &draw{o, months, o.size(i).Seed, make(map[string]*learn.Model)}
		r.addPopulation(d)
		if o.Data != "" && r.BaseRate == 0 {
			return fmt.Errorf("%s in %s lists no launderers after %s: there is nothing to measure",
				folders.LaunderersFile, o.Data, months[0].Name)
		}
		if err := r.measure(ctx, d, i); err != nil {
			return err
		}
	}
	r.average()
	r.show(u)
	return u.Report(r)
}

// addPopulation records how many months, accounts and banks d has. It also adds d's laundering rate
// and launderer count to r's totals.
func (r *loopReport) addPopulation(d *draw) {
	r.Months, r.Accounts = len(d.months), d.months[0].Accounts()
	r.banks = d.months[0].Banks()
	r.Banks = len(r.banks)
	var rates []float64
	sought := make(map[ledger.Endpoint]bool)
	for _, m := range d.months[1:] {
		rates = append(rates, 100*float64(len(m.launders))/float64(m.Accounts()))
		maps.Copy(sought, m.launders)
	}
	for bank, desk := range d.initialDesks() {
		for id := range desk.taken {
			delete(sought, ledger.Endpoint{Bank: r.banks[bank], ID: id})
		}
	}
	r.BaseRate += stat.Mean(rates, nil)
	r.Launderers += float64(len(sought))
}

// measure runs each policy on d and records the results as draw i.
func (r *loopReport) measure(ctx context.Context, d *draw, i int) error {
	for p := range r.Loops {
		desks, err := d.run(ctx, policies[p])
		if err != nil {
			return err
		}
		row := &r.Loops[p]
		for bank, desk := range desks {
			row.ByDraw[i] += float64(desk.found)
			row.ByBank[r.banks[bank]] += float64(desk.found)
			row.Untrained += float64(desk.untrained)
			if p == jointPolicy {
				r.Investigations += float64(desk.investigated)
			}
		}
	}
	return nil
}

// average turns the sums over the draws into means.
func (r *loopReport) average() {
	n := float64(r.Seeds)
	r.BaseRate /= n
	r.Launderers /= n
	r.Investigations /= n
	for p := range r.Loops {
		row := &r.Loops[p]
		row.Found = estimateIn(1, row.ByDraw)
		row.Gain = estimateIn(1, floats.SubTo(make([]float64, r.Seeds), row.ByDraw, r.Loops[alonePolicy].ByDraw))
		row.Untrained /= n
		for bank := range row.ByBank {
			row.ByBank[bank] /= n
		}
	}
}

func (r *loopReport) show(u *ui.UI) {
	u.Say("%d months of %d accounts at %d banks; %.2f %% of the accounts launder in a month.",
		r.Months, r.Accounts, r.Banks, r.BaseRate)
	u.Say("Launderers found by each ranking, out of %.0f initially unreported, in %.0f investigations:",
		r.Launderers, r.Investigations)
	t := &human.Table{Left: []int{0}}
	t.Add(append([]string{"ranking", "found", "gain over alone"}, r.banks...)...)
	for _, row := range r.Loops {
		cells := []string{row.Ranking, interval(row.Found), interval(row.Gain)}
		for _, bank := range r.banks {
			cells = append(cells, fmt.Sprintf("%.1f", row.ByBank[bank]))
		}
		t.Add(cells...)
	}
	u.Table(t)
	u.Say("Figures are means of %d draws; ± is a 95 %% confidence interval. "+
		"Each row learns only from its own investigations.", r.Seeds)
	u.Say("Alone, a bank propagates its model's scores over its own payments; jointly, with the other banks' scores.")
	if r.Data != "" {
		u.Say("All draws share one network, so the intervals cover only the initial reports and the model's seed.")
	}
	if r.MeanScore == 0 {
		u.Note("the session has no mean_score, so all rows are unscaled")
	}
	if len(r.Loops) == len(policies) {
		u.Say("The bank without a model is %s, which rates its accounts at random.", r.banks[r.Banks-1])
	}
	if untrained := r.Loops[jointPolicy].Untrained; untrained > 0 {
		u.Note("in %.1f of the %d joint rankings of a draw, a bank had fewer than %d reports, "+
			"and used its risk_score column instead of a model", untrained, r.Banks*(r.Months-1), learn.MinReported)
	}
}
