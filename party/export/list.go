// Package export lists the files of a bank's export, and has a child process convert them, so that
// the process with the bank's identity parses no table.
//
// This package is exported for riskprop's own commands. Programs should use
// [riskprop/party/riskprop].
package export

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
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

// File is a file of an export.
type File struct {
	Name    string // relative to the export, with slashes
	Size    int64
	ModTime time.Time
}

// List returns the files in and below dir, in the order of [fs.WalkDir]. It follows symbolic links,
// leaves out markers, checksums and parts of size 0, and refuses the output of an unfinished job.
// It opens no table. A missing dir has no files, but a dangling link is an error that wraps
// [fs.ErrNotExist]. If dir is a file, its name is ".".
func List(dir string) ([]File, error) {
	if _, err := os.Lstat(dir); errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return list(dir, ".", nil)
}

// list lists a file or folder, given its name in the export and the folders that lead to it.
func list(file, name string, parents []fs.FileInfo) ([]File, error) {
	info, err := os.Stat(file)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("%w: if it is a link, restore its target or remove it", err)
	case err != nil:
		return nil, err
	case slices.ContainsFunc(parents, func(parent fs.FileInfo) bool { return os.SameFile(info, parent) }):
		return nil, fmt.Errorf("%s: a link leads back to a folder above it: remove the link", file)
	case info.IsDir():
		return listFolder(file, name, append(parents, info))
	case commit.MatchString(info.Name()):
		return nil, checkCommit(file)
	case marker.MatchString(info.Name()), info.Size() == 0 && MayBeEmptyPart(info):
		return nil, nil
	}
	return []File{{name, info.Size(), info.ModTime()}}, nil
}

func listFolder(folder, name string, parents []fs.FileInfo) (files []File, err error) {
	if err := checkFolder(folder); err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(folder)
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		file := filepath.Join(folder, entry.Name())
		if transient.MatchString(entry.Name()) && !marker.MatchString(entry.Name()) {
			return nil, fmt.Errorf("%s: hidden or unfinished, and may repeat rows: remove it, or name the files", file)
		}
		below, err := list(file, path.Join(name, entry.Name()), parents)
		if err != nil {
			return nil, err
		}
		files = append(files, below...)
	}
	return files, nil
}

// MayBeEmptyPart reports whether a file has the name and size of what a task without rows leaves.
// Unless the size is 0, only its content tells.
func MayBeEmptyPart(info fs.FileInfo) bool {
	if ext := filepath.Ext(info.Name()); info.Size() == 0 && (ext == ".gz" || ext == ".zst") { // a failed copy
		return false
	}
	return info.Mode().IsRegular() && info.Size() <= 64 && textPart.MatchString(info.Name())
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
