package register

import (
	"cmp"
	"maps"
	"slices"

	"riskprop/party/audit/internal/heads"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/human"
	"riskprop/party/month"
)

// firstRow is the earliest month for which an empty row is added to fill a gap. It limits the
// number of such rows.
const firstRow = "2000-01"

// Values of Row.State. The field may also be heads.StatusFailed, heads.StatusUnverified or
// heads.StatusLost.
const (
	StateDone    = "done"
	StateOpen    = "open"
	StateMissed  = "missed"
	StateUnknown = "unknown"
)

// Values of Row.Basis, the kind of source that a row is based on.
const (
	BasisLog     = "log"
	BasisHeads   = "heads"
	BasisExports = "exports"
	BasisNone    = "none"
)

// Row is a month in the register. Its JSON format is described in docs/outputs.md.
type Row struct {
	Month      string         `json:"month"`
	State      string         `json:"state"`
	Log        string         `json:"log"`
	Basis      string         `json:"basis"`
	Members    []string       `json:"members"`          // members according to the agreed terms
	Absent     []string       `json:"absent,omitempty"` // members absent from every run
	Ready      []string       `json:"ready,omitempty"`  // banks that ever reported ready; nil if the month is done
	Runs       int            `json:"runs"`
	MaxRuns    int            `json:"max_runs"` // run limit, including agreed repeats; 0 means no limit
	Released   map[string]int `json:"released"` // number of scores released to each bank over all runs
	AtMost     bool           `json:"at_most,omitempty"`
	Incomplete bool           `json:"incomplete,omitempty"` // whether Runs and Released may be missing some runs
	Deviations texts          `json:"deviations,omitempty"` // problems found in the month and its sessions
	Sessions   []*Entry       `json:"sessions"`

	Agreed config.Terms `json:"-"` // the month's terms in the latest edition
}

func (b *builder) addRows(entries []*Entry) {
	r := b.result
	byMonth := make(map[string][]*Entry)
	for _, name := range b.rowMonths(entries) {
		byMonth[name] = []*Entry{}
	}
	for _, e := range entries {
		// A single bank can invent a session for any month, so a session alone creates no row.
		if len(b.survey.History(e.month)) == 0 || byMonth[e.month] == nil {
			r.Outside = append(r.Outside, e)
		} else {
			byMonth[e.month] = append(byMonth[e.month], e)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byMonth)) {
		history := b.survey.History(name)
		if len(history) == 0 || (len(byMonth[name]) == 0 && b.isUnreadable(history[0].Excerpt().Log)) {
			continue
		}
		one := b.newRow(history[0], byMonth[name])
		r.Months = append(r.Months, one)
		r.Deviations = append(r.Deviations, one.Deviations...)
	}
	r.Deviations = append(r.Deviations, deviationsOf(r.Outside)...)
}

func (b *builder) setPeriod() {
	r := b.result
	if len(r.Months) == 0 {
		return
	}
	r.From, r.Until = r.Months[0].Month, r.Months[len(r.Months)-1].Month
	for name := r.From; name < r.Until; name = dates.AddMonths(name, 1) {
		if !b.covers(name) {
			r.Omitted = append(r.Omitted, name)
		}
	}
}

// rowMonths returns the months of the register's period that may get a row, possibly with
// duplicates. A month qualifies if several banks began it or reported ready for it, or if one of
// its sessions was lost. So does the invitation's first month, if it names one and that month is
// over. Gaps are then filled, up to and including the previous calendar month.
func (b *builder) rowMonths(entries []*Entry) []string {
	last := b.lastMonth()
	var months []string
	for _, log := range b.survey.known.Invitation.Logs(b.Now()) {
		if b.isUnattested(log) || log.From > last {
			continue
		}
		from := log.From
		if from == "" && !b.survey.hasLog(log.Name) && b.Party != nil {
			from = log.Until
		}
		months = append(months, min(cmp.Or(from, last), last))
	}
	for _, e := range entries {
		if e.month != "" && (e.Status == heads.StatusLost || e.isJoint()) {
			months = append(months, e.month)
		}
	}
	for name := range b.survey.byMonth {
		if _, credible := b.survey.readyBanks(name); credible {
			months = append(months, name)
		}
	}
	if months == nil {
		return nil
	}
	for name := max(slices.Min(months), firstRow); name <= last; name = dates.AddMonths(name, 1) {
		months = append(months, name)
	}
	return slices.DeleteFunc(months, func(name string) bool { return !b.covers(name) })
}

func (b *builder) lastMonth() string { return dates.LastMonth(b.Now()) }

// readyBanks returns the banks that offered to run the named month, and whether their number
// exceeds the consortium's threshold.
func (v *Survey) readyBanks(name string) (banks []string, credible bool) {
	return v.witnesses(name, v.byMonth[name], func(s statement) bool { return month.Waits(s.State) })
}

func (b *builder) newRow(t config.Terms, entries []*Entry) *Row {
	runs, limit, deviations := countRuns(t, entries)
	r := &Row{Month: t.Month, Log: t.Excerpt().Log, Members: t.Consortium.Roster().Names(), Runs: len(runs),
		MaxRuns: limit, Released: make(map[string]int), Sessions: entries, Agreed: t,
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
	runsLeft := r.MaxRuns == 0 || r.Runs < r.MaxRuns
	r.Incomplete = r.State == StateUnknown || (runsLeft && (r.Basis == BasisExports || b.mayBeStale(r)))
	if r.Basis != BasisNone {
		b.checkEarlierRuns(r)
	}
	if r.State != StateDone {
		r.Ready, _ = b.survey.readyBanks(r.Month)
	}
	return r
}

func (b *builder) basisOf(r *Row) string {
	at := slices.IndexFunc(b.survey.logs, func(s *Source) bool { return s.LogName == r.Log })
	exported := func(e *Entry) bool { return e.source != nil && e.source.IsExport }
	switch {
	case at < 0 && slices.ContainsFunc(r.Sessions, exported):
		return BasisExports
	case at < 0:
		return BasisNone
	case b.survey.logs[at].Saved != nil, slices.ContainsFunc(r.Sessions,
		func(e *Entry) bool { return e.RecordedBy != "" }):
		return BasisHeads
	}
	return BasisLog
}

// setState sets r.State. If the members agreed to repeat the month, sessions from before the repeat
// are ignored. A missing result is recorded as a deviation once the month can no longer run.
func (b *builder) setState(r *Row, t config.Terms) {
	subject, sessions := r.Month, r.Sessions
	if b.survey.isRepeated(r.Month) {
		subject = "the repeat " + t.Session.ID
		sessions = slices.DeleteFunc(slices.Clone(sessions), func(e *Entry) bool { return !e.isAttemptOf(t) })
	}
	has := func(status string) bool {
		return slices.ContainsFunc(sessions, func(e *Entry) bool {
			return e.Status == status && (e.Run || e.Deviations != nil)
		})
	}
	ran := slices.ContainsFunc(sessions, func(e *Entry) bool { return e.Run })
	deadline := t.Session.Deadline
	expired := !deadline.IsZero() && b.Now().After(deadline)
	spent := ran && r.MaxRuns > 0 && r.Runs >= r.MaxRuns && !has(heads.StatusUnfinished)
	switch {
	case has(heads.StatusResult):
		r.State = StateDone
	case has(heads.StatusUnverified):
		r.State = heads.StatusUnverified
	case has(heads.StatusLost):
		r.State = heads.StatusLost
	case r.Basis == BasisNone, !spent && b.mayBeStale(r):
		r.State = StateUnknown
	case spent, ran && expired:
		r.State = heads.StatusFailed
		r.Deviations.addf("%s has no result, although scores were sent", subject)
	case expired:
		r.State = StateMissed
		r.Deviations.addf("%s has no result, and its deadline was %s", subject, human.Timestamp(deadline))
	default:
		r.State = StateOpen
	}
	b.reportMissingLog(r, subject, expired || r.Month < b.lastMonth())
}

// reportMissingLog reports a month whose log is unavailable or incomplete, unless the log need not
// exist yet. In an offline audit, this is a deviation only if the month is overdue.
func (b *builder) reportMissingLog(r *Row, subject string, overdue bool) {
	switch {
	case r.Basis == BasisHeads && r.State == StateUnknown:
		const text = "%s has no result in the saved heads of %s, which may have been saved while it was open: " +
			"pass the operator's copy with --evidence"
		// For a former member, which can no longer read the log, add a note instead of a deviation.
		if slices.Contains(b.Readable, r.Log) || (b.Party == nil && overdue) {
			r.Deviations.addf(text, subject, r.Log)
		} else {
			b.result.Notes.addf(text+".", subject, r.Log)
		}
	case r.Basis != BasisNone || b.isUnreadable(r.Log):
	case r.State == StateUnknown && slices.Contains(b.pending, r.Log): // addNotes lists these logs
	case b.Party != nil:
		r.Deviations.addf("%s is on the log %s, which neither responds nor has saved heads", r.Month, r.Log)
		b.Hooks.Notify(client.Warning, "the log %s of %s does not respond: if it was retired, "+
			"pass a copy of the operator's saved heads with --evidence", r.Log, r.Month)
	case r.State == StateUnknown && overdue:
		r.Deviations.addf("%s has neither an export nor saved heads of its log %s", r.Month, r.Log)
	}
}

func deviationsOf(entries []*Entry) (list texts) {
	for _, e := range entries {
		for _, text := range e.Deviations {
			list.addf("%s: %s", e.Session, text)
		}
	}
	return list
}
