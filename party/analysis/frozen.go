package analysis

import (
	"cmp"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"riskprop/bus/disk"
	"riskprop/party/bank/store"
	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// frozen is the content of a [store.FrozenFile]. For a local report it lists no alerts.
type frozen struct {
	Version int      `json:"version"`
	Data    string   `json:"data"` // data digest from run.json
	Month   string   `json:"month,omitempty"`
	Joint   []string `json:"joint,omitempty"` // open alerts, in joint rank order
	Local   []string `json:"local,omitempty"` // top undecided accounts by local rank, at most len(Joint)

	listing
}

func decodeFrozen(path string) (f frozen, err error) {
	const maxValues = 1_000_000 // far more ids than a month's reports can list
	text, err := disk.ReadText(path)
	if err == nil {
		err = disk.DecodeJSON(text, &f, maxValues, "known")
	}
	return f, err
}

// readFrozen reads run's [store.FrozenFile]. f is empty unless state is stateRecorded.
func readFrozen(run store.Run) (f frozen, state string) {
	f, err := decodeFrozen(run.Path(store.FrozenFile))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return frozen{}, stateUnrecorded
	case err != nil, f.Version != 1, f.Data != run.Data.Digest:
		return frozen{}, stateDamaged
	case f.Listed != nil:
		f.listFrozen()
	}
	return f, stateRecorded
}

// listFrozen adds the alerts in f.Joint and f.Local to the listing.
func (f *frozen) listFrozen() {
	alerts := newListing()
	for id := range f.listedBy() {
		alerts.Listed[id] = 0
		alerts.Known[id] = f.Known[id]
		alerts.Before[id] = f.Known[id]
	}
	f.listing = f.with(alerts, func(id string) string { return id })
}

// freeze returns the alerts of a run that has no results yet; see [Options.Freeze].
//
// If monthly is set, it also continues the month's record of listed alerts, so that a clearance
// closes only an alert that somebody could have seen. Without a complete record, there is no
// telling which alerts were closed by people who had seen them. The month's clearances then close
// alerts by their dates alone.
func (r *Report) freeze(monthly bool, lastReport string) storedRun {
	reports := without(r.history.earlier, func(s storedRun) bool { return s.month() != r.month() || !s.written })
	isLast := func(s storedRun) bool { return filepath.Base(s.run.Dir) == lastReport }
	if lastReport != "" && !slices.ContainsFunc(reports, isLast) {
		reports = append(reports, storedRun{run: store.Run{Dir: lastReport}}) // it has been removed
	}
	earlier := mergeListings(reports, r.history.spare, r.spelling)
	complete := earlier.Listed != nil
	f := frozen{Version: 1, Data: r.Run.Data.Digest, Month: r.month()}
	f.Known = make(map[string][]ledger.Outcome)
	if r.Run.Session != "" {
		f.Joint, f.Local = r.openAlertIDs()
	}
	for _, id := range slices.Concat(f.Joint, f.Local) {
		if outcomes := r.writtenOutcomes(id); outcomes != nil {
			f.Known[id] = outcomes
		}
	}
	// Add accounts with undated outcomes to Known. An undated clearance in Known is attributed to
	// an earlier month, which reopens the alert. If this month already has a joint or local report,
	// reuse that report's Known entries, so that alerts decided since then stay closed.
	first := slices.IndexFunc(r.history.earlier, func(s storedRun) bool { return f.Month != "" && s.Month == f.Month })
	undated := func(o ledger.Outcome) bool { return o.Month() == "" || f.Month == "" }
	for id, outcome := range r.labels.Outcomes {
		_, own := r.ledger.Index(id) // do not retain former customers' ids in later months
		outcomes := r.writtenOutcomes(id)
		if !own || outcome == "" || !slices.ContainsFunc(outcomes, undated) {
			continue
		}
		if first >= 0 {
			f.Known[id] = r.history.earlier[first].Known[id]
		} else if !monthly || complete {
			f.Known[id] = outcomes
		}
	}
	if monthly && complete {
		f.listFrozen()
		f.add(earlier, r.spelling)
	}
	return storedRun{frozen: f, state: stateRecorded, written: true, run: r.history.own.run}
}

// openAlertIDs returns the ids of the open alerts in the joint and local rankings. The local list
// is truncated to the length of the joint list. Both rankings break ties by id, so ties cause no
// spurious differences. Accounts that start at 1 or were cleared earlier are omitted, since
// neither ranking found them.
func (r *Report) openAlertIDs() (joint, local []string) {
	s := r.alerts()
	for _, e := range s.Alerts {
		if e.Status.Open() && e.ClearedEarlier == "" && !e.startsAtOne() {
			joint = append(joint, e.ID)
		}
	}
	var open []*Account
	for i, a := range r.Accounts {
		isCandidate := r.labels.Outcomes[a.ID] == "" && !a.startsAtOne()
		if isCandidate && a.Turnover() >= s.MinTurnover && r.Run.hasRisk(a.Alone()) {
			open = append(open, &r.Accounts[i])
		}
	}
	parallel.Sort(open, func(a, b *Account) int {
		return cmp.Or(a.RankAlone-b.RankAlone, cmp.Compare(a.number, b.number))
	})
	for _, a := range open[:min(len(open), len(joint))] {
		local = append(local, a.ID)
	}
	return joint, local
}

// rankings is a bit set of byJoint and byLocal.
type rankings int

const (
	byJoint rankings = 1 << iota
	byLocal
)

// listedBy maps each alert's id to the rankings that selected it.
func (f frozen) listedBy() map[string]rankings {
	by := make(map[string]rankings)
	for _, id := range f.Joint {
		by[id] |= byJoint
	}
	for _, id := range f.Local {
		by[id] |= byLocal
	}
	return by
}

// month returns the session's month, falling back to the payments' month, or "" if unknown.
func (r *Result) month() string { return cmp.Or(r.Run.month(), r.ledger.Month()) }

// writtenOutcomes returns an account's outcome history, even if the account no longer exists.
func (r *Report) writtenOutcomes(id string) []ledger.Outcome {
	return r.labels.History[ledger.NormalizeID(id)]
}

// outcomes is like writtenOutcomes, but ties each outcome to its alert.
func (r *Report) outcomes(id string) []TiedOutcome { return r.outcomesFor(r.history.own.listing, id) }

// outcomesFor returns an account's outcomes as the month with the listing l reads them. A month
// without a record of its alerts goes by their dates.
func (r *Report) outcomesFor(l listing, id string) []TiedOutcome {
	if l.Listed == nil {
		return untied(r.writtenOutcomes(id))
	}
	return r.history.listings.Tie(r.labels, id)
}

// outcomesSince returns the account's outcomes that are not in l.Known.
func (r *Report) outcomesSince(l listing, id string) (list []TiedOutcome) {
	isNew := addedSince(l.Known[id], r.writtenOutcomes(id))
	for i, o := range r.outcomesFor(l, id) {
		if isNew[i] {
			list = append(list, o)
		}
	}
	return list
}

// earlierOutcome checks whether an account's outcome is not a decision on this month's alert. If
// so, it returns the outcome's date or "undated"; otherwise it returns "". See
// [Entry.ClearedEarlier].
func (r *Report) earlierOutcome(id string) string {
	if r.writtenOutcomes(id) == nil || r.isDecided(id) {
		return ""
	}
	date := r.labels.Dates[id]
	switch {
	case date <= ledger.BadDate:
		return "undated"
	case r.labels.NoDay[id]:
		return strings.TrimSuffix(date.String(), "-15")
	}
	return date.String()
}

// isDecided reports whether an account's outcome is a decision on this month's alert.
func (r *Report) isDecided(id string) bool {
	month, reported := r.month(), r.labels.Outcomes[id] == ledger.Reported
	if r.history.own.Listed != nil && !reported {
		return r.isClosed(id)
	}
	forMonth := func(o TiedOutcome) bool { return month != "" && o.AlertMonth() >= month }
	undated := func(o TiedOutcome) bool { return o.Reported == reported && (o.Month() == "" || month == "") }
	return slices.ContainsFunc(r.outcomes(id), forMonth) ||
		slices.ContainsFunc(r.outcomesSince(r.history.own.listing, id), undated)
}
