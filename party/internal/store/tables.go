package store

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"

	"riskprop/bus/disk"
)

// checksumsFile records the content with which riskprop wrote the tables of a results folder. It
// maps each file name to its latest two versions, oldest first. Two are needed because the record
// is updated before the table is replaced, and a crash may come in between.
const checksumsFile = ".riskprop-checksums.json"

// Tables protects people's edits of result tables, the CSV files in a results folder. A table that
// differs from what riskprop wrote is renamed to a kept copy before it is replaced or removed.
type Tables struct {
	Data string // the run's data folder, where release 0.7.0 recorded sizes; may be empty
	Warn Warn   // called for each kept copy; may be nil
}

// Guard returns files, modified so that [disk.Output] keeps the edited tables that they replace and
// records the checksums of the new ones.
func (t Tables) Guard(files ...disk.File) []disk.File {
	for i, file := range files {
		if isTable(file.Path) {
			files[i].BeforeRename = t.beforeRename
		}
	}
	return files
}

func isTable(path string) bool { return filepath.Ext(path) == ".csv" }

func (t Tables) beforeRename(staged, path string) error {
	next := describe(staged)
	if err := t.keepIfEdited(path, next); err != nil {
		return err
	}
	dir, name := filepath.Split(path)
	all := readChecksums(dir)
	latest := all[name][max(0, len(all[name])-1):]
	if slices.Contains(latest, next) {
		return nil
	}
	all[name] = append(latest, next)
	data, _ := json.Marshal(all) // cannot fail for these field types
	return Write(filepath.Join(dir, checksumsFile), data)
}

// Keep renames the table at path to a kept copy if it was edited. Call it before removing a table.
func (t Tables) Keep(path string) error { return t.keepIfEdited(path, content{}) }

// keepIfEdited renames the table at path to a kept copy if it was edited, unless it already has the
// content next.
func (t Tables) keepIfEdited(path string, next content) error {
	if !isTable(path) || !hasContent(path) {
		return nil
	}
	now := describe(path)
	written := readChecksums(filepath.Dir(path))[filepath.Base(path)]
	switch {
	case now.Hash != "" && (now == next || slices.Contains(written, now)):
		return nil
	case written == nil && !t.looksEdited(path):
		return nil
	}
	return keep(path, path, t.Warn)
}

// hasContent reports whether path is a regular file that is not empty.
func hasContent(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.Mode().IsRegular() && info.Size() > 0
}

// IsResized reports whether the table at path is missing, empty, or known to have been written with
// another size. It does not read the table.
func (t Tables) IsResized(path string) bool {
	info, err := os.Stat(path)
	written := t.lastWritten(path).Size
	return err != nil || info.Size() == 0 || (written > 0 && info.Size() != written)
}

// HasAllLines reports whether the table at path has at least as many lines as it was written with.
// For a table of release 0.7.0, it compares the sizes instead.
func (t Tables) HasAllLines(path string) bool {
	now, written := describe(path), t.lastWritten(path)
	if written.Hash == "" {
		return now.Size >= max(1, written.Size)
	}
	return now.Lines >= written.Lines
}

// lastWritten returns the content with which the table at path was last written, as far as it is
// known.
func (t Tables) lastWritten(path string) content {
	if written := readChecksums(filepath.Dir(path))[filepath.Base(path)]; len(written) > 0 {
		return written[len(written)-1]
	}
	return content{Size: t.recordedSize(path)}
}

// readChecksums reads the checksumsFile in dir. If that is missing or damaged, the result is empty,
// and the tables are treated like those of an earlier release.
func readChecksums(dir string) map[string][]content {
	var all map[string][]content
	data, err := readSmall(filepath.Join(dir, checksumsFile), 1<<16)
	if err != nil || json.Unmarshal(data, &all) != nil || all == nil {
		return make(map[string][]content)
	}
	return all
}
