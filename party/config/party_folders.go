package config

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"time"

	"riskprop/party/bank/store"
	"riskprop/schema"
)

// Store returns the store that manages the party's files.
func (p *Party) Store() store.Bank {
	return store.Bank{Name: p.Name, Data: p.Data, LiteralMonths: p.literalMonths, Scores: p.Scores, State: p.State}
}

// DataDir returns the member's data folder for the propagation m: p.Data with MONTH replaced by the
// session's month. The month comes from signed manifest fields, so an audit finds the same folder
// that the party read. If riskprop monthly moved the data to FOLDER.SESSION in order to repeat the
// month, DataDir returns that folder.
func (p *Party) DataDir(m schema.PropagateManifest) (string, error) {
	return p.Store().SessionData(store.MonthOf(m.Session, m.Covers), m.Session)
}

// LatestDataDir is like [Party.DataDir] but uses the latest month that has a data folder.
func (p *Party) LatestDataDir() (string, error) {
	files := p.Store()
	if !files.ByMonth() {
		return p.Data, nil
	}
	months, err := files.Months()
	if err != nil {
		return "", fmt.Errorf("cannot list the data folders %s: %w", p.Data, err)
	}
	for _, month := range slices.Backward(months) {
		dir := files.DataDir(month)
		if _, err := os.Stat(dir); err == nil || errors.Is(err, fs.ErrPermission) { // do not hide an unreadable month
			return dir, nil
		}
	}
	return "", fmt.Errorf("no month's data folder matches %s: create one, such as %s", p.Data, files.DataDir("2026-11"))
}

// Results returns the data and result folders of the latest finished run of month, which is YYYY-MM
// or "last". The result folder is named after the run's session.
func (p *Party) Results(month string) (data, scores string, err error) {
	_, named := cutMonth("@"+month, time.Now())
	if named == "" {
		return "", "", fmt.Errorf("invalid month %.40q: expected YYYY-MM or last", month)
	}
	if p.Data == "" || p.Scores == "" {
		return "", "", fmt.Errorf("the configuration of %s must set data and scores: "+
			"use a member's configuration", p.Name)
	}
	// Ignore the error: a damaged list of forgotten months must not block access to results.
	if forgotten, _ := p.Forgotten(); forgotten.Has(named) {
		return "", "", fmt.Errorf("%s has deleted %s with riskprop forget: choose another month", p.Name, named)
	}
	files, m := p.Store(), store.Month(named)
	run, err := files.CurrentRun(m)
	switch {
	case err != nil:
		return "", "", err
	case run.Dir == "" && store.Exists(files.LocalDir(m)):
		return "", "", fmt.Errorf("%s has no finished run of %s: for its local report, "+
			"replace --month with --data %s --scores %s", p.Name, m, files.DataDir(m), files.LocalDir(m))
	case run.Dir == "":
		return "", "", fmt.Errorf("%s has no finished run of %s in %s: name another month, "+
			"or run riskprop monthly --month %[2]s", p.Name, m, p.Scores)
	}
	data, err = files.SessionData(m, run.LastAttempt())
	return data, run.Dir, err
}
