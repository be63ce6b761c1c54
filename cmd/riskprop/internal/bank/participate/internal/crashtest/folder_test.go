package crashtest_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// folder is the path of a directory with a consortium's files.
type folder string

func (f folder) path(name string) string { return filepath.Join(string(f), name) }

// folderCopy holds regular files by path.
type folderCopy map[string]fileCopy

type fileCopy struct {
	data     []byte
	mode     fs.FileMode
	modified time.Time
}

// add copies the file at path, unless it is not a regular file or has just been removed.
func (c folderCopy) add(path string) {
	info, err := os.Lstat(path)
	if err != nil || !info.Mode().IsRegular() {
		return
	}
	if data, err := os.ReadFile(path); err == nil {
		c[path] = fileCopy{data, info.Mode(), info.ModTime()}
	}
}

func copyFolder(dir string) folderCopy {
	c := make(folderCopy)
	_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error { // the callback never fails
		c.add(path)
		return nil
	})
	return c
}

// restore replaces the folder to with the files that were copied from the folder from.
func (c folderCopy) restore(from, to string) error {
	errs := []error{os.RemoveAll(to)}
	for path, file := range c {
		path = to + strings.TrimPrefix(path, from)
		errs = append(errs, os.MkdirAll(filepath.Dir(path), 0o700))
		errs = append(errs, os.WriteFile(path, file.data, file.mode))
		errs = append(errs, os.Chtimes(path, file.modified, file.modified))
	}
	return errors.Join(errs...)
}
