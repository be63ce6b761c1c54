package analysis

import (
	"cmp"
	"errors"
	"io/fs"
	"slices"
	"strings"

	"riskprop/bus/disk"
	"riskprop/party/ledger"
	"riskprop/party/parallel"
	"riskprop/party/store"
)

// frozen is the content of a [store.FrozenFile]. For a local report it lists no alerts.
type frozen struct {
	Version int      `json:"version"`
	Data    string   `json:"data"` // data digest from run.json
	Month   string   `json:"month,omitempty"`
	Joint   []string `json:"joint,omitempty"` // open alerts, in joint rank order
	Local   []string `json:"local,omitempty"` // top undecided accounts by local rank, at most len(Joint)

	// Known records the outcomes that existed before the run, by account id. It covers the accounts
	// in Joint and Local, and accounts with an undated outcome. If Month is empty, all outcomes are
	// treated as undated.
	//
	// For a Listed account outside Joint and Local, it has the outcomes that existed when the month
	// first listed the account.
	Known map[string][]ledger.Outcome `json:"known,omitempty"`

	// Listed has the accounts that a report of Month has listed as alerts. Each report extends it.
	// It is nil if the month has no such record; see [Report.freeze].
	//
	// If the latest report showed an account as cleared despite Known clearances, its value is the
	// number of clearances at that time. Otherwise it is 0.
	Listed map[string]int `json:"listed,omitzero"`
}

// readFrozen reads run's [store.FrozenFile]. f is empty unless state is stateRecorded.
func readFrozen(run store.Run) (f frozen, state string) {
	const maxValues = 1_000_000 // far more ids than a month's reports can list
	text, err := disk.ReadText(run.Path(store.FrozenFile))
	if err == nil {
		err = disk.DecodeJSON(text, &f, maxValues, "known")
	}
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return frozen{}, stateUnrecorded
	case err != nil, f.Version != 1, f.Data != run.Data.Digest:
		return frozen{}, stateDamaged
	case f.Known == nil:
		f.Known = make(map[string][]ledger.Outcome)
	}
	return f, stateRecorded
}

// freeze returns the alerts of a run that has no results yet; see [Options.Freeze].
//
// If monthly is set, it also continues the month's record of listed alerts, so that a clearance
// closes only an alert that somebody could have seen. Without a complete record, there is no
// telling which alerts were closed by people who had seen them. The month's clearances then close
// alerts by their dates alone.
func (r *Report) freeze(monthly bool, lastReport string) storedRun {
	reports, complete := r.history.reportsOf(r.month(), lastReport)
	f := frozen{Version: 1, Data: r.Run.Data.Digest, Month: r.month(), Known: make(map[string][]ledger.Outcome)}
	if r.Run.Session != "" {
		f.Joint, f.Local = r.openAlertIDs()
	}
	for _, id := range slices.Concat(f.Joint, f.Local) {
		if outcomes := r.outcomes(id); outcomes != nil {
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
		if !own || outcome == "" || !slices.ContainsFunc(r.outcomes(id), undated) {
			continue
		}
		if first >= 0 {
			f.Known[id] = r.history.earlier[first].Known[id]
		} else if !monthly || complete {
			f.Known[id] = r.outcomes(id)
		}
	}
	if monthly && complete {
		f.continueListing(reports, r.ledger)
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

// outcomes returns an account's outcome history, even if the account no longer exists.
func (r *Report) outcomes(id string) []ledger.Outcome {
	return r.labels.History[ledger.NormalizeID(id)]
}

// outcomesSince returns the account's outcomes that are not in f.Known. Dates cannot identify new
// outcomes, since they refer to the payments rather than the decision.
func (r *Report) outcomesSince(f frozen, id string) []ledger.Outcome {
	list := slices.Clone(r.outcomes(id))
	for _, known := range f.Known[id] {
		if at := slices.Index(list, known); at >= 0 {
			list = slices.Delete(list, at, at+1)
		}
	}
	return list
}

// earlierOutcome checks whether an account's outcome is not a decision on this month's alert. If
// so, it returns the outcome's date or "undated"; otherwise it returns "". See
// [Entry.ClearedEarlier].
func (r *Report) earlierOutcome(id string) string {
	if r.outcomes(id) == nil || r.isDecided(id) {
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
	forMonth := func(o ledger.Outcome) bool { return month != "" && o.Month() >= month }
	undated := func(o ledger.Outcome) bool { return o.Reported == reported && (o.Month() == "" || month == "") }
	return slices.ContainsFunc(r.outcomes(id), forMonth) ||
		slices.ContainsFunc(r.outcomesSince(r.history.own.frozen, id), undated)
}
