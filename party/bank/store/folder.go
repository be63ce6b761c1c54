package store

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"riskprop/bus/disk"
)

var (
	// ErrLocked is returned when another process holds the lock.
	ErrLocked = errors.New("locked by another riskprop process: try again in a moment")
	// ErrNoLocks is wrapped in the error returned when the file system cannot lock a file.
	ErrNoLocks = errors.New("cannot lock files")
)

const lockSuffix = ".lock"

func (b Bank) lockFile(key string) string {
	return filepath.Join(b.State, "."+b.Name+"-"+key+lockSuffix)
}

// Lock prevents other invocations from changing month m's folders until unlock is called.
func (b Bank) Lock(m Month) (unlock func(), err error) { return b.lock(string(m)) }

func (b Bank) lock(key string) (unlock func(), err error) {
	if err := disk.MakeFolder(b.State); err != nil {
		return nil, err
	}
	file, err := os.OpenFile(b.lockFile(key), os.O_RDWR|os.O_CREATE, disk.Secret)
	if err != nil {
		return nil, fmt.Errorf("%w: set state in the configuration to a writable folder", err)
	}
	alone, err := disk.Lock(file)
	if alone {
		return func() { _ = disk.UnlockAndClose(file) }, nil
	}
	_ = file.Close() // nothing was written, so no data can be lost
	if err != nil {
		return nil, fmt.Errorf("%w in %s: %w", ErrNoLocks, b.State, err)
	}
	return nil, ErrLocked
}

// Suffixes of the hidden folders next to a month's data. replacedFolder holds the old data during a
// replacement, and discardedFolder holds data to be deleted, including any unfinished data left by
// release 0.3.0.
const (
	replacedFolder  = "replaced"
	discardedFolder = "preparing"
)

// hiddenDir returns the path of one of the hidden folders next to a month's data.
func (b Bank) hiddenDir(m Month, purpose string) string {
	return filepath.Join(filepath.Dir(b.DataDir(m)), "."+b.Name+"."+purpose)
}

// Replace installs the given folder as month m's data, moving the old one aside. The caller must
// hold the month's lock and call [Bank.Settle] afterwards.
func (b Bank) Replace(m Month, with string) error {
	dir := b.DataDir(m)
	if err := disk.CheckClosed(dir, with); err != nil {
		return err
	}
	if err := os.Rename(dir, b.hiddenDir(m, replacedFolder)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := os.Rename(with, dir); err != nil {
		return err
	}
	return disk.SyncFolder(filepath.Dir(dir))
}

// Unsettled reports whether an interrupted invocation left folders for [Bank.Settle] to clean up.
func (b Bank) Unsettled(m Month) bool {
	return Exists(b.hiddenDir(m, replacedFolder)) || Exists(b.hiddenDir(m, discardedFolder))
}

// Settle cleans up the old folder that [Bank.Replace] moved aside, even after a crash. If no
// replacement was installed, the old folder is restored. If the old data are needed to audit a run
// or failed attempt, Settle moves them to [Bank.KeptDir] and returns the session's ID. Otherwise it
// moves users' files and edited data files to the new folder, and deletes the rest.
func (b Bank) Settle(m Month, warn Warn) (kept string, err error) {
	dir := b.DataDir(m)
	old, discarded := b.hiddenDir(m, replacedFolder), b.hiddenDir(m, discardedFolder)
	if err := os.RemoveAll(discarded); err != nil || !Exists(old) {
		return "", err
	}
	record, err := ReadRecord(old)
	if err != nil {
		return "", err
	}
	switch session := cmp.Or(record.Session, record.Failed); {
	case !Exists(dir):
		return "", os.Rename(old, dir)
	// Do not replace an unfinished session's archive, which holds the data that the session began
	// with.
	case record.Finished(), session != "" && !Exists(b.KeptDir(m, session)):
		if err := moveAside(b.KeptDir(m, session), warn); err != nil {
			return "", err
		}
		_ = RemoveCache(old) // audits do not need the cache, but leaving it is harmless
		return session, os.Rename(old, b.KeptDir(m, session))
	}
	files, err := dataLayout.classify(old)
	if err != nil {
		return "", err
	}
	if err := moveEdited(files, dir, record.Written, warn); err != nil {
		return "", err
	}
	if err := moveForeign(files, dir); err != nil {
		return "", err
	}
	if err := os.Rename(old, discarded); err != nil {
		return "", err
	}
	return "", os.RemoveAll(discarded)
}

// keptSuffix is appended to a user's file or folder name to resolve a name conflict.
const keptSuffix = ".kept"

// freePath appends keptSuffix to path until the name is unused.
func freePath(path string) string {
	for disk.CheckNew(path) != nil {
		path += keptSuffix
	}
	return path
}

// Warn is a callback that tells the user about a file or folder that riskprop has renamed.
type Warn func(format string, args ...any)

// moveAside renames the file or folder at path, if any, to an unused name. Treating the name
// conflict as an error would hold up the other banks.
func moveAside(path string, warn Warn) error {
	free := freePath(path)
	if free == path {
		return nil
	}
	if err := disk.CheckClosed(path); err != nil {
		return err
	}
	if err := os.Rename(path, free); err != nil {
		return err
	}
	warn("renamed %s to %s because riskprop needs the original name", path, free)
	return nil
}

// CheckRunOwner returns an error if session's folder contains another bank's results.
func (b Bank) CheckRunOwner(session string) error {
	run := readRun(b.RunDir(session), (*Run).decodeHeader)
	if run.Err == nil && run.Session == session && run.Bank != b.Name {
		return fmt.Errorf("%s has the results of %.40q: give %s its own folder for scores", run.Dir, run.Bank, b.Name)
	}
	return nil
}

// ClaimRunDir frees the folder name for session's results. If a folder of that name holds the
// results of a different session, ClaimRunDir renames it.
func (b Bank) ClaimRunDir(session string, warn Warn) error {
	run := ReadRun(b.RunDir(session))
	if b.Scores == "" || run.Err != nil || run.InPlace() {
		return nil
	}
	return moveAside(run.Dir, warn)
}

// moveForeign moves users' files between data folders, appending keptSuffix to names that are taken
// or reserved by riskprop.
func moveForeign(from Item, to string) error {
	for _, path := range from.Foreign {
		name := filepath.Base(path)
		if slices.Contains(dataLayout, name) {
			name += keptSuffix
		}
		if err := os.Rename(path, freePath(filepath.Join(to, name))); err != nil {
			return err
		}
	}
	return disk.SyncFolder(to)
}

// KeptSessions returns the IDs of month m's runs whose data [Bank.Settle] has archived in
// [Bank.KeptDir].
func (b Bank) KeptSessions(m Month) (sessions []string) {
	dirs, _ := b.DataFolders(m) // preparing the month's data will report any error
	for _, dir := range dirs {
		if record, _ := ReadRecord(dir); record.Session != "" && dir == b.KeptDir(m, record.Session) {
			sessions = append(sessions, record.Session)
		}
	}
	return sessions
}

// RemoveCache deletes the cache in the data folder dir.
func RemoveCache(dir string) error {
	content, err := cacheLayout.classify(CacheDir(dir))
	if err != nil || content.Own == nil {
		return err
	}
	return content.remove()
}

// ReplaceLocal replaces month m's local report, or removes it if files is nil. A crash may leave an
// incomplete report. It never leaves a mix of old and new files, nor the HTML page without the
// other files. Edited tables stay as kept copies.
func (b Bank) ReplaceLocal(m Month, warn Warn, files ...disk.File) error {
	dir := b.LocalDir(m)
	if run := ReadRun(dir); run.Err == nil && (run.Local == nil || run.Bank != b.Name) {
		return fmt.Errorf("%s contains other results: move them to another folder", dir)
	}
	old, err := localLayout.classify(dir)
	if err != nil || (files == nil && old.Own == nil) {
		return err
	}
	defer removeIfEmpty(filepath.Dir(dir))
	if files == nil {
		return removeResults(old, warn)
	}
	stage, remove, err := disk.Stage(dir)
	if errors.Is(err, fs.ErrNotExist) { // another month's invocation just removed the parent folder
		stage, remove, err = disk.Stage(dir)
	}
	if err != nil {
		return err
	}
	defer removeIfEmpty(dir)
	defer remove()
	if err := (disk.Output{Dir: stage, Private: true}).Write(files...); err != nil {
		return err
	}
	if err := removeResults(old, warn); err != nil {
		return err
	}
	for _, name := range localLayout {
		err := os.Rename(filepath.Join(stage, name), filepath.Join(dir, name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return disk.SyncFolder(dir)
}

// removeResults is like [Item.remove], but keeps copies of edited tables.
func removeResults(results Item, warn Warn) error {
	if err := disk.CheckClosed(results.Own...); err != nil {
		return err
	}
	for _, path := range results.Own {
		if err := (Tables{Warn: warn}).Keep(path); err != nil {
			return err
		}
	}
	return results.remove()
}
