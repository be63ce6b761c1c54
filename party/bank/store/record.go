package store

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"riskprop/bus/disk"
	"riskprop/party/month/step"
	"riskprop/schema"
)

// maxValues limits the parts of a JSON file that do not grow with the data; see [disk.DecodeJSON].
const maxValues = 100_000

// RecordFile returns the path of monthly.json in dir.
func RecordFile(dir string) string { return filepath.Join(dir, recordFile) }

// ReadRecord reads and validates monthly.json in dir. A missing file yields the zero Record.
func ReadRecord(dir string) (step.Record, error) {
	r, err := PeekRecord(dir)
	invalid := func(session string) bool { return session != "" && schema.ValidateSession(session) != nil }
	switch _, unreadable := errors.AsType[*fs.PathError](err); {
	case errors.Is(err, fs.ErrNotExist):
		return step.Record{}, nil
	case unreadable:
		return step.Record{}, err
	case err != nil || r.Version != 1 || !r.Exists() || invalid(r.Session) || invalid(r.Failed):
		return step.Record{}, fmt.Errorf("%s is damaged, or from a later release: restore it from a backup",
			RecordFile(dir))
	}
	return r, nil
}

// PeekRecord is like [ReadRecord] but skips validation, and returns an error if the file is
// missing.
func PeekRecord(dir string) (r step.Record, err error) {
	data, err := disk.ReadText(RecordFile(dir))
	if err == nil {
		err = disk.DecodeJSON(data, &r, maxValues, "undated")
	}
	return r, err
}

// WriteRecord replaces monthly.json in dir.
func WriteRecord(dir string, r step.Record) error {
	r.Version = 1
	data, _ := json.MarshalIndent(r, "", "  ") // cannot fail for these field types
	return Write(RecordFile(dir), data)
}

// Write atomically replaces the file at path. Concurrent writers are allowed.
func Write(path string, data []byte) error {
	out := disk.Output{Dir: filepath.Dir(path), Private: true, Shared: true}
	return out.Write(disk.File{Path: filepath.Base(path), Data: data})
}

// Digest returns the hex-encoded SHA-256 of data, as stored in records.
func Digest(data []byte) string { return fmt.Sprintf("%x", sha256.Sum256(data)) }
