package store

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"riskprop/bus/disk"
	"riskprop/schema"
)

const (
	maxMark     = 4096 // maximum size in bytes of a watermark or Sent file
	sentVersion = 1
)

// stateFiles searches the state folder for file names of the form <bank>-<key><suffix>. It returns
// a map from key to path.
func (b Bank) stateFiles(suffix string) (map[string]string, error) {
	paths, err := list(filepath.Clean(b.State))
	found := make(map[string]string)
	for _, path := range paths {
		key, own := strings.CutPrefix(filepath.Base(path), b.Name+"-")
		if key, fits := strings.CutSuffix(key, suffix); own && fits {
			found[key] = path
		}
	}
	return found, err
}

func (b Bank) stateFile(key, suffix string) string {
	return filepath.Join(b.State, b.Name+"-"+key+suffix)
}

// Watermark records how far a member got in a session.
type Watermark struct {
	Path, Kind, Session string

	Log        string
	Round      int      // last round in which the member wrote
	Transcript [32]byte // transcript hash before Round
}

const watermarkSuffix = ".watermark"

// Watermark locates the watermark of a session. Call [Watermark.Read] to load it.
func (b Bank) Watermark(kind, session string) Watermark {
	return Watermark{Path: b.stateFile(kind+"-"+session, watermarkSuffix), Kind: kind, Session: session}
}

// Watermarks lists the bank's watermarks, sorted by kind and session, without reading their files.
func (b Bank) Watermarks() (all []Watermark, err error) {
	files, err := b.stateFiles(watermarkSuffix)
	for _, key := range slices.Sorted(maps.Keys(files)) {
		if kind, session, _ := strings.Cut(key, "-"); kind == schema.Keygen || kind == schema.Propagate {
			all = append(all, b.Watermark(kind, session))
		}
	}
	return all, err
}

// Read returns a copy of w filled in from its file.
func (w Watermark) Read() (Watermark, error) {
	text, err := readSmall(w.Path, maxMark)
	if err != nil {
		return w, fmt.Errorf("cannot read the session's progress: %w", err)
	}
	var transcript []byte
	_, err = fmt.Sscanf(string(text), "%s %d %x\n", &w.Log, &w.Round, &transcript)
	if err != nil || len(transcript) != len(w.Transcript) || w.Round < 0 {
		return w, fmt.Errorf("%s is damaged, so the session's progress is unknown: use a new session id", w.Path)
	}
	w.Transcript = [32]byte(transcript)
	return w, nil
}

// LockSession prevents other invocations from taking part in a propagation, and so from changing
// its watermark, until unlock is called or the process ends.
func (b Bank) LockSession(session string) (unlock func(), err error) {
	return b.lock(sessionLock(session))
}

func sessionLock(session string) string { return schema.Propagate + "-" + session }

// Write atomically saves w to w.Path.
func (w Watermark) Write() error {
	return Write(w.Path, fmt.Appendf(nil, "%s %d %x\n", w.Log, w.Round, w.Transcript))
}

// Sent records that a bank has sent scores in a run. It is stored at [Bank.SentFile].
type Sent struct {
	Version int    `json:"version"`
	Covers  string `json:"covers"`
	Session string `json:"session"`
	Log     string `json:"log,omitempty"` // log name; empty if reconstructed from stored results
	// Transcript is the transcript hash before the scores were sent. It is empty if the record was
	// reconstructed from stored results.
	Transcript string `json:"transcript,omitempty"`
	MaxRuns    int    `json:"max_runs"` // run limit in force, or 0 for no limit

	// Tied says that the run's release trains on a report in the month of its alert. Releases up to
	// 0.10.0 went by its date.
	Tied bool `json:"tied,omitempty"`
}

const sentSuffix = ".sent"

// SentFile returns the path of a [Sent] record. Numbering starts at 1.
func (b Bank) SentFile(covers string, number int) string {
	if !Month(covers).Valid() { // hash arbitrary text to get a safe file name
		covers = fmt.Sprintf("%.8x", sha256.Sum256([]byte(covers)))
	}
	return b.stateFile(covers+"-"+strconv.Itoa(number), sentSuffix)
}

// SentFiles returns the sorted paths of all [Sent] records.
func (b Bank) SentFiles() ([]string, error) {
	files, err := b.stateFiles(sentSuffix)
	return slices.Sorted(maps.Values(files)), err
}

// SentRecords returns the [Sent] records whose Covers field equals covers, ordered by file number,
// and the path at which to create the next record.
func (b Bank) SentRecords(covers string) (records []Sent, next string, err error) {
	files, err := b.stateFiles(sentSuffix)
	if err != nil {
		return nil, "", err
	}
	taken := make(map[int]bool)
	for key, path := range files {
		number, _ := strconv.Atoi(key[strings.LastIndex(key, "-")+1:])
		if path == b.SentFile(covers, number) {
			taken[number] = true
		}
	}
	free := 1
	for disk.CheckNew(b.SentFile(covers, free)) != nil { // a record may have been created since the folder was listed
		taken[free] = true
		free++
	}
	for _, number := range slices.Sorted(maps.Keys(taken)) {
		path := b.SentFile(covers, number)
		s, err := ReadSent(path)
		if err == nil && s.Covers != covers {
			err = errDamagedSent(path)
		}
		if err != nil {
			return nil, "", err
		}
		records = append(records, s)
	}
	return records, b.SentFile(covers, free), nil
}

// ReadSent reads and validates the [Sent] record at path.
func ReadSent(path string) (s Sent, err error) {
	text, err := readSmall(path, maxMark)
	if err != nil {
		return s, err
	}
	err = json.Unmarshal(text, &s)
	if s.Version > sentVersion {
		return s, fmt.Errorf("%s has version %d: use the release of riskprop that wrote it", path, s.Version)
	}
	if err != nil || s.Version < 1 || s.MaxRuns < 0 || schema.ValidateSession(s.Session) != nil {
		return s, errDamagedSent(path)
	}
	return s, nil
}

func errDamagedSent(path string) error {
	return fmt.Errorf("%s is damaged: restore it from a backup, or see docs/configuration.md", path)
}

// Create writes s to a new file. If path exists, the error wraps [fs.ErrExist].
func (s Sent) Create(path string) error {
	s.Version = sentVersion
	text, _ := json.Marshal(s) // cannot fail for strings and integers
	return disk.Create(path, append(text, '\n'), disk.Secret)
}
