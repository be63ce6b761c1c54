package logadmin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/logspec"
	"riskprop/party/human"
)

// several reports whether the configuration stands for more than one fixed log.
func (s *site) several() bool { return logspec.Several(s.party, time.Now()) }

// plan returns the logs of the configuration, oldest first.
func (s *site) plan(ctx context.Context) ([]logspec.Log, error) {
	return s.planner.Plan(ctx, s.party, s.consortium, time.Now())
}

// on returns a copy of the site for one of its logs, with a report of its own.
func (s *site) on(log logspec.Log) *site {
	other := *s
	other.log = log.LogConfig
	other.log.Quota, other.log.RetryFor = s.log.Quota, s.log.RetryFor
	other.report = report{Log: log.Name}
	return &other
}

// each runs a command on some logs, and gathers their reports. A failure stops no other log.
func (s *site) each(ctx context.Context, logs []logspec.Log, command func(*site, logspec.Log) error) error {
	var errs []error
	several := s.several()
	for _, log := range logs {
		one := s.on(log)
		err := command(one, log)
		one.report.fail(err)
		if !several {
			s.report = one.report
			return err
		}
		reports := s.report.Logs
		if log.Name == s.report.Log {
			s.report = one.report
		}
		one.report.State = log.State
		s.report.Logs = append(reports, one.report)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", log.Name, err))
		}
		if ctx.Err() != nil {
			return cmp.Or(errors.Join(errs...), ctx.Err())
		}
	}
	return errors.Join(errs...)
}

// live returns the logs that exist or must exist. It fails if the current month's is retired.
func (s *site) live(plan []logspec.Log) (logs []logspec.Log, err error) {
	for _, log := range plan {
		if log.Live() {
			logs = append(logs, log)
		}
		if log.State == logspec.Retired && log.Name == s.party.Log {
			err = s.errRetired(log.Name)
		}
	}
	return logs, err
}

func (s *site) errRetired(log string) error {
	return fmt.Errorf("the log %s was retired, as %s records: use another log, "+
		"or move that file away if all members want this one back", log, s.party.HeadsFile(log))
}

// apply prepares live logs. Finished ones come first and new ones last, since these may need the
// room that the others give back.
func (s *site) apply(ctx context.Context, logs []logspec.Log, repair bool) error {
	rank := func(log logspec.Log) int {
		return slices.Index([]bool{log.State == logspec.Finished, log.Stored != nil, true}, true)
	}
	logs = slices.Clone(logs)
	slices.SortStableFunc(logs, func(a, b logspec.Log) int { return cmp.Compare(rank(a), rank(b)) })
	return s.each(ctx, logs, func(s *site, log logspec.Log) error {
		if log.State == logspec.Finished {
			return s.finish(ctx, log, repair)
		}
		if log.Shrunk() {
			s.log.Quota = cmp.Or(s.log.Quota, max(log.NewQuota, quotaOf(s.log, log.Stored.Streams)))
		}
		err := s.prepare(ctx, repair)
		if s.report.Result == "created" && log.MaybeLost {
			s.Warn("the servers had no log %s, so an empty one was created: "+
				"if a store was lost, run riskprop log restore before any session", log.Name)
		}
		return err
	})
}

// finish makes a finished log give back its unused reservation, and lets new parties read it.
func (s *site) finish(ctx context.Context, log logspec.Log, repair bool) error {
	s.log.Quota = 0
	if log.Stored.Err == nil && slices.ContainsFunc(log.Stored.Streams, jet.StreamState.Reserves) {
		if err := jet.Shrink(ctx, s.connection, s.log, log.Stored.Streams); err != nil {
			return err
		}
		s.Say("The log %s is finished: it keeps %s, and has given back the rest of its quotas.",
			log.Name, human.Size(log.Stored.Bytes))
	}
	states, err := jet.Check(ctx, s.connection, s.log)
	if err != nil || repair && partsReplaced(s.log, states) {
		return s.prepare(ctx, repair)
	}
	s.report.Result, s.report.Streams = "found", sizesOf(states)
	return nil
}
