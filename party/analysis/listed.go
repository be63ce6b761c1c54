package analysis

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"

	"riskprop/bus/disk"
	"riskprop/party/bank/store"
	"riskprop/party/ledger"
)

// listing records which accounts the reports of a month have listed as alerts, so that an outcome
// closes only an alert that somebody could have seen. It is stored in each report's
// [store.FrozenFile], and as a spare in the [store.ListedFile] of the month's data folder.
type listing struct {
	// Known records outcomes that are no decision on the month's alerts, by account id. It covers
	// the frozen alerts, alerts that were open when first listed, and accounts with an undated
	// outcome. If the run has no month, all outcomes are treated as undated.
	Known map[string][]ledger.Outcome `json:"known,omitempty"`

	// Listed has the accounts that a report of the month has listed as alerts. Each report extends
	// it. It is nil if the month has no such record; see [Report.freeze].
	//
	// If the latest report showed an account as cleared despite Known clearances, its value is the
	// number of clearances at that time. Otherwise it is 0.
	Listed map[string]int `json:"listed,omitzero"`

	// Before has all outcomes that a Listed account had when it was first listed. Release 0.10.0
	// omitted it, so accounts outside the frozen alerts are missing until a report shows them open.
	Before map[string][]ledger.Outcome `json:"before,omitempty"`

	// Reports has the folder names of the reports whose alerts a spare includes.
	Reports []string `json:"reports,omitempty"`
}

func newListing() listing {
	return listing{Known: make(map[string][]ledger.Outcome), Listed: make(map[string]int),
		Before: make(map[string][]ledger.Outcome)}
}

// readSpare returns the listing in the data folder dir. Its Listed is nil if none is readable.
func readSpare(dir string) listing {
	if dir == "" {
		return listing{}
	}
	f, err := decodeFrozen(filepath.Join(dir, store.ListedFile))
	if err != nil || f.Version != 1 {
		return listing{}
	}
	return f.listing
}

// mergeListings returns a month's listing from those of its reports and from spare, with each id as
// spell returns it. Its Listed is nil if some report's alerts are unknown.
func mergeListings(reports []storedRun, spare listing, spell func(string) string) listing {
	merged := newListing()
	for _, s := range reports {
		if s.Listed == nil && !spare.covers(s.run.Dir) {
			return listing{}
		}
		merged.add(s.listing, spell)
	}
	merged.add(spare, spell)
	return merged
}

// add adds the alerts of other to l, with each id as spell returns it.
func (l listing) add(other listing, spell func(string) string) {
	for stored, closedWith := range other.Listed {
		id := spell(stored)
		if !l.lists(id) {
			l.Known[id] = other.Known[stored]
		}
		l.Listed[id] = max(l.Listed[id], closedWith)
		if other.hasBefore(stored) && !l.hasBefore(id) {
			l.Before[id] = other.Before[stored]
		}
	}
}

// with returns a copy of l that includes the alerts of other. Its Listed is nil if both are.
func (l listing) with(other listing, spell func(string) string) listing {
	if l.Listed == nil && other.Listed == nil {
		return l
	}
	sum := newListing()
	maps.Copy(sum.Known, l.Known) // it may have accounts that are not listed
	sum.add(l, spell)
	sum.add(other, spell)
	return sum
}

// lists reports whether a report of the month has listed account id as an alert.
func (l listing) lists(id string) bool {
	_, found := l.Listed[id]
	return found
}

// covers reports whether l is a spare for the report in the folder dir.
func (l listing) covers(dir string) bool { return slices.Contains(l.Reports, filepath.Base(dir)) }

func (l listing) hasBefore(id string) bool {
	_, found := l.Before[id]
	return found
}

// spelling returns id as r's data spell it, which a corrected export may have changed.
func (r *Result) spelling(id string) string {
	if at, found := r.ledger.Find(id); found {
		return r.ledger.Accounts[at].ID
	}
	return id
}

// listAlerts returns a copy of l that includes r's alerts, or l if its Listed is nil.
func (r *Report) listAlerts(l listing) listing {
	if l.Listed == nil {
		return l
	}
	l = l.with(listing{}, r.spelling)
	for _, e := range r.work().Alerts {
		outcomes := r.writtenOutcomes(e.ID)
		if !l.lists(e.ID) || (e.Status.Open() && !l.hasBefore(e.ID)) {
			l.Before[e.ID] = outcomes
		}
		if !l.lists(e.ID) && e.Status.Open() { // a decision must not become known, or it would no longer count
			l.Known[e.ID] = outcomes
		}
		l.Listed[e.ID] = 0
		if e.Status == StatusCleared && l.Known[e.ID] != nil {
			l.Listed[e.ID] = len(clearances(r.outcomes(e.ID)))
		}
	}
	return l
}

// withAlertsListed returns a copy of r whose listing includes r's alerts.
func (r *Report) withAlertsListed() *Report {
	listed := *r
	listed.history.own.listing = r.listAlerts(r.history.own.listing)
	return &listed
}

// RecordAlerts adds r's alerts to the month's listing in the data folder, and in the run's folder
// if that has one. It returns the report whose page relies on that record, or r on failure. Thus an
// interruption cannot leave a page whose alerts the next one opens again.
func (r *Report) RecordAlerts() (*Report, error) {
	if r.history.own.Listed == nil {
		return r, nil
	}
	defer disk.LockFolder(r.RunFolder)()
	f, _ := readFrozen(r.Run.storedIn(r.RunFolder)) // another report may have extended either record meanwhile
	spare := readSpare(r.Folder)
	all := r.listAlerts(f.with(spare, r.spelling).with(r.history.own.listing, r.spelling))
	isCurrent := func(l listing) bool { return maps.Equal(l.Listed, all.Listed) && len(l.Before) == len(all.Before) }
	var err error
	if dir := r.history.own.run.Dir; r.Folder != "" && !(isCurrent(spare) && spare.covers(dir)) {
		next := frozen{Version: 1, Month: r.month(), listing: all}
		next.Reports = spare.Reports
		if !spare.covers(dir) {
			next.Reports = append(next.Reports, filepath.Base(dir))
		}
		err = store.Write(filepath.Join(r.Folder, store.ListedFile), marshal(next))
	}
	if f.Listed != nil { // then the spare is optional, since investigators may be unable to write to the data
		err = nil
		if !isCurrent(f.listing) {
			f.listing = all
			err = store.Write(filepath.Join(r.RunFolder, r.Run.FileName(store.FrozenFile)), marshal(f))
		}
	}
	if err != nil {
		return r, err
	}
	return r.withAlertsListed(), nil
}

// isClosed reports whether account id has a clearance that was added after a report of this month
// had listed it. The clearance must not be about an earlier month, unless it repeats a known one.
func (r *Report) isClosed(id string) bool {
	own, all := r.history.own, clearances(r.outcomes(id))
	if !own.lists(id) {
		return slices.ContainsFunc(all, func(o TiedOutcome) bool { return o.OnPage && o.Month() == r.month() })
	}
	forMonth := func(o TiedOutcome) bool { return cmp.Or(o.Month(), r.month()) >= r.month() }
	// Once a copy of a known line has closed the alert, correcting that line must not reopen it.
	if n := own.Listed[id]; n > 0 && len(all) >= n && slices.ContainsFunc(all, forMonth) {
		return true
	}
	return slices.ContainsFunc(clearances(r.outcomesSince(own.listing, id)), func(o TiedOutcome) bool {
		return forMonth(o) || slices.Contains(own.Known[id], o.Outcome)
	})
}

func clearances(outcomes []TiedOutcome) []TiedOutcome {
	return without(outcomes, func(o TiedOutcome) bool { return o.Reported })
}
