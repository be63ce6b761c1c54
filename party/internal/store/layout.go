package store

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"riskprop/bus/disk"
)

// UnscaledFile keeps the mapping's scores beside the scaled ones, for a repeat without the export.
const UnscaledFile = "unscaled.csv"

// layout lists the files that riskprop writes into one kind of folder. They are deleted from the
// last to the first, so that the record still identifies the folder after a kill.
type layout []string

const (
	cacheFolder = ".riskprop-cache"
	localPage   = "local-report.html"
	labelsLink  = "labels.csv" // release 0.3.0 linked to the labels from each folder of data
)

var (
	// PreparedFiles are those that prepare writes, as far as the export has their content.
	PreparedFiles = []string{"accounts.csv", "transactions.csv", "margin.csv", "adjacent.csv", "totals.json"}

	dataLayout  = slices.Concat(layout{recordFile}, PreparedFiles, layout{"reasons.csv", UnscaledFile, cacheFolder})
	cacheLayout = layout{"ledger", "features"}
	runLayout   = layout{runFile, scoresFile, "scores-unranked.csv", "unmatched.csv", "alerts.json", "earned.json",
		"cases.csv", "cases.graphml", "report.html"}
	localLayout = layout{runFile, "local-scores.csv", "local-alerts.json", "local-earned.json", "local-cases.csv",
		"local-cases.graphml", localPage}

	// temporary captures the final name from a temporary one of package disk, of any release.
	temporary = regexp.MustCompile(`^\.(.+?)(\.riskprop-[A-Z2-7]{10}\.(tmp|lock)|(\.\d+)?\.tmp)$`)
	staging   = regexp.MustCompile(`^\.stage\.riskprop-[A-Z2-7]{10}\.(tmp|lock)$`)
)

// CacheDir returns the folder of the cache in a folder of data.
func CacheDir(dir string) string { return filepath.Join(dir, cacheFolder) }

// Item is a file or folder, divided by who wrote it.
type Item struct {
	Month   Month
	Path    string
	Own     []string // what riskprop wrote, in the order of deletion
	Bytes   int64    // of Own
	Foreign []string // all else: entries of the folder, or Path itself
}

func foreignItem(m Month, path string) Item {
	return Item{Month: m, Path: path, Foreign: []string{path}}
}

func (i Item) isForeign() bool { return slices.Contains(i.Foreign, i.Path) }

// split divides the entries of a folder that riskprop made. It leaves out staging folders, which
// only a sweep can tell from those in use.
func (l layout) split(dir string) (Item, error) {
	item := Item{Path: dir}
	entries, err := readDir(dir)
	for _, entry := range entries {
		path, kind := filepath.Join(dir, entry.Name()), entry.Type()
		name := temporary.ReplaceAllString(entry.Name(), "$1")
		switch {
		case staging.MatchString(entry.Name()):
		case path == CacheDir(dir) && kind.IsDir() && slices.Contains(l, cacheFolder):
			cache, err := cacheLayout.split(path)
			if err != nil {
				return item, err
			}
			if cache.Foreign == nil {
				cache.Own = []string{path}
			}
			item.Own = append(item.Own, cache.Own...)
			item.Foreign = append(item.Foreign, cache.Foreign...)
		case kind.IsRegular() && slices.Contains(l, name),
			kind == fs.ModeSymlink && name == labelsLink && slices.Contains(l, recordFile):
			item.Own = append(item.Own, path)
		default:
			item.Foreign = append(item.Foreign, path)
		}
	}
	slices.SortStableFunc(item.Own, func(a, b string) int { return l.place(b) - l.place(a) })
	return item, err
}

// place returns the index of a file, or for a temporary one the index after the last.
func (l layout) place(path string) int {
	if at := slices.Index(l, filepath.Base(path)); at >= 0 {
		return at
	}
	return len(l)
}

// size returns the size of the files in and below some paths.
func size(paths []string) (bytes int64) {
	for _, path := range paths {
		_ = filepath.Walk(path, func(_ string, info fs.FileInfo, err error) error { // the size is only shown
			if err == nil && info.Mode().IsRegular() {
				bytes += info.Size()
			}
			return nil
		})
	}
	return bytes
}

// Remove deletes riskprop's files, and then their folder if nothing else is in it.
func (i Item) Remove() error {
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

// removeIfEmpty removes an empty folder. A link to one, and a mount point, stay.
func removeIfEmpty(dir string) {
	if info, err := os.Lstat(dir); err == nil && info.IsDir() {
		_ = os.Remove(dir)
	}
}

func isFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// resolve returns an absolute path without links, or "" if it leads nowhere.
func resolve(path string) string {
	path, _ = filepath.Abs(path)
	path, _ = filepath.EvalSymlinks(path)
	return path
}

// within reports whether a path is dir, or lies below it.
func within(path, dir string) bool {
	relative, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(relative)
}
