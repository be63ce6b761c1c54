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

// outageReporter reports that the log does not answer, repeatedly, and that it answers again.
type outageReporter struct {
	Hooks
	outage func() (jet.Outage, bool)

	since    time.Time // of the outage that was reported; zero: none
	reported time.Time
	cause    string // as last reported in this outage
}

// tick reports what is due. Outages of less than a second are not reported. The log has them at level
// info, or a terminal would show them twice.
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

// report says how long the outage has lasted. It gives the cause only if that has changed.
func (r *outageReporter) report(now time.Time, outage jet.Outage) {
	format := "  no answer from the log for %v, still retrying%s"
	if errors.Is(outage.Err, jet.ErrFull) || errors.Is(outage.Err, jet.ErrBehind) ||
		errors.Is(outage.Err, jet.ErrDamaged) {
		format = "  waiting for %v%s" // the log does answer
	}
	detail := ""
	if cause := human.OneLine(outage.Err); cause != r.cause {
		r.cause, detail = cause, ": "+cause
	}
	r.Notify(Outage, format, now.Sub(r.since).Round(time.Second), detail)
}

// ReportOutages reports a log's outages until stop is called.
func (h Hooks) ReportOutages(ctx context.Context, of func() (jet.Outage, bool)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	r := &outageReporter{Hooks: h, outage: of}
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
