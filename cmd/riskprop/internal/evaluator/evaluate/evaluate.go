// Package evaluate measures how well each method detects launderers in labelled data, and how much
// its results disclose. No bank sees another's accounts, so every bank ranks its own.
package evaluate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
	"golang.org/x/sync/errgroup"

	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/folders"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/crypto/fixed"
	"riskprop/exampledata"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/schema"
)

// Options holds the flags of the evaluate command. The defaults of AlertShare and MinAmount match
// the template configs/neighbourhood.yaml.
type Options struct {
	Months       int          `placeholder:"N" help:"Count the launderers found over N consecutive months, such as 7, where only investigated accounts get outcomes. Defaults to all months in --data, if any."`
	Launderers   float64      `placeholder:"SHARE" help:"With generated months: share of the accounts that launder each month, such as 0.001 (default: set by the scenario)."`
	Capacity     int          `placeholder:"N" help:"With --months: accounts that each bank investigates per month (default: 1 % of its accounts)."`
	Seeds        *int         `placeholder:"N" help:"Networks to generate per scenario or, for months in --data, random draws of the initial reports (default: 5, or 10 with --grid). More give narrower confidence intervals."`
	Seed         uint64       `default:"1" help:"Random seed for the first network, incremented for each further one."`
	Accounts     int          `default:"20000" help:"Total accounts across all banks."`
	Banks        int          `default:"3" help:"Number of banks, 3 to 31."`
	Scenario     string       `default:"base" placeholder:"NAME" help:"Scenario to generate, such as one-bank. An unknown name lists the choices."`
	Reported     float64      `default:"0.33" placeholder:"SHARE" help:"Share of each bank's launderers that it has reported; their score is 1. With --months, applies to the first month, which is only for training. With 0, scores come from cash. Applies to a single month of --data only if set explicitly."`
	WholeSchemes bool         `help:"Mark either all or none of a scheme's accounts as reported."`
	Data         flags.Folder `placeholder:"DIR" help:"Data to evaluate: one subfolder per bank, with the known launderers in labels.csv, or the output of gen --months."`
	History      flags.Folder `placeholder:"DIR" help:"With --data: an earlier month of the same banks, whose reports train the models for the new month."`
	AlertShare   float64      `default:"0.02" placeholder:"SHARE" help:"Share of the accounts released in the 'alerts' rows; 0 omits those rows."`
	Noise        float64      `default:"0.05" placeholder:"SIGMA" help:"Standard deviation of the noise in the 'noise' rows."`
	OpenShare    float64      `default:"0.25" placeholder:"SHARE" help:"Share of the accounts released in the 'noise' rows."`
	MinAmount    fixed.Amount `default:"10" placeholder:"AMOUNT" help:"Minimum amount of an edge in the 'alerts' and 'noise' rows."`
	HubLimit     uint32       `placeholder:"N" help:"With the neighbourhood method, lower the scores of accounts with more counterparties than this, such as 100."`
	Session      string       `placeholder:"FILE" help:"Take alert_share and min_amount from this session file instead; with --months, also mean_score."`
	Sweep        bool         `help:"Also vary each limit separately, and infer scores with chains of accounts and from twelve runs. With --months: also try unscaled scores, visible reports, and a bank without a model."`
	Grid         *bool        `negatable:"" help:"Also compare the rules and settings of the flow method, in all scenarios and without reports. Slow; --json implies it unless --no-grid is given."`
	Cases        bool         `help:"Measure only how well the report's cases match the laundering schemes or, with --data, their sizes."`
	ui.Format

	meanScore     float64 // target mean of the scaled scores in a multi-month evaluation
	reportedGiven bool    // whether --reported was set explicitly
}

// AfterApply is a Kong hook that records whether --reported was set and applies the output format.
func (o *Options) AfterApply(c *kong.Context, u *ui.UI) error {
	o.reportedGiven = flags.Given(c, "reported") != nil
	return o.Format.AfterApply(u)
}

// ReadsOneNetwork reports whether --data holds a single set of bank folders rather than several
// months.
func (o Options) ReadsOneNetwork() bool { return o.Data != "" && !o.overMonths() }

const (
	minSeeds = 2 // a confidence interval needs two samples
	maxSeeds = 1000
)

// Run performs the evaluation and prints the results.
func (o Options) Run(ctx context.Context, u *ui.UI) error {
	o.meanScore = defaultMeanScore
	if o.Session != "" {
		if err := o.readSession(); err != nil {
			return err
		}
	}
	if err := o.check(); err != nil {
		return err
	}
	if o.HubLimit > 0 {
		u.Say("With the neighbourhood method, every bank uses a hub limit of %d.", o.HubLimit)
	}
	if o.overMonths() {
		return o.runLoops(ctx, u)
	}
	if o.Cases {
		return o.runGrouping(ctx, u)
	}
	measure := o.evaluateGenerated
	if o.Data != "" {
		measure = o.evaluateUserData
	}
	report, err := measure(ctx, u)
	if err != nil {
		return err
	}
	if report.Matching != nil {
		u.Matching(report.Matching, true)
	}
	report.HubLimit = o.HubLimit
	display{report, u}.show()
	return u.Report(report)
}

func (o *Options) readSession() error {
	s, err := config.LoadSession(o.Session)
	if err != nil {
		return err
	}
	m, err := s.Propagation()
	o.AlertShare, o.MinAmount = float64(m.AlertShare)/schema.ShareUnit, fixed.Units(m.MinAmount)
	o.meanScore = s.MeanScore
	if err == nil && o.overMonths() && (!m.Neighbourhood || m.Noise > 0 || m.OpenShare > 0) {
		return fmt.Errorf("%s: evaluating several months requires the neighbourhood method, "+
			"without noise or open_share", o.Session)
	}
	return cmp.Or(err, s.CheckLines())
}

func (o Options) check() error {
	gridRequested := o.Grid != nil && *o.Grid
	hasSingleMonthFlag := o.Cases || o.History != "" || o.WholeSchemes || gridRequested
	// The literals below are the flags' defaults.
	customNoise := o.Noise != 0.05 || o.OpenShare != 0.25
	customNetwork := o.Accounts != 20000 || o.Banks != 3 || o.Scenario != "base"
	switch {
	case o.seeds() < minSeeds || o.seeds() > maxSeeds:
		return fmt.Errorf("--seeds must be between %d and %d, got %d", minSeeds, maxSeeds, o.seeds())
	case !(o.Reported >= 0 && o.Reported < 1):
		return fmt.Errorf("--reported must be at least 0 and less than 1, got %v", o.Reported)
	case o.Months < 0 || o.Months == 1:
		return fmt.Errorf("--months must be at least 2 (the first is only for training), got %d", o.Months)
	case o.Capacity < 0 || (o.Capacity > 0 && !o.overMonths()):
		return errors.New("--capacity must be positive and needs --months")
	case o.Launderers != 0 && (o.Months == 0 || o.Data != ""):
		return errors.New("--launderers needs --months and cannot be used with --data")
	case o.overMonths() && hasSingleMonthFlag:
		return errors.New("--cases, --history, --whole-schemes and --grid cannot be used with several months")
	case o.overMonths() && customNoise:
		return errors.New("--noise and --open-share cannot be used with several months: use --alert-share")
	case o.overMonths() && o.Data != "" && customNetwork:
		return errors.New("--accounts, --banks and --scenario cannot be used with --data")
	case o.Cases && (o.Sweep || gridRequested):
		return errors.New("--cases cannot be used with --sweep or --grid")
	case o.History != "" && (o.Data == "" || o.Cases):
		return errors.New("--history needs --data and cannot be used with --cases")
	case o.OpenShare == 0:
		return errors.New("--open-share must be greater than 0; use 1 to release all scores")
	}
	p := config.Parameters{Method: neighbourhood, Noise: o.Noise, OpenShare: o.OpenShare, MinAmount: o.MinAmount}
	_, err := p.Propagate(1)
	_, alertErr := config.Parameters{AlertShare: o.AlertShare}.Propagate(1)
	return cmp.Or(err, alertErr)
}

// overMonths reports whether consecutive months are evaluated.
func (o Options) overMonths() bool { return o.Months != 0 || len(o.monthFolders()) > 0 }

// wantsGrid reports whether to compare the flow method's settings (--grid). The default is true
// with --json, because scripts expect the comparison under the JSON key "cases".
func (o Options) wantsGrid() bool { return !o.Cases && !o.overMonths() && *cmp.Or(o.Grid, &o.JSON) }

// seeds returns the number of networks, or random draws, per scenario.
func (o Options) seeds() int {
	switch {
	case o.Seeds != nil:
		return *o.Seeds
	case o.wantsGrid():
		return 10
	}
	return 5
}

// world returns the scenario of the generated networks.
func (o Options) world() (exampledata.World, error) {
	var names []string
	for _, w := range exampledata.Worlds() {
		names = append(names, w.Name)
		if w.Name == o.Scenario {
			return w, nil
		}
	}
	return exampledata.World{},
		fmt.Errorf("unknown scenario %q: choose one of %s", o.Scenario, strings.Join(names, ", "))
}

// size returns the dimensions and seed of generated network i.
func (o Options) size(i int) exampledata.Size {
	return exampledata.Size{Banks: o.Banks, Accounts: o.Accounts, Seed: o.Seed + uint64(i)}
}

func (o Options) evaluateGenerated(ctx context.Context, u *ui.UI) (*report, error) {
	results, err := o.measureNetworks(ctx, u, nil)
	if err != nil {
		return nil, err
	}
	r := &report{Seeds: o.seeds(), Seed: o.Seed, Accounts: o.Accounts, Banks: o.Banks, options: o, layers: true}
	for _, one := range results {
		r.noModel = cmp.Or(r.noModel, one.noModel)
	}
	if r.noModel != nil && slices.ContainsFunc(results, func(one result) bool { return one.noModel == nil }) {
		// Training failed on only some networks. Measure again without models, so that every
		// network has results for the same ranking methods.
		if results, err = o.measureNetworks(ctx, u, r.noModel); err != nil {
			return nil, err
		}
	}
	r.summarize(results)
	if o.wantsGrid() {
		r.networks, err = o.measureWorlds(ctx, u)
		r.summarizeGrid()
	}
	return r, err
}

// measureNetworks generates a network for each seed and calls measureNetwork on it.
func (o Options) measureNetworks(ctx context.Context, u *ui.UI, noModel error) ([]result, error) {
	return eachNetwork(ctx, u, "network", o.seeds(), func(i int) (result, error) {
		_, d, err := o.generate(o.size(i))
		if err != nil {
			return result{}, err
		}
		_, earlier, err := o.generate(o.size(i + maxSeeds))
		if err != nil {
			return result{}, err
		}
		return o.measureNetwork(ctx, d, earlier, o.size(i).Seed, noModel)
	})
}

// generate returns a new network for the scenario, and its data with payment dates and reported
// accounts.
func (o Options) generate(size exampledata.Size) (*exampledata.Network, *data, error) {
	world, err := o.world()
	if err != nil {
		return nil, nil, err
	}
	n, err := world.Generate(size)
	if err != nil {
		return nil, nil, err
	}
	layout := exampledata.Layout{Periods: 1, Days: true, Reported: o.Reported, Whole: o.WholeSchemes, Seed: size.Seed}
	d, err := export(n, layout)
	return n, d, err
}

// evaluateUserData evaluates the network in --data.
func (o Options) evaluateUserData(ctx context.Context, u *ui.UI) (*report, error) {
	u.Show("  measuring %s …", o.Data)
	d, err := o.readData(u)
	if err != nil {
		return nil, err
	}
	earlier := d
	if o.History != "" {
		if earlier, err = readBanks(u, string(o.History)); err != nil {
			return nil, err
		}
		if !slices.Equal(earlier.banks, d.banks) {
			return nil, fmt.Errorf("%s and %s have different banks: both must contain the same bank folders",
				o.History, o.Data)
		}
		o.drawReports(u, earlier, string(o.History))
	}
	measured, err := o.measureNetwork(ctx, d, earlier, o.Seed, nil)
	if err != nil {
		return nil, err
	}
	r := &report{Data: string(o.Data), Banks: len(d.Ledgers), Accounts: d.Accounts(), options: o, periods: d.Periods(),
		noModel: measured.noModel, Matching: folders.Matches(d.Ledgers, ledger.Match(d.Ledgers))}
	r.summarize([]result{measured})
	if o.wantsGrid() {
		err = r.measureGrid(d)
	}
	return r, err
}

// measureNetwork measures each ranking method in [Options.rows] on d. It also scores d as a new
// month, using models trained on the earlier data. It omits the methods that need a model if
// training on d fails, or if noModel holds another network's training error.
func (o Options) measureNetwork(ctx context.Context, d, earlier *data, seed uint64, noModel error) (result, error) {
	t := newTrial(d, seed)
	t.hubLimit = o.HubLimit
	own, err := d.train(ctx, seed)
	t.model = own.results
	r := result{noModel: cmp.Or(noModel, err)}
	past := own
	if earlier != d {
		past, err = earlier.train(ctx, seed)
	}
	// Scoring d as a new month needs only its features, which may be available even if training on
	// d failed.
	if err == nil && len(own.features) == len(d.banks) {
		r.ahead, err = o.measureNewMonth(*t, own.features, past)
	}
	if err != nil && o.History != "" {
		return r, fmt.Errorf("--history: %w", err)
	}
	if r.ahead == nil {
		r.noAhead = cmp.Or(err, r.noModel)
	}
	rows := o.rows(r.noModel == nil)
	r.outcomes, err = each(ctx, len(rows), func(i int) (outcome, error) { return t.measure(rows[i]), nil })
	return r, err
}

// eachNetwork is [each] with a progress bar.
func eachNetwork[T any](ctx context.Context, u *ui.UI, what string, n int, do func(i int) (T, error)) ([]T, error) {
	return each(ctx, n, func(i int) (T, error) {
		u.Show("%s %s %d of %d", ui.Bar(i, n), what, i+1, n)
		return do(i)
	})
}

// each calls do for 0 to n-1 in parallel, and returns the results in order.
func each[T any](ctx context.Context, n int, do func(i int) (T, error)) ([]T, error) {
	results := make([]T, n)
	group, running := errgroup.WithContext(ctx)
	group.SetLimit(runtime.GOMAXPROCS(0))
	for i := 0; i < n && running.Err() == nil; i++ {
		group.Go(func() (err error) {
			if running.Err() == nil {
				results[i], err = do(i)
			}
			return err
		})
	}
	return results, cmp.Or(group.Wait(), context.Cause(ctx))
}
