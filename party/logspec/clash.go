package logspec

import (
	"context"
	"errors"
	"maps"
	"regexp"
	"slices"

	"riskprop/bus/jet"
	"riskprop/party/config"
	"riskprop/party/dates"
)

// periodSuffix matches the month or year at the end of a log's name.
var periodSuffix = regexp.MustCompile(`-\d{4}(-\d\d)?$`)

// seriesOf replaces a log name's period suffix with a placeholder: RISK-2026-01 becomes RISK-MONTH.
func seriesOf(log string) string {
	return periodSuffix.ReplaceAllStringFunc(log, func(period string) string {
		if dates.IsMonth(period[1:]) {
			return "-MONTH"
		}
		return "-YEAR"
	})
}

// findClashes returns an error for each log name that another consortium uses. It also reports
// every name in a monthly or yearly series that another consortium has used and this one has not.
// Taking such a name would leave the other consortium without its log for that period.
func (r *Planner) findClashes(ctx context.Context, logs []config.Log, stored map[string]jet.Stored) map[string]error {
	wanted := make(map[string]bool)
	for _, log := range logs {
		wanted[seriesOf(log.Name)] = true
	}
	clashes := make(map[string]error)
	foreignSeries, ownSeries := make(map[string]error), make(map[string]bool)
	for _, name := range slices.Sorted(maps.Keys(stored)) {
		s, series := stored[name], seriesOf(name)
		if !wanted[series] || s.Err != nil {
			continue
		}
		// Errors other than ErrOtherOwner can be ignored here: commands repeat this check before
		// changing a log, and report any error then.
		if err := r.handle.Sibling(name).CheckOwner(ctx); errors.Is(err, jet.ErrOtherOwner) {
			clashes[name] = err
			foreignSeries[series] = err
		} else if s.Owner != nil || s.Bytes > 0 {
			ownSeries[series] = true
		}
	}
	for _, log := range logs {
		series := seriesOf(log.Name)
		if isPeriodic(log) && clashes[log.Name] == nil && foreignSeries[series] != nil && !ownSeries[series] {
			clashes[log.Name] = foreignSeries[series]
		}
	}
	return clashes
}

// Renamed reports whether p.Log and log belong to different series of names; see [seriesOf]. If so,
// p has switched names, and another consortium may use log.
func Renamed(p *config.Party, log string) bool { return seriesOf(p.Log) != seriesOf(log) }
