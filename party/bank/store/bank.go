// Package store manages the files that a party keeps on its disk. Their layout is:
//
//	data/MONTH/BANK/            a month's prepared data, with its record monthly.json
//	data/MONTH/BANK.SESSION/    an earlier session's data, archived for audits
//	scores/SESSION/             the results of a run, with its record run.json
//	scores/local/MONTH/         the local report of a month without results
//	state/BANK-*, state/BANK.*  watermarks, records of sent scores and of exports, and legal holds
//	state/.BANK-*.lock          locks
//
// Users may keep their own files, called foreign files, in these folders. Code that deletes or
// replaces files therefore first checks which ones riskprop wrote; see [Bank.Inventory].
package store

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"riskprop/party/dates"
	"riskprop/schema"
)

// Bank holds a party's name and configured storage paths.
type Bank struct {
	Name   string
	Data   string // data folder; may contain the placeholder MONTH
	Scores string
	State  string

	// LiteralMonths counts the leading occurrences of MONTH in Data that are not placeholders,
	// because they belong to the path of the configuration file's folder.
	LiteralMonths int
}

const placeholder = "MONTH"

// dataParts splits b.Data at each placeholder. A path that exists on disk is taken literally.
func (b Bank) dataParts() []string {
	parts := strings.Split(b.Data, placeholder)
	n := b.LiteralMonths + 1
	if n >= len(parts) || Exists(b.Data) {
		return []string{b.Data}
	}
	return slices.Replace(parts, 0, n, strings.Join(parts[:n], placeholder))
}

// ByMonth reports whether each month has its own data folder.
func (b Bank) ByMonth() bool { return len(b.dataParts()) > 1 }

// DataDir returns the folder of a month's data.
func (b Bank) DataDir(m Month) string { return filepath.Clean(strings.Join(b.dataParts(), string(m))) }

// KeptDir returns the archive folder for the given session's data. They are moved there when month
// m's data are replaced.
func (b Bank) KeptDir(m Month, session string) string { return keptDir(b.DataDir(m), session) }

func keptDir(dir, session string) string { return dir + "." + session }

// SessionData returns the data folder for a session of month m.
func (b Bank) SessionData(m Month, session string) (string, error) {
	switch {
	case !b.ByMonth():
		return b.Data, nil
	case m == "":
		return "", fmt.Errorf("data is set to %s, but the session %s has no month: add a line such as covers: "+
			"2026-11 to the session file, or use a path without %s", b.Data, session, placeholder)
	}
	return KeptFor(b.DataDir(m), session), nil
}

// KeptFor returns the path to which the data folder dir was archived for the given session. It
// returns dir if there is no such archive.
func KeptFor(dir, session string) string {
	if kept := keptDir(dir, session); schema.ValidateSession(session) == nil && Exists(kept) {
		return kept
	}
	return dir
}

// Months returns the months that have an entry in the top-level data folder, oldest first. It
// returns nil unless each month has its own folder.
func (b Bank) Months() (months []Month, err error) {
	if !b.ByMonth() {
		return nil, nil
	}
	_, prefix := filepath.Split(b.dataParts()[0])
	paths, err := list(b.dataRoot())
	for _, path := range paths {
		name := strings.TrimPrefix(filepath.Base(path), prefix)
		if m := MonthOf(name, name[:min(len(name), len(dates.MonthLayout))]); m != "" {
			months = append(months, m)
		}
	}
	slices.Sort(months)
	return slices.Compact(months), err
}

// dataRoot returns the folder that contains every month's data.
func (b Bank) dataRoot() string { return filepath.Dir(b.dataParts()[0]) }

// DataFolders returns month m's data folder and the related entries next to it: archived data of
// earlier sessions, users' copies, and hidden temporary folders.
func (b Bank) DataFolders(m Month) ([]string, error) {
	parent, base := filepath.Split(b.DataDir(m))
	paths, err := list(filepath.Clean(parent))
	return slices.DeleteFunc(paths, func(path string) bool {
		name := strings.TrimPrefix(filepath.Base(path), ".") + "."
		return !strings.HasPrefix(name, base+".") && !strings.HasPrefix(name, "stage.")
	}), err
}

// RunDir returns the folder of a session's results.
func (b Bank) RunDir(session string) string { return filepath.Join(b.Scores, session) }

// HasScores reports whether the results of a session were written.
func (b Bank) HasScores(session string) bool {
	return Exists(filepath.Join(b.RunDir(session), ScoresFile))
}

// LocalDir returns the folder of a month's local report. It is one level deeper than the folders of
// session results, so that it is not mistaken for one of them.
func (b Bank) LocalDir(m Month) string { return filepath.Join(b.Scores, localFolder, string(m)) }

// LocalPage returns the path of a month's local report, or "" if there is none.
func (b Bank) LocalPage(m Month) string {
	if path := filepath.Join(b.LocalDir(m), localPage); Exists(path) {
		return path
	}
	return ""
}

// OutcomesFile returns the path of the last good copy of the bank's alert outcomes.
func (b Bank) OutcomesFile() string { return filepath.Join(b.State, b.Name+".outcomes.json") }

// ForgottenFile returns the path of the file listing the months erased by "riskprop forget".
func (b Bank) ForgottenFile() string { return filepath.Join(b.State, b.Name+".forgotten.json") }

// HeadsExt is the extension of a file of saved heads.
const HeadsExt = ".rpheads"

// HeadsFile returns the path of the file that archives the named log's signed heads.
func (b Bank) HeadsFile(log string) string {
	return filepath.Join(b.State, b.Name+".retired", log+HeadsExt)
}

// Exists reports whether a path leads to a file or folder.
func Exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// list returns the paths of dir's entries, or nil if dir does not exist.
func list(dir string) (paths []string, err error) {
	entries, err := readDir(dir)
	for _, entry := range entries {
		paths = append(paths, filepath.Join(dir, entry.Name()))
	}
	return paths, err
}

// readDir is like [os.ReadDir], but treats a missing folder as empty. A dangling symlink is an
// error.
func readDir(dir string) ([]fs.DirEntry, error) {
	entries, err := os.ReadDir(dir)
	if _, missing := os.Lstat(dir); errors.Is(missing, fs.ErrNotExist) {
		return nil, nil
	}
	return entries, err
}

// readSmall reads a file of at most limit bytes. It rejects non-regular files, which could block.
func readSmall(path string, limit int64) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() || info.Size() > limit {
		return nil, cmp.Or(err, fmt.Errorf("%s is not a regular file of at most %d bytes: restore it from a backup",
			path, limit))
	}
	return os.ReadFile(path)
}
