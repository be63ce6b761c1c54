package riskprop

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"riskprop/party/config"
	"riskprop/party/internal/step"
	"riskprop/party/internal/store"
)

func (m *Month) files() store.Bank { return m.Config.Store() }

// folder returns the folder of a month's data, or the temporary one if a dry run has prepared it.
func (w *monthWork) folder(month store.Month) string {
	return cmp.Or(w.staged[month], w.files().DataDir(month))
}

func (w *monthWork) readRecord(month store.Month) (step.Record, error) {
	return store.ReadRecord(w.folder(month))
}

// labelsFrom returns the path of the one labels file from a folder, whose parent exists. It is
// relative if it can be, so that a bank's folders can move together.
func (m *Month) labelsFrom(dir string) string {
	resolve := func(path string) string {
		path, _ = filepath.Abs(path) // after an error, the path's readers fail
		if parent, err := filepath.EvalSymlinks(filepath.Dir(path)); err == nil {
			return filepath.Join(parent, filepath.Base(path))
		}
		return path
	}
	labels := resolve(m.Config.Monthly.Labels)
	if relative, err := filepath.Rel(resolve(dir), labels); err == nil {
		labels = relative
	}
	return filepath.ToSlash(labels)
}

// pointToLabels makes a record name the configuration's labels file and capacity. The link that
// release 0.3.0 has put in the folder, or a restored copy of it, is then no longer read.
func (m *Month) pointToLabels(dir string, record *step.Record) error {
	if record.LabelsFile == m.labelsFrom(dir) && slices.Equal(record.TrainOn, m.Config.Monthly.TrainOn) &&
		record.Alerts == m.Config.Monthly.Alerts {
		return nil
	}
	old := filepath.Join(dir, config.LabelsFile)
	if info, err := os.Lstat(old); err == nil && info.Mode().IsRegular() {
		m.Hooks.Notify(Warning, "%s is not read, and can be removed: the labels are in %s",
			old, m.Config.Monthly.Labels)
	}
	record.LabelsFile = m.labelsFrom(dir)
	record.TrainOn = m.Config.Monthly.TrainOn
	record.Alerts = m.Config.Monthly.Alerts
	return store.WriteRecord(dir, *record)
}

// locked calls work while no other call can change a month's folder. A dry run changes none.
func (m *Month) locked(month store.Month, work func() error) error {
	if m.DryRun {
		return work()
	}
	lock, err := m.files().Lock(month)
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := checkKept(m.Config, month); err != nil {
		return err
	}
	if err := m.settle(month); err != nil {
		return err
	}
	return work()
}

// replace moves a folder to the place of a month's data.
func (m *Month) replace(month store.Month, with string) error {
	if err := m.files().Replace(month, with); err != nil {
		return err
	}
	return m.settle(month)
}

func (m *Month) settle(month store.Month) error {
	kept, err := m.files().Settle(month, warnOfMove(m.Hooks))
	if kept != "" && err == nil {
		m.Hooks.Notify(Info, "The data of %s move to %s.", kept, m.files().KeptDir(month, kept))
	}
	return err
}

// sweep removes what killed calls have left, also those for earlier months, and the caches of
// months that are too old to train.
func (w *monthWork) sweep() error {
	files := w.files()
	months, err := files.Months()
	errs := []error{err, files.Sweep()}
	for _, month := range months {
		if !w.DryRun && month < w.month.Add(-historyMonths) {
			errs = append(errs, store.RemoveCache(files.DataDir(month)))
		}
		if month >= w.month || !files.Unsettled(month) {
			continue
		}
		if err := w.locked(month, func() error { return nil }); !errors.Is(err, store.ErrLocked) {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}
