package analysis

import (
	"cmp"
	"sync"

	"riskprop/party/bank/store"
	"riskprop/party/ledger"
)

// Options holds the inputs of a [Report] besides its result. The zero value is valid.
type Options struct {
	Labels  ledger.Labels // outcomes of investigations; see [ReadLabels]
	History History       // see [Result.ReadHistory]
	Limits  Limits

	// Freeze records the open alerts of the joint and local rankings for [Report.Earned], unless
	// History has found results of this run. The cases can then include alerts that only the local
	// ranking selected.
	Freeze bool
	// Monthly makes Freeze continue the month's record of listed alerts too, as "riskprop monthly"
	// does. LastReport is the folder name of the month's latest report, or "" if there was none.
	Monthly    bool
	LastReport string

	// Paths for the command lines that the page suggests. Set Folder if the report is not written
	// to the run's folder. Set Config, the path of the configuration file, if the commands are run
	// outside that file's folder.
	Folder, Config string

	// Warn, if set, receives warnings about tables that a person has edited; see [Report.Files] and
	// [Report.CaseOf]. They contain no account ids.
	Warn store.Warn
}

// Report holds the alerts and cases of a [Result], given the outcomes so far. No method changes it.
type Report struct {
	Result // a copy, which later assignments to the original's fields do not affect

	history              History
	labels               ledger.Labels
	limits               Limits
	reportFolder, config string
	warn                 store.Warn

	work      func() *casework // returns the alerts and cases, which it computes on first use
	factCache *factCache       // shared by the explainers of this report
}

// NewReport returns the report on result. The caller must not modify the maps and slices of either
// argument afterwards.
func NewReport(result *Result, o Options) *Report {
	r := &Report{Result: *result, history: o.History, labels: o.Labels, limits: o.Limits,
		reportFolder: o.Folder, config: o.Config, warn: o.Warn}
	r.limits.Capacity = cmp.Or(o.Limits.Capacity, result.capacity)
	r.labels.Outcomes = r.tiedStatuses()
	if o.Freeze && !r.history.own.written {
		r.history.own = r.freeze(o.Monthly, o.LastReport)
	}
	r.factCache = newFactCache(&r.Result)
	r.work = sync.OnceValue(func() *casework { return newCasework(r) })
	return r
}
