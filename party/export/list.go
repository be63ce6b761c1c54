// Package export lists the files of a bank's export, and has a child process convert them, so that
// the process with the bank's identity parses no table.
//
// This package is exported for riskprop's own commands. Programs should use
// [riskprop/party/riskprop].
package export

import (
	"cmp"
	"errors"
	"fmt"
	"io"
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
	// signatures, mappings, and what file managers, editors and spreadsheets leave.
	marker = regexp.MustCompile(`(?i)^(_SUCCESS|_(common_)?metadata|\.DS_Store|\.directory|\.localized|` +
		`\.(git)?keep|\.git(ignore|attributes)|Thumbs\.db|desktop\.ini|(\._|~\$|\.~lock\.).*|\..*\.sw[op]|` +
		`\.nfs[0-9a-f]+|(md5|sha\d*|check)sums?(\.txt)?|readme(\.md|\.txt)?)$|` +
		`(\.(crc|cksum|checksum|(md5|sha\d*)(sum)?|sig|ya?ml)|_\$folder\$|:Zone\.Identifier)$`)
	// systemFolder matches the folders of file systems and tools. Kubernetes keeps a volume's files
	// below names with two dots, and links each from the top.
	systemFolder = regexp.MustCompile(`^(\.\.(data|\d{4}_).*|lost\+found|__MACOSX|@eaDir|\$RECYCLE\.BIN|` +
		`System Volume Information|\.(git|snapshots?|stfolder|fseventsd|Spotlight-V100|Trash.*))$`)
	// trigger matches the files with which a job announces a delivery.
	trigger = regexp.MustCompile(`(?i)(^_?|\.)(done|ok|ready|rdy|trg|trigger|flag|flg|fin|finished|end|eot|` +
		`completed?|success|ctl|ctrl|log|manifest(\.json)?)$`)
	// twoRows matches text with two lines of three fields, and binary data.
	twoRows = regexp.MustCompile(`(?s)([,;|\t][^\r\n]*){2}[\r\n].*([,;|\t][^\r\n]*){2}|\x00`)
	// backup matches the ending of a copy that an editor has kept.
	backup = regexp.MustCompile(`(?i)(~|\.(bak|old|orig))$`)
	// started and commit match the markers of a Databricks job.
	started = regexp.MustCompile(`^_started_(vacuum)?\d+$`)
	commit  = regexp.MustCompile(`^_committed_(vacuum)?\d+$`)
	// protobuf matches the content of Athena's .metadata files, which has control characters.
	protobuf = regexp.MustCompile(`(?s)^[\x00-\x1e].*[\x02-\x08\x0e-\x19\x1b]`)
	// textPart matches what Spark, BigQuery, Hive and Redshift call a part that is not Parquet.
	textPart = regexp.MustCompile(`^(part-[\w-]+|.*0{6}\d{6}|00\d{4}_\d+|.*\d{4}_part_\d+)` +
		`(\.c\d+)?(\.(csv|tsv|txt))?(\.(gz|zst))?$`)
	// upload matches what WinSCP, rclone, Aspera, Hadoop, gsutil and browsers call a partial file.
	upload = regexp.MustCompile(`(?i)\.(filepart|part|partial|aspera-ckpt|_COPYING_|gstmp|crdownload|` +
		`in[-_]?progress|incomplete|uploading|writing)$`)
	// transient matches temporary names and locks. Those of rsync, AzCopy and FTP servers are hidden.
	transient = regexp.MustCompile(`(?i)^\.|\.(te?mp|download|lock|lck)$|^_temporary$`)
	// awsDownload matches the random ending of the AWS CLI. One without a letter may be a date.
	awsDownload = regexp.MustCompile(`(?i)\.(?:csv|tsv|txt|gz|zst|parquet|xlsx|json)\.([0-9a-f]{8})$`)
)

// ErrUnfinished says that files may still be arriving.
var ErrUnfinished = errors.New("unfinished")

// File is a file of an export.
type File struct {
	Name    string // relative to the export, with slashes
	Size    int64
	ModTime time.Time
}

// List returns the files in and below dir, in the order of [fs.WalkDir]. It follows symbolic links,
// passes over what holds no data, and parses no table. While an upload or a job is unfinished, or
// the parts differ from their manifest, it returns the files with an error that wraps
// [ErrUnfinished], and leaves out those with temporary names. A missing dir has no files, but a
// dangling link is an error that wraps [fs.ErrNotExist]. If dir is a file, its name is ".".
func List(dir string) ([]File, error) {
	if _, err := os.Lstat(dir); errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if isManifest(dir) || filepath.Base(dir) == symlinks { // a shell pattern has named it
		_, err := List(filepath.Dir(filepath.Clean(dir)))
		return nil, err
	}
	var l listing
	if err := l.add(dir, ".", nil); err != nil {
		return nil, err
	}
	return l.files, cmp.Or(l.unfinished, l.checkParts(dir))
}

// listing collects the files to read, and the first one to wait for.
type listing struct {
	files      []File
	unfinished error
	manifests  []string
}

func (l *listing) waitFor(file string) {
	const format = "%s: %w or hidden: wait for its upload or job to finish, or remove or rename it"
	l.unfinished = cmp.Or(l.unfinished, fmt.Errorf(format, file, ErrUnfinished))
}

// add lists a file or folder, given its name in the export and the folders that lead to it.
func (l *listing) add(file, name string, parents []fs.FileInfo) error {
	info, err := os.Stat(file)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%w: if it is a link, restore its target or remove it", err)
	case err != nil:
		return err
	case slices.ContainsFunc(parents, func(parent fs.FileInfo) bool { return os.SameFile(info, parent) }):
		return fmt.Errorf("%s: a link points to a parent folder: remove the link", file)
	case info.IsDir():
		return l.addFolder(file, name, append(parents, info))
	case isManifest(file):
		l.manifests = append(l.manifests, file)
	case started.MatchString(info.Name()):
		committed := strings.Replace(info.Name(), "started", "committed", 1)
		if _, err := os.Stat(filepath.Join(filepath.Dir(file), committed)); err != nil {
			l.waitFor(file)
		}
	case upload.MatchString(info.Name()): // a shell pattern has named it
		l.waitFor(file)
	case marker.MatchString(info.Name()), isTrigger(file), info.Size() == 0 && MayBeEmptyPart(info):
	default:
		l.files = append(l.files, File{name, info.Size(), info.ModTime()})
	}
	return nil
}

func (l *listing) addFolder(folder, name string, parents []fs.FileInfo) error {
	if err := l.checkFolder(folder); err != nil {
		return err
	}
	entries, err := os.ReadDir(folder)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		file := filepath.Join(folder, entry.Name())
		switch {
		case systemFolder.MatchString(entry.Name()):
		case isUnfinished(entry.Name()) && !isTrigger(file):
			l.waitFor(file)
		case backup.MatchString(entry.Name()) && l.has(path.Join(name, backup.ReplaceAllString(entry.Name(), ""))):
			return fmt.Errorf("%s: a backup next to its original may duplicate rows: remove or rename it", file)
		default:
			if err := l.add(file, path.Join(name, entry.Name()), parents); err != nil {
				return err
			}
		}
	}
	return nil
}

func (l *listing) has(name string) bool {
	return slices.ContainsFunc(l.files, func(f File) bool { return f.Name == name })
}

func isUnfinished(name string) bool {
	if ending := awsDownload.FindStringSubmatch(name); ending != nil && strings.Trim(ending[1], "0123456789") != "" {
		return true
	}
	return (upload.MatchString(name) || transient.MatchString(name)) && !marker.MatchString(name)
}

const maxTrigger = 64 << 10 // bytes

// isTrigger reports whether a file only announces or describes others. Its name does not tell,
// since some jobs rename the table itself to payments.csv.done.
func isTrigger(file string) bool {
	if filepath.Ext(file) == ".metadata" {
		start, ok := readStart(file)
		return ok && (len(start) == 0 || protobuf.Match(start) || jsonObject.Match(start))
	}
	if !trigger.MatchString(filepath.Base(file)) {
		return false
	}
	text, ok := readStart(file)
	return ok && len(text) <= maxTrigger && !twoRows.Match(text)
}

// readStart returns the first bytes of a regular file.
func readStart(path string) (start []byte, ok bool) {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return nil, false
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, false
	}
	defer file.Close()
	start, err = io.ReadAll(io.LimitReader(file, maxTrigger+1))
	return start, err == nil
}

// MayBeEmptyPart reports whether a file has the name and size of what a task without rows leaves.
// Unless the size is 0, only its content tells.
func MayBeEmptyPart(info fs.FileInfo) bool {
	if ext := filepath.Ext(info.Name()); info.Size() == 0 && (ext == ".gz" || ext == ".zst") { // a failed copy
		return false
	}
	return info.Mode().IsRegular() && info.Size() <= 64 && textPart.MatchString(info.Name())
}

// logs match what shows that a folder may have superseded files.
var logs = []string{"_delta_log", ".hoodie", "metadata/*.metadata.json", "_spark_metadata"}

const superseded = "%s: the files of an overwriting job, a stream, or a Delta, " +
	"Hudi or Iceberg table may have duplicate or missing rows: export the table to a new folder"

// inner matches the folders of a table that a user or a shell pattern may name in its place:
// partitions, logs, and Iceberg's data.
var inner = regexp.MustCompile(`=|^_|^data$`)

// checkFolder refuses a folder that has one of the logs, or is an inner folder of one that has.
func (l *listing) checkFolder(folder string) error {
	job := filepath.Join(folder, "_temporary")
	if _, err := os.Lstat(job); err == nil {
		l.waitFor(job)
	}
	for _, log := range logs {
		if found, _ := fs.Glob(os.DirFS(folder), log); found != nil {
			return fmt.Errorf(superseded, filepath.Join(folder, found[0]))
		}
	}
	if inner.MatchString(filepath.Base(folder)) {
		return l.checkFolder(filepath.Join(folder, ".."))
	}
	return nil
}
