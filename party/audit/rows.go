package audit

import (
	"cmp"
	"maps"
	"slices"

	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/month"
)

// firstRow bounds the number of empty rows.
const firstRow = "2000-01"

// The states of a month, besides statusFailed, statusUnverified and statusLost.
const (
	stateDone    = "done"
	stateOpen    = "open"
	stateMissed  = "missed"
	stateUnknown = "unknown"
)

// What a row rests on.
const (
	basisLog     = "log"
	basisHeads   = "heads"
	basisExports = "exports"
	basisNone    = "none"
)

// row is a month in the register.
type row struct {
	Month      string         `json:"month"`
	State      string         `json:"state"`
	Log        string         `json:"log"`
	Basis      string         `json:"basis"`
	Members    []string       `json:"members"`          // by the terms
	Absent     []string       `json:"absent,omitempty"` // from all runs
	Ready      []string       `json:"ready,omitempty"`  // at any time; only without a result
	Runs       int            `json:"runs"`
	MaxRuns    int            `json:"max_runs"` // with the agreed repeats; 0: no limit
	Released   map[string]int `json:"released"` // over all runs
	AtMost     bool           `json:"at_most,omitempty"`
	Deviations texts          `json:"deviations,omitempty"` // with those of its sessions
	Sessions   []*entry       `json:"sessions"`

	agreed config.Terms
}

// isIncomplete reports whether the month may have released scores that nobody has counted.
func (r *row) isIncomplete() bool {
	return r.State == stateUnknown || slices.ContainsFunc(r.Sessions, func(e *entry) bool {
		return e.Released == nil && e.Deviations != nil && (e.Status == statusLost || e.Status == statusUnverified)
	})
}

// total is the sum of the rows.
type total struct {
	Released   map[string]int `json:"released"`
	AtMost     bool           `json:"at_most,omitempty"`
	Incomplete bool           `json:"incomplete,omitempty"`
}

func totalOf(months []*row) total {
	t := total{Released: make(map[string]int)}
	for _, m := range months {
		t.AtMost = t.AtMost || m.AtMost
		t.Incomplete = t.Incomplete || m.isIncomplete()
		for bank, count := range m.Released {
			t.Released[bank] += count
		}
	}
	return t
}

func (b *builder) addRows(entries []*entry) {
	r := b.register
	byMonth := make(map[string][]*entry)
	for _, name := range b.dueMonths(entries) {
		byMonth[name] = []*entry{}
	}
	for _, e := range entries {
		if len(b.history(e.month)) == 0 || byMonth[e.month] == nil { // one bank can name any month
			r.Outside = append(r.Outside, e)
		} else {
			byMonth[e.month] = append(byMonth[e.month], e)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byMonth)) {
		history := b.history(name)
		if len(history) == 0 || len(byMonth[name]) == 0 && b.isClosed(history[0].Excerpt().Log) {
			continue
		}
		one := b.newRow(history[0], byMonth[name])
		r.Months = append(r.Months, one)
		r.Deviations = append(r.Deviations, one.Deviations...)
	}
	r.Deviations = append(r.Deviations, deviationsOf(r.Outside)...)
	r.Total = totalOf(r.Months)
}

func (b *builder) setPeriod() {
	r := b.register
	if len(r.Months) == 0 {
		return
	}
	r.From, r.Until = r.Months[0].Month, r.Months[len(r.Months)-1].Month
	for name := r.From; name < r.Until; name = dates.AddMonths(name, 1) {
		if !b.wants(name) {
			r.Omitted = append(r.Omitted, name)
		}
	}
}

// dueMonths returns the months from the first to the last complete one, and later ones that banks
// have turned to. If the invitation has no first month, several banks must show where to begin.
func (b *builder) dueMonths(entries []*entry) []string {
	last := b.lastMonth()
	months := []string{last}
	for _, log := range b.known.Invitation.Logs(b.now()) {
		from := log.From
		if from == "" && !b.hasLog(log.Name) && b.client != nil {
			from = log.Until
		}
		months = append(months, min(cmp.Or(from, last), last))
	}
	for _, e := range entries {
		if e.month != "" && (e.Status == statusLost || e.isJoint()) {
			months = append(months, e.month)
		}
	}
	named := make(map[string]bool)
	for _, s := range b.statements {
		named[s.Month] = true
	}
	for name := range named {
		if _, credible := b.ready(name); credible {
			months = append(months, name)
		}
	}
	for name := max(slices.Min(months), firstRow); name < last; name = dates.AddMonths(name, 1) {
		months = append(months, name)
	}
	return slices.DeleteFunc(months, func(name string) bool { return !b.wants(name) })
}

func (b *builder) lastMonth() string { return dates.LastMonth(b.now()) }

// ready returns the banks that have offered to run a month.
func (v *survey) ready(name string) (banks []string, credible bool) {
	return v.stated(name, func(s statement) bool { return s.Month == name && month.Waits(s.State) })
}

func (b *builder) newRow(t config.Terms, entries []*entry) *row {
	runs, limit, deviations := countRuns(t, entries)
	r := &row{Month: t.Month, Log: t.Excerpt().Log, Members: t.Consortium.Roster().Names(), Runs: len(runs),
		MaxRuns: limit, Released: make(map[string]int), Sessions: entries, agreed: t,
		Deviations: append(deviations, deviationsOf(entries)...)}
	absences := make(map[string]int)
	for _, e := range entries {
		if !e.Run {
			continue
		}
		r.AtMost = r.AtMost || e.AtMost
		for name, count := range e.Released {
			r.Released[name] += count
		}
		for _, name := range e.Absent {
			absences[name]++
			if absences[name] == r.Runs {
				r.Absent = append(r.Absent, name)
			}
		}
	}
	r.Basis = b.basisOf(r)
	b.setState(r, t)
	if r.State != stateDone {
		r.Ready, _ = b.ready(r.Month)
	}
	return r
}

func (b *builder) basisOf(r *row) string {
	at := slices.IndexFunc(b.logs, func(s *source) bool { return s.logName == r.Log })
	exported := func(e *entry) bool { return e.source != nil && e.source.isExport() }
	switch {
	case at < 0 && slices.ContainsFunc(r.Sessions, exported):
		return basisExports
	case at < 0:
		return basisNone
	case b.logs[at].saved != nil, slices.ContainsFunc(r.Sessions, func(e *entry) bool { return e.RecordedBy != "" }):
		return basisHeads
	}
	return basisLog
}

// setState says where a month stands, or its repeat if there is one. Without a result it deviates,
// unless it may still get one.
func (b *builder) setState(r *row, t config.Terms) {
	subject, sessions := r.Month, r.Sessions
	if b.isRepeated(r.Month) {
		subject = "the repeat " + t.Session.ID
		sessions = slices.DeleteFunc(slices.Clone(sessions), func(e *entry) bool {
			return !client.MonthTerms(t).Owns(e.Session)
		})
	}
	has := func(status string) bool {
		return slices.ContainsFunc(sessions, func(e *entry) bool {
			return e.Status == status && (e.Run || e.Deviations != nil)
		})
	}
	ran := slices.ContainsFunc(sessions, func(e *entry) bool { return e.Run })
	deadline := t.Session.Deadline
	expired := !deadline.IsZero() && b.now().After(deadline)
	switch {
	case has(statusResult):
		r.State = stateDone
	case has(statusUnverified):
		r.State = statusUnverified
	case has(statusLost):
		r.State = statusLost
	case r.Basis == basisNone:
		r.State = stateUnknown
	case ran && (expired || r.MaxRuns > 0 && r.Runs >= r.MaxRuns && !has(statusUnfinished)):
		r.State = statusFailed
		r.Deviations.addf("%s has no result, although scores were sent", subject)
	case expired:
		r.State = stateMissed
		r.Deviations.addf("%s has no result, and its deadline was %s", subject, stamp(deadline))
	default:
		r.State = stateOpen
	}
	switch {
	case r.Basis != basisNone || b.isClosed(r.Log):
	case b.client != nil:
		r.Deviations.addf("%s is on the log %s, which neither answers nor has saved heads", r.Month, r.Log)
		b.Hooks.Notify(client.Warning, "the log %s of %s does not answer: "+
			"if it was retired, name a copy of the operator's saved heads under --evidence", r.Log, r.Month)
	case r.State == stateUnknown && (expired || r.Month < b.lastMonth()):
		r.Deviations.addf("%s has neither an export nor saved heads of its log %s", r.Month, r.Log)
	}
}

func deviationsOf(entries []*entry) (list texts) {
	for _, e := range entries {
		for _, text := range e.Deviations {
			list.addf("%s: %s", e.Session, text)
		}
	}
	return list
}
