package analysis

import (
	"fmt"
	"os"
	"path/filepath"

	"riskprop/bus/disk"
	"riskprop/party/analysis/internal/htmlreport"
	"riskprop/party/ledger"
	"riskprop/schema"
)

// LocalPrefix begins the names of a local report's files, except run.json, so that no search for
// joint results finds them.
const LocalPrefix = "local-"

// Local marks a local report: what a bank computes from its own data for a month that has no joint
// result.
type Local struct {
	Reason string `json:"reason"` // why there is none, for people
	Inputs string `json:"inputs"` // changes with the data, the labels and the terms
}

// FileName returns the name that scores.csv, the report or a file of the cases has in this run.
func (r Run) FileName(name string) string {
	if r.Local != nil {
		return LocalPrefix + name
	}
	return name
}

// Result is like [Alone], with the parameters of a month's session and this mark.
func (mark Local) Result(m schema.PropagateManifest, banks []string, l *ledger.Ledger) *Result {
	joint := newRun(m, banks)
	run := Run{Banks: banks, Delta: joint.Delta, Periods: joint.Periods, Local: &mark,
		Parameters: map[string]string{"covers": m.Covers}}
	return run.resultAlone(l)
}

// ReadLocal returns the mark of the local report in dir, or the zero value if its page or its
// run.json is missing or damaged.
// It is exported for riskprop's own commands.
func ReadLocal(dir string) Local {
	run, err := readRun(dir)
	_, missing := os.Stat(filepath.Join(dir, LocalPrefix+ReportFile))
	if err != nil || missing != nil || run.Local == nil {
		return Local{}
	}
	return *run.Local
}

// Write replaces the mark of the local report in dir. It edits the page, and so needs no data.
// It is exported for riskprop's own commands.
func (mark Local) Write(dir string) error {
	run, err := readRun(dir)
	if err != nil {
		return err
	}
	run.Local = &mark
	out, name := disk.Output{Dir: dir, Private: true, Shared: true}, run.FileName(ReportFile)
	page, err := disk.ReadText(out.Path(name))
	if err != nil {
		return err
	}
	page, found := htmlreport.SetLocalReason(page, mark.Reason)
	if !found {
		return fmt.Errorf("%s has been modified: remove it", out.Path(name))
	}
	return out.Write(disk.File{Path: name, Data: page}, disk.File{Path: RunFile, Data: run.marshal()})
}
