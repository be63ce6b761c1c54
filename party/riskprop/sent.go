package riskprop

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"riskprop/bus/disk"
	"riskprop/party/analysis"
	"riskprop/party/config"
	"riskprop/schema"
)

const (
	sentVersion = 1
	sentSuffix  = ".sent"
	maxSentSize = 4096
)

// sentRun is a run in which a bank has sent scores, as its record in the state folder has it.
type sentRun struct {
	Version    int    `json:"version"`
	Covers     string `json:"covers"`
	Session    string `json:"session"`
	Log        string `json:"log,omitempty"`        // a stored result does not tell it
	Transcript string `json:"transcript,omitempty"` // before the scores; only the run itself tells it
	MaxRuns    int    `json:"max_runs"`             // the limit that applied; 0: none
}

// mayBe reports whether nothing that is known of two runs tells them apart.
func (s sentRun) mayBe(other sentRun) bool {
	fits := func(a, b string) bool { return a == b || a == "" || b == "" }
	return s.Session == other.Session && fits(s.Log, other.Log) && fits(s.Transcript, other.Transcript)
}

// is reports whether two runs are known to be the same.
func (s sentRun) is(other sentRun) bool {
	return s.mayBe(other) && s.Transcript != "" && other.Transcript != ""
}

// sentRuns returns the sessions in which a bank has sent scores for covers, oldest first, and the
// limit that a session without max_runs inherits from them, or 0. It reads only local files.
func sentRuns(c *config.Party, covers string) (sessions []string, limit int, err error) {
	h, err := readSent(c, covers, nil)
	return sessionsOf(h.runs), inheritedLimit(h.runs), err
}

func sessionsOf(runs []sentRun) (sessions []string) {
	for _, s := range runs {
		sessions = append(sessions, s.Session)
	}
	return sessions
}

// inheritedLimit returns the limit of the last run that had one, or 0.
func inheritedLimit(runs []sentRun) (limit int) {
	for _, s := range runs {
		limit = cmp.Or(s.MaxRuns, limit)
	}
	return limit
}

// sentHistory is what a bank knows of its runs that cover the same data.
type sentHistory struct {
	runs     []sentRun
	recorded int    // so many of the runs, the first ones, have a record
	next     string // path of the next record
}

// readSent returns the union of a bank's records, its stored results and the runs on the log.
func readSent(c *config.Party, covers string, logged []sentRun) (sentHistory, error) {
	if covers == "" {
		return sentHistory{}, nil
	}
	stored, err := storedRuns(c, covers) // first, so that no result of a twin is seen without its record
	if err != nil {
		return sentHistory{}, err
	}
	h, err := readSentRecords(c, covers)
	if err != nil {
		return sentHistory{}, err
	}
	for _, s := range slices.Concat(stored, logged) {
		if !slices.ContainsFunc(h.runs, s.mayBe) {
			h.runs = append(h.runs, s)
		}
	}
	return h, nil
}

// sentPrefix returns how the names BANK-COVERS-N.sent begin.
func sentPrefix(c *config.Party, covers string) string {
	if !config.IsMonth(covers) { // any text
		return fmt.Sprintf("%s-%.8x-", c.Name, sha256.Sum256([]byte(covers)))
	}
	return fmt.Sprintf("%s-%s-", c.Name, covers)
}

// readSentRecords reads the files BANK-COVERS-N.sent.
func readSentRecords(c *config.Party, covers string) (h sentHistory, err error) {
	prefix := sentPrefix(c, covers)
	name := func(number int) string { return prefix + strconv.Itoa(number) + sentSuffix }
	entries, err := os.ReadDir(filepath.Clean(c.State))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return h, fmt.Errorf("max_runs cannot be checked: %w", err)
	}
	taken := make(map[int]bool)
	for _, entry := range entries {
		number, _ := strconv.Atoi(strings.TrimSuffix(strings.TrimPrefix(entry.Name(), prefix), sentSuffix))
		if entry.Name() == name(number) {
			taken[number] = true
		}
	}
	free := 1
	for disk.CheckNew(filepath.Join(c.State, name(free))) != nil { // the listing may be out of date
		taken[free] = true
		free++
	}
	for _, number := range slices.Sorted(maps.Keys(taken)) {
		s, err := readSentRecord(filepath.Join(c.State, name(number)), covers)
		if err != nil {
			return h, fmt.Errorf("max_runs cannot be checked: %w", err)
		}
		h.runs = append(h.runs, s)
	}
	h.recorded = len(h.runs)
	h.next = filepath.Join(c.State, name(free))
	return h, nil
}

func readSentRecord(path, covers string) (s sentRun, err error) {
	text, err := config.ReadFile(path, maxSentSize)
	if err != nil {
		return s, err
	}
	err = json.Unmarshal(text, &s)
	if s.Version > sentVersion {
		return s, fmt.Errorf("%s has version %d: use the release of riskprop that wrote it", path, s.Version)
	}
	if err != nil || s.Version < 1 || s.Covers != covers || s.MaxRuns < 0 || schema.ValidateSession(s.Session) != nil {
		return s, fmt.Errorf("%s is damaged: restore it from a backup, or as docs/configuration.md describes", path)
	}
	return s, nil
}

// recordNext creates the record of the first run that has none, or else that of own. It is no error
// if another process takes the number first: the caller reads the history again in any case.
func (h sentHistory) recordNext(own sentRun) error {
	s := own
	if h.recorded < len(h.runs) {
		s = h.runs[h.recorded]
	}
	s.Version = sentVersion
	s.Covers = own.Covers
	text, _ := json.Marshal(s) // strings and numbers
	err := disk.Create(h.next, append(text, '\n'), disk.Secret)
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	return err
}

// storedRuns returns the runs of which a bank has readable results, oldest first.
func storedRuns(c *config.Party, covers string) (runs []sentRun, err error) {
	entries, err := os.ReadDir(c.Scores)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("max_runs cannot be checked: %w", err)
	}
	written := make(map[string]time.Time)
	for _, entry := range entries {
		path := filepath.Join(c.Scores, entry.Name(), analysis.RunFile)
		info, err := os.Stat(path)
		if err != nil || !info.Mode().IsRegular() {
			continue
		}
		run := readRunHeader(path)
		joint := run.Consortium != "" && schema.ValidateSession(run.Session) == nil
		if joint && run.Bank == c.Name && run.Parameters["covers"] == covers {
			limit, _ := strconv.Atoi(run.Parameters["max_runs"])
			runs = append(runs, sentRun{Session: run.Session, MaxRuns: max(limit, 0)})
			written[run.Session] = info.ModTime()
		}
	}
	slices.SortStableFunc(runs, func(a, b sentRun) int { return written[a.Session].Compare(written[b.Session]) })
	return runs, nil
}

// readRunHeader returns what can be read of the fields that identify a stored run. It stops there,
// since the rest of the file grows with the data.
func readRunHeader(path string) (run analysis.Run) {
	file, err := os.Open(path)
	if err != nil {
		return run
	}
	defer file.Close()
	wanted := map[json.Token]any{
		"bank": &run.Bank, "session": &run.Session, "consortium": &run.Consortium, "parameters": &run.Parameters,
	}
	decoder := json.NewDecoder(file)
	_, err = decoder.Token() // the opening brace
	for err == nil && len(wanted) > 0 {
		key, _ := decoder.Token() // Decode fails too
		err = decoder.Decode(cmp.Or[any](wanted[key], new(json.RawMessage)))
		delete(wanted, key)
	}
	return run
}
