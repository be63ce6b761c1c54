package config

import (
	"fmt"
	"slices"
	"time"

	"riskprop/party/internal/store"
	"riskprop/schema"
)

// Store returns the owner of the party's files.
// It is exported for riskprop's own commands, and its result may change in any release.
func (p *Party) Store() store.Bank {
	return store.Bank{Name: p.Name, Data: p.Data, LiteralMonths: p.literalMonths, Scores: p.Scores, State: p.State}
}

// Month returns the month of a propagation, or "" if it has none, or its id names several.
func Month(m schema.PropagateManifest) string { return string(store.MonthOf(m.Session, m.Covers)) }

// IsMonth reports whether a text names a month, as 2026-11 does.
func IsMonth(text string) bool { return store.Month(text).Valid() }

// DataDir returns the folder with the member's data for a propagation: Data, with the session's
// month for the word MONTH. That month is covers if it is one, such as 2026-11, and otherwise the
// one in the session's id. Both are signed, so an audit finds the folder that the party has read.
// If the month was repeated, that is FOLDER.SESSION, to which monthly has moved it.
func (p *Party) DataDir(m schema.PropagateManifest) (string, error) {
	return p.Store().SessionData(store.MonthOf(m.Session, m.Covers), m.Session)
}

// LatestDataDir is [Party.DataDir] without a session: it takes the latest month that has a folder.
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
		if dir := files.DataDir(month); store.Exists(dir) {
			return dir, nil
		}
	}
	return "", fmt.Errorf("no month's data folder matches %s: create one, such as %s", p.Data, files.DataDir("2026-11"))
}

// Results returns the folders with the data and the results of a month's latest finished run. month
// is such as 2026-11, or last. The folder of the results is named after the run's session.
func (p *Party) Results(month string) (data, scores string, err error) {
	_, named := cutMonth("@"+month, time.Now())
	if named == "" {
		return "", "", fmt.Errorf("invalid month %.40q: expected YYYY-MM or last", month)
	}
	if p.Data == "" || p.Scores == "" {
		return "", "", fmt.Errorf("the configuration of %s must set data and scores: "+
			"use a member's configuration", p.Name)
	}
	if forgotten, _ := p.Forgotten(); forgotten.Has(named) { // a damaged record hides no result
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
	data, err = files.SessionData(m, run.Session)
	return data, run.Dir, err
}

// LocalFolder returns the folder of a month's local report. It is one level below those of the
// sessions, where no reader of their results looks.
func (p *Party) LocalFolder(month string) string { return p.Store().LocalDir(store.Month(month)) }
