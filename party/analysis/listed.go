package analysis

import (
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

// listAlerts adds r's alerts to f, if f has a record of listed alerts. It reports whether any were
// missing.
func (r *Result) listAlerts(f *frozen) bool {
	if f.Listed == nil {
		return false
	}
	before := len(f.Listed)
	for _, e := range r.work().Alerts {
		if e.Status.Open() {
			f.list(e.ID, r.outcomes(e.ID))
		} else { // the decision must not become known, or it would no longer count
			f.list(e.ID, f.Known[e.ID])
		}
	}
	return len(f.Listed) > before
}

// RecordAlerts adds alerts that no report of the month has listed yet to the [store.FrozenFile] of
// a result from [Read]. Call it before [Result.ReportFiles], so that an interruption cannot leave a
// report whose alerts the next one opens again.
func (r *Result) RecordAlerts() error {
	if r.own.Listed == nil {
		return nil
	}
	defer disk.LockFolder(r.RunFolder)()
	f, _ := readFrozen(r.Run.storedIn(r.RunFolder)) // another report may have extended it meanwhile
	if r.listAlerts(&f) {
		out := disk.Output{Dir: r.RunFolder, Private: true, Shared: true}
		if err := out.Write(disk.File{Path: r.Run.FileName(store.FrozenFile), Data: marshal(f)}); err != nil {
			return err
		}
	}
	r.listAlerts(&r.own.frozen)
	return nil
}

// isClosed reports whether account id has a clearance that was added after a report of this month
// had listed it. The clearance must not be about an earlier month, unless it repeats a known one.
func (r *Result) isClosed(id string) bool {
	isReport := func(o ledger.Outcome) bool { return o.Reported }
	all, known := without(r.outcomes(id), isReport), without(r.own.Known[id], isReport)
	if !r.own.Listed[id] {
		return slices.ContainsFunc(all, func(o ledger.Outcome) bool { return o.OnPage && o.Month() == r.month() })
	}
	// A journal's new lines come last. One of them may equal a known line that was since corrected.
	forMonth := func(o ledger.Outcome) bool { return o.Month() >= r.month() }
	if !r.Labels.Layout.Export && slices.ContainsFunc(all[min(len(known), len(all)):], forMonth) {
		return true
	}
	return slices.ContainsFunc(without(r.outcomesSince(r.own.frozen, id), isReport), func(o ledger.Outcome) bool {
		return o.Month() == "" || forMonth(o) || slices.Contains(known, o)
	})
}
