package store

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"riskprop/bus/disk"
)

// layout lists the files that riskprop writes to one kind of folder. They are deleted in reverse
// order. monthly.json or run.json is listed first, so that it still identifies the folder if the
// deletion is interrupted.
type layout []string

var (
	// InputFiles lists the files from which scores are computed.
	InputFiles = []string{AccountsFile, TransactionsFile, MarginFile}
	// PreparedFiles lists the files that "riskprop prepare" may write, depending on the export.
	PreparedFiles = []string{AccountsFile, TransactionsFile, MarginFile, AdjacentFile, TotalsFile}
	// DataFiles adds the files that "riskprop monthly" may write when it sets the initial scores.
	DataFiles = slices.Concat(PreparedFiles, []string{ReasonsFile, UnscaledFile})

	dataLayout  = slices.Concat(layout{recordFile, ListedFile}, DataFiles, layout{cacheFolder})
	cacheLayout = layout{CachedLedger, CachedFeatures}
	runLayout   = layout{RunFile, checksumsFile, originalOf(ScoresFile), originalOf(CasesFile), ScoresFile,
		UnrankedFile, UnmatchedFile, FrozenFile, EarnedFile, CasesFile, GraphFile, ReportFile}
	localLayout = layout{RunFile, checksumsFile, originalOf(localScores), originalOf(localCases), localScores,
		localFrozen, localEarned, localCases, localGraph, localPage}

	// temporary matches the temporary file names used by any release of package disk. The first
	// submatch is the name of the file being written.
	temporary = regexp.MustCompile(`^\.(.+?)(\.riskprop-[A-Z2-7]{10}\.(tmp|lock)|(\.\d+)?\.tmp)$`)
	staging   = regexp.MustCompile(`^\.stage\.riskprop-[A-Z2-7]{10}\.(tmp|lock)$`)
)

// CacheDir returns the cache folder inside the data folder dir.
func CacheDir(dir string) string { return filepath.Join(dir, cacheFolder) }

// Item is a file or folder in an inventory. Contents that riskprop did not write are called
// foreign.
type Item struct {
	Month   Month
	Path    string
	Own     []string // paths that riskprop wrote, in deletion order
	Bytes   int64    // total size of the files in Own
	Foreign []string // paths that riskprop did not write; may be Path itself
	Copies  []string // kept copies of edited tables, which an inventory lists as items of their own
}

func foreignItem(m Month, path string) Item {
	return Item{Month: m, Path: path, Foreign: []string{path}}
}

func (i Item) isForeign() bool { return slices.Contains(i.Foreign, i.Path) }

// classify separates dir's entries into riskprop's own, kept copies and foreign ones. It omits
// staging folders, because only [disk.Sweep] can tell whether they are in use.
func (l layout) classify(dir string) (Item, error) {
	item := Item{Path: dir}
	entries, err := readDir(dir)
	for _, entry := range entries {
		path, kind := filepath.Join(dir, entry.Name()), entry.Type()
		name := temporary.ReplaceAllString(entry.Name(), "$1")
		switch {
		case staging.MatchString(entry.Name()):
		case path == CacheDir(dir) && kind.IsDir() && slices.Contains(l, cacheFolder):
			cache, err := cacheLayout.classify(path)
			if err != nil {
				return item, err
			}
			if cache.Foreign == nil {
				cache.Own = []string{path}
			}
			item.Own = append(item.Own, cache.Own...)
			item.Foreign = append(item.Foreign, cache.Foreign...)
		case kind.IsRegular() && slices.Contains(l, name),
			// Release 0.3.0 created this symlink in each data folder.
			kind == fs.ModeSymlink && name == LabelsFile && slices.Contains(l, recordFile):
			item.Own = append(item.Own, path)
		case kind.IsRegular() && l.hasCopy(entry.Name()):
			item.Copies = append(item.Copies, path)
		default:
			item.Foreign = append(item.Foreign, path)
		}
	}
	slices.SortStableFunc(item.Own, func(a, b string) int { return l.index(b) - l.index(a) })
	return item, err
}

// index returns the position of path's base name in l, or len(l) for unlisted names such as
// temporary files.
func (l layout) index(path string) int {
	if at := slices.Index(l, filepath.Base(path)); at >= 0 {
		return at
	}
	return len(l)
}

// size returns the total size of the regular files at or below paths.
func size(paths []string) (bytes int64) {
	for _, path := range paths {
		// The size is only for display, so errors are ignored.
		_ = filepath.Walk(path, func(_ string, info fs.FileInfo, err error) error {
			if err == nil && info.Mode().IsRegular() {
				bytes += info.Size()
			}
			return nil
		})
	}
	return bytes
}

// remove deletes riskprop's files, and then their folder if nothing else is in it.
func (i Item) remove() error {
	if err := disk.CheckClosed(i.Own...); err != nil {
		return err
	}
	for _, path := range i.Own {
		if err := os.RemoveAll(path); err != nil {
			return err
		}
	}
	removeIfEmpty(i.Path)
	if Exists(i.Path) {
		return disk.SyncFolder(i.Path)
	}
	return disk.SyncFolder(filepath.Dir(i.Path))
}

// removeIfEmpty removes dir if it is empty and is not a symlink or mount point.
func removeIfEmpty(dir string) {
	if info, err := os.Lstat(dir); err == nil && info.IsDir() {
		_ = os.Remove(dir)
	}
}

func isFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// resolve returns the absolute path with symlinks resolved, or "" on failure.
func resolve(path string) string {
	path, _ = filepath.Abs(path)
	path, _ = filepath.EvalSymlinks(path)
	return path
}

// within reports whether path is dir or is inside dir. The comparison is purely lexical.
func within(path, dir string) bool {
	relative, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(relative)
}
