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

const localFolder = "local"

// Run describes an entry in a bank's results folder, using the identifying fields of its run.json.
type Run struct {
	Dir string `json:"-"`
	Err error  `json:"-"` // error from reading run.json; wraps fs.ErrNotExist if it is missing

	// Header fields, which [RunHeaders] decodes.
	Bank       string
	Session    string // session ID; empty if the run was computed without the other banks
	Attempt    string // see [Run.LastAttempt]
	Consortium string
	Parameters map[string]string

	Method       string
	Transcript   string
	SupersededBy string    `json:"superseded_by"`
	Local        *struct{} // non-nil if the run is a local report
	Rules        struct {
		Reconcile bool
		HubLimit  uint32 `json:"hub_limit"`
	}
	Data struct{ Digest string }
}

// Runs returns a Run for each entry of dir. A missing dir is treated as empty.
func Runs(dir string) ([]Run, error) { return readRuns(dir, (*Run).decode) }

// RunHeaders is like [Runs] but decodes only the header fields, because the rest of run.json grows
// with the data. It does not detect damage after the header.
func RunHeaders(dir string) ([]Run, error) { return readRuns(dir, (*Run).decodeHeader) }

// AllRuns is like [Runs] but includes local reports.
func AllRuns(dir string) ([]Run, error) {
	local := filepath.Join(dir, localFolder)
	runs, err := Runs(dir)
	reports, localErr := Runs(local)
	runs = slices.DeleteFunc(runs, func(r Run) bool { return r.Dir == local && r.Missing() })
	return append(runs, reports...), cmp.Or(err, localErr)
}

// Results returns all runs and local reports in b.Scores.
func (b Bank) Results() ([]Run, error) { return AllRuns(b.Scores) }

// ScoresOf returns the top-level results folder, given the folder of one run. This is the parent
// folder, or the grandparent for a local report.
func ScoresOf(run string) string {
	parent := filepath.Dir(run)
	if filepath.Base(parent) == localFolder && Month(filepath.Base(run)).Valid() {
		return filepath.Dir(parent)
	}
	return parent
}

// ReadRun reads run.json in dir. Any error is stored in the result's Err field.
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

// DecodeRun decodes the text of a run.json into v. Only its two lists of edges may be long.
func DecodeRun(text []byte, v any) error {
	return disk.DecodeJSON(text, v, maxValues, "unconfirmed_income", "income_not_agreed")
}

// decodeNext decodes d's next value, all or part of a run.json, into v. It skips it if v is nil.
func decodeNext(d *json.Decoder, v any) error {
	var text json.RawMessage
	if err := d.Decode(&text); err != nil || v == nil {
		return err
	}
	return DecodeRun(text, v)
}

func (r *Run) decode(d *json.Decoder) error { return decodeNext(d, r) }

func (r *Run) decodeHeader(d *json.Decoder) error {
	wanted := map[json.Token]any{
		"bank": &r.Bank, "session": &r.Session, "attempt": &r.Attempt, "consortium": &r.Consortium,
		"parameters": &r.Parameters,
	}
	_, err := d.Token() // the opening brace
	for err == nil && len(wanted) > 0 && d.More() {
		key, _ := d.Token() // decodeNext below reports any error
		err = decodeNext(d, wanted[key])
		delete(wanted, key)
		if key == "consortium" { // the optional attempt comes first
			delete(wanted, "attempt")
		}
	}
	return err
}

// File returns the path of run.json.
func (r Run) File() string { return filepath.Join(r.Dir, RunFile) }

// Path returns the path of the named result file, adding [LocalPrefix] for a local report.
func (r Run) Path(name string) string {
	if r.Local != nil {
		name = LocalPrefix + name
	}
	return filepath.Join(r.Dir, name)
}

// Missing reports whether the entry has no run.json.
func (r Run) Missing() bool { return errors.Is(r.Err, fs.ErrNotExist) }

// LastAttempt returns the ID under which the log has the run. It differs from r.Session if
// "riskprop party" needed several attempts.
func (r Run) LastAttempt() string { return cmp.Or(r.Attempt, r.Session) }

// Covers returns the run's "covers" parameter, which need not be a month.
func (r Run) Covers() string { return r.Parameters["covers"] }

// MaxRuns returns the run's max_runs parameter, or 0 if there is no limit.
func (r Run) MaxRuns() int {
	limit, _ := strconv.Atoi(r.Parameters["max_runs"])
	return max(limit, 0)
}

// Month returns the run's month, taken from the folder name if run.json is unreadable.
func (r Run) Month() Month {
	if r.Err != nil {
		return MonthOf(filepath.Base(r.Dir), "")
	}
	return MonthOf(r.Session, r.Covers())
}

// Written returns the modification time of scores.csv or, if a readable run has lost that, of its
// original. It returns the zero time if there is no such file, as in a local report.
func (r Run) Written() time.Time {
	path := filepath.Join(r.Dir, ScoresFile)
	info, err := os.Stat(path)
	if err != nil && r.Err == nil {
		info, err = os.Stat(originalOf(path))
	}
	if err != nil {
		return time.Time{}
	}
	return info.ModTime()
}

// InPlace reports whether r's folder is named after its session. A folder with another name is
// taken to be a user's copy.
func (r Run) InPlace() bool { return r.Session == filepath.Base(r.Dir) }

// Compare orders a month's runs so that the current run sorts last. It compares [Run.Rank], then
// max_runs, which is raised when a month is repeated. Modification times only break ties, because
// restoring a backup may change them.
func Compare(a, b Run) int {
	return cmp.Or(cmp.Compare(a.Rank(), b.Rank()), cmp.Compare(a.MaxRuns(), b.MaxRuns()),
		a.Written().Compare(b.Written()), cmp.Compare(a.Dir, b.Dir))
}

// Rank returns the run's precedence. From highest to lowest, the order is:
//
//   - runs with scores but no readable run.json
//   - original runs, with superseded ones last
//   - users' copies, with superseded ones last
//   - runs without scores, or computed without the other banks
func (r Run) Rank() int {
	switch {
	case r.Written().IsZero(), r.Err == nil && r.Session == "":
		return 0
	case r.Err != nil: // an unreadable run may be the latest, so it must outrank the others
		return 5
	}
	rank := 1
	if r.InPlace() {
		rank += 2
	}
	if r.SupersededBy == "" {
		rank++
	}
	return rank
}

// LatestBefore returns a run of the latest month before m, or the zero Run and false if there is
// none. Among that month's runs, it chooses the one that compare sorts last.
func LatestBefore(runs []Run, m Month, compare func(a, b Run) int) (Run, bool) {
	earlier := slices.DeleteFunc(slices.Clone(runs), func(r Run) bool { return r.Month() == "" || r.Month() >= m })
	if len(earlier) == 0 {
		return Run{}, false
	}
	return slices.MaxFunc(earlier, func(a, b Run) int {
		return cmp.Or(cmp.Compare(a.Month(), b.Month()), compare(a, b))
	}), true
}

// CurrentRun returns the bank's finished run for month m that sorts last under [Compare], ignoring
// users' copies. The result's Dir is empty if there is no such run.
func (b Bank) CurrentRun(m Month) (Run, error) {
	runs, err := Runs(b.Scores)
	runs = slices.DeleteFunc(runs, func(r Run) bool {
		own := r.Err == nil && r.Bank == b.Name && r.InPlace()
		damaged := r.Err != nil && !r.Missing()
		return r.Month() != m || (!own && !damaged) || r.Written().IsZero()
	})
	if len(runs) == 0 {
		return Run{}, err
	}
	current := slices.MaxFunc(runs, Compare)
	return current, cmp.Or(err, current.Err)
}
