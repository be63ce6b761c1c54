package results

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/analysis"
	"riskprop/party/bank/cache"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/ledger"
)

// storedRun holds the flags that select a stored run and its input data.
type storedRun struct {
	Month  string       `placeholder:"2026-11" help:"Use the latest finished run of this month (YYYY-MM or last) instead of --data and --scores."`
	Config string       `placeholder:"FILE" help:"The bank's configuration, for --month or for the run of a trial (default: config.yaml)."`
	Data   flags.Folder `placeholder:"DIR" help:"Folder with the run's original input data and the current labels.csv (default: the folder that the run used)."`
	Scores flags.Folder `placeholder:"RUN" help:"Folder with the run's scores.csv and run.json, or the path of scores.csv."`

	loaded *config.Party // configuration loaded by resolve; nil without --month
}

// Validate checks that the flags select exactly one run.
func (s storedRun) Validate() error {
	switch {
	case s.Month == "" && s.Scores == "" && s.configuredRun() == "":
		return errors.New("missing flags: select a run with --month (such as --month last) or --scores")
	case s.Month != "" && (s.Data != "" || s.Scores != ""):
		return errors.New("--month cannot be used with --data or --scores")
	}
	return nil
}

func (s storedRun) folder() string { return analysis.Folder(string(s.Scores)) }

func (s storedRun) party() (*config.Party, error) {
	p, err := config.Load(cmp.Or(s.Config, "config.yaml"), config.ParseParty)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w: run this command in the bank's folder, or specify --config", err)
	}
	return p, err
}

// configuredRun returns the results folder of the session named in the bank's configuration. (Trial
// installations name one.) The result is "" if the session or the scores folder is not configured,
// or if a file cannot be loaded.
func (s storedRun) configuredRun() flags.Folder {
	p, err := s.party()
	if err != nil || p.Session == "" || p.Scores == "" {
		return ""
	}
	session, err := config.LoadSession(p.Session)
	if err != nil {
		return ""
	}
	return flags.Folder(p.Store().RunDir(session.ID))
}

// resolve fills in s.Data and s.Scores from the selected month or run.
func (s *storedRun) resolve() error {
	if s.Month == "" && s.Scores == "" {
		s.Scores = s.configuredRun()
	}
	if s.Month == "" && s.Data == "" {
		data, err := analysis.DataFolder(string(s.Scores))
		s.Data = flags.Folder(data)
		return err
	}
	if s.Month == "" {
		return nil
	}
	p, err := s.party()
	if err != nil {
		return err
	}
	data, scores, err := p.Results(s.Month)
	s.Data, s.Scores = flags.Folder(data), flags.Folder(scores)
	s.loaded = p
	return err
}

// open resolves the flags, and reads the run without labels.
func (s *storedRun) open(u *ui.UI) (*analysis.Result, error) {
	if err := s.resolve(); err != nil {
		return nil, err
	}
	u.Show("  reading %s …", s.Data)
	r, err := analysis.ReadWith(cache.Reader{Progress: u.ShowReading}, string(s.Data), string(s.Scores))
	if err != nil {
		return nil, err
	}
	warnOfOriginals(u, r)
	if r.Run.SupersededBy != "" {
		u.Warn("the run in %s is superseded, since its month was run again: use the results of %s",
			s.folder(), human.Printable(r.Run.SupersededBy))
	}
	if r.Run.Local != nil {
		u.Warn("%s has no joint result, only a local report from the bank's own data", s.folder())
	}
	return r, nil
}

// warnOfOriginals tells the user if r comes from the original of a table that has changed.
func warnOfOriginals(u *ui.UI, r *analysis.Result) {
	if warning := r.OriginalWarning(); warning != "" {
		u.Warn("%s", warning)
	}
}

// read is like open, and also reads the current labels.
func (s *storedRun) read(u *ui.UI) (*analysis.Result, ledger.Labels, error) {
	r, err := s.open(u)
	if err != nil {
		return nil, ledger.Labels{}, err
	}
	labels, err := analysis.ReadLabels(r.Folder, r.Ledger())
	if err != nil {
		return nil, labels, err
	}
	u.WarnEach(config.FolderWarnings(r.Folder), labels.Warnings.Texts())
	if why := r.WhyEmpty(); why != "" {
		u.Warn("%s", why)
	}
	return r, labels, nil
}

// newReport returns the report on r with the options o, to which it adds the run's history. It
// prints the report's warnings.
func (s storedRun) newReport(u *ui.UI, r *analysis.Result, previous *analysis.Previous,
	o analysis.Options) *analysis.Report {
	o.History = r.ReadHistory(s.folder(), previous)
	o.Warn = u.Warn
	if s.loaded != nil && (s.loaded.Session != "" || s.loaded.Monthly != nil) {
		o.Config = s.loaded.File
	}
	report := analysis.NewReport(r, o)
	u.WarnEach(report.Warnings().Texts())
	return report
}

// readPrevious returns the run before r and its folder, or nil and "" if there is none. It uses the
// given folder if one is specified. Otherwise it searches the sibling folders for the latest
// earlier month.
func (s storedRun) readPrevious(u *ui.UI, r *analysis.Result, named flags.Folder) (*analysis.Previous, string, error) {
	runs := filepath.Join(s.folder(), "..")
	if r.Run.Local != nil { // local reports are one level deeper; see store.Bank.LocalDir
		runs = filepath.Join(runs, "..")
	}
	path := cmp.Or(string(named), r.FindPrevious(runs))
	if path == "" {
		return nil, "", nil
	}
	this, _ := os.Stat(s.folder())
	if other, _ := os.Stat(analysis.Folder(path)); os.SameFile(this, other) {
		return nil, "", errors.New("--previous and --scores are the same run: specify an earlier run for --previous")
	}
	previous, err := r.ReadPrevious(path, u.Warn)
	if named == "" && errors.Is(err, analysis.ErrUnusableScores) {
		u.Warn("skipping the comparison with the previous run: %v", err)
		return nil, "", nil
	}
	return previous, analysis.Folder(path), err
}
