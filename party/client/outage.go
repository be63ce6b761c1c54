package client

import (
	"context"
	"errors"
	"sync"
	"time"

	"riskprop/bus/jet"
	"riskprop/party/human"
	"riskprop/party/node"
)

// outageReporter emits events when a log outage starts, while it lasts and when it ends.
type outageReporter struct {
	Hooks
	outage func() (jet.Outage, bool)

	since    time.Time // start of the outage being reported; zero if there is none
	reported time.Time
	cause    string // error text last reported for this outage
}

// tick polls the outage state and reports it when needed, ignoring outages shorter than a second.
// It logs at info rather than warning level, so that a terminal does not show the outage twice, as
// a log entry and as an event.
func (r *outageReporter) tick(now time.Time) {
	outage, out := r.outage()
	switch {
	case out && r.since.IsZero() && now.Sub(outage.Since) >= time.Second:
		r.since, r.reported = outage.Since, now
		r.Logger.Info().Err(outage.Err).Msg("the log does not answer")
		r.report(now, outage)
	case out && !r.since.IsZero() && node.Due(r.since, r.reported, now):
		r.reported = now
		r.report(now, outage)
	case !out && !r.since.IsZero():
		r.Logger.Info().Float64("seconds", now.Sub(r.since).Seconds()).Msg("the log answers again")
		r.Notify(Outage, "  the log answers again, after %v", now.Sub(r.since).Round(time.Second))
		r.since, r.cause = time.Time{}, ""
	}
}

// report emits the outage's duration so far, and its cause if that has changed.
func (r *outageReporter) report(now time.Time, outage jet.Outage) {
	format := "  no answer from the log for %v, still retrying%s"
	if errors.Is(outage.Err, jet.ErrFull) || errors.Is(outage.Err, jet.ErrBehind) ||
		errors.Is(outage.Err, jet.ErrDamaged) {
		format = "  waiting for %v%s" // the log is reachable, so "no answer" would mislead
	}
	detail := ""
	if cause := human.OneLine(outage.Err); cause != r.cause {
		r.cause, detail = cause, ": "+cause
	}
	r.Notify(Outage, format, now.Sub(r.since).Round(time.Second), detail)
}

// ReportOutages calls the function current once a second and emits Outage events, until stop is
// called or ctx is done.
func (h Hooks) ReportOutages(ctx context.Context, current func() (jet.Outage, bool)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	r := &outageReporter{Hooks: h, outage: current}
	var reporting sync.WaitGroup
	reporting.Go(func() {
		ticks := time.Tick(time.Second)
		for {
			select {
			case now := <-ticks:
				r.tick(now)
			case <-ctx.Done():
				return
			}
		}
	})
	return func() {
		cancel()
		reporting.Wait()
	}
}
