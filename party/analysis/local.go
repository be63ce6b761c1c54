package analysis

import (
	"fmt"
	"os"
	"path/filepath"

	"riskprop/bus/disk"
	"riskprop/party/analysis/internal/htmlreport"
	"riskprop/party/bank/store"
	"riskprop/party/ledger"
	"riskprop/schema"
)

// Local marks a run as a local report, which a bank computes from its own data when a month has no
// joint result.
type Local struct {
	Reason string `json:"reason"` // human-readable reason why there is no joint result
	Inputs string `json:"inputs"` // fingerprint of the data, labels and terms
}

// FileName returns the output file name, with [store.LocalPrefix] added for a local report.
func (r Run) FileName(name string) string {
	if r.Local != nil {
		return store.LocalPrefix + name
	}
	return name
}

// Result is like [Alone], but takes its parameters from m and marks the result as a local report.
func (mark Local) Result(m schema.PropagateManifest, banks []string, l *ledger.Ledger) *Result {
	joint := newRun(m, banks)
	run := Run{Banks: banks, Delta: joint.Delta, Periods: joint.Periods, Local: &mark,
		Parameters: map[string]string{"covers": m.Covers}}
	return run.resultAlone(l)
}

// ReadLocal returns the [Local] value stored in dir's run.json. It returns the zero value if the
// local HTML report is missing or run.json is missing or damaged.
func ReadLocal(dir string) Local {
	run, err := readRun(dir)
	_, missing := os.Stat(filepath.Join(dir, store.LocalPrefix+store.ReportFile))
	if err != nil || missing != nil || run.Local == nil {
		return Local{}
	}
	return *run.Local
}

// Write stores mark in dir's run.json and updates the reason shown in the local report. It patches
// the existing HTML, so it needs no input data.
func (mark Local) Write(dir string) error {
	run, err := readRun(dir)
	if err != nil {
		return err
	}
	run.Local = &mark
	out, name := disk.Output{Dir: dir, Private: true, Shared: true}, run.FileName(store.ReportFile)
	page, err := disk.ReadText(out.Path(name))
	if err != nil {
		return err
	}
	page, found := htmlreport.SetLocalReason(page, mark.Reason)
	if !found {
		return fmt.Errorf("%s has been modified: remove it", out.Path(name))
	}
	return out.Write(disk.File{Path: name, Data: page}, disk.File{Path: store.RunFile, Data: run.marshal()})
}
