package store

import (
	"encoding/json"

	"riskprop/bus/disk"
)

// ExportFile records the observed versions of one export file.
type ExportFile struct {
	Size int64  `json:"size"` // last observed size in bytes
	Time int64  `json:"time"` // last observed modification time, in Unix nanoseconds
	Hash string `json:"hash"` // last observed content hash

	// Times maps each content hash to the file's modification time when that content was first
	// seen.
	Times map[string]int64 `json:"times"`
}

// exportRecord is the file NAME-MONTH.export.json.
type exportRecord struct {
	Version int                   `json:"version"`
	Files   map[string]ExportFile `json:"files"`
}

func (b Bank) exportFile(m Month) string { return b.stateFile(string(m), ".export.json") }

// ReadExport returns the recorded state of month m's export files, by name, or nil if the record is
// missing or damaged.
func (b Bank) ReadExport(m Month) map[string]ExportFile {
	var r exportRecord
	text, _ := readSmall(b.exportFile(m), 64<<20)
	const limit = 2_000_000 // more values than a genuine record of that size has
	if disk.DecodeJSON(text, &r, limit) != nil || r.Version != 1 {
		return nil
	}
	return r.Files
}

// WriteExport replaces the record of a month's export.
func (b Bank) WriteExport(m Month, files map[string]ExportFile) error {
	text, _ := json.Marshal(exportRecord{1, files}) // cannot fail for strings and integers
	return Write(b.exportFile(m), text)
}
