package tables

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"riskprop/party/ledger/tabular"
)

var (
	// marker matches the files that lie beside tables and hold no rows: markers of jobs, checksums,
	// mappings, and what file managers and spreadsheets leave.
	marker = regexp.MustCompile(`^(_SUCCESS|_(common_)?metadata|\.DS_Store|` +
		`\.(git)?keep|Thumbs\.db|desktop\.ini|(\._|~\$|\.~lock\.).*)$|(\.(crc|md5|sha1|sha256|ya?ml)|_\$folder\$)$`)
	// commit matches the markers of a Databricks job.
	commit = regexp.MustCompile(`^_(started|committed)_(vacuum)?\d+$`)
	// textPart matches what Spark, BigQuery and Hive call a part that is not Parquet.
	textPart = regexp.MustCompile(`^(part-[\w-]+|.*0{6}\d{6}|00\d{4}_\d+)(\.c\d+)?(\.(csv|tsv|txt))?(\.(gz|zst))?$`)
	// transient matches hidden files and folders, and files that are still being written.
	transient = regexp.MustCompile(`^\.|\.(_COPYING_|inprogress|crdownload|tmp)$|_\.gstmp$`)
)

// Files replaces each folder among the paths by the files in and below it, in order of name. It
// leaves out markers, checksums and empty parts, and refuses what could count a row twice.
func Files(paths []string) ([]string, error) {
	const none = "%s: no table is here, at most markers and empty parts: export it again"
	l := listing{bySize: make(map[int64][]fs.FileInfo)}
	for _, path := range paths {
		before := len(l.files)
		if err := l.add(path); err != nil {
			return nil, err
		}
		if info, err := os.Stat(path); err == nil && info.IsDir() && len(l.files) == before {
			return nil, fmt.Errorf(none, path)
		}
	}
	if l.files == nil {
		return nil, fmt.Errorf(none, strings.Join(paths, ", "))
	}
	return l.files, nil
}

// listing collects files.
type listing struct {
	files  []string
	bySize map[int64][]fs.FileInfo
}

// add adds a file or folder, and follows symbolic links.
func (l *listing) add(path string) error {
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist): // Open reports it
		l.files = append(l.files, path)
		return nil
	case err != nil:
		return err
	case info.IsDir():
		return l.addFolder(path)
	case commit.MatchString(info.Name()):
		return checkCommit(path)
	case marker.MatchString(info.Name()), isEmptyPart(path, info):
		return nil
	case slices.ContainsFunc(l.bySize[info.Size()], func(other fs.FileInfo) bool { return os.SameFile(info, other) }):
		return fmt.Errorf("%s: the file is reached twice, by a link or by two arguments: give it once", path)
	}
	l.files = append(l.files, path)
	l.bySize[info.Size()] = append(l.bySize[info.Size()], info)
	return nil
}

func (l *listing) addFolder(folder string) error {
	if err := checkFolder(folder); err != nil {
		return err
	}
	entries, err := os.ReadDir(folder)
	for _, entry := range entries {
		path := filepath.Join(folder, entry.Name())
		if transient.MatchString(entry.Name()) && !marker.MatchString(entry.Name()) {
			return fmt.Errorf("%s: hidden or unfinished, and may repeat rows: remove it, or name the files", path)
		}
		if err := l.add(path); err != nil {
			return err
		}
	}
	return err
}

// isEmptyPart reports whether a file is what a task without rows leaves: no text, compressed or not.
func isEmptyPart(path string, info fs.FileInfo) bool {
	if !info.Mode().IsRegular() || info.Size() > 64 || !textPart.MatchString(info.Name()) {
		return false
	}
	if ext := filepath.Ext(path); info.Size() == 0 && (ext == ".gz" || ext == ".zst") { // a failed copy
		return false
	}
	t, err := Open(path, Options{})
	if err == nil {
		_ = t.Close() // it was only read
	}
	return errors.Is(err, tabular.ErrEmpty)
}

// logs match what shows that a folder may have superseded or unfinished files.
var logs = []string{"_delta_log", ".hoodie", "metadata/*.metadata.json", "_spark_metadata", "_temporary"}

const superseded = "%s: the files of an unfinished or overwriting job, a stream, or a Delta, Hudi or Iceberg table " +
	"may repeat or lack rows: export the table to a new folder"

// inner matches the folders of a table that a user or a shell pattern may name in its place:
// partitions, logs, and Iceberg's data.
var inner = regexp.MustCompile(`=|^_|^data$`)

// checkFolder refuses a folder that has one of the logs, or is an inner folder of one that has.
func checkFolder(folder string) error {
	for _, log := range logs {
		if found, _ := fs.Glob(os.DirFS(folder), log); found != nil {
			return fmt.Errorf(superseded, filepath.Join(folder, found[0]))
		}
	}
	if inner.MatchString(filepath.Base(folder)) {
		return checkFolder(filepath.Join(folder, ".."))
	}
	return nil
}

// checkCommit refuses the marker of a Databricks job that did not end, or whose files replace
// others that are still there.
func checkCommit(path string) error {
	folder, name := filepath.Split(path)
	text, err := os.ReadFile(folder + strings.Replace(name, "_started_", "_committed_", 1))
	var job struct{ Removed []string }
	_ = json.Unmarshal(text, &job) // other text names no files
	if err != nil || slices.ContainsFunc(job.Removed, func(name string) bool {
		_, err := os.Stat(folder + name)
		return err == nil
	}) {
		return fmt.Errorf(superseded, path)
	}
	return nil
}
