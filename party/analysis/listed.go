package analysis

import (
	"maps"
	"path/filepath"
	"slices"

	"riskprop/bus/disk"
	"riskprop/party/ledger"
	"riskprop/party/store"
)

// reportsOf returns the earlier reports of month, and whether all of them still have their record
// of listed alerts. See [Options.LastReport] for lastReport.
func (h History) reportsOf(month, lastReport string) (reports []storedRun, complete bool) {
	reports = without(h.earlier, func(s storedRun) bool { return s.month() != month || !s.written })
	isLast := func(s storedRun) bool { return filepath.Base(s.run.Dir) == lastReport }
	removed := lastReport != "" && !slices.ContainsFunc(reports, isLast)
	return reports, !removed && !slices.ContainsFunc(reports, func(s storedRun) bool { return s.Listed == nil })
}

// continueListing begins f's record of listed alerts with its frozen alerts and those of the month's
// earlier reports. l has the current spelling of the ids.
func (f *frozen) continueListing(reports []storedRun, l *ledger.Ledger) {
	f.Listed = make(map[string]int)
	for id := range f.listedBy() {
		f.Listed[id] = 0
	}
	for _, s := range reports {
		for stored, closedWith := range s.Listed {
			id := stored
			if at, found := l.Find(stored); found { // a corrected export may spell the id differently
				id = l.Accounts[at].ID
			}
			f.list(id, s.Known[stored])
			f.Listed[id] = max(f.Listed[id], closedWith)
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
func (r *Report) listAlerts(f *frozen) bool {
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
// a result from [Read]. It returns the report whose page relies on that record, or r on failure.
// Thus an interruption cannot leave a page whose alerts the next one opens again.
func (r *Report) RecordAlerts() (*Report, error) {
	if r.history.own.Listed == nil {
		return r, nil
	}
	defer disk.LockFolder(r.RunFolder)()
	f, _ := readFrozen(r.Run.storedIn(r.RunFolder)) // another report may have extended it meanwhile
	if r.listAlerts(&f) {
		out := disk.Output{Dir: r.RunFolder, Private: true, Shared: true}
		if err := out.Write(disk.File{Path: r.Run.FileName(store.FrozenFile), Data: marshal(f)}); err != nil {
			return r, err
		}
	}
	return r.withAlertsListed(), nil
}

// withAlertsListed returns a copy of r whose record of listed alerts includes r's alerts.
func (r *Report) withAlertsListed() *Report {
	listed := *r
	listed.history.own.Listed = maps.Clone(r.history.own.Listed)
	listed.history.own.Known = maps.Clone(r.history.own.Known)
	r.listAlerts(&listed.history.own.frozen)
	return &listed
}

// isClosed reports whether account id has a clearance that was added after a report of this month
// had listed it. The clearance must not be about an earlier month, unless it repeats a known one.
func (r *Report) isClosed(id string) bool {
	all := clearances(r.outcomes(id))
	if !r.history.own.lists(id) {
		return slices.ContainsFunc(all, func(o ledger.Outcome) bool { return o.OnPage && o.Month() == r.month() })
	}
	forMonth := func(o ledger.Outcome) bool { return o.Month() == "" || o.Month() >= r.month() }
	// Once a copy of a known line has closed the alert, correcting that line must not reopen it.
	if n := r.history.own.Listed[id]; n > 0 && len(all) >= n && slices.ContainsFunc(all, forMonth) {
		return true
	}
	return slices.ContainsFunc(clearances(r.outcomesSince(r.history.own.frozen, id)), func(o ledger.Outcome) bool {
		return forMonth(o) || slices.Contains(r.history.own.Known[id], o)
	})
}

func clearances(outcomes []ledger.Outcome) []ledger.Outcome {
	return without(outcomes, func(o ledger.Outcome) bool { return o.Reported })
}
