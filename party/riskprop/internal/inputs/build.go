package inputs

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"riskprop/bus/disk"
	"riskprop/party/bank/store"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/month/alarm"
	"riskprop/party/month/step"
	"riskprop/party/riskprop/internal/notify"
	"riskprop/party/riskprop/internal/sent"
)

// Builder prepares the data for a month and for the earlier months on which it depends.
type Builder struct {
	Options
	program string // the riskprop binary

	unprepared map[store.Month]error // why an earlier month could not be prepared in this Build
	// refused holds, by month, the digest of an export that the current mapping cannot read. It
	// duplicates step.Record.Refused, which a dry run does not save.
	refused  map[store.Month]string
	cleanups []func()
}

// NewBuilder returns a builder that runs program to convert exports. The caller must call Close.
func NewBuilder(o Options, program string) *Builder {
	return &Builder{Options: o, program: program,
		unprepared: make(map[store.Month]error), refused: make(map[store.Month]string)}
}

// Close removes the temporary folders, including those that a dry run has used as its data.
func (b *Builder) Close() {
	for _, cleanup := range slices.Backward(b.cleanups) {
		cleanup()
	}
}

// Build builds the month's data as specified by next, which must be a Prepare or Reuse step. The
// late flag reports whether the deadline has passed, which affects how undated labels are assigned
// to months.
func (b *Builder) Build(ctx context.Context, next step.Step, training Training, late bool) error {
	clear(b.unprepared)
	if next.Kind == step.Prepare {
		mapping, err := config.LoadMap(b.Config.Monthly.Mapping) // the conversion reports an invalid one
		if err == nil && mapping.CheckLines() != nil && !b.hasSent(next.Inputs) {
			return mapping.CheckLines()
		}
	}
	if old, err := b.Folders.Record(b.Month); err == nil && !old.Exists() {
		training = b.asSent(training)
	}
	return b.build(ctx, b.Month, next, b.newScorer(training, late))
}

// hasSent reports whether the month has sent scores, and its record, unless it is lost, is for the
// export and the mapping of in.
func (b *Builder) hasSent(in step.Inputs) bool {
	sessions, _, _ := sent.Sessions(b.Config, string(b.Month)) // the caller of Build has reported both errors
	old, _ := b.Folders.Record(b.Month)
	return sessions != nil && (!old.Exists() || old.Export == in.Export)
}

// asSent returns training as the month's latest run has read it, so that its data can be rebuilt.
func (b *Builder) asSent(training Training) Training {
	h, _ := sent.ReadHistory(b.Config, string(b.Month), nil) // the caller has reported the error
	if n := len(h.Runs); n > 0 && h.Runs[n-1].Transcript != "" && !h.Runs[n-1].Tied {
		training.outcomes = training.written
	}
	return training
}

func (b *Builder) newScorer(training Training, late bool) *scorer {
	return &scorer{Options: b.Options, training: training, late: late, earlierFolder: b.earlierFolder}
}

// build writes month's data to a temporary folder and then moves it into place, so that readers
// never see incomplete data. s is nil for an earlier month, which needs no initial scores.
func (b *Builder) build(ctx context.Context, month store.Month, next step.Step, s *scorer) error {
	old, err := b.Folders.Record(month)
	if err != nil {
		return err
	}
	if store.Exists(b.Folders.Dir(month)) && !old.Exists() {
		return fmt.Errorf("%s was not created by riskprop monthly: move it away, or use riskprop party",
			b.Folders.Dir(month))
	}
	stage, remove, err := b.stage(month)
	if err != nil {
		return err
	}
	dir := filepath.Join(stage, b.Config.Name)
	found := findings{alarms: old.Alarms.OfExport(), warnings: old.Warnings, history: old.History}
	listed := b.Exports.Rehash(month)
	files, sameFiles := b.Exports.contentDigest(month, b.Folders.Dir(month), old)
	if damage := store.CheckData(b.Folders.Dir(month), store.DataFiles...); damage != nil {
		if next.Kind == step.Reuse {
			return fmt.Errorf("%w: restore them, or the export in %s", damage, b.Exports.dir(month))
		}
		b.Notifier.WarnOnce("%v; preparing %s again", damage, month)
	}
	if next.Kind == step.Reuse {
		b.Notifier.Notify(client.Info, "The export of %s is gone; reusing its prepared data.", month)
		err = copyPrepared(b.Folders.Dir(month), dir)
	} else {
		found, err = b.prepare(ctx, month, stage)
		if b.Exports.changed(month, listed, next.Inputs.Export) {
			remove()
			return context.Cause(ctx) // not a failure unless ctx is cancelled; the next step prepares the new export
		}
	}
	if err != nil {
		return err
	}
	if s != nil {
		found.alarms = append(found.alarms, s.alarms(b.hasSent(next.Inputs))...)
	}
	record := old.Rebuilt(next.Inputs, found.alarms)
	if next.Kind == step.Reuse {
		record.Screened, record.Checks = old.Screened, old.Checks
	}
	if month != b.Month && sameFiles { // see earlierUse; its own run prepares the month again anyway
		record.Checks = old.Checks
	}
	record.Files = files
	record.History = found.history
	record.Warnings = found.warnings
	if sameFiles || (old.Accepted != "" && b.samePayments(month, dir, old)) {
		b.carryOverAcceptance(month, dir, old, &record)
	}
	if s != nil {
		if err := s.score(ctx, dir, &record); err != nil {
			return fmt.Errorf("cannot compute the initial scores: %w",
				cmp.Or(context.Cause(ctx), s.historyErr, b.Notifier.Redact(err, notify.SeeDetails(month))))
		}
	}
	if s != nil && s.lostReports > 0 {
		record.AddAlarm(alarm.NewMangled(s.lostReports), old)
	}
	if next.Kind == step.Reuse && HasModelScores(b.Folders.Dir(month)) && !HasModelScores(dir) {
		return fmt.Errorf("the data of %s were scored by a model that is no longer available: restore the export to %s",
			month, b.Exports.dir(month))
	}
	if b.Folders.DryRun {
		b.Folders.Stage(month, dir)
	}
	record.LabelsFile, record.OutcomesFile = b.Folders.LabelPaths(b.Folders.Dir(month))
	record.TrainOn = b.Config.Monthly.TrainOn
	record.Written = describeFiles(dir)
	if err := store.WriteRecord(dir, record); err != nil || b.Folders.DryRun {
		return err
	}
	defer remove()
	spare := copyOf(filepath.Join(b.Folders.Dir(month), store.ListedFile), store.ListedFile)
	_ = disk.Output{Dir: dir, Private: true}.Write(spare) // it may be missing, and the next report writes it again
	return b.Folders.Replace(month, dir)
}

// stage creates a temporary folder beside month's data. [Builder.Close] removes it at the latest.
func (b *Builder) stage(month store.Month) (dir string, remove func(), err error) {
	parent := filepath.Dir(b.Config.Store().DataDir(month))
	dir, remove, err = disk.Stage(parent)
	if err != nil {
		return "", nil, err
	}
	b.cleanups = append(b.cleanups, func() {
		remove()
		_ = os.Remove(parent) // fails harmlessly unless the folder is empty
	})
	return dir, remove, nil
}

// HasModelScores reports whether the initial scores in dir come from a model.
func HasModelScores(dir string) bool { return store.Exists(filepath.Join(dir, store.ReasonsFile)) }

// copyPrepared copies the output of [Builder.prepare] between folders. If the original scores were
// saved in store.UnscaledFile before scaling, that file becomes the copy's accounts file.
func copyPrepared(from, to string) error {
	accounts := filepath.Join(from, store.UnscaledFile)
	if !store.Exists(accounts) {
		accounts = filepath.Join(from, store.AccountsFile)
	}
	files := []disk.File{copyOf(accounts, store.AccountsFile)}
	for _, name := range store.PreparedFiles {
		if path := filepath.Join(from, name); name != store.AccountsFile && store.Exists(path) {
			files = append(files, copyOf(path, name))
		}
	}
	return disk.Output{Dir: to, Private: true}.Write(files...)
}

// copyOf returns a disk.File called name whose content is copied from path.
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

// carryOverAcceptance copies the user's acceptance of alarms from old to record, unless record has
// a new alarm. For months before b.Month, alarms are compared without their figures. The rebuilt
// data in dir must come from the same export files as the old data, or contain the same payments.
func (b *Builder) carryOverAcceptance(month store.Month, dir string, old step.Record, record *step.Record) {
	earlier := month != b.Month
	isNew := func(a alarm.Alarm) bool {
		return !slices.ContainsFunc(old.Alarms, func(known alarm.Alarm) bool {
			return known == a || (earlier && known.SameSubject(a))
		})
	}
	if record.Alarms != nil && !slices.ContainsFunc(record.Alarms, isNew) {
		record.Accepted = old.Accepted
	}
	if earlier && !b.samePayments(month, dir, old) {
		b.Notifier.WarnOnce("the current mapping and bank codes change the payments of %s: "+
			"if the mapping is only for later months, add the old layout under sources, with files: \"%[1]s/*\"", month)
	}
}

// samePayments reports whether the folder dir has the transactions file that month's folder had
// when it was written with the record old.
func (b *Builder) samePayments(month store.Month, dir string, old step.Record) bool {
	const name = store.TransactionsFile
	return store.HashFile(filepath.Join(dir, name)) == writtenHash(old, b.Folders.Dir(month), name)
}

// writtenHash returns the hash with which the file name in dir was written. If record has none, it
// returns the file's present hash.
func writtenHash(record step.Record, dir, name string) string {
	if hash := record.Written[name].Hash; hash != "" {
		return hash
	}
	return store.HashFile(filepath.Join(dir, name))
}
