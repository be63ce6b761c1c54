// Package evaluate measures how well a propagation finds launderers in generated networks, where
// they are known. No bank sees another's accounts, so every bank ranks its own.
package evaluate

import (
	"cmp"
	"context"
	"fmt"
	"runtime"

	"golang.org/x/sync/errgroup"

	"riskprop/cmd/riskprop/internal/param"
	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/exampledata"
)

// Options are those of the command evaluate.
type Options struct {
	Seeds    int          `default:"10" help:"Networks to generate for each scenario. More give narrower confidence intervals."`
	Seed     uint64       `default:"1" help:"Seed of the first network; the others have the next ones."`
	Accounts int          `default:"20000" help:"Accounts of all banks together."`
	Banks    int          `default:"3" help:"Banks, 3 to 31."`
	Data     param.Folder `placeholder:"DIR" help:"Evaluate these data instead: a folder for each bank, with the known launderers in labels.csv."`
	ui.Format
}

const (
	minSeeds = 2 // for an interval
	maxSeeds = 1000
)

// Run measures, and shows the tables.
func (o Options) Run(ctx context.Context, u *ui.UI) error {
	if o.Seeds < minSeeds || o.Seeds > maxSeeds {
		return fmt.Errorf("seeds are %d: choose %d to %d", o.Seeds, minSeeds, maxSeeds)
	}
	report, err := o.report(ctx, u)
	if err != nil {
		return err
	}
	if report.Matching != nil {
		u.Matching(report.Matching, true)
	}
	report.show(u)
	return u.Report(report)
}

// report measures the data of the user, or generated networks.
func (o Options) report(ctx context.Context, u *ui.UI) (*report, error) {
	if o.Data != "" {
		u.Show("  measuring %s …", o.Data)
		e, err := readData(u, string(o.Data))
		if err != nil {
			return nil, err
		}
		return e.report(string(o.Data))
	}
	samples, err := o.measure(ctx, u)
	if err != nil {
		return nil, err
	}
	r := &report{Seeds: o.Seeds, Seed: o.Seed, Accounts: o.Accounts, Banks: o.Banks, layers: true, samples: samples}
	r.list()
	return r, nil
}

// measure measures all networks, and returns the qualities of each case, sorted by seed.
func (o Options) measure(ctx context.Context, u *ui.UI) (map[Case][]Quality, error) {
	worlds := exampledata.Worlds()
	results := make([]map[Case]Quality, len(worlds)*o.Seeds)
	group, running := errgroup.WithContext(ctx)
	group.SetLimit(runtime.GOMAXPROCS(0))
	for i := 0; i < len(results) && running.Err() == nil; i++ {
		group.Go(func() error {
			u.Show("%s network %d of %d", ui.Bar(i, len(results)), i+1, len(results))
			world, seed := worlds[i/o.Seeds], o.Seed+uint64(i%o.Seeds)
			n, err := world.Generate(exampledata.Size{Banks: o.Banks, Accounts: o.Accounts, Seed: seed})
			if err == nil && running.Err() == nil {
				results[i], err = (&experiment{network: n}).run(cases(world.Name))
			}
			return err
		})
	}
	if err := cmp.Or(group.Wait(), context.Cause(ctx)); err != nil {
		return nil, err
	}
	samples := make(map[Case][]Quality)
	for _, result := range results {
		for c, q := range result {
			samples[c] = append(samples[c], q)
		}
	}
	return samples, nil
}
