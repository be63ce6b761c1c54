package tables

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"riskprop/party/bank/export"
	"riskprop/party/ledger/tabular"
)

// Files expands paths into table files using [export.List]. If a table is split across files, its
// empty files are omitted. It is an error to include a file twice or to find no table.
func Files(paths []string) ([]string, error) {
	const none = "%s: no table found (marker files and empty parts are ignored): export it again"
	l := listing{bySize: make(map[int64][]fs.FileInfo)}
	for _, path := range paths {
		before := len(l.files)
		if err := l.add(path); err != nil {
			return nil, err
		}
		lacksTable := len(l.files) == before && filepath.Base(path) != "_symlink_format_manifest"
		if info, err := os.Stat(path); err == nil && info.IsDir() && lacksTable {
			return nil, fmt.Errorf(none, path)
		}
	}
	if l.files == nil {
		return nil, fmt.Errorf(none, strings.Join(paths, ", "))
	}
	return l.files, nil
}

// listing collects file paths and detects duplicates.
type listing struct {
	files  []string
	bySize map[int64][]fs.FileInfo
}

// add adds the file at path or, for a folder, the files in it.
func (l *listing) add(path string) error {
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) { // Open reports the missing file later
		l.files = append(l.files, path)
		return nil
	}
	files, err := export.List(path)
	if err != nil {
		return err
	}
	for _, f := range files {
		if f.Name == "." {
			return l.addFile(path)
		}
		if err := l.addFile(filepath.Join(path, f.Name)); err != nil {
			return err
		}
	}
	return nil
}

func (l *listing) addFile(path string) error {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return err
	case export.MayBeEmptyPart(info) && isEmpty(path):
		return nil
	case slices.ContainsFunc(l.bySize[info.Size()], func(other fs.FileInfo) bool { return os.SameFile(info, other) }):
		return fmt.Errorf("%s: the file is included twice, through a link or two arguments: pass it only once", path)
	}
	l.files = append(l.files, path)
	l.bySize[info.Size()] = append(l.bySize[info.Size()], info)
	return nil
}

// isEmpty reports whether the file at path is empty after any decompression.
func isEmpty(path string) bool {
	t, err := Open(path, Options{})
	if err == nil {
		_ = t.Close() // read-only, so a close error loses no data
	}
	return errors.Is(err, tabular.ErrEmpty)
}
