package natsserver

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// storeRemedy is the advice appended to the error when a store cannot be opened.
const storeRemedy = "check that the server's user owns every file of the store, " +
	"and that the disk works and has free space"

// checkAllWritable creates the directory root if necessary, and tests write access to everything in
// it except deleted streams. nats-server would skip a stream whose files it cannot use. root may be
// a symbolic link.
func checkAllWritable(root string) error {
	if err := os.MkdirAll(root, 0o700); err != nil {
		return err
	}
	return filepath.WalkDir(root+string(filepath.Separator), func(path string, entry fs.DirEntry, err error) error {
		if isDeletedStream(filepath.Clean(path)) && (entry == nil || entry.IsDir()) {
			return fs.SkipDir
		}
		if err != nil {
			return err
		}
		return checkWritable(path, entry)
	})
}

// isDeletedStream reports whether path is a stream directory that nats-server has renamed for
// background removal. The removal may continue after an embedded server has shut down.
func isDeletedStream(path string) bool {
	return filepath.Base(filepath.Dir(path)) == "streams" && strings.HasPrefix(filepath.Base(path), ".")
}

// checkWritable tests write access to path without changing its contents. It opens a regular file
// for reading and writing, or creates and removes a temporary file in a directory.
func checkWritable(path string, entry fs.DirEntry) error {
	if entry.IsDir() {
		probe, err := os.CreateTemp(path, ".probe")
		if err != nil {
			return err
		}
		return errors.Join(probe.Close(), os.Remove(probe.Name()))
	}
	if !entry.Type().IsRegular() {
		return nil
	}
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	return file.Close()
}
