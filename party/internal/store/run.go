package store

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"riskprop/bus/disk"
)

const (
	runFile     = "run.json"
	scoresFile  = "scores.csv"
	localFolder = "local"
)

// Run is an entry among a bank's results, with the keys of its run.json that tell runs apart.
type Run struct {
	Dir string `json:"-"`
	Err error  `json:"-"` // wraps fs.ErrNotExist if there is no run.json

	// The header.
	Bank       string
	Session    string // empty if the bank has computed alone
	Consortium string
	Parameters map[string]string

	Method       string
	Transcript   string
	SupersededBy string    `json:"superseded_by"`
	Local        *struct{} // nil unless this is a local report
	Rules        struct {
		Reconcile bool
		HubLimit  uint32 `json:"hub_limit"`
	}
	Data struct{ Digest string }
}

// Runs reads every entry of a folder, which may be missing.
func Runs(dir string) ([]Run, error) { return readRuns(dir, (*Run).decode) }

// RunHeaders is [Runs] for the headers alone, since the rest of a run.json grows with the data. It
// does not notice damage after the header.
func RunHeaders(dir string) ([]Run, error) { return readRuns(dir, (*Run).decodeHeader) }

// AllRuns is [Runs] for a bank's folder of results, including the local reports.
func AllRuns(dir string) ([]Run, error) {
	local := filepath.Join(dir, localFolder)
	runs, err := Runs(dir)
	reports, localErr := Runs(local)
	runs = slices.DeleteFunc(runs, func(r Run) bool { return r.Dir == local && r.Missing() })
	return append(runs, reports...), cmp.Or(err, localErr)
}

// Results is [AllRuns] for the bank's own folder.
func (b Bank) Results() ([]Run, error) { return AllRuns(b.Scores) }

// ScoresOf returns the folder of results to which a path belongs: its parent, or for a local report
// the folder above that.
func ScoresOf(run string) string {
	parent := filepath.Dir(run)
	if filepath.Base(parent) == localFolder && Month(filepath.Base(run)).Valid() {
		return filepath.Dir(parent)
	}
	return parent
}

// ReadRun reads the run in a folder.
func ReadRun(dir string) Run { return readRun(dir, (*Run).decode) }

func readRuns(dir string, decode func(*Run, *json.Decoder) error) (runs []Run, err error) {
	paths, err := list(dir)
	for _, path := range paths {
		runs = append(runs, readRun(path, decode))
	}
	return runs, err
}

func readRun(dir string, decode func(*Run, *json.Decoder) error) Run {
	r := Run{Dir: dir}
	if info, err := os.Stat(r.File()); !errors.Is(err, fs.ErrPermission) && (err != nil || !info.Mode().IsRegular()) {
		return Run{Dir: dir, Err: fs.ErrNotExist}
	}
	file, err := disk.OpenText(r.File())
	if err != nil {
		return Run{Dir: dir, Err: err}
	}
	defer file.Close()
	if decode(&r, json.NewDecoder(file)) != nil || r.Bank == "" {
		return Run{Dir: dir, Err: fmt.Errorf("%s is damaged: restore it, or move its folder away", r.File())}
	}
	return r
}

func (r *Run) decode(d *json.Decoder) error { return d.Decode(r) }

func (r *Run) decodeHeader(d *json.Decoder) error {
	wanted := map[json.Token]any{
		"bank": &r.Bank, "session": &r.Session, "consortium": &r.Consortium, "parameters": &r.Parameters,
	}
	_, err := d.Token() // the opening brace
	for err == nil && len(wanted) > 0 && d.More() {
		key, _ := d.Token() // Decode fails too
		err = d.Decode(cmp.Or[any](wanted[key], new(json.RawMessage)))
		delete(wanted, key)
	}
	return err
}

// File returns the path of run.json.
func (r Run) File() string { return filepath.Join(r.Dir, runFile) }

// Path returns the path of another file of the run, by its name in a joint one.
func (r Run) Path(name string) string {
	if r.Local != nil {
		name = "local-" + name
	}
	return filepath.Join(r.Dir, name)
}

// Missing reports whether the entry has no run.json.
func (r Run) Missing() bool { return errors.Is(r.Err, fs.ErrNotExist) }

// Covers returns the parameter covers, which may be any text.
func (r Run) Covers() string { return r.Parameters["covers"] }

// MaxRuns returns the parameter max_runs, or 0 without a limit.
func (r Run) MaxRuns() int {
	limit, _ := strconv.Atoi(r.Parameters["max_runs"])
	return max(limit, 0)
}

// Month returns the month of a run. Without a readable run.json, the folder's name stands in.
func (r Run) Month() Month {
	if r.Err != nil {
		return MonthOf(filepath.Base(r.Dir), "")
	}
	return MonthOf(r.Session, r.Covers())
}

// Written returns when the scores were written, or the zero time if they are missing.
func (r Run) Written() time.Time {
	info, err := os.Stat(filepath.Join(r.Dir, scoresFile))
	if err != nil {
		return time.Time{}
	}
	return info.ModTime()
}

// inPlace reports whether the folder is named after its session, which a person's copy is not.
func (r Run) inPlace() bool { return r.Session == filepath.Base(r.Dir) }

// Compare orders the runs of one month. The greatest is the month's current run: that with the
// highest [Run.Rank], and then with the highest max_runs, which each repeat raises. The times of files
// count only after that, since a restore may not keep them.
func Compare(a, b Run) int {
	return cmp.Or(cmp.Compare(a.Rank(), b.Rank()), cmp.Compare(a.MaxRuns(), b.MaxRuns()),
		a.Written().Compare(b.Written()), cmp.Compare(a.Dir, b.Dir))
}

// Rank puts a joint run with scores above any other, one in its own folder above a person's copy, and
// then one that is not superseded above one that is.
func (r Run) Rank() int {
	switch {
	case r.Written().IsZero(), r.Err == nil && r.Session == "":
		return 0
	case r.Err != nil: // it may be the latest, and an earlier run must not pass for that
		return 5
	}
	rank := 1
	if r.inPlace() {
		rank += 2
	}
	if r.SupersededBy == "" {
		rank++
	}
	return rank
}

// CurrentRun returns the current one of a month's finished runs. Its Dir is empty if there is none.
func (b Bank) CurrentRun(m Month) (Run, error) {
	runs, err := Runs(b.Scores)
	runs = slices.DeleteFunc(runs, func(r Run) bool {
		own := r.Err == nil && r.Bank == b.Name && r.inPlace()
		damaged := r.Err != nil && !r.Missing()
		return r.Month() != m || (!own && !damaged) || r.Written().IsZero()
	})
	if len(runs) == 0 {
		return Run{}, err
	}
	current := slices.MaxFunc(runs, Compare)
	return current, cmp.Or(err, current.Err)
}
