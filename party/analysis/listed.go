package analysis

import (
	"maps"
	"path/filepath"
	"slices"

	"riskprop/bus/disk"
	"riskprop/party/ledger"
	"riskprop/party/store"
)

// listingState is the state of a month's record of listed alerts before a new report.
type listingState int

const (
	listingUnused   listingState = iota // the report is not one of "riskprop monthly"
	listingComplete                     // the month's reports, if any, have all recorded their alerts
	listingLost                         // the month has had a report whose alerts are unknown
)

// FreezeMonth is like [Result.Freeze], for a report of "riskprop monthly". It also continues the
// month's record of listed alerts, so that a clearance closes only an alert that somebody could
// have seen. lastReport is the folder name of the month's latest report, or "" if there was none.
//
// Without a complete record, there is no telling which alerts were closed by people who had seen
// them. The month's clearances then close alerts by their dates alone.
func (r *Result) FreezeMonth(lastReport string) {
	reports := without(r.history, func(s storedRun) bool { return s.month() != r.month() || !s.written })
	isLast := func(s storedRun) bool { return filepath.Base(s.run.Dir) == lastReport }
	removed := lastReport != "" && !slices.ContainsFunc(reports, isLast)
	if removed || slices.ContainsFunc(reports, func(s storedRun) bool { return s.Listed == nil }) {
		r.freeze(listingLost)
	} else {
		r.freeze(listingComplete)
	}
	if r.own.Listed == nil {
		return
	}
	for _, s := range reports {
		for id := range s.Listed {
			if at, found := r.ledger.Find(id); found { // a corrected export may spell the id differently
				r.own.list(r.ledger.Accounts[at].ID, s.Known[id])
			} else {
				r.own.list(id, s.Known[id])
			}
		}
	}
}

// list records that account id is an alert, and that known are its outcomes so far. It does nothing
// if the account is already listed.
func (f *frozen) list(id string, known []ledger.Outcome) {
	if f.Listed[id] {
		return
	}
	f.Listed[id] = true
	f.Known[id] = known
}

// snapshot returns the content of the run's [store.FrozenFile], including the current alerts if the
// month has a record of listed alerts.
func (r *Result) snapshot() frozen {
	f := r.own.frozen
	if f.Listed == nil {
		return f
	}
	f.Listed = maps.Clone(f.Listed)
	f.Known = maps.Clone(f.Known)
	for _, e := range r.work().Alerts {
		if e.Status.Open() {
			f.list(e.ID, r.outcomes(e.ID))
		} else { // the decision must not become known, or it would no longer count
			f.list(e.ID, f.Known[e.ID])
		}
	}
	return f
}

// RecordAlerts adds alerts that no report of the month has listed yet to the [store.FrozenFile] in
// r.RunFolder. Call it before writing [Result.ReportFiles], so that an interruption cannot leave a
// report whose alerts the next one opens again.
func (r *Result) RecordAlerts() error {
	f := r.snapshot()
	if len(f.Listed) == len(r.own.Listed) {
		return nil
	}
	out := disk.Output{Dir: r.RunFolder, Private: true, Shared: true}
	return out.Write(disk.File{Path: r.Run.FileName(store.FrozenFile), Data: marshal(f)})
}

// isClosed reports whether account id has a clearance that was added after a report of this month
// had listed it. The clearance must not be about an earlier month, unless it repeats a known one.
func (r *Result) isClosed(id string) bool {
	return slices.ContainsFunc(r.outcomesSince(r.own.frozen, id), func(o ledger.Outcome) bool {
		switch {
		case o.Reported:
			return false
		case r.own.Listed[id]:
			return o.Month() == "" || o.Month() >= r.month() || slices.Contains(r.own.Known[id], o)
		}
		// Staff with read-only access leave no record of the reports that they build. The lines that
		// their pages offer are recognized by the date.
		return o.Date != 0 && o.Date == r.largestPaymentDate(id) && disk.GroupReadable(store.ScoresOf(r.RunFolder))
	})
}
