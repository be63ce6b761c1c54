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

// ErrLocked says that another process has a lock.
var ErrLocked = errors.New("locked by another riskprop process: try again in a moment")

func (b Bank) lockFile(key string) string { return filepath.Join(b.State, "."+b.Name+"-"+key+".lock") }

// Lock keeps other calls from changing a month's folders, until unlock is called.
func (b Bank) Lock(m Month) (unlock func(), err error) { return b.lock(string(m)) }

func (b Bank) lock(key string) (unlock func(), err error) {
	if err := disk.MakeFolder(b.State); err != nil {
		return nil, err
	}
	file, err := os.OpenFile(b.lockFile(key), os.O_RDWR|os.O_CREATE, disk.Secret)
	if err != nil {
		return nil, fmt.Errorf("%w: set state in the configuration to a writable folder", err)
	}
	if alone, err := disk.Lock(file); !alone {
		_ = file.Close() // nothing was written
		return nil, cmp.Or(err, ErrLocked)
	}
	return func() { _ = disk.UnlockAndClose(file) }, nil
}

// The hidden folders beside a month's data. Release 0.3.0 left unfinished data in the second.
const (
	replacedFolder  = "replaced"
	discardedFolder = "preparing"
)

// hiddenDir returns the path of one of the hidden folders next to a month's data.
func (b Bank) hiddenDir(m Month, purpose string) string {
	return filepath.Join(filepath.Dir(b.DataDir(m)), "."+b.Name+"."+purpose)
}

// Replace moves a folder to the place of a month's data. The caller has the month's lock, and calls
// [Bank.Settle] afterwards.
func (b Bank) Replace(m Month, with string) error {
	dir := b.DataDir(m)
	if err := os.Rename(dir, b.hiddenDir(m, replacedFolder)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := os.Rename(with, dir); err != nil {
		return err
	}
	return disk.SyncFolder(filepath.Dir(dir))
}

// Unsettled reports whether a killed call has left work for [Bank.Settle].
func (b Bank) Unsettled(m Month) bool {
	return Exists(b.hiddenDir(m, replacedFolder)) || Exists(b.hiddenDir(m, discardedFolder))
}

// Settle disposes of the folder that [Bank.Replace] has moved away, also after a kill. It comes back
// if no other has taken its place. It is set aside for the audit of a run or of a failed attempt,
// whose session is then returned. Otherwise it is deleted, and people's files move to the new one.
func (b Bank) Settle(m Month, moved Moved) (kept string, err error) {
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
	case record.Finished(), session != "" && !Exists(b.KeptDir(m, session)): // the session began with the first
		if err := moveAside(b.KeptDir(m, session), moved); err != nil {
			return "", err
		}
		_ = RemoveCache(old) // no audit reads it, and it is in nobody's way
		return session, os.Rename(old, b.KeptDir(m, session))
	}
	if err := moveForeign(old, dir); err != nil {
		return "", err
	}
	if err := os.Rename(old, discarded); err != nil {
		return "", err
	}
	return "", os.RemoveAll(discarded)
}

// keptSuffix is appended to the name of a person's file or folder that is in riskprop's way.
const keptSuffix = ".kept"

// freePath appends keptSuffix to a path for as long as it is taken.
func freePath(path string) string {
	for disk.CheckNew(path) != nil {
		path += keptSuffix
	}
	return path
}

// Moved is called when a person's folder was renamed, because riskprop needs its name.
type Moved func(from, to string)

// moveAside frees a path. Refusing to go on would hold up the other banks.
func moveAside(path string, moved Moved) error {
	free := freePath(path)
	if free == path {
		return nil
	}
	if err := os.Rename(path, free); err != nil {
		return err
	}
	moved(path, free)
	return nil
}

// CheckRunOwner returns an error if the folder for a session's results has those of another bank.
func (b Bank) CheckRunOwner(session string) error {
	run := readRun(b.RunDir(session), (*Run).decodeHeader)
	if run.Err == nil && run.Session == session && run.Bank != b.Name {
		return fmt.Errorf("%s has the results of %.40q: give %s its own folder for scores", run.Dir, run.Bank, b.Name)
	}
	return nil
}

// ClaimRunDir moves the folder of a session's results aside if it is a copy of another session's.
func (b Bank) ClaimRunDir(session string, moved Moved) error {
	run := ReadRun(b.RunDir(session))
	if b.Scores == "" || run.Err != nil || run.inPlace() {
		return nil
	}
	return moveAside(run.Dir, moved)
}

// moveForeign moves people's files from one folder of data to another. A name that is taken, or that
// riskprop would read, gets a suffix.
func moveForeign(from, to string) error {
	content, err := dataLayout.split(from)
	if err != nil {
		return err
	}
	for _, path := range content.Foreign {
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

// KeptSessions returns the runs of a month whose data [Bank.Settle] has set aside.
func (b Bank) KeptSessions(m Month) (sessions []string) {
	dirs, _ := b.DataFolders(m) // preparing the month reports the error
	for _, dir := range dirs {
		if record, _ := ReadRecord(dir); record.Session != "" && dir == b.KeptDir(m, record.Session) {
			sessions = append(sessions, record.Session)
		}
	}
	return sessions
}

// RemoveCache deletes the cache in a folder of data.
func RemoveCache(dir string) error {
	content, err := cacheLayout.split(CacheDir(dir))
	if err != nil || content.Own == nil {
		return err
	}
	return content.Remove()
}

// ReplaceLocal replaces a month's local report, or without files removes it. A kill may leave some
// files of one report, but never a mix of two, and a page only beside all other files.
func (b Bank) ReplaceLocal(m Month, files ...disk.File) error {
	dir := b.LocalDir(m)
	if run := ReadRun(dir); run.Err == nil && (run.Local == nil || run.Bank != b.Name) {
		return fmt.Errorf("%s contains other results: move them to another folder", dir)
	}
	old, err := localLayout.split(dir)
	if err != nil || (files == nil && old.Own == nil) {
		return err
	}
	defer removeIfEmpty(filepath.Dir(dir))
	if files == nil {
		return old.Remove()
	}
	stage, remove, err := disk.Stage(dir)
	if errors.Is(err, fs.ErrNotExist) { // another month has just removed the parent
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
	if err := old.Remove(); err != nil {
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
