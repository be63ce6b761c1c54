// Package datadir gives one call access to the folders of a bank's prepared data. Package store
// knows where they are. This package adds the rules for using them: a folder changes only under its
// month's lock, a forgotten month stays deleted, and a dry run works on temporary folders.
package datadir

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"riskprop/party/cache"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/internal/step"
	"riskprop/party/internal/store"
	"riskprop/party/riskprop/internal/notify"
)

// Folders are the folders of a bank's months, as one call sees them.
type Folders struct {
	Config      *config.Party
	Hooks       client.Hooks
	DryRun      bool
	CacheFailed func(error) // see cache.Reader.Failed

	staged map[store.Month]string // in a dry run: the temporary folders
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

// Record reads the record in a month's [Folders.Dir].
func (f *Folders) Record(month store.Month) (step.Record, error) {
	return store.ReadRecord(f.Dir(month))
}

// Cache returns the reader for a folder of data. A dry run adds no entry.
func (f *Folders) Cache(dir string) cache.Reader {
	return cache.Reader{Dir: cache.Dir(dir), Write: !f.DryRun, Progress: notify.Reading(f.Hooks), Failed: f.CacheFailed}
}

// LabelsPath returns the path by which the record in dir names the bank's labels file. It is
// relative if possible, so that a bank's folders can move together. The parent of dir must exist.
func (f *Folders) LabelsPath(dir string) string {
	resolve := func(path string) string {
		path, _ = filepath.Abs(path) // after an error, the path's readers fail
		if parent, err := filepath.EvalSymlinks(filepath.Dir(path)); err == nil {
			return filepath.Join(parent, filepath.Base(path))
		}
		return path
	}
	labels := resolve(f.Config.Monthly.Labels)
	if relative, err := filepath.Rel(resolve(dir), labels); err == nil {
		labels = relative
	}
	return filepath.ToSlash(labels)
}

// PointToLabels updates the record in dir with the configured labels file, train_on and capacity.
// Release 0.3.0 put a link to the labels into the folder instead. That link, or a copy that a
// restore has made of it, is then no longer read.
func (f *Folders) PointToLabels(dir string, record *step.Record) error {
	if record.LabelsFile == f.LabelsPath(dir) && slices.Equal(record.TrainOn, f.Config.Monthly.TrainOn) &&
		record.Alerts == f.Config.Monthly.Alerts {
		return nil
	}
	old := filepath.Join(dir, config.LabelsFile)
	if info, err := os.Lstat(old); err == nil && info.Mode().IsRegular() {
		f.Hooks.Notify(client.Warning, "%s is no longer used and can be removed: the labels are in %s",
			old, f.Config.Monthly.Labels)
	}
	record.LabelsFile = f.LabelsPath(dir)
	record.TrainOn = f.Config.Monthly.TrainOn
	record.Alerts = f.Config.Monthly.Alerts
	return store.WriteRecord(dir, *record)
}

// WithLock calls work while no other call can change a month's folder. It refuses a forgotten
// month. A dry run changes no folder, and so takes no lock.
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
	if err := f.settle(month); err != nil {
		return err
	}
	return work()
}

// Replace moves a folder to the place of a month's data.
func (f *Folders) Replace(month store.Month, with string) error {
	if err := f.Config.Store().Replace(month, with); err != nil {
		return err
	}
	return f.settle(month)
}

// settle completes the replacement of a month's folder, which a killed call may have begun.
func (f *Folders) settle(month store.Month) error {
	kept, err := f.Config.Store().Settle(month, notify.Moved(f.Hooks))
	if kept != "" && err == nil {
		f.Hooks.Notify(client.Info, "Moved the data of %s to %s.", kept, f.Config.Store().KeptDir(month, kept))
	}
	return err
}

// Sweep removes the temporary files of killed calls, and completes their replacements in the months
// before current. It also removes the caches of months that are too old for training.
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

// ErrForgotten is wrapped by the error about a month that the bank has deleted.
var ErrForgotten = errors.New("was deleted with riskprop forget and cannot be rebuilt or run again")

// CheckKept returns an error that wraps ErrForgotten if the bank has forgotten a month.
func CheckKept(c *config.Party, month store.Month) error {
	forgotten, err := c.Forgotten()
	if forgotten.Has(string(month)) {
		return fmt.Errorf("%s %w", month, ErrForgotten)
	}
	return err
}
