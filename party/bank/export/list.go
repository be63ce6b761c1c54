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
	// marker matches the names of non-data files: job markers, checksums, signatures, mappings, and
	// files left by file managers, editors and spreadsheets.
	marker = regexp.MustCompile(`(?i)^(_SUCCESS|_(common_)?metadata|\.DS_Store|\.directory|\.localized|` +
		`\.(git)?keep|\.git(ignore|attributes)|Thumbs\.db|desktop\.ini|(\._|~\$|\.~lock\.).*|\..*\.sw[op]|` +
		`\.nfs[0-9a-f]+|(md5|sha\d*|check)sums?(\.txt)?|readme(\.md|\.txt)?)$|` +
		`(\.(crc|cksum|checksum|(md5|sha\d*)(sum)?|sig|ya?ml)|_\$folder\$|:Zone\.Identifier)$`)
	// systemFolder matches folders created by file systems and tools. These include the
	// ".."-prefixed folders of a Kubernetes volume, whose files are also linked from the volume's
	// root.
	systemFolder = regexp.MustCompile(`^(\.\.(data|\d{4}_).*|lost\+found|__MACOSX|@eaDir|\$RECYCLE\.BIN|` +
		`System Volume Information|\.(git|snapshots?|stfolder|fseventsd|Spotlight-V100|Trash.*))$`)
	// trigger matches the names of files that signal a completed delivery.
	trigger = regexp.MustCompile(`(?i)(^_?|\.)(done|ok|ready|rdy|trg|trigger|flag|flg|fin|finished|end|eot|` +
		`completed?|success|ctl|ctrl|log|manifest(\.json)?)$`)
	// twoRows matches likely table content: two lines of at least three fields, or binary data.
	twoRows = regexp.MustCompile(`(?s)([,;|\t][^\r\n]*){2}[\r\n].*([,;|\t][^\r\n]*){2}|\x00`)
	// backup matches the suffix of an editor's backup file.
	backup = regexp.MustCompile(`(?i)(~|\.(bak|old|orig))$`)
	// started and commit match the names of the files that Databricks writes when a job starts and
	// commits.
	started = regexp.MustCompile(`^_started_(vacuum)?\d+$`)
	commit  = regexp.MustCompile(`^_committed_(vacuum)?\d+$`)
	// protobuf recognizes Athena's binary .metadata files by their control characters.
	protobuf = regexp.MustCompile(`(?s)^[\x00-\x1e].*[\x02-\x08\x0e-\x19\x1b]`)
	// textPart matches the names of the numbered text files (part files) into which Spark,
	// BigQuery, Hive and Redshift split a table.
	textPart = regexp.MustCompile(`^(part-[\w-]+|.*0{6}\d{6}|00\d{4}_\d+|.*\d{4}_part_\d+)` +
		`(\.c\d+)?(\.(csv|tsv|txt))?(\.(gz|zst))?$`)
	// upload matches the suffixes that WinSCP, rclone, Aspera, Hadoop, gsutil and browsers give to
	// partially transferred files.
	upload = regexp.MustCompile(`(?i)\.(filepart|part|partial|aspera-ckpt|_COPYING_|gstmp|crdownload|` +
		`in[-_]?progress|incomplete|uploading|writing)$`)
	// transient matches temporary files and lock files. It includes hidden names, which rsync,
	// AzCopy and FTP servers use during transfers.
	transient = regexp.MustCompile(`(?i)^\.|\.(te?mp|download|lock|lck)$|^_temporary$`)
	// awsDownload matches the eight random hex digits that the AWS CLI appends to an unfinished
	// download. isUnfinished ignores a suffix of only decimal digits, which may be a date.
	awsDownload = regexp.MustCompile(`(?i)\.(?:csv|tsv|txt|gz|zst|parquet|xlsx|json)\.([0-9a-f]{8})$`)
)

// ErrUnfinished indicates that an export's files may still be arriving.
var ErrUnfinished = errors.New("unfinished")

// File describes one file in an export.
type File struct {
	Name    string // slash-separated path relative to the export
	Size    int64
	ModTime time.Time
}

// List returns the files under dir in [fs.WalkDir] order. It follows symbolic links, skips non-data
// files and does not parse tables.
//
// If the export is still being written or uploaded, or its files do not match a manifest (a file
// list delivered with them), List returns both the files and an error wrapping [ErrUnfinished].
// Files with temporary names are omitted. A missing dir yields no files, but a dangling link is an
// error wrapping [fs.ErrNotExist]. If dir is itself a data file, it is listed as ".".
func List(dir string) ([]File, error) {
	if _, err := os.Lstat(dir); errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	// A shell glob can expand to a manifest. It holds no data, so only check the enclosing folder.
	if isManifest(dir) || filepath.Base(dir) == symlinkManifestDir {
		_, err := List(filepath.Dir(filepath.Clean(dir)))
		return nil, err
	}
	var l listing
	if err := l.add(dir, ".", nil); err != nil {
		return nil, err
	}
	return l.files, cmp.Or(l.unfinished, l.checkParts(dir))
}

// listing accumulates an export's data files and manifests, and an error for the first unfinished
// file.
type listing struct {
	files      []File
	unfinished error
	manifests  []string
}

func (l *listing) markUnfinished(file string) {
	const format = "%s: %w or hidden: wait for its upload or job to finish, or move it out of the export"
	l.unfinished = cmp.Or(l.unfinished, fmt.Errorf(format, file, ErrUnfinished))
}

// add adds a file or folder to the listing. name is its path within the export, and parents holds
// its ancestors, to detect link cycles.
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
			l.markUnfinished(file)
		}
	case upload.MatchString(info.Name()): // a shell glob can pass an incomplete upload directly to List
		l.markUnfinished(file)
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
			l.markUnfinished(file)
		case backup.MatchString(entry.Name()) && l.has(path.Join(name, backup.ReplaceAllString(entry.Name(), ""))):
			return fmt.Errorf("%s: a backup next to its original may duplicate rows: move it out of the export", file)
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

const maxTrigger = 64 << 10 // maximum size of a trigger file in bytes

// isTrigger reports whether file is a completion signal or metadata rather than a table. It checks
// the content too, since some jobs rename the table itself to payments.csv.done.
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

// readStart returns up to maxTrigger+1 bytes from the start of a regular file.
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

// MayBeEmptyPart reports whether a file's name and size suggest an empty part of a table that is
// split across files. If the size is not 0, the caller must check that the file has no rows.
func MayBeEmptyPart(info fs.FileInfo) bool {
	// Even empty data compresses to a few bytes, so a zero-byte file is a failed copy.
	if ext := filepath.Ext(info.Name()); info.Size() == 0 && (ext == ".gz" || ext == ".zst") {
		return false
	}
	return info.Mode().IsRegular() && info.Size() <= 64 && textPart.MatchString(info.Name())
}

// tableLogs lists glob patterns for the transaction logs of Delta, Hudi, Iceberg and Spark
// streaming tables. A folder with such a log may contain obsolete data files.
var tableLogs = []string{"_delta_log", ".hoodie", "metadata/*.metadata.json", "_spark_metadata"}

const superseded = "%s: the files of an overwriting job, a stream, or a Delta, " +
	"Hudi or Iceberg table may have duplicate or missing rows: export the table to a new folder"

// tableSubfolder matches a table's partition and log folders, and Iceberg's data folder. A user or
// shell glob may pass one of these to List instead of the table's root.
var tableSubfolder = regexp.MustCompile(`=|^_|^data$`)

// checkFolder returns an error if folder belongs to a table that has a transaction log (see
// tableLogs). It also marks the listing as unfinished if it finds a job's _temporary folder.
func (l *listing) checkFolder(folder string) error {
	job := filepath.Join(folder, "_temporary")
	if _, err := os.Lstat(job); err == nil {
		l.markUnfinished(job)
	}
	for _, log := range tableLogs {
		if found, _ := fs.Glob(os.DirFS(folder), log); found != nil {
			return fmt.Errorf(superseded, filepath.Join(folder, found[0]))
		}
	}
	if tableSubfolder.MatchString(filepath.Base(folder)) {
		return l.checkFolder(filepath.Join(folder, ".."))
	}
	return nil
}
