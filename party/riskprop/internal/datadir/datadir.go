// Package datadir manages an invocation's access to a bank's prepared data folders. Package store
// defines their layout; this package provides the rules for using them. Changes to a month's data,
// other than its cache, require the month's lock. A month deleted by riskprop forget stays deleted.
// A dry run uses temporary folders.
package datadir

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"riskprop/party/bank/cache"
	"riskprop/party/bank/store"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/month/step"
	"riskprop/party/riskprop/internal/notify"
)

// Folders gives one invocation access to a bank's monthly data folders.
type Folders struct {
	Config      *config.Party
	Hooks       client.Hooks
	DryRun      bool
	CacheFailed func(error) // if non-nil, called when a cache write fails

	staged map[store.Month]string // temporary data folders of a dry run
}

// Stage makes a dry run use a temporary folder in place of a month's data.
func (f *Folders) Stage(month store.Month, dir string) {
	if f.staged == nil {
		f.staged = make(map[store.Month]string)
	}
	f.staged[month] = dir
}

// Staged reports whether a dry run has prepared a month.
func (f *Folders) Staged(month store.Month) bool { return f.staged[month] != "" }

// Dir returns the folder of a month's data, or the temporary one if a dry run has prepared it.
func (f *Folders) Dir(month store.Month) string {
	return cmp.Or(f.staged[month], f.Config.Store().DataDir(month))
}

// Record reads the state record stored in month's data folder; see [Folders.Dir].
func (f *Folders) Record(month store.Month) (step.Record, error) {
	return store.ReadRecord(f.Dir(month))
}

// Cache returns a cache reader for the data in dir. In a dry run it is read-only.
func (f *Folders) Cache(dir string) cache.Reader {
	return cache.Reader{
		Dir: store.CacheDir(dir), Write: !f.DryRun, Progress: notify.Reading(f.Hooks), Failed: f.CacheFailed,
	}
}

// LabelPaths returns the paths of the bank's labels file and of the saved copy of its outcomes, for
// storing in dir's record. The parent of dir must exist.
func (f *Folders) LabelPaths(dir string) (labels, saved string) {
	return relativeTo(dir, f.Config.Monthly.Labels), relativeTo(dir, f.Config.Store().OutcomesFile())
}

// relativeTo returns file relative to dir if possible, so that the bank's folders can be moved
// together.
func relativeTo(dir, file string) string {
	resolve := func(path string) string {
		path, _ = filepath.Abs(path) // a failure surfaces later, when the path is opened
		if parent, err := filepath.EvalSymlinks(filepath.Dir(path)); err == nil {
			return filepath.Join(parent, filepath.Base(path))
		}
		return path
	}
	file = resolve(file)
	if relative, err := filepath.Rel(resolve(dir), file); err == nil {
		file = relative
	}
	return filepath.ToSlash(file)
}

// PointToLabels stores the paths of the labels, train_on and the number of alerts in record.
// If record changed, it is saved in dir. The stored path overrides the labels symlink that release
// 0.3.0 placed in dir, even if restoring a backup has turned that link into a regular file.
func (f *Folders) PointToLabels(dir string, record *step.Record) error {
	labels, saved := f.LabelPaths(dir)
	if record.LabelsFile == labels && record.OutcomesFile == saved &&
		slices.Equal(record.TrainOn, f.Config.Monthly.TrainOn) && record.Alerts == f.Config.Monthly.Alerts {
		return nil
	}
	old := filepath.Join(dir, store.LabelsFile)
	if info, err := os.Lstat(old); err == nil && info.Mode().IsRegular() {
		f.Hooks.Notify(client.Warning, "%s is no longer used and can be removed: the labels are in %s",
			old, f.Config.Monthly.Labels)
	}
	record.LabelsFile = labels
	record.OutcomesFile = saved
	record.TrainOn = f.Config.Monthly.TrainOn
	record.Alerts = f.Config.Monthly.Alerts
	return store.WriteRecord(dir, *record)
}

// WithLock calls work while holding the lock on month's folder. It fails if riskprop forget has
// deleted the month. A dry run does not change that folder, so it calls work directly.
func (f *Folders) WithLock(month store.Month, work func() error) error {
	if f.DryRun {
		return work()
	}
	unlock, err := f.Config.Store().Lock(month)
	if err != nil {
		return err
	}
	defer unlock()
	if err := CheckKept(f.Config, month); err != nil {
		return err
	}
	if err := f.finishReplace(month); err != nil {
		return err
	}
	return work()
}

// Replace installs the given folder as month's data folder.
func (f *Folders) Replace(month store.Month, with string) error {
	if err := f.Config.Store().Replace(month, with); err != nil {
		return err
	}
	return f.finishReplace(month)
}

// finishReplace cleans up after a replacement of month's folder, including an interrupted one.
func (f *Folders) finishReplace(month store.Month) error {
	kept, err := f.Config.Store().Settle(month, notify.Warn(f.Hooks))
	if kept != "" && err == nil {
		f.Hooks.Notify(client.Info, "Moved the data of %s to %s.", kept, f.Config.Store().KeptDir(month, kept))
	}
	return err
}

// Sweep cleans up after killed invocations: it removes temporary files and completes interrupted
// folder replacements for months before current. It also removes the caches of months too old for
// training.
func (f *Folders) Sweep(current store.Month) error {
	files := f.Config.Store()
	months, err := files.Months()
	errs := []error{err, files.Sweep()}
	for _, month := range months {
		if !f.DryRun && month < current.Add(-store.HistoryMonths) {
			errs = append(errs, store.RemoveCache(files.DataDir(month)))
		}
		if month >= current || !files.Unsettled(month) {
			continue
		}
		if err := f.WithLock(month, func() error { return nil }); !errors.Is(err, store.ErrLocked) {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// ErrForgotten indicates that a month was deleted with riskprop forget.
var ErrForgotten = errors.New("was deleted with riskprop forget and cannot be rebuilt or run again")

// CheckKept returns an error wrapping ErrForgotten if month was deleted with riskprop forget.
func CheckKept(c *config.Party, month store.Month) error {
	forgotten, err := c.Forgotten()
	if forgotten.Has(string(month)) {
		return fmt.Errorf("%s %w", month, ErrForgotten)
	}
	return err
}
