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

// The systemd timer does not start monthly while an invocation is still waiting on a month, so that
// invocation polls for other pending months itself. The interval doubles from minPollInterval to
// maxPollInterval, which matches the restart delay of the shipped systemd units.
const (
	minPollInterval = 10 * time.Second
	maxPollInterval = 5 * time.Minute
)

// serveMonths concurrently runs the months listed by pending, until none is left running. Data
// preparation is sequential, since each month builds on the earlier ones. It returns the last
// result of each month, oldest first.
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
