package inputs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"riskprop/party/bank/store"
	"riskprop/party/month/step"
	"riskprop/party/riskprop/internal/datadir"
)

// baseline returns the data folder with which month's export is compared: the folder of the latest
// usable month in month.History(), or "" if there is none.
func (b *Builder) baseline(ctx context.Context, month store.Month) (string, error) {
	for _, earlier := range month.History() {
		dir, err := b.earlierFolder(ctx, earlier, store.AccountsFile, store.TotalsFile)
		// If month is itself an earlier month, skip baselines that cannot be prepared, so that an
		// old export format cannot block b.Month.
		if err != nil && month != b.Month && ctx.Err() == nil {
			b.Notifier.WarnOnce("%v; skipping the comparison with that month", err)
		} else if err != nil || dir != "" {
			return dir, err
		}
	}
	return "", nil
}

// earlierFolder brings an earlier month's data folder up to date and returns its path. It returns
// "" if the month has no data, or if its export raised alarms that the user has not accepted. It
// fails if one of the needed files is damaged and cannot be repaired.
func (b *Builder) earlierFolder(ctx context.Context, month store.Month, needed ...string) (string, error) {
	for {
		next, err := b.earlierStep(month)
		switch {
		case err != nil || next.Kind == step.NoExport:
			return "", err
		case next.Kind == step.Usable && store.CheckData(b.Folders.Dir(month), needed...) == nil:
			return b.Folders.Dir(month), nil
		case next.Kind == step.Alarm:
			b.WarnOfAlarms(month)
			return "", nil
		}
		err = b.Folders.WithLock(month, func() error {
			next, err := b.earlierStep(month) // recheck: another invocation may have just begun a session
			if next.Kind == step.Usable && err == nil {
				return b.repair(ctx, month, nil, needed)
			}
			if err != nil || next.Kind != step.Prepare {
				return err
			}
			return b.buildEarlier(ctx, month, next)
		})
		if errors.Is(err, store.ErrLocked) { // another invocation is working on that month
			err = lockBackoff(ctx)
		}
		if err != nil && next.Kind == step.Usable {
			return "", fmt.Errorf("%w; without one, move that folder away, "+
				"after which the report of %s may be impossible to rebuild or audit", err, month)
		}
		b.unprepared[month] = err
	}
}

// lockBackoff pauses between attempts to lock a month.
func lockBackoff(ctx context.Context) error {
	select {
	case <-time.After(200 * time.Millisecond):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// earlierStep decides whether an earlier month's data can be used as they are, must be prepared
// first, or must be skipped.
func (b *Builder) earlierStep(month store.Month) (step.Step, error) {
	if err := datadir.CheckKept(b.Config, month); errors.Is(err, datadir.ErrForgotten) {
		return step.Step{Kind: step.NoExport}, nil
	}
	record, err := b.Folders.Record(month)
	// A folder without a record was not created by "riskprop monthly", and is used as it is.
	if err != nil || (!record.Exists() && store.Exists(b.Folders.Dir(month))) {
		return step.Step{Kind: step.Usable}, err
	}
	record.Alarms = record.Alarms.OfExport() // alarms about labels do not make the export unusable
	s := step.Snapshot{Mode: step.History, Record: record}
	// Rebuild a month only if no session has used its data and it is at most store.HistoryMonths
	// before b.Month.
	if record.Session == "" && slices.Contains(b.Month.History(), month) {
		s.Inputs.Export, err = b.Exports.earlierDigest(month)
	}
	if digest := s.Inputs.Export; digest != "" && (digest == record.Refused || digest == b.refused[month]) {
		b.Notifier.WarnOnce("the current mapping cannot read the export of %s, so its prepared data are kept: "+
			"to read it again, add its layout under sources", month)
		s.Inputs.Export = record.Export
	} else if record.AwaitsPerson() {
		s.NewHistory = record.History != store.Digest(b.describeHistory(month))
	}
	err = cmp.Or(err, b.unprepared[month])
	s.Broken = err != nil
	if next := step.Next(s); next.Kind != step.Fail {
		return next, nil
	}
	return step.Step{}, err
}

// rejectedExportError indicates that the child process that converts exports ran, but rejected its
// input.
type rejectedExportError struct{ error }

func (r rejectedExportError) Unwrap() error { return r.error }

// buildEarlier prepares an earlier month. If the export is unchanged but the current mapping
// rejects it, buildEarlier keeps the existing data and sets Record.Refused.
func (b *Builder) buildEarlier(ctx context.Context, month store.Month, next step.Step) error {
	failure := b.build(ctx, month, next, nil)
	if !errors.As(failure, new(rejectedExportError)) {
		return failure
	}
	record, err := b.Folders.Record(month)
	if err != nil {
		return err
	}
	if _, same := b.Exports.contentDigest(month, b.Folders.Dir(month), record); !same {
		return fmt.Errorf("%w. Correct the mapping %s (if only that month has other columns, add them under "+
			"sources), export the month again, or move %s away to continue without it",
			failure, b.Config.Monthly.Mapping, b.Exports.dir(month))
	}
	record.Refused = next.Inputs.Export
	b.refused[month] = record.Refused
	if b.Folders.DryRun {
		return nil
	}
	return store.WriteRecord(b.Folders.Dir(month), record)
}
