package local

import (
	"context"
	"path/filepath"
	"strings"

	"riskprop/cmd/riskprop/internal/answers"
	"riskprop/cmd/riskprop/internal/files"
	"riskprop/cmd/riskprop/internal/folders"
	"riskprop/cmd/riskprop/internal/matching"
	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/party/plain"
)

// job is what the commands demo and plain have in common: the data, the terms that fit them, and the
// folder for results.
type job struct {
	in    *folders.Input
	terms *Terms
	out   files.Output
	// By bank:
	matching matching.Consortium // set by finish
	labels   map[string]map[string]string
}

// newJob reads the data, and checks everything that can be checked before the work begins.
func newJob(u *ui.UI, p Parameters, data string, out files.Output) (*job, error) {
	if p.JSON {
		u.OnlyJSON()
	}
	u.Show("  reading the data …")
	in, err := folders.Read(data, p.rules())
	if err != nil {
		return nil, err
	}
	terms, err := p.Terms(in)
	if err != nil {
		return nil, err
	}
	j := &job{in: in, terms: terms, out: out, matching: make(matching.Consortium),
		labels: make(map[string]map[string]string)}
	var paths []string
	for i, bank := range in.Banks() {
		if data != "" {
			if j.labels[bank], err = answers.ReadLabels(u, filepath.Join(data, bank), in.Ledgers[i]); err != nil {
				return nil, err
			}
		}
		paths = append(paths, answers.JointPaths(bank)...)
	}
	if err := j.out.Check(paths...); err != nil {
		return nil, err
	}
	in.Warn(u)
	return j, nil
}

// plain computes the scores in the clear.
func (j *job) plain(u *ui.UI) []plain.Result {
	u.Show("  computing in the clear …")
	return plain.Propagate(j.in.Ledgers, j.terms.Delta, j.in.Periods())
}

// finish writes what every bank gets, and tells the story of it, unless the run is cancelled.
func (j *job) finish(ctx context.Context, u *ui.UI, results []plain.Result) error {
	var list []files.File
	var stories []string
	for i, r := range results {
		u.Show("  working out the ranks and reasons of %s …", r.Bank)
		run := answers.NewRun(j.terms.Propagate, j.in.Banks())
		run.SetMatching(j.in.Ledgers[i], r.Matching)
		j.matching[r.Bank] = run.Matching
		result := answers.NewResult(run, j.in.Ledgers[i], r.Scores)
		result.Labels = j.labels[r.Bank]
		list = append(list, result.Files(r.Bank)...)
		list = append(list, matching.File(r.Bank, j.in.Ledgers[i], r.Matching))
		if story := result.Story(); story != "" {
			stories = append(stories, story)
		}
	}
	if err := context.Cause(ctx); err != nil {
		return err
	}
	if err := j.out.Write(list...); err != nil {
		return err
	}
	j.matching.Show(u)
	showRises(u, results)
	if len(stories) > 0 {
		u.Say("What the banks see only together:\n  %s\n", strings.Join(stories, "\n  "))
	}
	u.Say("Wrote %s", j.out.Path("<bank>", folders.ScoresFile))
	u.Say("Wrote %s", j.out.Path("<bank>", matching.FileName))
	u.Say("Wrote %s: open it in a browser", j.out.Path("<bank>", answers.ReportFile))
	return nil
}
