package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// RenameNew renames a file unless the new name exists; then the error wraps fs.ErrExist. On a file
// system with neither hard links nor an exclusive rename, the check is atomic only with respect to
// other callers of RenameNew.
func RenameNew(from, to string) error { return renameNew(from, to, os.Link, renameExclusive) }

// renameNew falls back on any other error, since file systems disagree on how to say "unsupported".
func renameNew(from, to string, link, exclusive func(from, to string) error) error {
	switch err := link(from, to); {
	case err == nil:
		return os.Remove(from)
	case errors.Is(err, fs.ErrExist):
		return err
	}
	if err := exclusive(from, to); err == nil || errors.Is(err, fs.ErrExist) {
		return err
	}
	return renameLocked(from, to)
}

// renameLocked checks and renames under a lock. The lock is a folder, because these file systems
// rarely share file locks between machines.
func renameLocked(from, to string) error {
	lock := filepath.Join(filepath.Dir(to), "."+filepath.Base(to)+".lock")
	if err := os.Mkdir(lock, 0o700); errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%s exists: wait for the other writer, or remove it if that was killed", lock)
	} else if err != nil {
		return err
	}
	defer os.Remove(lock) // the next writer reports a leftover
	if _, err := os.Lstat(to); err == nil {
		return &os.LinkError{Op: "rename", Old: from, New: to, Err: fs.ErrExist}
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.Rename(from, to)
}
