package store

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"riskprop/bus/disk"
)

// checksumsFile records the content with which riskprop wrote the tables of a results folder and
// their originals. It maps each file name to its versions, oldest first. A table needs two,
// because the record is updated before the file is replaced, and a crash may come in between.
const checksumsFile = ".riskprop-checksums.json"

// Tables protects people's edits of result tables, which are the CSV files and the graph in a
// results folder. A table that differs from what riskprop wrote is renamed to a kept copy before it
// is replaced or removed.
type Tables struct {
	Data string // the run's data folder, where release 0.7.0 recorded sizes; may be empty
	Warn Warn   // called for each kept copy, and if an original cannot be stored; may be nil
}

// Guard returns files, modified so that [disk.Output] keeps the edited tables that they replace,
// and stores the checksums and originals of the new ones. All files must be in one folder.
func (t Tables) Guard(files ...disk.File) []disk.File {
	siblings := make(map[string]disk.File)
	for i, file := range files {
		siblings[filepath.Base(file.Path)] = file
		if isTable(file.Path) {
			files[i].BeforeRename = func(staged, path string) error { return t.beforeRename(staged, path, siblings) }
		}
	}
	return files
}

func isTable(path string) bool { return filepath.Ext(path) == ".csv" || isGraph(path) }

func isGraph(path string) bool { return filepath.Ext(path) == ".graphml" }

// beforeRename prepares for the staged table to replace the one at path. The original comes last,
// so that a crash never leaves an edited table in place without its original.
func (t Tables) beforeRename(staged, path string, siblings map[string]disk.File) error {
	if err := t.prepare(path, describe(staged)); err != nil {
		return err
	}
	// The graph is checked against a stamp in the original of its cases, which is about to change.
	prefix, isCases := strings.CutSuffix(path, CasesFile)
	if graph, found := siblings[filepath.Base(prefix+GraphFile)]; isCases && found {
		if err := t.prepare(prefix+GraphFile, describeText(bytes.NewReader(graph.Data))); err != nil {
			return err
		}
	}
	// The results are complete without an original, so a full disk must not cancel them now.
	if err := saveOriginal(staged, path, siblings); err != nil && t.Warn != nil {
		t.Warn("cannot store the original of %s, so edits to it can affect later reports: %v", path, err)
	}
	return nil
}

// prepare keeps the table at path if it was edited, and records that it will get the content next.
func (t Tables) prepare(path string, next content) error {
	if err := t.keepIfEdited(path, next); err != nil {
		return err
	}
	return recordVersion(path, describe(path), next) // any edit has been moved away
}

// recordVersion records that the file at path is about to get the content next. Until then it has
// the content now, which is zero if the file is missing or cannot be trusted.
func recordVersion(path string, now, next content) error {
	dir, name := filepath.Split(path)
	all := readChecksums(dir)
	coversNow := now.Size == 0 || slices.Contains(all[name], now)
	if n := len(all[name]); n > 0 && all[name][n-1] == next && coversNow {
		return nil
	}
	all[name] = []content{next}
	if now.Size > 0 && now != next {
		all[name] = []content{now, next}
	}
	data, _ := json.Marshal(all) // cannot fail for these field types
	return Write(filepath.Join(dir, checksumsFile), data)
}

// Keep renames the table at path to a kept copy if it was edited. Call it before removing a table.
func (t Tables) Keep(path string) error { return t.keepIfEdited(path, content{}) }

// keepIfEdited renames the table at path to a kept copy if it was edited, unless it already has the
// content next.
func (t Tables) keepIfEdited(path string, next content) error {
	if !t.IsEdited(path) || (next.Hash != "" && describe(path) == next) {
		return nil
	}
	return keep(path, path, t.Warn)
}

// IsEdited reports whether the table at path differs from what riskprop wrote, or cannot be read. A
// missing or empty table is not edited.
func (t Tables) IsEdited(path string) bool {
	if !isTable(path) || !hasContent(path) {
		return false
	}
	written := versionsOf(path)
	if written == nil && !isGraph(path) {
		return t.looksEdited(path)
	}
	if now := describe(path); now.Hash != "" && slices.Contains(written, now) {
		return false
	}
	if !isGraph(path) {
		return true
	}
	// Releases up to 0.10.0 record no checksum of a graph, but since 0.9.0 they stamp it.
	stamps := readStamps(strings.TrimSuffix(path, GraphFile) + CasesFile)
	if stamps == nil {
		return written != nil
	}
	text, _ := readSmall(path, maxCompanion) // an unreadable graph matches no stamp
	return !slices.Contains(stamps, Digest(text))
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
	if written := versionsOf(path); len(written) > 0 {
		return written[len(written)-1]
	}
	return content{Size: t.recordedSize(path)}
}

// versionsOf returns the recorded versions of the file at path, oldest first.
func versionsOf(path string) []content { return readChecksums(filepath.Dir(path))[filepath.Base(path)] }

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
