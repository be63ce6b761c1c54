package store

import "encoding/json"

// ExportFile is what a bank has seen of one file of an export.
type ExportFile struct {
	Size int64  `json:"size"` // these three as last seen
	Time int64  `json:"time"` // in Unix nanoseconds
	Hash string `json:"hash"`

	// Times has the modification time with which each content was first seen, by hash.
	Times map[string]int64 `json:"times"`
}

// exportRecord is the file NAME-MONTH.export.json.
type exportRecord struct {
	Version int                   `json:"version"`
	Files   map[string]ExportFile `json:"files"`
}

func (b Bank) exportFile(m Month) string { return b.stateFile(string(m), ".export.json") }

// ReadExport returns what the bank has seen of a month's export, by file name. A damaged record
// counts as none.
func (b Bank) ReadExport(m Month) map[string]ExportFile {
	var r exportRecord
	text, _ := readSmall(b.exportFile(m), 64<<20)
	if json.Unmarshal(text, &r) != nil || r.Version != 1 {
		return nil
	}
	return r.Files
}

// WriteExport replaces the record of a month's export.
func (b Bank) WriteExport(m Month, files map[string]ExportFile) error {
	text, _ := json.Marshal(exportRecord{1, files}) // texts and numbers can be encoded
	return Write(b.exportFile(m), text)
}
