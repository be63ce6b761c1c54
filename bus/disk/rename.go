package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// RenameNew renames a file without overwriting. If the destination exists, the error wraps
// fs.ErrExist. On a file system with neither hard links nor an exclusive rename, the check is
// atomic only with respect to other callers of RenameNew.
func RenameNew(from, to string) error { return renameNew(from, to, os.Link, renameExclusive) }

// renameNew tries a hard link, then an exclusive rename, then renameLocked. It falls back on any
// error except fs.ErrExist, because file systems report unsupported operations inconsistently.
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

// renameLocked holds a lock while it checks that the destination does not exist and renames the
// file. The lock is a folder, because file systems that need this fallback rarely share file locks
// between machines.
func renameLocked(from, to string) error {
	lock := filepath.Join(filepath.Dir(to), "."+filepath.Base(to)+".lock")
	if err := makeLockFolder(lock); err != nil {
		return err
	}
	defer os.Remove(lock) // if this fails, the next writer removes the stale lock
	if _, err := os.Lstat(to); err == nil {
		return &os.LinkError{Op: "rename", Old: from, New: to, Err: fs.ErrExist}
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.Rename(from, to)
}

// makeLockFolder acquires a lock by creating a folder at the given path. Writers hold the lock for
// only two system calls, so after ten seconds of waiting it is considered stale and taken over.
func makeLockFolder(lock string) error {
	for range 1000 {
		if err := os.Mkdir(lock, 0o700); !errors.Is(err, fs.ErrExist) {
			return err
		}
		time.Sleep(10 * time.Millisecond)
	}
	_ = os.Remove(lock) // if the folder remains, the Mkdir below fails
	if err := os.Mkdir(lock, 0o700); err != nil {
		// Do not wrap err: callers take fs.ErrExist to mean that the destination exists.
		return fmt.Errorf("cannot take over the lock: %v", err)
	}
	return nil
}
