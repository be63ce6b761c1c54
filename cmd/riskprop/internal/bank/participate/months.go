package participate

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"riskprop/party/riskprop"
)

// monthResult is how a run of a month has ended.
type monthResult struct {
	outcome *riskprop.MonthOutcome
	err     error
}

// A timer does not call again while one month waits, so the call looks at the others itself. The
// time between two looks doubles, up to that after which the shipped units restart a failed call.
const (
	firstLook = 10 * time.Second
	lastLook  = 5 * time.Minute
)

// serveMonths runs the months that are due side by side, until none is at work. They prepare one
// after another, since each builds on those before. It returns their last results, oldest first.
func serveMonths(ctx context.Context, due func() []string,
	run func(ctx context.Context, month string, prepared func()) monthResult,
) (all []monthResult) {
	results := make(map[string]monthResult)
	working := make(map[string]bool)
	ended := make(chan monthResult)
	startAll := func() {
		for _, month := range due() {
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
	for pause := firstLook; len(working) > 0; {
		select {
		case result := <-ended:
			month := result.outcome.Month
			delete(working, month)
			if earlier := results[month].outcome; earlier != nil && earlier.State == result.outcome.State {
				result.outcome.Run = cmp.Or(result.outcome.Run, earlier.Run)
			}
			results[month] = result
		case <-time.After(pause):
			pause = min(2*pause, lastLook)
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
