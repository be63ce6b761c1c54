package riskprop

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"riskprop/bus/disk"
	"riskprop/party/config"
	"riskprop/party/export"
	"riskprop/party/internal/datadir"
	"riskprop/party/internal/notify"
	"riskprop/party/internal/step"
	"riskprop/party/internal/store"
)

// build performs a step of kind Prepare or Reuse, for this month or an earlier one. The new folder
// appears at once, complete.
func (w *monthWork) build(ctx context.Context, month store.Month, next step.Step) error {
	old, err := w.folders.Record(month)
	if err != nil {
		return err
	}
	if store.Exists(w.folders.Dir(month)) && !old.Exists() {
		return fmt.Errorf("%s was not made by monthly, and is not replaced: move it away, or use riskprop party",
			w.folders.Dir(month))
	}
	parent := filepath.Dir(w.files().DataDir(month))
	stage, remove, err := disk.Stage(parent)
	if err != nil {
		return err
	}
	w.cleanups = append(w.cleanups, func() {
		remove()
		_ = os.Remove(parent) // only if it is empty
	})
	dir := filepath.Join(stage, w.Config.Name)
	alarms := old.Alarms
	listed := w.rereadExport(month)
	files, sameFiles := w.exportFiles(month, old)
	if next.Kind == step.Reuse {
		w.Hooks.Notify(Info, "%s has no export any more, so its prepared data are used again.", month)
		err = copyPrepared(w.folders.Dir(month), dir)
	} else {
		alarms, err = w.prepare(ctx, month, stage)
		if w.exportChanged(month, listed, next.Inputs.Export) {
			remove()
			return context.Cause(ctx) // the next step prepares it again
		}
	}
	if err != nil {
		return err
	}
	record := old.Rebuilt(next.Inputs, w.withFall(month, alarms))
	record.Files = files
	if sameFiles || old.Accepted != "" && samePayments(dir, w.folders.Dir(month)) {
		w.carryOver(month, dir, old, &record)
	}
	if month == w.month {
		if err := w.score(ctx, dir, &record); err != nil {
			return fmt.Errorf("cannot learn: %w", cmp.Or(context.Cause(ctx), w.notifier.Redact(err, notify.SeeDetails)))
		}
	}
	if next.Kind == step.Reuse && hasModelScores(w.folders.Dir(month)) && !hasModelScores(dir) {
		return fmt.Errorf("the data of %s have the scores of a former model, and there is no model now: "+
			"put the export back into %s", month, w.exportDir(month))
	}
	if w.DryRun {
		w.folders.Stage(month, dir)
	}
	record.LabelsFile = w.folders.LabelsPath(w.folders.Dir(month))
	record.TrainOn = w.Config.Monthly.TrainOn
	if err := store.WriteRecord(dir, record); err != nil || w.DryRun {
		return err
	}
	defer remove()
	return w.folders.Replace(month, dir)
}

// exportChanged reports whether an export differs from an earlier listing or digest. The real times
// count, since a copy of the same bytes may have been read while it was incomplete.
func (w *monthWork) exportChanged(month store.Month, listed []export.File, digest string) bool {
	files, _ := export.List(w.exportDir(month)) // an error gives another digest
	present, _ := w.exportDigest(month)
	return present != digest || !slices.Equal(files, listed)
}

func hasModelScores(dir string) bool { return store.Exists(filepath.Join(dir, config.ReasonsFile)) }

// copyPrepared copies the files that prepare has written.
func copyPrepared(from, to string) error {
	accounts := filepath.Join(from, unscaledFile)
	if !store.Exists(accounts) {
		accounts = filepath.Join(from, config.AccountsFile)
	}
	files := []disk.File{copyOf(accounts, config.AccountsFile)}
	for _, name := range store.PreparedFiles {
		if path := filepath.Join(from, name); name != config.AccountsFile && store.Exists(path) {
			files = append(files, copyOf(path, name))
		}
	}
	return disk.Output{Dir: to, Private: true}.Write(files...)
}

// copyOf returns the file at a path, to be written under a name.
func copyOf(path, name string) disk.File {
	return disk.File{Path: name, Text: func(out io.Writer) error {
		in, err := os.Open(path)
		if err != nil {
			return err
		}
		defer in.Close()
		_, err = io.Copy(out, in)
		return err
	}}
}

// prepare has a child process convert an export, and compare it with the latest usable month before.
// The child gets neither the configuration nor the identity.
func (w *monthWork) prepare(ctx context.Context, month store.Month, out string) (alarms []string, err error) {
	previous, err := w.baseline(ctx, month)
	if err != nil {
		return nil, err
	}
	c := w.Config
	w.warnOfStrayMappings(month)
	progress := func(percent int) { notify.Steps(w.Hooks, "preparing "+w.exportDir(month), percent, 100) }
	progress(0)
	reply, err := export.Prepare(ctx, cmp.Or(w.Program, "riskprop"), export.Request{
		Bank: c.Name, Month: string(month), Export: w.exportDir(month), Mapping: c.Monthly.Mapping,
		Invitation: c.Consortium, Previous: previous, Out: out, Progress: progress,
	})
	w.notifier.WarnRedacted(w.exportDir(month), reply.Warnings)
	if err == nil && reply.Error != "" {
		err = refusal{w.notifier.Redact(errors.New(reply.Error), notify.SeeDetails)}
	}
	if err != nil {
		return nil, cmp.Or(context.Cause(ctx), fmt.Errorf("the export of %s cannot be prepared: %w", month, err))
	}
	if store.Exists(filepath.Join(out, c.Name, config.LabelsFile)) {
		return nil, fmt.Errorf("%s maps a label, which monthly does not read: remove it, and put the labels into %s",
			c.Monthly.Mapping, c.Monthly.Labels)
	}
	compared := "It is compared with no earlier month."
	if previous != "" {
		compared = fmt.Sprintf("Alarms against the month before: %d.", len(reply.Alarms))
	}
	w.Hooks.Notify(Info, "Prepared %s: %d of %d rows count. %s", month, reply.Kept, reply.Read, compared)
	return append(alarms, reply.Alarms...), nil // nil if there are none
}

// tryExport prepares the month's export, and discards the data.
func (w *monthWork) tryExport(ctx context.Context) (alarms []string, err error) {
	stage, remove, err := disk.Stage(filepath.Dir(w.dir))
	if err != nil {
		return nil, err
	}
	defer remove()
	return w.prepare(ctx, w.month, stage)
}

// baseline returns the folder with which a month is compared, or "".
func (w *monthWork) baseline(ctx context.Context, month store.Month) (string, error) {
	for _, earlier := range month.History() {
		dir, err := w.earlierFolder(ctx, earlier)
		if err != nil && month != w.month && ctx.Err() == nil { // an old layout must not stop today's month
			w.notifier.WarnOnce("%v; no month is compared with it", err)
		} else if err != nil || dir != "" {
			return dir, err
		}
	}
	return "", nil
}

// earlierFolder brings the folder of an earlier month up to date, and returns it. It returns "" if
// there is none, or if its alarms await a person.
func (w *monthWork) earlierFolder(ctx context.Context, month store.Month) (string, error) {
	for {
		next, err := w.earlierStep(month)
		switch {
		case err != nil || next.Kind == step.NoExport:
			return "", err
		case next.Kind == step.Usable:
			return w.folders.Dir(month), nil
		case next.Kind == step.Alarm:
			w.notifier.WarnOnce("%s has alarms that nobody has accepted, so it serves neither for comparison nor for "+
				"training: riskprop monthly --month %[1]s shows them", month)
			return "", nil
		}
		err = w.folders.WithLock(month, func() error {
			next, err := w.earlierStep(month) // its own call may just have bound the data
			if err != nil || next.Kind != step.Prepare {
				return err
			}
			return w.buildEarlier(ctx, month, next)
		})
		if errors.Is(err, store.ErrLocked) { // the month's own call prepares it
			err = sleep(ctx, minPoll)
		}
		w.unprepared[month] = err
	}
}

// earlierStep returns the next step for an earlier month.
func (w *monthWork) earlierStep(month store.Month) (step.Step, error) {
	if err := datadir.CheckKept(w.Config, month); errors.Is(err, datadir.ErrForgotten) {
		return step.Step{Kind: step.NoExport}, nil
	}
	record, err := w.folders.Record(month)
	if err != nil || !record.Exists() && store.Exists(w.folders.Dir(month)) { // made by hand
		return step.Step{Kind: step.Usable}, err
	}
	record.Alarms = w.withFall(month, record.Alarms) // a fall says nothing against an earlier export
	s := step.Snapshot{Mode: step.History, Record: record}
	if record.Session == "" && slices.Contains(w.month.History(), month) { // any other serves as it is
		s.Inputs.Export, err = w.earlierDigest(month)
	}
	if digest := s.Inputs.Export; digest != "" && (digest == record.Refused || digest == w.refused[month]) {
		w.notifier.WarnOnce("today's mapping cannot read the export of %s, so its prepared data stay as they are: "+
			"to have it read again, add its layout under sources", month)
		s.Inputs.Export = record.Export
	}
	err = cmp.Or(err, w.unprepared[month])
	s.Broken = err != nil
	if next := step.Next(s); next.Kind != step.Fail {
		return next, nil
	}
	return step.Step{}, err
}
