package store

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"riskprop/bus/disk"
	"riskprop/party/month/step"
)

// keptCopy matches the name of a kept copy, and captures the table's base name and extension. A
// copy keeps the extension, so that the same program opens it.
var keptCopy = regexp.MustCompile(`^(.+)\.kept-[1-9]\d*(\.csv|\.graphml)$`)

// hasCopy reports whether name is that of a kept copy of one of l's tables.
func (l layout) hasCopy(name string) bool {
	match := keptCopy.FindStringSubmatch(name)
	return match != nil && slices.Contains(l, match[1]+match[2])
}

// EditedCases returns the paths of the edited tables of cases and their kept copies, for the run in
// dir and for the bank's other runs and local report of the same month.
func EditedCases(dir string) (paths []string, err error) {
	own := ReadRun(dir)
	runs := []Run{own}
	if own.Month() != "" {
		if runs, err = runsBeside(dir); err != nil {
			return nil, err
		}
	}
	for _, run := range runs {
		// Kept copies can outlast run.json, so a folder without one may belong to this bank.
		if run.Month() != own.Month() || (run.Err == nil && run.Bank != own.Bank) || !isFolder(run.Dir) {
			continue
		}
		entries, err := list(run.Dir)
		if err != nil {
			return nil, err
		}
		for _, path := range entries {
			name := strings.TrimPrefix(filepath.Base(path), LocalPrefix)
			kept, _ := filepath.Match("cases.kept-*.csv", name) // a user may have replaced the number
			// Without a checksum an edit is only a guess, which must not block other runs.
			checked := name == CasesFile && (versionsOf(path) != nil || run.SupersededBy != "")
			if kept || (checked && Tables{}.IsEdited(path)) {
				paths = append(paths, path)
			}
		}
	}
	return paths, nil
}

// runsBeside returns the runs and local reports in the results folder that holds the run in dir. If
// dir is a link, it includes those beside the link's target.
func runsBeside(dir string) ([]Run, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	runs, err := AllRuns(ScoresOf(dir))
	if target := ScoresOf(resolve(dir)); err == nil && target != resolve(ScoresOf(dir)) {
		others, err := AllRuns(target)
		return append(runs, others...), err
	}
	return runs, err
}

// keep moves the file at from to a kept copy of the table at path, and warns unless warn is nil.
func keep(from, path string, warn Warn) error {
	kept := freeCopyPath(path)
	if err := os.Rename(from, kept); err != nil {
		return fmt.Errorf("cannot keep the edited %s: %w", path, err)
	}
	if warn != nil {
		warn("%s was changed after riskprop wrote it: kept that version as %s", path, kept)
	}
	return disk.SyncFolder(filepath.Dir(kept))
}

// moveEdited moves the kept copies from one data folder to another, and adds a kept copy of each
// data file that differs from its hash in written.
func moveEdited(from Item, to string, written map[string]step.File, warn Warn) error {
	for _, path := range from.Copies {
		target := filepath.Join(to, filepath.Base(path))
		if Exists(target) {
			target = freeCopyPath(keptCopy.ReplaceAllString(target, "$1$2"))
		}
		if err := os.Rename(path, target); err != nil {
			return err
		}
	}
	for _, name := range DataFiles {
		path := filepath.Join(to, name)
		if err := KeepData(filepath.Join(from.Path, name), path, path, written[name], warn); err != nil {
			return err
		}
	}
	return nil
}

// KeepData moves the data file at old to a kept copy of path, unless it is as riskprop wrote it, or
// only a truncated version of the file at replacement. Releases up to 0.6.0 recorded no hashes, so
// their files are never kept.
func KeepData(old, replacement, path string, written step.File, warn Warn) error {
	if written.Hash == "" || !hasContent(old) {
		return nil
	}
	now := describe(old)
	if now.Hash != "" && (now.Hash == written.Hash || now == describeStart(replacement, now.Size)) {
		return nil
	}
	return keep(old, path, warn)
}

// freeCopyPath returns an unused path for a kept copy of the table at path.
func freeCopyPath(path string) string {
	ext := filepath.Ext(path)
	for number := 1; ; number++ {
		kept := fmt.Sprintf("%s.kept-%d%s", strings.TrimSuffix(path, ext), number, ext)
		if _, err := os.Lstat(kept); err != nil { // renaming reports any other error than a missing file
			return kept
		}
	}
}
