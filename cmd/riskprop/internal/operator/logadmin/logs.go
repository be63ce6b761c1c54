package logadmin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"riskprop/bus/jet"
	"riskprop/party/human"
	"riskprop/party/logspec"
)

// several reports whether the configuration names multiple logs, or one log with an end month.
func (s *commandState) several() bool { return logspec.Several(s.party, time.Now()) }

// plan returns the desired state of each configured log, oldest first.
func (s *commandState) plan(ctx context.Context) ([]logspec.Log, error) {
	return s.planner.Plan(ctx, s.party, s.consortium, time.Now())
}

// forLog returns a copy of s that operates on log and has a fresh report.
func (s *commandState) forLog(log logspec.Log) *commandState {
	other := *s
	other.log = log.LogConfig
	other.log.Quota, other.log.RetryFor = s.log.Quota, s.log.RetryFor
	other.log.Owner = s.owner()
	other.report = report{Log: log.Name, Finished: log.State == logspec.Finished}
	return &other
}

// each runs command on every log, continuing after failures, and collects the reports. If s is
// connected, logs owned by other consortia are rejected.
func (s *commandState) each(
	ctx context.Context, logs []logspec.Log, command func(*commandState, logspec.Log) error,
) error {
	var errs []error
	several := s.several()
	for _, log := range logs {
		one := s.forLog(log)
		err := log.Clash
		if err == nil {
			err = one.checkUsable(ctx)
		}
		if err == nil {
			err = command(one, log)
		}
		one.report.fail(err)
		if !several {
			s.report = one.report
			return err
		}
		if log.Name == s.report.Log {
			all := s.report.overall
			s.report = one.report
			s.report.overall = all
		}
		s.report.Logs = append(s.report.Logs, one.report)
		switch {
		case errors.Is(err, jet.ErrOtherOwner):
			// Report this error once, since the same remedy applies to all logs.
			if !errors.Is(errors.Join(errs...), jet.ErrOtherOwner) {
				errs = append(errs, err)
			}
		case err != nil:
			errs = append(errs, fmt.Errorf("%s: %w", log.Name, err))
		}
		if ctx.Err() != nil {
			return cmp.Or(errors.Join(errs...), ctx.Err())
		}
	}
	return errors.Join(errs...)
}

// live returns the logs in plan that are needed or finished. If the current log is retired, it also
// returns an error.
func (s *commandState) live(plan []logspec.Log) (logs []logspec.Log, err error) {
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

func (s *commandState) errRetired(log string) error {
	return fmt.Errorf("the log %s was retired, as %s records: use another log, "+
		"or move that file away if all members want this one back", log, s.party.Store().HeadsFile(log))
}

// expected returns the logs that should be on the servers now. It warns about absent logs that will
// be needed later, and about old logs that were lost or never created.
func (s *commandState) expected(ctx context.Context) ([]logspec.Log, error) {
	plan, err := s.plan(ctx)
	if err != nil {
		return nil, err
	}
	for _, log := range plan {
		switch {
		case log.State == logspec.Skipped: // missing, and covered by warnOfSkipped
		case log.State != logspec.Due || log.Stored != nil || !s.several():
			continue
		case log.Ahead:
			s.Warn("the log %s will be needed but does not exist yet: run riskprop log create", log.Name)
		}
		s.report.Missing = append(s.report.Missing, log.Name)
	}
	s.warnOfSkipped(plan)
	logs, err := s.live(plan)
	return slices.DeleteFunc(logs, func(log logspec.Log) bool { return log.Ahead && log.Stored == nil }), err
}

// warnOfSkipped warns about those of logs that were lost or never created.
func (s *commandState) warnOfSkipped(logs []logspec.Log) {
	var skipped []string
	for _, log := range logs {
		if log.State == logspec.Skipped {
			skipped = append(skipped, log.Name)
		}
	}
	if skipped != nil {
		s.Warn("logs that are neither on the servers nor retired: %s: %s", human.List(skipped), logspec.RestoreSkipped)
	}
}

// inApplyOrder returns logs with finished ones first and new ones last, because new logs may need
// the storage that finished logs release.
func inApplyOrder(logs []logspec.Log) []logspec.Log {
	rank := func(log logspec.Log) int {
		switch {
		case log.State == logspec.Finished:
			return 0
		case log.Stored != nil:
			return 1
		}
		return 2
	}
	logs = slices.Clone(logs)
	slices.SortStableFunc(logs, func(a, b logspec.Log) int { return cmp.Compare(rank(a), rank(b)) })
	return logs
}

// apply creates, updates or shrinks log according to its planned state.
func (s *commandState) apply(ctx context.Context, log logspec.Log, repair bool) error {
	if log.State == logspec.Finished {
		return s.finish(ctx, log, repair)
	}
	if log.Shrunk() {
		s.log.Quota = cmp.Or(s.log.Quota, max(log.NewQuota, quotaOf(s.log, log.Stored.Streams)))
	}
	err := s.prepare(ctx, repair)
	if err == nil && log.Stored != nil && log.Open != nil && s.Verbose() {
		s.Say("It keeps its quota until %s is past its deadline, or the banks have announced their results.",
			log.Open[len(log.Open)-1])
	}
	if s.report.Result == "created" && log.MaybeLost {
		s.Warn("the servers had no log %s, so an empty one was created: "+
			"if a store was lost, run riskprop log restore before any session", log.Name)
	}
	return err
}

// finish releases a finished log's unused storage reservation, and lets new parties read the log.
func (s *commandState) finish(ctx context.Context, log logspec.Log, repair bool) error {
	s.log.Quota = 0
	s.report.Finished = true
	if log.Stored.Err == nil && slices.ContainsFunc(log.Stored.Streams, jet.StreamState.Reserves) {
		if err := jet.Shrink(ctx, s.connection, s.log, log.Stored.Streams); err != nil {
			return err
		}
		s.Say("The log %s is finished: it keeps %s, and has freed the rest of its quotas.",
			log.Name, human.Size(log.Stored.Bytes))
	}
	states, err := jet.Check(ctx, s.connection, s.log)
	if err != nil || (repair && partsReplaced(s.log, states)) {
		return s.prepare(ctx, repair)
	}
	s.claim(ctx)
	s.report.Result, s.report.Streams = cmp.Or(s.report.Result, "found"), sizesOf(states)
	return nil
}
