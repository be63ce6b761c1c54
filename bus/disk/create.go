package disk

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

// File is a file to be written.
type File struct {
	Path string // relative to the folder that is written to
	Data []byte
	Mode fs.FileMode // exact permissions, for Create and CreateAll

	Text func(io.Writer) error // for Output: writes the content, in place of Data, if that is large
}

// Modes of files.
const (
	Secret fs.FileMode = 0o600 // for its owner alone
	Public fs.FileMode = 0o644
)

// Create writes a file that must not exist yet, with exactly this mode. The file is complete and on the
// disk before it gets its name. An error about a file that exists wraps fs.ErrExist.
func Create(path string, data []byte, mode fs.FileMode) error {
	if err := CheckNew(path); err != nil {
		return err
	}
	if err := removeStale(path); err != nil {
		return fmt.Errorf("cannot write %s: %w", path, err)
	}
	temporary, err := createTemporary(path)
	if err != nil {
		return fmt.Errorf("cannot write %s: %w", path, err)
	}
	_, err = temporary.Write(data)
	err = errors.Join(err, temporary.Chmod(mode), temporary.Sync(), temporary.Close())
	if err == nil {
		err = RenameNew(temporary.Name(), path)
	}
	if err != nil {
		err = errors.Join(err, os.Remove(temporary.Name()))
	}
	switch {
	case errors.Is(err, fs.ErrExist):
		return errExists(path)
	case err != nil:
		return fmt.Errorf("cannot write %s: %w", path, err)
	}
	if err := SyncFolder(filepath.Dir(path)); err != nil {
		return errors.Join(fmt.Errorf("make %s durable: %w", path, err), os.Remove(path))
	}
	return nil
}

// CreateAll writes files that must not exist yet into a folder, or none of them. It makes the folder, for
// its owner alone, if that is missing.
func CreateAll(dir string, files []File) error {
	_, missing := os.Lstat(dir)
	made := errors.Is(missing, fs.ErrNotExist)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("cannot make the folder: %w", err)
	}
	var err error
	var written []string
	for _, f := range files {
		path := filepath.Join(dir, f.Path)
		if err = Create(path, f.Data, f.Mode); err != nil {
			break
		}
		written = append(written, path)
	}
	if err == nil {
		return nil
	}
	errs := []error{err}
	for _, path := range slices.Backward(written) {
		errs = append(errs, os.Remove(path))
	}
	if made {
		errs = append(errs, os.Remove(dir))
	}
	return errors.Join(errs...)
}

// CheckNew returns an error that wraps fs.ErrExist if there is a file of that name, before anything
// is done for a new one.
func CheckNew(path string) error {
	if _, err := os.Lstat(path); err == nil {
		return errExists(path)
	}
	return nil
}

func errExists(path string) error {
	return fmt.Errorf("%s already exists and will not be overwritten: choose another name, or move it away: %w",
		path, fs.ErrExist)
}

// createTemporary makes the file that a writer fills before it gives it the name path.
func createTemporary(path string) (*os.File, error) {
	return os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+".*.tmp")
}

// staleAfter is the age from which a temporary file must be that of a killed writer.
const staleAfter = time.Minute

// fileSystemTime returns the time that a new file beside path gets: a network share has its own
// clock. If no file can be made, as on a full disk, it returns the program's time.
func fileSystemTime(path string) time.Time {
	probe, err := createTemporary(path)
	if err != nil {
		return time.Now()
	}
	info, err := probe.Stat()
	_ = probe.Close()           // it is empty
	_ = os.Remove(probe.Name()) // or a later writer does
	if err != nil {
		return time.Now()
	}
	return info.ModTime()
}

// removeStale removes the temporary files for path that killed writers have left behind.
func removeStale(path string) error {
	dir, name := filepath.Split(path)
	entries, _ := os.ReadDir(filepath.Clean(dir)) // where nobody may look, nothing can be tidied
	now := sync.OnceValue(func() time.Time { return fileSystemTime(path) })
	for _, e := range entries {
		if rest, ok := strings.CutPrefix(e.Name(), "."+name+"."); !ok || !strings.HasSuffix(rest, ".tmp") {
			continue
		}
		info, err := e.Info()
		if err == nil && now().Sub(info.ModTime()) > staleAfter {
			err = os.Remove(filepath.Join(dir, e.Name()))
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}
