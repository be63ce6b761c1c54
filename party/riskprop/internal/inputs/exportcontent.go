package inputs

import (
	"encoding/hex"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/minio/highwayhash"

	"riskprop/party/export"
	"riskprop/party/internal/store"
)

// list lists a month's export, with the times of [Exports.backdate].
func (e *Exports) list(month store.Month) ([]export.File, error) {
	files, err := export.List(e.dir(month))
	return e.backdate(month, files, false), err
}

// Rehash hashes every file of a month's export, so that later listings show an edit that has
// kept size and time. It returns the files with their real times.
func (e *Exports) Rehash(month store.Month) []export.File {
	files, _ := export.List(e.dir(month)) // the next snapshot reports the error
	e.backdate(month, files, true)
	return files
}

// HashAtStart does the hashing that is due once in each call. It rehashes the export of the current
// month, unless that is finished and this is no dry run: a timer's calls must stay cheap. It also
// hashes the exports that an earlier release prepared, while their times still identify them.
func (e *Exports) HashAtStart(current store.Month) {
	months, _ := e.config.Store().Months() // these errors show when a month is needed
	for _, month := range months {
		record, _ := store.ReadRecord(e.config.Store().DataDir(month))
		switch {
		case !record.Exists():
		case month == current && (e.dryRun || !record.Finished()):
			e.Rehash(month)
		case !e.dryRun && e.config.Store().ReadExport(month) == nil:
			_, _ = e.Digest(month)
		}
	}
}

// backdate gives each file the time at which the bank first saw its content. A digest of names,
// sizes and these times thus depends only on the bytes, and still equals the one that an earlier
// release stored. Unless reread is set, it hashes only the files whose size or time has changed.
func (e *Exports) backdate(month store.Month, files []export.File, reread bool) []export.File {
	seen, unsaved := e.unsaved[month]
	if !unsaved {
		seen = make(map[string]store.ExportFile)
		maps.Copy(seen, e.config.Store().ReadExport(month))
	}
	files = slices.Clone(files)
	for i, file := range files {
		name := strings.ToValidUTF8(file.Name, "?") // as JSON can store it
		last := seen[name]
		unchanged := last.Size == file.Size && last.Time == file.ModTime.UnixNano()
		if reread || !unchanged {
			hash := hashFile(filepath.Join(e.dir(month), file.Name))
			if hash != "" && (hash != last.Hash || !unchanged) {
				last = withContent(last, file, hash)
				seen[name] = last
				unchanged = true
				unsaved = true
			}
		}
		if unchanged {
			files[i].ModTime = time.Unix(0, last.Times[last.Hash])
		}
	}
	if unsaved && (e.dryRun || e.config.Store().WriteExport(month, seen) != nil) { // a full disk shows elsewhere
		e.unsaved[month] = seen
	} else {
		delete(e.unsaved, month)
	}
	return files
}

// withContent returns a file's record, updated with its present size, time and hash. A new content
// gets a time that no earlier one has, since the time stands for the content in digests.
func withContent(last store.ExportFile, file export.File, hash string) store.ExportFile {
	next := store.ExportFile{Size: file.Size, Time: file.ModTime.UnixNano(), Hash: hash}
	first := next.Time
	for slices.Contains(slices.Collect(maps.Values(last.Times)), first) {
		first++
	}
	next.Times = map[string]int64{hash: first}
	maps.Copy(next.Times, last.Times)
	return next
}

// hashFile returns the HighwayHash of a regular file, or "" if it cannot be read. It only compares
// the bank's own files, and SHA-256 would take several times as long.
func hashFile(path string) string {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() { // a pipe would block
		return ""
	}
	file, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer file.Close()
	hash, _ := highwayhash.New(make([]byte, highwayhash.Size)) // the key has the right size
	if _, err := io.Copy(hash, file); err != nil {
		return ""
	}
	return hex.EncodeToString(hash.Sum(nil))
}
