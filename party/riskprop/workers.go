package riskprop

import (
	"context"
	"strings"

	"riskprop/party/config"
	"riskprop/party/internal/workers"
	"riskprop/schema"
)

// Work computes jobs for the parties of one bank until ctx ends, which is not an error. It is the
// command worker. A party hands out jobs if its configuration has Workers.
func Work(ctx context.Context, server config.Workers, hooks Hooks) error {
	return workers.Serve(ctx, server, hooks)
}

// FindWorkers connects to the workers' server as a party does, and returns the names of the workers
// that are there. One of them computes a test job.
// It is exported for riskprop's own commands.
func FindWorkers(ctx context.Context, server config.Workers, hooks Hooks) ([]string, error) {
	return workers.Find(ctx, server, "probe", hooks)
}

// Jobs counts what a party with workers has had computed.
type Jobs struct {
	Remote   int64    `json:"remote"`          // jobs whose answer came from a worker
	Repeated int64    `json:"repeated"`        // attempts without a usable answer
	Local    int64    `json:"local"`           // jobs that the party has computed itself
	Wrong    []string `json:"wrong,omitempty"` // workers that have given a wrong answer
}

// useWorkers starts the workers of a propagation, if there are any. A dry run only checks them.
func (r *run) useWorkers(ctx context.Context) (stop func(), err error) {
	switch {
	case r.Config.Workers == nil || r.session.Kind != schema.Propagate:
		return func() {}, nil
	case r.dry:
		return func() {}, r.dryRunWorkers(ctx)
	}
	return r.startWorkers(ctx), nil
}

// startWorkers connects to the workers' server. The result disconnects, and reports the jobs.
func (r *run) startWorkers(ctx context.Context) (stop func()) {
	pool := workers.Start(ctx, *r.Config.Workers, r.Config.Name, r.Hooks)
	r.workers = pool
	if r.trace.Jobs != nil {
		r.trace.Jobs(func() Jobs { return Jobs(pool.Stats()) })
	}
	return func() {
		pool.Close()
		jobs := Jobs(pool.Stats())
		r.outcome.Jobs = &jobs
		if jobs.Remote+jobs.Local > 0 {
			r.Notify(Info, "Jobs: %d done by workers, %d repeated, %d done locally.",
				jobs.Remote, jobs.Repeated, jobs.Local)
		}
	}
}

// dryRunWorkers checks the workers in a dry run.
func (r *run) dryRunWorkers(ctx context.Context) error {
	names, err := FindWorkers(ctx, *r.Config.Workers, r.Hooks)
	switch {
	case err != nil:
		return err
	case len(names) == 0:
		r.Notify(Warning, "no worker is running: until one joins, the party computes everything itself")
	default:
		r.Notify(Info, "Workers: %s.", strings.Join(names, ", "))
	}
	return nil
}
