package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"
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
	if err := makeLockFolder(lock); err != nil {
		return err
	}
	defer os.Remove(lock) // or the next writer does
	if _, err := os.Lstat(to); err == nil {
		return &os.LinkError{Op: "rename", Old: from, New: to, Err: fs.ErrExist}
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.Rename(from, to)
}

// makeLockFolder waits for a lock folder. A live writer holds it for two system calls, so one that
// stays for ten seconds is taken over.
func makeLockFolder(lock string) error {
	for range 1000 {
		if err := os.Mkdir(lock, 0o700); !errors.Is(err, fs.ErrExist) {
			return err
		}
		time.Sleep(10 * time.Millisecond)
	}
	_ = os.Remove(lock) // Mkdir reports what is left
	if err := os.Mkdir(lock, 0o700); err != nil {
		return fmt.Errorf("cannot take over the lock: %v", err) // fs.ErrExist would mean the new name
	}
	return nil
}
