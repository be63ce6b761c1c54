package disk

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// temporary is a unique name for a file or folder, .NAME.riskprop-RANDOM.tmp. While the name is in
// use, its writer locks an empty file beside it that ends in .lock. That is a file of its own,
// because NFS locks no folder, and Windows renames no open file.
type temporary struct {
	path string
	lock *os.File
}

var (
	// temporaryName matches a temporary and its lock file, and captures NAME.
	temporaryName = regexp.MustCompile(`^\.(.*)\.riskprop-[A-Z2-7]{10}\.(?:tmp|lock)$`)

	// Releases up to 0.3.0 took no locks, and wrote .NAME.tmp or .NAME.NUMBER.tmp. Other programs
	// use such names too, so NAME must be known.
	legacySuffix = regexp.MustCompile(`^(\.\d+)?\.tmp$`)
	legacyFile   = regexp.MustCompile(`^\.((scores|scores-unranked|cases|unmatched|reasons)\.csv|cases\.graphml|` +
		`report\.html|(run|monthly|totals)\.json|.+\.watermark|(accepted-)?invitation\.txt)(\.\d+)?\.tmp$`)
)

// staleAfter is the age at which a writer counts as dead if its lock cannot be tested. It allows
// for slow writers, and for the clock of a network share.
const staleAfter = 24 * time.Hour

// tryLock is replaced by tests of file systems without locks.
var tryLock = Lock

func lockPath(path string) string { return strings.TrimSuffix(path, filepath.Ext(path)) + ".lock" }

// reserve returns a temporary name beside path. The caller makes the file or folder.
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
		t.release() // a sweep has come between making the file and locking it
	}
	return temporary{}, errors.New("cannot lock a new file on this file system")
}

// release removes whatever still has the temporary name. If that fails, a later sweep does it.
func (t temporary) release() {
	_ = os.RemoveAll(t.path)
	_ = t.lock.Close()
	_ = os.Remove(t.lock.Name())
}

// Stage makes an empty, hidden folder in parent, for the user alone, and parent if that is missing.
// Call remove when the folder is no longer needed. If the process dies first, [Sweep] removes it.
func Stage(parent string) (dir string, remove func(), err error) {
	if err := MakeFolder(parent); err != nil {
		return "", nil, err
	}
	_ = Sweep(parent) // leftovers are in nobody's way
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

// Sweep removes the temporary files and staging folders that dead writers have left directly in
// dir, which may be missing. Where files cannot be locked, it removes those older than a day.
func Sweep(dir string) error {
	_, err := sweep(dir, func(e fs.DirEntry) bool { return !e.IsDir() && legacyFile.MatchString(e.Name()) })
	return err
}

// sweepBeside sweeps the folder of path, and counts the live writers of path.
func sweepBeside(path string) (writers int, err error) {
	name := filepath.Base(path)
	live, err := sweep(filepath.Dir(path), func(e fs.DirEntry) bool {
		suffix, found := strings.CutPrefix(e.Name(), "."+name)
		return found && !e.IsDir() && legacySuffix.MatchString(suffix)
	})
	return len(slices.DeleteFunc(live, func(other string) bool { return other != name })), err
}

// sweep removes the temporaries of dead writers, and the entries that isLegacy selects. It returns
// the NAME of each temporary that is locked.
func sweep(dir string, isLegacy func(fs.DirEntry) bool) (live []string, err error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) { // a drop folder cannot be listed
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

// removeIfDead removes a lock file and its temporary if their writer is dead.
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
	if err != nil { // there are no locks, or the writer is another user
		info, err := os.Lstat(lock)
		dead = err == nil && time.Since(info.ModTime()) > staleAfter
	}
	if !dead {
		return err == nil, nil
	}
	// The file goes while it is locked, so that reserve notices. Windows removes no open file.
	if err := os.Remove(lock); err != nil {
		_ = file.Close()
		_ = os.Remove(lock)
	}
	return false, os.RemoveAll(path)
}
