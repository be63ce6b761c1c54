package participate

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"riskprop/party/riskprop"
)

// monthResult is the result of running one month.
type monthResult struct {
	outcome *riskprop.MonthOutcome
	err     error
}

// Bounds on the interval at which serveMonths polls for pending months. Polling is needed because
// the systemd timer does not start a second monthly command while the first is running. The
// interval doubles after each poll, and the maximum matches RestartSec in riskprop-monthly.service.
const (
	minPollInterval = 10 * time.Second
	maxPollInterval = 5 * time.Minute
)

// serveMonths calls run concurrently for the months listed by pending. When no call is left
// running, it returns the last result of each month, oldest first.
//
// Each month builds on the data of earlier ones. serveMonths therefore waits for each call to
// invoke its prepared callback, or to return, before starting the next.
func serveMonths(ctx context.Context, pending func() []string,
	run func(ctx context.Context, month string, prepared func()) monthResult,
) (all []monthResult) {
	results := make(map[string]monthResult)
	working := make(map[string]bool)
	ended := make(chan monthResult)
	startAll := func() {
		for _, month := range pending() {
			if working[month] {
				continue
			}
			working[month] = true
			preparing, prepared := context.WithCancel(ctx)
			go func() {
				result := run(ctx, month, prepared)
				prepared()
				ended <- result
			}()
			<-preparing.Done()
		}
	}
	startAll()
	for pause := minPollInterval; len(working) > 0; {
		select {
		case result := <-ended:
			month := result.outcome.Month
			delete(working, month)
			if earlier := results[month].outcome; earlier != nil && earlier.State == result.outcome.State {
				result.outcome.Run = cmp.Or(result.outcome.Run, earlier.Run)
			}
			results[month] = result
		case <-time.After(pause):
			pause = min(2*pause, maxPollInterval)
			if ctx.Err() == nil {
				startAll()
			}
		}
	}
	for _, month := range slices.Sorted(maps.Keys(results)) {
		all = append(all, results[month])
	}
	return all
}
