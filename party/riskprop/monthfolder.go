package riskprop

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"riskprop/bus/disk"
	"riskprop/party/cache"
	"riskprop/party/config"
	"riskprop/party/internal/step"
	"riskprop/schema"
)

const monthRecordFile = "monthly.json"

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func (m *Month) dataDir(month string) string {
	dir, _ := m.Config.DataDir(schema.PropagateManifest{Covers: month}) // fails only without a month
	return filepath.Clean(dir)
}

// folder is dataDir, unless a dry run has prepared the month.
func (w *monthWork) folder(month string) string { return cmp.Or(w.staged[month], w.dataDir(month)) }

func (w *monthWork) readRecord(month string) (step.Record, error) {
	return readMonthRecord(w.folder(month))
}

// readMonthRecord returns the zero value if a folder has no record.
func readMonthRecord(dir string) (r step.Record, err error) {
	path := filepath.Join(dir, monthRecordFile)
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return r, nil
	}
	if err != nil {
		return r, err
	}
	err = json.Unmarshal(data, &r)
	invalid := func(session string) bool { return session != "" && schema.ValidateSession(session) != nil }
	if err != nil || r.Version != 1 || !r.Exists() || invalid(r.Session) || invalid(r.Failed) {
		return step.Record{}, fmt.Errorf("%s is damaged, or from a later release: restore it from a backup", path)
	}
	return r, nil
}

func writeMonthRecord(dir string, r step.Record) error {
	r.Version = 1
	data, _ := json.MarshalIndent(r, "", "  ") // texts and numbers can be encoded
	return disk.Output{Dir: dir, Private: true, Shared: true}.Write(disk.File{Path: monthRecordFile, Data: data})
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
	return writeMonthRecord(dir, *record)
}

var errLocked = errors.New("another call of monthly is at work: try again in a moment")

// locked calls work while no other call can change a month's folder. A dry run changes none.
func (m *Month) locked(month string, work func() error) error {
	if m.DryRun {
		return work()
	}
	lock, err := m.lock(month)
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := checkKept(m.Config, month); err != nil {
		return err
	}
	if err := m.completeReplace(month); err != nil {
		return err
	}
	return work()
}

func (m *Month) lockFile(month string) string {
	return filepath.Join(m.Config.State, fmt.Sprintf(".%s-%s.lock", m.Config.Name, month))
}

// lock takes a month's lock, until the file is closed.
func (m *Month) lock(month string) (*os.File, error) {
	if err := disk.MakeFolder(m.Config.State); err != nil {
		return nil, err
	}
	file, err := os.OpenFile(m.lockFile(month), os.O_RDWR|os.O_CREATE, disk.Secret)
	if err != nil {
		return nil, fmt.Errorf("%w: name a folder that this user can write to in the configuration, under state", err)
	}
	if alone, err := disk.Lock(file); !alone {
		_ = file.Close() // nothing was written
		return nil, cmp.Or(err, errLocked)
	}
	return file, nil
}

// beside returns a hidden folder of the bank next to a month's.
func (m *Month) beside(month, purpose string) string {
	return filepath.Join(filepath.Dir(m.dataDir(month)), "."+m.Config.Name+"."+purpose)
}

// The hidden folders. Release 0.3.0 has left unfinished data in the second.
const (
	replacedFolder  = "replaced"
	discardedFolder = "preparing"
)

// replace moves a folder to the place of a month's.
func (m *Month) replace(month, with string) error {
	dir := m.dataDir(month)
	if err := os.Rename(dir, m.beside(month, replacedFolder)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := os.Rename(with, dir); err != nil {
		return err
	}
	if err := disk.SyncFolder(filepath.Dir(dir)); err != nil {
		return err
	}
	return m.completeReplace(month)
}

// completeReplace disposes of the folder that replace has moved away, also after a kill. It comes
// back if no other has taken its place, is kept for the audit of a run or of a failed attempt, and
// is deleted otherwise.
func (m *Month) completeReplace(month string) error {
	dir := m.dataDir(month)
	old, discarded := m.beside(month, replacedFolder), m.beside(month, discardedFolder)
	if err := os.RemoveAll(discarded); err != nil || !exists(old) {
		return err
	}
	record, err := readMonthRecord(old)
	if err != nil {
		return err
	}
	target, session := discarded, cmp.Or(record.Session, record.Failed)
	switch kept := dir + "." + session; {
	case !exists(dir):
		target = dir
	case record.Finished(), session != "" && !exists(kept): // a session has begun with the first to be kept
		target = kept
		_ = os.RemoveAll(cache.Dir(old)) // no audit reads it, and it is in nobody's way
		m.Hooks.Notify(Info, "The data of %s move to %s.", session, target)
	}
	if err := os.Rename(old, target); err != nil {
		return err
	}
	return os.RemoveAll(discarded)
}

// keptSessions returns the runs whose data completeReplace has kept.
func (w *monthWork) keptSessions() (sessions []string) {
	entries, _ := os.ReadDir(filepath.Dir(w.dir)) // a new month has no folder
	for _, entry := range entries {
		session, found := strings.CutPrefix(entry.Name(), w.Config.Name+".")
		if !found || !strings.Contains(session, w.month) {
			continue
		}
		if record, err := readMonthRecord(w.dir + "." + session); err == nil && record.Session == session {
			sessions = append(sessions, session)
		}
	}
	return sessions
}

// sweep removes what killed calls have left, also those for earlier months.
func (w *monthWork) sweep() error {
	errs := []error{disk.Sweep(w.Config.State)}
	if local := filepath.Dir(w.local.dir); exists(local) {
		errs = append(errs, disk.Sweep(local))
	}
	for _, month := range append(monthsBefore(w.month, oldestMonth), w.month) {
		if local := w.Config.LocalFolder(month); exists(local) {
			errs = append(errs, disk.Sweep(local))
		}
		errs = append(errs, disk.Sweep(filepath.Dir(w.dataDir(month))), disk.Sweep(w.dataDir(month)))
		errs = append(errs, w.sweepCache(month))
		if !exists(w.beside(month, replacedFolder)) && !exists(w.beside(month, discardedFolder)) {
			continue
		}
		if err := w.locked(month, func() error { return nil }); !errors.Is(err, errLocked) {
			errs = append(errs, err)
		}
	}
	runs, _ := os.ReadDir(w.Config.Scores) // a first month has none
	for _, run := range runs {
		if run.IsDir() && monthIn(run.Name()) != "" {
			errs = append(errs, disk.Sweep(filepath.Join(w.Config.Scores, run.Name())))
		}
	}
	return errors.Join(errs...)
}
