package logspec

import (
	"context"
	"errors"
	"maps"
	"regexp"
	"slices"

	"riskprop/bus/jet"
	"riskprop/party/config"
)

// periodSuffix matches the month or year at the end of a log's name.
var periodSuffix = regexp.MustCompile(`-\d{4}(-\d\d)?$`)

// seriesOf returns the name that a log shares with those of other periods, such as RISK-MONTH.
func seriesOf(log string) string {
	return periodSuffix.ReplaceAllStringFunc(log, func(period string) string {
		if config.IsMonth(period[1:]) {
			return "-MONTH"
		}
		return "-YEAR"
	})
}

// findClashes returns the logs whose names another consortium uses, each with its error. If only
// that consortium has used a series, all logs of the series are included, because creating or
// claiming one would lock it out of that period.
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
		// A command checks the owner again before it changes a log, and reports other failures then.
		if err := r.handle.Sibling(name).CheckOwner(ctx); errors.Is(err, jet.ErrOtherOwner) {
			clashes[name] = err
			foreignSeries[series] = err
		} else if s.Owner != nil || s.Bytes > 0 {
			ownSeries[series] = true
		}
	}
	for _, log := range logs {
		series := seriesOf(log.Name)
		if isPeriod(log) && clashes[log.Name] == nil && foreignSeries[series] != nil && !ownSeries[series] {
			clashes[log.Name] = foreignSeries[series]
		}
	}
	return clashes
}

// Renamed reports whether a party's present log is neither log nor of the same series. If log turns
// out to be another consortium's, the clash has then been resolved, and is no error.
func Renamed(p *config.Party, log string) bool { return seriesOf(p.Log) != seriesOf(log) }
