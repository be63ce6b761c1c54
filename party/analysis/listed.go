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
		for stored, closedWith := range s.Listed {
			id := stored
			if at, found := r.ledger.Find(stored); found { // a corrected export may spell the id differently
				id = r.ledger.Accounts[at].ID
			}
			r.own.list(id, s.Known[stored])
			r.own.Listed[id] = max(r.own.Listed[id], closedWith)
		}
	}
}

// lists reports whether a report of the month has listed account id as an alert.
func (f frozen) lists(id string) bool {
	_, found := f.Listed[id]
	return found
}

// list records that account id is an alert, and that known are its outcomes so far. It does nothing
// if the account is already listed.
func (f *frozen) list(id string, known []ledger.Outcome) {
	if !f.lists(id) {
		f.Listed[id] = 0
		f.Known[id] = known
	}
}

// listAlerts adds r's alerts to f, if f has a record of listed alerts. It reports whether f has
// changed.
func (r *Result) listAlerts(f *frozen) bool {
	if f.Listed == nil {
		return false
	}
	before := maps.Clone(f.Listed)
	for _, e := range r.work().Alerts {
		known := f.Known[e.ID] // a decision must not become known, or it would no longer count
		if e.Status.Open() {
			known = r.outcomes(e.ID)
		}
		f.list(e.ID, known)
		f.Listed[e.ID] = 0
		if e.Status == StatusCleared && f.Known[e.ID] != nil {
			f.Listed[e.ID] = len(clearances(r.outcomes(e.ID)))
		}
	}
	return !maps.Equal(before, f.Listed)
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
	all := clearances(r.outcomes(id))
	if !r.own.lists(id) {
		return slices.ContainsFunc(all, func(o ledger.Outcome) bool { return o.OnPage && o.Month() == r.month() })
	}
	forMonth := func(o ledger.Outcome) bool { return o.Month() == "" || o.Month() >= r.month() }
	// Once a copy of a known line has closed the alert, correcting that line must not reopen it.
	if n := r.own.Listed[id]; n > 0 && len(all) >= n && slices.ContainsFunc(all, forMonth) {
		return true
	}
	return slices.ContainsFunc(clearances(r.outcomesSince(r.own.frozen, id)), func(o ledger.Outcome) bool {
		return forMonth(o) || slices.Contains(r.own.Known[id], o)
	})
}

func clearances(outcomes []ledger.Outcome) []ledger.Outcome {
	return without(outcomes, func(o ledger.Outcome) bool { return o.Reported })
}
