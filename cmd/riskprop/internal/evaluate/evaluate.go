// Package evaluate measures how well a propagation finds launderers in generated networks, where
// they are known. No bank sees another's accounts, so every bank ranks its own.
package evaluate

import (
	"context"
	"fmt"
	"runtime"
	"sync"

	"riskprop/cmd/riskprop/internal/economy"
	"riskprop/cmd/riskprop/internal/param"
	"riskprop/cmd/riskprop/internal/ui"
)

// Options are those of the command evaluate.
type Options struct {
	Seeds    int          `default:"10" help:"Networks of each world. With more, the intervals are narrower."`
	Seed     uint64       `default:"1" help:"Seed of the first network; the others have the next ones."`
	Accounts int          `default:"20000" help:"Accounts of all banks together."`
	Banks    int          `default:"3" help:"Banks, 3 to 31."`
	Data     param.Folder `placeholder:"DIR" help:"Measure on these data instead: a folder for each bank, where labels.csv has the launderers."`
	JSON     bool         `name:"json" help:"Write one JSON object to standard output, and all text to standard error."`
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
	if o.JSON {
		u.OnlyJSON()
	}
	report, err := o.report(ctx, u)
	if err != nil {
		return err
	}
	if report.Matching != nil {
		u.Matching(report.Matching)
	}
	report.show(u)
	if o.JSON {
		return u.JSON(report)
	}
	return nil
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

// job is one network to be measured.
type job struct {
	world economy.World
	seed  uint64
}

// measure measures all networks, and returns the qualities of each case, sorted by seed.
func (o Options) measure(ctx context.Context, u *ui.UI) (map[Case][]Quality, error) {
	var jobs []job
	for _, w := range economy.Worlds() {
		for i := range o.Seeds {
			jobs = append(jobs, job{w, o.Seed + uint64(i)})
		}
	}
	results, errs := make([]map[Case]Quality, len(jobs)), make([]error, len(jobs))
	next := make(chan int, len(jobs))
	for i := range jobs {
		next <- i
	}
	close(next)
	var wait sync.WaitGroup
	for range min(runtime.GOMAXPROCS(0), len(jobs)) {
		wait.Go(func() {
			for i := range next {
				if ctx.Err() != nil {
					return
				}
				u.Show("%s network %d of %d", ui.Bar(i, len(jobs)), i+1, len(jobs))
				results[i], errs[i] = o.measureOne(jobs[i])
			}
		})
	}
	wait.Wait()
	if err := context.Cause(ctx); err != nil {
		return nil, err
	}
	samples := make(map[Case][]Quality)
	for i, result := range results {
		if errs[i] != nil {
			return nil, errs[i]
		}
		for c, q := range result {
			samples[c] = append(samples[c], q)
		}
	}
	return samples, nil
}

// measureOne measures one network.
func (o Options) measureOne(j job) (map[Case]Quality, error) {
	n, err := economy.Generate(j.world.Parameters(), economy.Size{Banks: o.Banks, Accounts: o.Accounts, Seed: j.seed})
	if err != nil {
		return nil, err
	}
	return (&experiment{network: n}).run(cases(j.world.Name))
}
