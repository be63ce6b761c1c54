package evaluate

import (
	"context"
	"fmt"
	"math/rand/v2"

	"github.com/google/differential-privacy/go/v3/noise"

	"riskprop/party/bank/learn"
	"riskprop/party/human"
	"riskprop/party/ledger"
)

// step holds the result of one of the steps in [stepNames]. These steps rank a new month, which has
// no reported accounts yet.
type step struct {
	Name     string `json:"step"`
	Estimate        // average precision of the ranking after this step
}

// stepNames names the results of [Options.measureNewMonth], in order. Each step builds on the
// previous one.
var stepNames = []string{"local model", "with experience", "neighbourhood alone", "neighbourhood joint", "alerts"}

// learned holds the results of training on one network, indexed by bank.
type learned struct {
	features  []*learn.Features
	histories []*learn.History
	results   []*learn.Scoring // models and their scores for the training network
}

// train trains each bank's model. Only reported accounts serve as positive examples.
func (d *data) train(ctx context.Context, seed uint64) (l learned, err error) {
	for bank, name := range d.banks {
		f, err := learn.Read(ctx, d.files[bank], name)
		if err != nil {
			return l, err
		}
		h, err := learn.NewHistory([]learn.Month{{Features: f, Labels: ledger.Labels{ByID: d.labels[bank]}}})
		if err != nil {
			return l, err
		}
		l.features, l.histories = append(l.features, f), append(l.histories, h)
	}
	for _, h := range l.histories {
		result, err := learn.Pipeline{Seed: seed}.Run(ctx, h)
		if err != nil {
			return l, err
		}
		l.results = append(l.results, result)
	}
	return l, nil
}

// measureNewMonth scores a new month, ignoring its own reports, and returns the average precision
// after each step in [stepNames]. It omits the "alerts" step if o.AlertShare is 0. now[i] holds
// bank i's features for the month, and past holds the trained models.
func (o Options) measureNewMonth(t trial, now []*learn.Features, past learned) (ap []float64, err error) {
	random := rand.New(rand.NewPCG(t.seed, 0))
	seeded := func(sum, sensitivity int64) (int64, error) {
		sigma := noise.SigmaForGaussian(1, float64(sensitivity), learn.Epsilon, learn.Delta)
		return sum + int64(sigma*random.NormFloat64()), nil
	}
	files := make([]*learn.Experience, len(now))
	for bank, h := range past.histories {
		if files[bank], err = h.Release(seeded); err != nil {
			return nil, err
		}
	}
	t.model = make([]*learn.Scoring, len(now))
	for _, shared := range [][]*learn.Experience{nil, files} {
		for bank, h := range past.histories {
			m, err := h.Consult(past.results[bank].Model, shared)
			if err != nil {
				return nil, err
			}
			r, err := m.Score(now[bank], nil)
			if err != nil {
				return nil, err
			}
			t.model[bank] = &learn.Scoring{Scores: r.Scores}
		}
		ap = append(ap, t.measure(Row{Method: localModel})[alone])
	}
	t.skipDisclosure = true
	row := Row{Method: neighbourhood, Scores: modelScores}
	exact := t.measure(row)
	ap = append(ap, exact[alone], exact[joint])
	if o.AlertShare > 0 {
		row.Limits = Limits{AlertShare: o.AlertShare, MinAmount: o.MinAmount}
		ap = append(ap, t.measure(row)[joint])
	}
	return ap, nil
}

// summarizeNewMonth fills in r.NewMonth, averaging each step over all networks. It omits the
// table if any network has no result, since an average of the others would be biased.
func (r *report) summarizeNewMonth(results []result) {
	for _, one := range results {
		if one.ahead == nil {
			r.noAhead = one.noAhead
			return
		}
	}
	for i, name := range stepNames {
		var samples []float64
		for _, one := range results {
			if i < len(one.ahead) {
				samples = append(samples, one.ahead[i])
			}
		}
		if samples != nil {
			r.NewMonth = append(r.NewMonth, step{name, *estimate(samples)})
		}
	}
}

func (r display) showNewMonth() {
	r.Say("A new month, with no reports yet:")
	t := &human.Table{Left: []int{0}}
	t.Add("step", "average precision", "change")
	for i, s := range r.NewMonth {
		change := ""
		if i > 0 {
			change = fmt.Sprintf("%+.1f", s.Mean-r.NewMonth[i-1].Mean)
		}
		t.Add(s.Name, interval(&s.Estimate), change)
	}
	r.Table(t)
	if r.Data != "" && r.options.History == "" {
		r.Say("These models were trained on other accounts of the same month: add an earlier month with --history.")
	}
	r.Say("The same month, once its own reports are known:")
}
