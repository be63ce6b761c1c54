package disk

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

// temporary is a reserved path for a temporary file or folder, of the form
// .NAME.riskprop-RANDOM.tmp. While using it, the writer locks an empty sibling file ending in
// .lock. The lock file is separate because NFS cannot lock folders and Windows cannot rename open
// files.
type temporary struct {
	path string
	lock *os.File
}

var (
	// temporaryName matches .NAME.riskprop-RANDOM.tmp and its lock file, and captures NAME.
	temporaryName = regexp.MustCompile(`^\.(.*)\.riskprop-[A-Z2-7]{10}\.(?:tmp|lock)$`)

	// Releases up to 0.3.0 named temporary files .NAME.tmp or .NAME.NUMBER.tmp and did not lock
	// them. Other programs use such names too, so these files are removed only if NAME is a known
	// riskprop file.
	legacyName = regexp.MustCompile(`^\.(.+?)(\.\d+)?\.tmp$`)
	legacyFile = regexp.MustCompile(`^\.((scores|scores-unranked|cases|unmatched|reasons)\.csv|cases\.graphml|` +
		`report\.html|(run|monthly|totals)\.json|.+\.watermark|(accepted-)?invitation\.txt)(\.\d+)?\.tmp$`)
)

// staleAfter is the age at which a lock file is considered abandoned if its lock cannot be tested.
// It allows for slow writers and for clock skew on network shares.
const staleAfter = 24 * time.Hour

// tryLock is Lock. Tests replace it to simulate a file system without locks.
var tryLock = Lock

func lockPath(path string) string { return strings.TrimSuffix(path, filepath.Ext(path)) + ".lock" }

// reserve picks and locks a temporary name next to path. The caller creates the file or folder.
func reserve(path string) (temporary, error) {
	for range 100 {
		name := fmt.Sprintf(".%s.riskprop-%s.tmp", filepath.Base(path), rand.Text()[:10])
		t := temporary{path: filepath.Join(filepath.Dir(path), name)}
		var err error
		t.lock, err = os.OpenFile(lockPath(t.path), os.O_RDWR|os.O_CREATE|os.O_EXCL, Secret)
		if err != nil {
			return temporary{}, err
		}
		locked, unsupported := tryLock(t.lock)
		_, err = os.Lstat(t.lock.Name())
		if err == nil && (locked || unsupported != nil) {
			return t, nil
		}
		t.release() // a concurrent sweep took the lock file before we could lock it
	}
	return temporary{}, errors.New("cannot lock a new file on this file system")
}

// release removes the temporary file or folder, if any, and its lock file. Failures are left for a
// later sweep to clean up.
func (t temporary) release() {
	_ = os.RemoveAll(t.path)
	_ = t.lock.Close()
	_ = os.Remove(t.lock.Name())
}

// Stage creates an empty, hidden, private folder in parent, creating parent if necessary. Call
// remove when the folder is no longer needed. If the process dies first, [Sweep] removes it.
func Stage(parent string) (dir string, remove func(), err error) {
	if err := MakeFolder(parent); err != nil {
		return "", nil, err
	}
	_ = Sweep(parent) // best effort: stale temporary files do not block staging
	t, err := reserve(filepath.Join(parent, "stage"))
	if err != nil {
		return "", nil, fmt.Errorf("cannot write into %s: %w", parent, err)
	}
	if err := os.Mkdir(t.path, privateMode(t.path)); err != nil {
		t.release()
		return "", nil, fmt.Errorf("cannot write into %s: %w", parent, err)
	}
	return t.path, t.release, nil
}

// Sweep removes the temporary files and staging folders that dead processes left directly in dir.
// If locking is unavailable, a writer is presumed dead after a day. A missing dir is not an error.
func Sweep(dir string) error {
	_, err := sweep(dir, func(e fs.DirEntry) bool { return !e.IsDir() && legacyFile.MatchString(e.Name()) })
	return err
}

// sweepBeside removes stale temporary files from the folders containing paths, and returns the
// number of active writers of each cleaned path. It lists each folder once, and ignores errors.
func sweepBeside(paths ...string) map[string]int {
	folders, given := make(map[string]bool), make(map[string]bool)
	for _, path := range paths {
		folders[filepath.Dir(path)] = true
		given[filepath.Clean(path)] = true
	}
	writers := make(map[string]int)
	for dir := range folders {
		live, _ := sweep(dir, func(e fs.DirEntry) bool {
			match := legacyName.FindStringSubmatch(e.Name()) // the number may also be part of NAME
			return match != nil && !e.IsDir() &&
				(given[filepath.Join(dir, match[1])] || given[filepath.Join(dir, match[1]+match[2])])
		})
		for _, name := range live {
			writers[filepath.Join(dir, name)]++
		}
	}
	return writers
}

// sweep removes abandoned temporary files and folders from dir, as well as entries matching
// isLegacy. It returns the final names of the files and folders that are still locked for writing.
func sweep(dir string, isLegacy func(fs.DirEntry) bool) (live []string, err error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) { // a write-only folder cannot be listed
		return nil, nil
	}
	errs := []error{err}
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		if match := temporaryName.FindStringSubmatch(e.Name()); match != nil {
			locked, err := removeIfDead(lockPath(path))
			errs = append(errs, err)
			if locked && path == lockPath(path) {
				live = append(live, match[1])
			}
		} else if isLegacy(e) {
			errs = append(errs, os.RemoveAll(path))
		}
	}
	return live, errors.Join(errs...)
}

// removeIfDead removes a lock file and the corresponding temporary file or folder if the process
// that created them has died. It reports whether the lock is known to be held.
func removeIfDead(lock string) (locked bool, err error) {
	path := strings.TrimSuffix(lock, ".lock") + ".tmp"
	file, err := os.OpenFile(lock, os.O_RDWR|NoFollow, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return false, os.RemoveAll(path)
	}
	dead := false
	if err == nil {
		defer file.Close()
		dead, err = tryLock(file)
	}
	if err != nil { // locking is unsupported, or the lock file belongs to another user
		info, err := os.Lstat(lock)
		dead = err == nil && time.Since(info.ModTime()) > staleAfter
	}
	if !dead {
		return err == nil, nil
	}
	// Remove both files before unlocking. A concurrent reserve call that has just created the lock
	// file then finds it locked or missing, and picks another name. Windows cannot remove an open
	// file, so on failure close it and retry; by then, that call may be using the name.
	err = os.RemoveAll(path)
	if err := os.Remove(lock); err != nil {
		_ = file.Close()
		_ = os.Remove(lock)
	}
	return false, err
}
