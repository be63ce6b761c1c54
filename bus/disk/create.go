package disk

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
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
	_, _ = sweepBeside(path) // leftovers are in nobody's way
	if err := CheckNew(path); err != nil {
		return err
	}
	t, err := reserve(path)
	if err != nil {
		return fmt.Errorf("cannot write %s: %w", path, err)
	}
	defer t.release()
	file, err := os.OpenFile(t.path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, Secret)
	if err != nil {
		return fmt.Errorf("cannot write %s: %w", path, err)
	}
	_, err = file.Write(data)
	err = errors.Join(err, file.Chmod(mode), file.Sync(), file.Close())
	if err == nil {
		err = RenameNew(t.path, path)
	}
	switch {
	case errors.Is(err, fs.ErrExist):
		return errExists(path)
	case err != nil:
		return fmt.Errorf("cannot write %s: %w", path, err)
	}
	if err := SyncFolder(filepath.Dir(path)); err != nil {
		return errors.Join(fmt.Errorf("sync %s to disk: %w", path, err), os.Remove(path))
	}
	return nil
}

// MakeFolder makes a folder and those above it, for the user alone, and syncs each new one in its
// parent. The folder may exist.
func MakeFolder(path string) error {
	s := &staged{Output: Output{Private: true}}
	return s.makeFolder(filepath.Clean(path))
}

// CreateAll writes files that must not exist yet into a folder, or none of them. It makes the folder, for
// its owner alone, if that is missing.
func CreateAll(dir string, files []File) error {
	_, missing := os.Lstat(dir)
	made := errors.Is(missing, fs.ErrNotExist)
	if err := MakeFolder(dir); err != nil {
		return err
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

// CheckCreate returns the error with which [Create] would fail, so that a command can refuse a path
// before it does the work. It accepts an empty path, which requests no file.
func CheckCreate(path string) error {
	if path == "" {
		return nil
	}
	if _, err := os.Stat(filepath.Dir(path)); err != nil {
		return fmt.Errorf("cannot write %s: %w", path, err)
	}
	return cmp.Or(CheckNew(path), Output{New: true}.Check(path))
}

// errExists returns an error that wraps [fs.ErrExist] without repeating its text.
func errExists(path string) error {
	return fmt.Errorf("%s already exists and will not be overwritten: choose another name, or move it away%.0w",
		path, fs.ErrExist)
}
