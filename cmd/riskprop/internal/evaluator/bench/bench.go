// Package bench measures the time, memory and traffic of key generations, propagations and months.
package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/rs/zerolog"

	"riskprop/cmd/internal/cluster"
	"riskprop/cmd/riskprop/internal/cli/folders"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/plain"
)

// maxError is the largest error of a score that rounding explains, and maxAlertError that of an
// alert, which may stand in for one of nearly the same score.
const maxError, maxAlertError = 1e-8, 1e-3

// bench is a benchmark under way.
type bench struct {
	*Options
	*plan
	ui     *ui.UI
	dir    string // for all files; empty: there are none
	report *Report
}

// Run measures, and shows the results.
func (o *Options) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	if o.Estimate {
		return o.estimate(ctx, u, logger)
	}
	b, err := o.run(ctx, u, logger)
	if err != nil {
		return err
	}
	b.show()
	return u.Report(b.report)
}

// run measures everything that the options name.
func (o *Options) run(ctx context.Context, u *ui.UI, logger zerolog.Logger) (*bench, error) {
	start := time.Now()
	p, err := o.plan()
	if err != nil {
		return nil, err
	}
	dir, remove, err := o.folder()
	if err != nil {
		return nil, err
	}
	b := &bench{Options: o, plan: p, ui: u, dir: dir, report: newReport(o, p)}
	if err := errors.Join(b.measure(ctx, logger), remove()); err != nil {
		return nil, err
	}
	b.report.Seconds = time.Since(start).Seconds()
	return b, nil
}

// folder returns the folder for all files, and what removes it if it is a temporary one. It is
// empty if there are no files.
func (o *Options) folder() (dir string, remove func() error, err error) {
	remove = func() error { return nil }
	switch {
	case o.Keep != "":
		if err = folders.Unused(string(o.Keep)); err == nil {
			dir = string(o.Keep)
			err = os.MkdirAll(dir, 0o700)
		}
	case o.Processes, o.Only == onlyMonth:
		dir, err = os.MkdirTemp("", "riskprop-bench-*")
		remove = func() error { return os.RemoveAll(dir) }
	}
	return dir, remove, err
}

// measure runs all sessions and completes the report.
func (b *bench) measure(ctx context.Context, logger zerolog.Logger) (err error) {
	if b.Only == onlyMonth {
		return b.measureMonth(ctx)
	}
	if !b.Processes {
		explain := folders.WarnOfLogSpace(b.ui, int64(len(b.banks))*b.plan.quota)
		defer func() { err = explain(err) }()
	}
	r, err := b.runner(ctx, logger)
	if err != nil {
		return err
	}
	defer func() { b.report.Server = r.stop() }()
	if err := b.generateKeys(ctx, r); err != nil || b.Only == onlyKeygen {
		return err
	}
	var in *folders.Input // of the last propagation
	for _, data := range b.datasets {
		if in, err = data.input(b.dir); err != nil {
			return err
		}
		if err := b.propagate(ctx, r, data.session, in); err != nil {
			return err
		}
	}
	if b.Against == "" {
		return nil
	}
	b.ui.Show("  measuring the naive implementation …")
	key, err := r.sharedKey(ctx)
	if err != nil {
		return err
	}
	b.report.Naive, err = b.naive(ctx, key, in)
	return err
}

// runner starts a server, and returns what runs the sessions.
func (b *bench) runner(ctx context.Context, logger zerolog.Logger) (runner, error) {
	if !b.Processes {
		return newInProcess(ctx, b.ui, logger, b.plan)
	}
	c, err := b.startCluster(ctx)
	if err != nil {
		return nil, err
	}
	return &processes{bench: b, logger: logger, cluster: c}, nil
}

// startCluster starts a server as a process of this program.
func (b *bench) startCluster(ctx context.Context) (*cluster.Cluster, error) {
	if err := b.checkSpace(); err != nil {
		return nil, err
	}
	binary, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("locate the riskprop executable: %w", err)
	}
	return cluster.New(ctx, cluster.Config{
		Binary: binary, Dir: b.dir, Banks: b.banks, ServerCount: 1, Quota: float64(b.plan.quota) / 1e9})
}

// checkSpace returns an error if a server in b.dir could not reserve the banks' quotas.
func (b *bench) checkSpace() error {
	const heads = 65 << 20 // each bank's stream of heads reserves 64 MiB; the rest is for its files
	size := int64(len(b.banks)) * (b.plan.quota + heads)
	if b.Keep != "" {
		return folders.CheckLogSpace(b.dir, "--keep", size)
	}
	return folders.CheckLogSpace(os.TempDir(), "TMPDIR", size)
}

// generateKeys generates all keys. The last one is used.
func (b *bench) generateKeys(ctx context.Context, r runner) error {
	if b.terms.Propagate.OwnKey() {
		return nil
	}
	for i := range b.Repeat {
		m, err := r.generateKey(ctx, fmt.Sprintf("key-%d", i+1))
		if err != nil {
			return err
		}
		if b.Only != onlyPropagate {
			run := b.report.addKey(m)
			b.ui.Say("  key %d of %d: %.2f s", i+1, b.Repeat, run.Seconds)
		}
	}
	return nil
}

// propagate propagates the scores of a dataset, and checks them.
func (b *bench) propagate(ctx context.Context, r runner, session string, in *folders.Input) error {
	m, err := r.propagate(ctx, session, in)
	if err != nil {
		return err
	}
	largest := in.LargestError(plain.Options{Delta: b.terms.Delta, AlertShare: b.terms.AlertShare}, m.results)
	limit := maxError
	if b.terms.Propagate.OwnKey() {
		limit = maxAlertError
		b.report.addKey(m.takeKey())
	}
	if !(largest <= limit) {
		return fmt.Errorf("invalid measurement: the scores are off by up to %v", largest)
	}
	run := b.report.addRun(m, in, b.terms.Propagate)
	run.MaxError = largest
	b.ui.Say("  propagation of %d accounts: %.2f s", run.Accounts, run.Rounds.Seconds)
	return nil
}
