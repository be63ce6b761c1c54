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
	Path string // relative to the destination folder
	Data []byte
	Mode fs.FileMode // exact permissions set by CreateAll; Output ignores this field

	Text func(io.Writer) error // optional function that streams the content; Output uses it instead of Data

	// BeforeRename, if set, is called by Output with the temporary and the final path, once all
	// files are complete and before any is renamed. An error cancels the write.
	BeforeRename func(temporary, path string) error
}

// File permissions.
const (
	Secret fs.FileMode = 0o600 // accessible only to the owner
	Public fs.FileMode = 0o644
)

// Create writes a new file with exactly the given mode. The data is synced to disk before the file
// appears at path. If path already exists, the error wraps fs.ErrExist.
func Create(path string, data []byte, mode fs.FileMode) error {
	sweepBeside(path) // best effort: stale temporary files do not block the write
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

// MakeFolder creates the folder path and any missing parents with private permissions (see
// [GroupReadable]), syncing the parent of each new folder. The folder may already exist.
func MakeFolder(path string) error {
	s := &staged{Output: Output{Private: true}}
	return s.makeFolder(filepath.Clean(path))
}

// CreateAll creates dir with [MakeFolder] and writes files into it with [Create]. If a write fails,
// it removes the files already written, and dir if it was new.
func CreateAll(dir string, files []File) error {
	_, statErr := os.Lstat(dir)
	made := errors.Is(statErr, fs.ErrNotExist)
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

// CheckNew returns an error that wraps fs.ErrExist if path already exists, so that callers can fail
// early.
func CheckNew(path string) error {
	if _, err := os.Lstat(path); err == nil {
		return errExists(path)
	}
	return nil
}

// CheckCreate tests whether [Create] could write path, so that a command can fail before doing its
// work. An empty path means that no file is wanted, and is accepted.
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
