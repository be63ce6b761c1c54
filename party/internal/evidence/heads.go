package evidence

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"

	"riskprop/bus"
	"riskprop/bus/archive"
	"riskprop/schema"
)

// A file of saved heads is an archive of records with one metadata document, the [Summary]. These
// are the document's name and format version.
const (
	headsFile    = "heads.json"
	headsVersion = 1
)

var logName = regexp.MustCompile(`^[\w-]{1,100}$`)

// Summary is the unsigned metadata in a file of saved heads.
type Summary struct {
	Version  int      `json:"version"`
	Software string   `json:"software"`
	Saver    string   `json:"saver"`
	Log      string   `json:"log"`
	Digest   string   `json:"digest"` // hash chain over all records in the file
	Replays  []Replay `json:"replays"`
}

// Replay is the result of replaying a session while its parts were still in the log, as reported by
// the party that saved the heads.
type Replay struct {
	Name
	Status     string         `json:"status"`
	Outcome    string         `json:"outcome"`
	Run        bool           `json:"run"`               // whether more members than the threshold sent scores
	Without    []string       `json:"without,omitempty"` // members left out of the decryption of the scores
	Transcript string         `json:"transcript,omitempty"`
	Released   map[string]int `json:"released,omitempty"`
}

// Heads is an open file of saved heads. Its format is in party/PROTOCOL.md, section 7.5.
type Heads struct {
	Summary
	Records *archive.Log
}

// OpenHeads opens a file of saved heads and checks the whole file for damage. It passes every
// record to the given callback; see [archive.Open].
func OpenHeads(path string, each func(bus.Record) error) (*Heads, error) {
	var digest chain
	log, err := archive.Open(path, func(r bus.Record) error {
		digest.add(r)
		return each(r)
	})
	if err != nil {
		return nil, err
	}
	summary, err := parseSummary(log.Document(headsFile))
	if err == nil && summary.Digest != digest.String() {
		err = fmt.Errorf("records were removed, added or changed since it was saved; %w", archive.ErrDamaged)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", path, err), log.Close())
	}
	return &Heads{summary, log}, nil
}

func parseSummary(text []byte) (Summary, error) {
	var s Summary
	err := json.Unmarshal(text, &s)
	if s.Version > headsVersion {
		return Summary{}, fmt.Errorf("%w: it has version %d: use riskprop %s, which wrote it",
			ErrOther, s.Version, schema.SanitizeSoftware(s.Software))
	}
	if err != nil || s.Version != headsVersion || !logName.MatchString(s.Log) || schema.ValidateName(s.Saver) != nil {
		return Summary{}, fmt.Errorf("it has no valid %s; %w", headsFile, archive.ErrDamaged)
	}
	return s, nil
}

// WriteHeads writes records and s to a new file of saved heads, filling in the summary's version
// and digest.
func WriteHeads(path string, s Summary, records []bus.Record) error {
	var digest chain
	for _, r := range records {
		digest.add(r)
	}
	s.Version = headsVersion
	s.Digest = digest.String()
	text, err := json.Marshal(s)
	if err != nil {
		return err
	}
	w, err := archive.Create(path, []archive.Document{{Name: headsFile, Data: append(text, '\n')}})
	if err != nil {
		return err
	}
	for _, r := range records {
		if err := w.Add(r); err != nil {
			return errors.Join(err, w.Close())
		}
	}
	return errors.Join(w.Finish(), w.Close())
}

// chain is a hash chain over records.
type chain [32]byte

func (c *chain) add(r bus.Record) {
	*c = schema.Digest("riskprop/v1 saved heads", c[:], []byte(r.Subject), r.Data)
}

func (c *chain) String() string { return fmt.Sprintf("%x", c[:]) }
