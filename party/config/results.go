package config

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

	"riskprop/schema"
)

// Results returns the folders with the data and the results of a month's latest finished run. month
// is such as 2026-11, or last. The folder of the results is named after the run's session.
func (p *Party) Results(month string) (data, scores string, err error) {
	_, named := cutMonth("@"+month, time.Now())
	if named == "" {
		return "", "", fmt.Errorf("%.40q is no month: write it as in 2026-11, or last", month)
	}
	if p.Data == "" || p.Scores == "" {
		return "", "", fmt.Errorf("the configuration of %s lacks data or scores: use that of a member", p.Name)
	}
	if forgotten, _ := p.Forgotten(); forgotten.Has(named) { // a damaged record hides no result
		return "", "", fmt.Errorf("%s has deleted %s with riskprop forget: name a kept month", p.Name, named)
	}
	runs, err := p.finishedRuns(named)
	if err != nil {
		return "", "", err
	}
	if _, err := os.Stat(p.LocalFolder(named)); err == nil && len(runs) == 0 {
		data, _ = p.DataDir(schema.PropagateManifest{Covers: named}) // fails only without a month
		return "", "", fmt.Errorf("%s has no finished run of %s: for its local report, replace --month by "+
			"--data %s --scores %s", p.Name, named, data, p.LocalFolder(named))
	}
	if len(runs) == 0 {
		return "", "", fmt.Errorf("%s has no finished run of %s in %s: name another month, "+
			"or run riskprop monthly --month %[2]s", p.Name, named, p.Scores)
	}
	// The times of files count last, since a restore may not keep them.
	latest := slices.MaxFunc(runs, func(a, b finishedRun) int {
		return cmp.Or(cmp.Compare(a.rank(), b.rank()), a.written.Compare(b.written))
	})
	data, err = p.DataDir(latest.manifest())
	return data, filepath.Join(p.Scores, latest.Session), err
}

// LocalFolder returns the folder of a month's local report. It is one level below those of the
// sessions, where no reader of their results looks.
func (p *Party) LocalFolder(month string) string { return filepath.Join(p.Scores, "local", month) }

// finishedRun has the keys of a run.json that tell the runs of a month apart.
type finishedRun struct {
	Bank         string            `json:"bank"`
	Session      string            `json:"session"`
	Parameters   map[string]string `json:"parameters"`
	SupersededBy string            `json:"superseded_by"`

	written time.Time // of scores.csv
}

func (r finishedRun) manifest() schema.PropagateManifest {
	return schema.PropagateManifest{Session: r.Session, Covers: r.Parameters["covers"]}
}

// rank is lowest for a superseded run, and grows with max_runs, which each repeat raises.
func (r finishedRun) rank() int {
	if r.SupersededBy != "" {
		return -1
	}
	limit, _ := strconv.Atoi(r.Parameters["max_runs"]) // 0 without a limit
	return limit
}

// finishedRuns returns the party's runs of a month that have scores.csv and run.json.
func (p *Party) finishedRuns(month string) (runs []finishedRun, err error) {
	entries, err := os.ReadDir(p.Scores)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, entry := range entries {
		if entry.Type().IsRegular() {
			continue
		}
		run, err := readFinishedRun(filepath.Join(p.Scores, entry.Name()))
		switch {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil && Month(schema.PropagateManifest{Session: entry.Name()}) == month:
			return nil, err // an earlier run must not pass for the latest
		case err == nil && run.Bank == p.Name && run.Session == entry.Name() && Month(run.manifest()) == month:
			runs = append(runs, run)
		}
	}
	return runs, nil
}

func readFinishedRun(dir string) (run finishedRun, err error) {
	info, err := os.Stat(filepath.Join(dir, ScoresFile))
	if err != nil {
		return run, err
	}
	run.written = info.ModTime()
	path := filepath.Join(dir, "run.json")
	text, err := os.ReadFile(path)
	if err != nil {
		return run, err
	}
	if err := json.Unmarshal(text, &run); err != nil {
		return run, fmt.Errorf("%s is damaged: restore it from a backup", path)
	}
	return run, nil
}
