package riskprop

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

// listExport lists a month's export, with the times of [Month.backdate].
func (m *Month) listExport(month store.Month) ([]export.File, error) {
	files, err := export.List(m.exportDir(month))
	return m.backdate(month, files, false), err
}

// rereadExport hashes every file of a month's export, so that later listings show an edit that has
// kept size and time. It returns the files with their real times.
func (m *Month) rereadExport(month store.Month) []export.File {
	files, _ := export.List(m.exportDir(month)) // the next snapshot reports the error
	m.backdate(month, files, true)
	return files
}

// hashExports begins a call. It rereads the month's export, except in the timer's calls for a finished
// month. It also records the exports that an earlier release has prepared, while their times still
// identify them.
func (m *Month) hashExports() {
	months, _ := m.files().Months() // these errors show when a month is needed
	for _, month := range months {
		record, _ := store.ReadRecord(m.files().DataDir(month))
		switch {
		case !record.Exists():
		case string(month) == m.Name() && (m.DryRun || !record.Finished()):
			m.rereadExport(month)
		case !m.DryRun && m.files().ReadExport(month) == nil:
			_, _ = m.exportDigest(month)
		}
	}
}

// backdate gives each file the time at which the bank first saw its content. A digest of names, sizes
// and these times thus depends only on the bytes, and still equals the one that an earlier release
// stored. Unless reread is set, it hashes only the files whose size or time has changed.
func (m *Month) backdate(month store.Month, files []export.File, reread bool) []export.File {
	seen, unsaved := m.unsavedExports[month]
	if !unsaved {
		seen = make(map[string]store.ExportFile)
		maps.Copy(seen, m.files().ReadExport(month))
	}
	files = slices.Clone(files)
	for i, file := range files {
		name := strings.ToValidUTF8(file.Name, "?") // as JSON can store it
		last := seen[name]
		unchanged := last.Size == file.Size && last.Time == file.ModTime.UnixNano()
		if reread || !unchanged {
			hash := hashFile(filepath.Join(m.exportDir(month), file.Name))
			if hash != "" && (hash != last.Hash || !unchanged) {
				last = sighted(last, file, hash)
				seen[name] = last
				unchanged = true
				unsaved = true
			}
		}
		if unchanged {
			files[i].ModTime = time.Unix(0, last.Times[last.Hash])
		}
	}
	if unsaved && (m.DryRun || m.files().WriteExport(month, seen) != nil) { // a full disk shows elsewhere
		m.unsavedExports[month] = seen
	} else {
		delete(m.unsavedExports, month)
	}
	return files
}

// sighted returns the record of a file that now has some content. No two contents share a time.
func sighted(last store.ExportFile, file export.File, hash string) store.ExportFile {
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
