package inputs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"riskprop/party/internal/alarm"
	"riskprop/party/internal/step"
	"riskprop/party/internal/store"
	"riskprop/party/riskprop/internal/datadir"
)

// baseline returns the folder with which a month is compared, or "".
func (b *Builder) baseline(ctx context.Context, month store.Month) (string, error) {
	for _, earlier := range month.History() {
		dir, err := b.earlierFolder(ctx, earlier)
		if err != nil && month != b.Month && ctx.Err() == nil { // an old layout must not stop today's month
			b.Notifier.WarnOnce("%v; skipping the comparison with that month", err)
		} else if err != nil || dir != "" {
			return dir, err
		}
	}
	return "", nil
}

// earlierFolder brings the folder of an earlier month up to date, and returns it. It returns "" if
// there is none, or if its alarms await a person.
func (b *Builder) earlierFolder(ctx context.Context, month store.Month) (string, error) {
	for {
		next, err := b.earlierStep(month)
		switch {
		case err != nil || next.Kind == step.NoExport:
			return "", err
		case next.Kind == step.Usable:
			return b.Folders.Dir(month), nil
		case next.Kind == step.Alarm:
			b.Notifier.WarnOnce("%s has unaccepted alarms and is not used for comparison or training: "+
				"run riskprop monthly --month %[1]s to see them", month)
			return "", nil
		}
		err = b.Folders.WithLock(month, func() error {
			next, err := b.earlierStep(month) // that month's own call may just have begun a session
			if err != nil || next.Kind != step.Prepare {
				return err
			}
			return b.buildEarlier(ctx, month, next)
		})
		if errors.Is(err, store.ErrLocked) { // the month's own call prepares it
			err = awaitLock(ctx)
		}
		b.unprepared[month] = err
	}
}

// awaitLock pauses before the next try to lock a month.
func awaitLock(ctx context.Context) error {
	select {
	case <-time.After(200 * time.Millisecond):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// earlierStep returns the next step for an earlier month.
func (b *Builder) earlierStep(month store.Month) (step.Step, error) {
	if err := datadir.CheckKept(b.Config, month); errors.Is(err, datadir.ErrForgotten) {
		return step.Step{Kind: step.NoExport}, nil
	}
	record, err := b.Folders.Record(month)
	if err != nil || (!record.Exists() && store.Exists(b.Folders.Dir(month))) { // not made by monthly
		return step.Step{Kind: step.Usable}, err
	}
	record.Alarms = record.Alarms.OfKind(alarm.Export) // lost labels do not make an earlier export unusable
	s := step.Snapshot{Mode: step.History, Record: record}
	if record.Session == "" && slices.Contains(b.Month.History(), month) { // other months are never rebuilt
		s.Inputs.Export, err = b.Exports.earlierDigest(month)
	}
	if digest := s.Inputs.Export; digest != "" && (digest == record.Refused || digest == b.refused[month]) {
		b.Notifier.WarnOnce("the current mapping cannot read the export of %s, so its prepared data are kept: "+
			"to read it again, add its layout under sources", month)
		s.Inputs.Export = record.Export
	}
	err = cmp.Or(err, b.unprepared[month])
	s.Broken = err != nil
	if next := step.Next(s); next.Kind != step.Fail {
		return next, nil
	}
	return step.Step{}, err
}

// refusal is the error for an export that the child has read and refused.
type refusal struct{ error }

func (r refusal) Unwrap() error { return r.error }

// buildEarlier prepares an earlier month. If the mapping no longer reads the files that the month
// was prepared from, its data stay, and the record says so.
func (b *Builder) buildEarlier(ctx context.Context, month store.Month, next step.Step) error {
	failure := b.build(ctx, month, next, nil)
	if !errors.As(failure, new(refusal)) {
		return failure
	}
	record, err := b.Folders.Record(month)
	if err != nil {
		return err
	}
	if _, same := b.Exports.contentDigest(month, b.Folders.Dir(month), record); !same {
		return fmt.Errorf("%w. Add that month's layout under sources in %s, export the month again, "+
			"or move %s away to continue without it", failure, b.Config.Monthly.Mapping, b.Exports.dir(month))
	}
	record.Refused = next.Inputs.Export
	b.refused[month] = record.Refused
	if b.Folders.DryRun {
		return nil
	}
	return store.WriteRecord(b.Folders.Dir(month), record)
}
