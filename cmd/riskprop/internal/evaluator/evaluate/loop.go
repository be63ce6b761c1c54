package evaluate

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"slices"

	"riskprop/party/bank/learn"
	"riskprop/party/ledger"
	"riskprop/party/propagate/plain"
)

const (
	defaultMeanScore = 0.01 // mean_score in configs/neighbourhood.yaml
	outcomeDelay     = 2    // months until an alert's outcome is available to a run
	lookBack         = 12   // months of history used for training, as in the monthly command
)

// policy describes how the banks rank their accounts in a multi-month evaluation.
type policy struct {
	name     string
	view     View // Initial, AloneIncome or Joint
	unscaled bool // scores are not scaled to a common mean, and reported accounts keep a score of 1
	visible  bool // a reported account's score of 1 is also sent to the other banks
	rated    bool // the last bank uses random ratings instead of a model
}

// policies lists the policies to compare. The entries after jointPolicy run only with --sweep.
//
// Setting visible has no effect unless unscaled is also set. When scores are scaled, an account
// gets a score of 1 only if it was reported for the current month. The simulation scores each month
// before those reports are known.
var policies = []policy{
	{name: localModel, view: Initial},
	{name: "alone", view: AloneIncome},
	{name: "joint", view: Joint},
	{name: "joint, unscaled", view: Joint, unscaled: true},
	{name: "joint, unscaled, reports visible", view: Joint, unscaled: true, visible: true},
	{name: "joint, one without a model", view: Joint, rated: true},
	{name: "joint, unscaled, one without a model", view: Joint, unscaled: true, rated: true},
}

// Indexes into policies.
const alonePolicy, jointPolicy = 1, 2

// draw is one simulation over consecutive months, with its own random choice of initial reports.
type draw struct {
	options Options
	months  []*month
	seed    uint64
	models  map[string]*learn.Model // cache keyed by the training inputs: bank, months and reports
}

// desk is the state of a bank's investigations under one policy.
type desk struct {
	taken   map[string]bool // accounts already investigated or under investigation
	reports [][]string      // reported account IDs, indexed by the month of the laundering

	investigated, found int
	untrained           int // months in which the bank had no model
}

// run simulates all months under p and returns each bank's final state.
func (d *draw) run(ctx context.Context, p policy) ([]*desk, error) {
	desks := d.initialDesks()
	for k := 1; k < len(d.months); k++ {
		ledgers := make([]*ledger.Ledger, len(desks))
		for bank, desk := range desks {
			s, err := d.score(ctx, p, k, bank, desk.reports[:max(0, k-outcomeDelay)+1])
			if err != nil {
				return nil, err
			}
			if s.Model == nil {
				desk.untrained++
			}
			ledgers[bank] = rescored(d.months[k].Ledgers[bank], s.Scores, s.Sent)
		}
		for bank, values := range p.rank(ledgers, d.options.AlertShare) {
			capacity := cmp.Or(d.options.Capacity, (len(values)+99)/100)
			desks[bank].investigate(d.months[k], bank, ranked(accountIDs(ledgers[bank]), values), capacity)
		}
	}
	return desks, nil
}

// initialDesks returns each bank's starting state, in which a random share of the first month's
// launderers is already reported.
func (d *draw) initialDesks() (desks []*desk) {
	first, random := d.months[0], rand.New(rand.NewPCG(d.seed, 4))
	for _, l := range first.Ledgers {
		ids := slices.DeleteFunc(accountIDs(l), func(id string) bool {
			return !first.launders[ledger.Endpoint{Bank: l.Bank, ID: id}]
		})
		ids = drawShare(random, ids, d.options.Reported)
		taken := make(map[string]bool)
		for _, id := range ids {
			taken[id] = true
		}
		desks = append(desks, &desk{taken: taken, reports: [][]string{ids}})
	}
	return desks
}

// score returns a bank's initial scores for month k, given the reports that it knows by then.
func (d *draw) score(ctx context.Context, p policy, k, bank int, known [][]string) (*learn.Scoring, error) {
	now := learn.Month{Features: d.months[k].features[bank], Dates: make(map[string]ledger.Date)}
	if p.rated && bank == len(d.months[k].features)-1 {
		now.Features, known = withRatings(*now.Features), nil
	}
	now.Labels.ByID = make(map[string]string)
	var past []learn.Month
	first := max(0, k-lookBack)
	for j, ids := range known {
		if j >= first {
			past = append(past, learn.Month{Features: d.months[j].features[bank]})
		}
		for _, id := range ids {
			now.Labels.ByID[id], now.Dates[id] = ledger.Reported, d.months[j].middle
		}
	}
	h, err := learn.NewHistory(append(past, now))
	if err != nil {
		return nil, err
	}
	for j, ids := range known {
		if j >= first && h.ByMonth[j-first] < len(ids) {
			return nil, fmt.Errorf("the payments of %s in %s do not span the middle of that month: "+
				"name each folder after the dates in it", now.Ledger.Bank, d.months[j].Name)
		}
	}
	key := fmt.Sprint(bank, first, now.Dates)
	pipeline := learn.Pipeline{Seed: d.seed, Model: d.models[key], Fallback: true, ShowReports: p.visible}
	if !p.unscaled {
		pipeline.MeanScore = d.options.meanScore
	}
	s, err := pipeline.Run(ctx, h)
	if err != nil {
		return nil, err
	}
	d.models[key] = s.Model
	return s, context.Cause(ctx)
}

// withRatings returns a copy of f in which each score is derived from a hash of the account's ID.
// The scores are thus uninformative but stable across months.
func withRatings(f learn.Features) *learn.Features {
	var ratings []float64
	for _, a := range f.Ledger.Accounts {
		ratings = append(ratings, []float64{0.1, 0.5, 0.9}[crc32.ChecksumIEEE([]byte(a.ID))%3])
	}
	f.Ledger = rescored(f.Ledger, ratings, ratings)
	return &f
}

// rank returns the values by which each bank orders its accounts.
func (p policy) rank(ledgers []*ledger.Ledger, alertShare float64) [][]float64 {
	values := make([][]float64, len(ledgers))
	switch p.view {
	case Joint:
		for bank, r := range plain.Join(ledgers).Run(plain.Options{AlertShare: alertShare}) {
			values[bank] = finals(r)
		}
	case AloneIncome:
		for bank, l := range ledgers {
			values[bank] = finals(plain.Alone(l, nil).Run(plain.Options{})[0])
		}
	default:
		for bank := range ledgers {
			values[bank] = (&trial{ledgers: ledgers}).list(byScore, bank)
		}
	}
	return values
}

// investigate examines the top-ranked accounts that have not been investigated yet, up to capacity.
// It reports the ones that launder money in month m.
func (d *desk) investigate(m *month, bank int, ranking []string, capacity int) {
	ranking = slices.DeleteFunc(ranking, func(id string) bool { return d.taken[id] })
	var reports []string
	for _, id := range ranking[:min(capacity, len(ranking))] {
		d.taken[id] = true
		d.investigated++
		if m.launders[ledger.Endpoint{Bank: m.Ledgers[bank].Bank, ID: id}] {
			reports = append(reports, id)
		}
	}
	d.found += len(reports)
	d.reports = append(d.reports, reports)
}
