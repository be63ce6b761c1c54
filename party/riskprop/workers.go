package riskprop

import (
	"context"
	"strings"

	"riskprop/party/config"
	"riskprop/party/riskprop/internal/workers"
	"riskprop/schema"
)

// Work runs a worker, as "riskprop worker" does. It computes jobs for one bank's parties until ctx
// is cancelled, which is not an error. A party sends jobs to workers if its configuration sets
// Workers.
func Work(ctx context.Context, server config.Workers, hooks Hooks) error {
	return workers.Serve(ctx, server, hooks)
}

// FindWorkers connects to the workers' server as a party would, and returns the names of the
// available workers. One of them computes a test job.
func FindWorkers(ctx context.Context, server config.Workers, hooks Hooks) ([]string, error) {
	return workers.Find(ctx, server, "probe", hooks)
}

// Jobs holds the job statistics of a party that uses workers.
type Jobs struct {
	Remote   int64    `json:"remote"`          // jobs whose answer came from a worker
	Repeated int64    `json:"repeated"`        // requests to workers that got no usable answer
	Local    int64    `json:"local"`           // jobs that the party has computed itself
	Wrong    []string `json:"wrong,omitempty"` // workers that have given a wrong answer
}

// useWorkers starts the worker pool for a propagation, if one is configured. A dry run only checks
// the workers. Calling stop records the pool's job statistics in outcome.
func (m *member) useWorkers(ctx context.Context, outcome *Outcome) (stop func(), err error) {
	switch {
	case m.client.Config.Workers == nil || outcome.Protocol != schema.Propagate:
		return func() {}, nil
	case m.dry:
		return func() {}, m.dryRunWorkers(ctx)
	}
	return m.startWorkers(ctx, outcome), nil
}

// startWorkers connects to the workers' server. Calling stop disconnects and reports job
// statistics.
func (m *member) startWorkers(ctx context.Context, outcome *Outcome) (stop func()) {
	pool := workers.Start(ctx, *m.client.Config.Workers, m.client.Config.Name, m.client.Hooks)
	m.workers = pool
	if m.trace.Jobs != nil {
		m.trace.Jobs(func() Jobs { return Jobs(pool.Stats()) })
	}
	return func() {
		pool.Close()
		jobs := Jobs(pool.Stats())
		outcome.Jobs = &jobs
		if jobs.Remote+jobs.Local > 0 {
			m.client.Notify(Info, "Jobs: %d done by workers, %d repeated, %d done locally.",
				jobs.Remote, jobs.Repeated, jobs.Local)
		}
	}
}

// dryRunWorkers lists the available workers and tests one of them. It warns if there are none.
func (m *member) dryRunWorkers(ctx context.Context) error {
	names, err := FindWorkers(ctx, *m.client.Config.Workers, m.client.Hooks)
	switch {
	case err != nil:
		return err
	case len(names) == 0:
		m.client.Notify(Warning, "no worker is running: until one joins, the party computes everything itself")
	default:
		m.client.Notify(Info, "Workers: %s.", strings.Join(names, ", "))
	}
	return nil
}
