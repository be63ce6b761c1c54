package inputs

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"riskprop/party/bank/export"
	"riskprop/party/bank/store"
)

// list lists month's export files, with modification times adjusted by [Exports.backdate].
func (e *Exports) list(month store.Month) ([]export.File, error) {
	files, err := export.List(e.dir(month))
	return e.backdate(month, files, false), err
}

// Rehash hashes every file in month's export, so that later listings detect edits that preserved
// size and modification time. It returns the files with their actual modification times.
func (e *Exports) Rehash(month store.Month) []export.File {
	files, _ := export.List(e.dir(month)) // the next call to Digest reports the error
	e.backdate(month, files, true)
	return files
}

// HashAtStart hashes exports at the start of an invocation. It rehashes the current month's export
// if that month has been prepared. To keep scheduled invocations cheap, it rehashes a finished
// month only in a dry run.
//
// Earlier releases saved no hashes and identified files by modification time. Except in a dry run,
// HashAtStart also hashes exports prepared by those releases, before the times can change.
func (e *Exports) HashAtStart(current store.Month) {
	months, _ := e.config.Store().Months() // read errors here resurface when a month is used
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

// backdate returns a copy of files with each modification time reset to the time first recorded for
// that file's content. Touching a file therefore does not change a digest of names, sizes and
// times, and digests from earlier releases stay valid. Unless reread is set, a file is hashed only
// if its size or time has changed.
func (e *Exports) backdate(month store.Month, files []export.File, reread bool) []export.File {
	seen, unsaved := e.unsaved[month]
	if !unsaved {
		seen = make(map[string]store.ExportFile)
		maps.Copy(seen, e.config.Store().ReadExport(month))
	}
	files = slices.Clone(files)
	for i, file := range files {
		name := strings.ToValidUTF8(file.Name, "?") // JSON keys must be valid UTF-8
		last := seen[name]
		unchanged := last.Size == file.Size && last.Time == file.ModTime.UnixNano()
		if reread || !unchanged {
			hash := store.HashFile(filepath.Join(e.dir(month), file.Name))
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
	// If saving fails, keep the hashes in memory. Other writes will report a full disk.
	if unsaved && (e.dryRun || e.config.Store().WriteExport(month, seen) != nil) {
		e.unsaved[month] = seen
	} else {
		delete(e.unsaved, month)
	}
	return files
}

// withContent returns a copy of last with the given hash and with file's size and time. Digests
// identify content by its timestamp, so new content gets a timestamp that no earlier version has.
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
