package answers

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"

	"riskprop/cmd/riskprop/internal/param"
	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/party/analysis"
	"riskprop/party/config"
)

// storedRun has the flags that name a run and its data.
type storedRun struct {
	Data   param.Folder `required:"" placeholder:"DIR" help:"Folder of the bank's data, as they were in the run, and of labels.csv with the outcomes so far."`
	Scores param.Folder `required:"" placeholder:"RUN" help:"Folder with the run's scores.csv and run.json, or that scores.csv."`
}

func (s storedRun) folder() string { return analysis.Folder(string(s.Scores)) }

// read reads the run with today's labels.
func (s storedRun) read(u *ui.UI) (*analysis.Result, error) {
	u.Show("  reading %s …", s.Data)
	r, err := analysis.Read(string(s.Data), string(s.Scores))
	if err != nil {
		return nil, err
	}
	if err := r.ReadLabels(); err != nil {
		return nil, err
	}
	u.WarnEach(config.IgnoredFiles(string(s.Data)), r.Labels.Warnings, r.Warnings())
	return r, nil
}

// follow gives the result the previous run that is named, or else any that lies beside it. It
// returns the folder of that run.
func (s storedRun) follow(r *analysis.Result, named param.Folder) (string, error) {
	previous := cmp.Or(string(named), r.FindPrevious(filepath.Join(s.folder(), "..")))
	if previous == "" {
		return "", nil
	}
	this, _ := os.Stat(s.folder())
	if other, _ := os.Stat(analysis.Folder(previous)); os.SameFile(this, other) {
		return "", errors.New("--previous and --scores are the same run: name the one before it")
	}
	return analysis.Folder(previous), r.Follow(previous)
}
