package analysis

import (
	"cmp"
	"math"
	"path/filepath"
	"slices"
	"time"

	"riskprop/party/bank/store"
	"riskprop/party/ledger"
)

// The values of [EarnedMonth.State].
const (
	stateRecorded   = "recorded"
	stateUnrecorded = "not recorded"
	stateDamaged    = "unreadable"
	stateLocal      = "no joint result"
)

// Earned shows what the joint ranking gained over the bank's local ranking, by comparing the
// outcomes of their alerts. It contains no account ids. See docs/evaluation.md for the rules.
type Earned struct {
	Months []EarnedMonth `json:"months"` // oldest first, ending with the result's month
	Total  Tallies       `json:"total"`  // totals over all months, counting each account once

	// Previous is the path from this run's folder to the previous run's folder. It is empty if
	// there is no previous run, or if both are in the same results folder.
	Previous string `json:"previous,omitempty"`
}

// EarnedMonth is one month of [Earned]. Tallies is nil unless State is "recorded".
type EarnedMonth struct {
	Month   string `json:"month,omitempty"`
	Session string `json:"session,omitempty"`
	State   string `json:"state"`
	*Tallies
}

// Tallies groups alert counts by which rankings selected the alert.
type Tallies struct {
	Both      Tally `json:"both"`
	JointOnly Tally `json:"joint_only"`
	LocalOnly Tally `json:"local_only"`
}

// Tally counts alerts by their outcomes.
type Tally struct {
	Reported int `json:"reported"`
	Cleared  int `json:"cleared"`
	Pending  int `json:"pending"`
}

// Sum returns the number of alerts.
func (t Tally) Sum() int { return t.Reported + t.Cleared + t.Pending }

// Earned tallies the current outcomes of the alerts that [Options.Freeze] recorded for this run and
// for the runs loaded by [Result.ReadHistory].
func (r *Report) Earned() Earned {
	var e Earned
	if at := r.history.previous.folder(); at != "" && store.ScoresOf(at) != store.ScoresOf(r.history.own.run.Dir) {
		e.Previous, _ = filepath.Rel(r.history.own.run.Dir, at) // on error, no link is recorded
	}
	total := make(verdicts)
	for _, runs := range r.runsByMonth() {
		s := runs[0]
		row := EarnedMonth{Month: s.month(), Session: s.run.Session, State: cmp.Or(s.state, stateUnrecorded)}
		if s.run.Err != nil {
			row.Session = filepath.Base(s.run.Dir)
		} else if s.run.Session == "" {
			row.State = stateLocal
		}
		if row.State == stateRecorded {
			month := r.verdicts(runs...)
			row.Tallies = new(month.tally())
			total.merge(month)
		}
		e.Months = append(e.Months, row)
	}
	e.Total = total.tally()
	return e
}

// runsByMonth groups the runs by month. The first run in each group supersedes the others.
func (r *Report) runsByMonth() (months [][]storedRun) {
	runs := slices.Clone(r.history.earlier)
	slices.SortStableFunc(runs, func(a, b storedRun) int {
		return cmp.Or(cmp.Compare(a.month(), b.month()), r.compareRuns(a.run, b.run))
	})
	own := r.history.own
	own.run = r.Run.storedIn(own.run.Dir)
	own.Month = r.month()
	runs = append(runs, own)
	for i, s := range runs {
		if i == 0 || s.month() == "" || s.month() != runs[i-1].month() {
			months = append(months, nil)
		}
		months[len(months)-1] = slices.Insert(months[len(months)-1], 0, s)
	}
	return months
}

// verdict is the outcome attributed to an alert.
type verdict struct {
	outcome  int
	distance float64 // months between alert and outcome; 0.5 is subtracted so that a dated report wins ties
	by       rankings
}

// Values of verdict.outcome. When months are merged, the highest value wins.
const (
	outcomePending = iota
	outcomeCleared
	outcomeReported
)

type verdicts map[string]verdict // keyed by normalized account id

// verdicts returns the verdicts for one month's alerts. runs[0] is the month's current run, and the
// rest are superseded. A repeat run omits alerts that were already decided, so decided alerts are
// also taken from the superseded runs.
func (r *Report) verdicts(runs ...storedRun) verdicts {
	all := make(verdicts)
	for i, s := range runs {
		for id, by := range s.listedBy() {
			v := nearestOutcome(r.outcomesSince(s.listing, id), s.Month)
			v.by = by
			id = ledger.NormalizeID(id)
			if all[id].by == 0 && (i == 0 || v.outcome != outcomePending) {
				all[id] = v
			}
		}
	}
	return all
}

// caseMonths is how many months of later payments an alert's investigation may cover.
const caseMonths = 2

// nearestOutcome returns the outcome that counts for the month closest to month, so that a later
// case does not change an earlier verdict. It ignores outcomes about payments more than caseMonths
// after month, and the clearance of an earlier month's alert. In a tie, a dated report wins;
// otherwise the last outcome in the list wins.
func nearestOutcome(outcomes []TiedOutcome, month string) verdict {
	v := verdict{distance: math.Inf(1)}
	for _, o := range outcomes {
		later := monthNumber(cmp.Or(o.AlertMonth(), month)) - monthNumber(month)
		distance := math.Abs(float64(later))
		if o.Reported && o.Month() != "" {
			distance -= 0.5
		}
		laterCase := month != "" && later > caseMonths && o.AlertMonth() == o.Month()
		earlierClearance := later < 0 && o.Alert != "" && !o.Reported
		if distance > v.distance || laterCase || earlierClearance {
			continue
		}
		v = verdict{outcome: outcomeCleared, distance: distance}
		// A report that belongs to no alert overrules a clearance that is dated in the same month.
		overrules := func(other TiedOutcome) bool {
			return other.Reported && other.Alert == "" && other.Month() == o.Month()
		}
		if o.Reported || (o.Alert != "" && slices.ContainsFunc(outcomes, overrules)) {
			v.outcome = outcomeReported
		}
	}
	return v
}

// monthNumber numbers months such as 2026-11 consecutively. It returns 0 for any other text.
func monthNumber(month string) int {
	t, _ := time.Parse("2006-01", month) // on error, t is the zero time, which yields 0
	return 12*(t.Year()-1) + int(t.Month()-1)
}

// merge adds a later month's verdicts, keeping the highest outcome for each account. If the
// outcomes are equal, it keeps the verdict whose month is closer to the outcome's date, or else the
// earlier verdict. This stops a delayed investigation from moving an alert to another tally.
func (all verdicts) merge(month verdicts) {
	for id, v := range month {
		old, listed := all[id]
		if !listed || v.outcome > old.outcome || (v.outcome == old.outcome && v.distance < old.distance) {
			all[id] = v
		}
	}
}

func (all verdicts) tally() (t Tallies) {
	groups := [...]*Tally{byJoint: &t.JointOnly, byLocal: &t.LocalOnly, byJoint | byLocal: &t.Both}
	for _, v := range all {
		switch v.outcome {
		case outcomeReported:
			groups[v.by].Reported++
		case outcomeCleared:
			groups[v.by].Cleared++
		default:
			groups[v.by].Pending++
		}
	}
	return t
}

// earnedView is the template data for the report's [Earned] section.
type earnedView struct {
	Earned
	// Shown reports whether the page has the section. Until an alert has an outcome, there is
	// nothing to compare. An unreadable month may have outcomes, so it is shown too.
	Shown   bool
	Current *Tallies // this month's tallies; nil if not recorded
	Longest int      // length of the chart's longest bar, in alerts
	// Chance reports whether chance could explain the difference between the reporting rates of
	// joint-only and local-only alerts (binomial test at about 5 %).
	Chance bool

	Unlisted []string // ids of this run's undecided local-only alerts that are not in a case
}

func (r renderer) earnedView() earnedView {
	v := earnedView{Earned: r.Earned()}
	hasOutcome := func(t Tally) bool { return t.Pending < t.Sum() }
	v.Shown = slices.ContainsFunc([]Tally{v.Total.Both, v.Total.JointOnly, v.Total.LocalOnly}, hasOutcome)
	for _, m := range v.Months {
		v.Shown = v.Shown || m.State == stateDamaged
		v.Current = m.Tallies
		if m.Tallies != nil {
			v.Longest = max(v.Longest, m.JointOnly.Sum(), m.LocalOnly.Sum(), 1)
		}
	}
	joint, local := v.Total.JointOnly, v.Total.LocalOnly
	reports := float64(joint.Reported + local.Reported)
	share := float64(joint.Reported+joint.Cleared) / max(1, reports+float64(joint.Cleared+local.Cleared))
	v.Chance = math.Abs(float64(joint.Reported)-reports*share)-0.5 < 2*math.Sqrt(reports*share*(1-share))
	by := r.history.own.listedBy()
	for _, id := range r.history.own.Local {
		if by[id] == byLocal && r.labels.Outcomes[id] == "" && r.work().entries[id].Case == 0 {
			v.Unlisted = append(v.Unlisted, id)
		}
	}
	return v
}
