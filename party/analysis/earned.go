package analysis

import (
	"cmp"
	"encoding/json"
	"math"
	"path/filepath"
	"slices"
	"time"

	"riskprop/bus/disk"
	"riskprop/party/ledger"
	"riskprop/party/store"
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

// storedRun holds the data that Earned needs from a run's folder.
type storedRun struct {
	frozen
	run     store.Run
	state   string
	written bool // whether store.CasesFile or an alert snapshot exists; if so, Freeze does nothing
}

// storedIn returns a store.Run that identifies r in the folder dir.
func (r Run) storedIn(dir string) store.Run {
	run := store.Run{Dir: dir, Session: r.Session, Parameters: r.Parameters}
	run.Data.Digest = r.Data.Digest
	if r.Local != nil {
		run.Local = new(struct{})
	}
	return run
}

func readStoredRun(run store.Run) storedRun {
	s := storedRun{run: run}
	s.frozen, s.state = readFrozen(run)
	s.written = s.state != stateUnrecorded || store.Exists(run.Path(store.CasesFile))
	return s
}

func (s storedRun) month() string { return cmp.Or(string(s.run.Month()), s.Month) }

// ReadHistory loads the alert snapshots (see [store.FrozenFile]) of this run and the bank's earlier
// runs. dir is this run's folder, and need not exist. Earlier runs are found in sibling folders,
// and by following [Earned.Previous] back from the run given to [Result.Follow]. A damaged run is
// not an error; [Result.Earned] flags it.
func (r *Result) ReadHistory(dir string) {
	dir, _ = filepath.Abs(dir) // fails only if the working directory is unknown
	r.own.run.Dir = dir
	if old := store.ReadRun(dir); old.Err != nil || old.Data.Digest == r.Run.Data.Digest {
		r.own = readStoredRun(r.Run.storedIn(dir))
	}
	chain := []string{dir}
	for at := r.previous.folder(); at != "" && !slices.Contains(chain, at); at = linkedRun(at) {
		chain = append(chain, at)
	}
	slices.Reverse(chain)
	var runs []store.Run
	var parents []string
	for _, at := range chain {
		runs = append(runs, store.ReadRun(at))
		parents = append(parents, store.ScoresOf(at))
	}
	for _, parent := range slices.Compact(parents) {
		neighbours, _ := store.AllRuns(parent) // the folder may not exist before the first run
		runs = append(runs, neighbours...)
	}
	r.history = nil
	seen := make(map[string]bool)
	for i, run := range runs {
		if !r.isOwn(run) || (run.Dir == dir && run.Local == nil) || seen[run.Dir] {
			continue
		}
		seen[run.Dir] = true
		if s := readStoredRun(run); i < len(chain) || (s.month() != "" && s.month() <= r.month()) {
			r.history = append(r.history, s)
		}
	}
}

// linkedRun returns the folder recorded as [Earned.Previous] by the run in dir, or "".
func linkedRun(dir string) string {
	var e struct{ Previous string }
	text, _ := disk.ReadText(filepath.Join(dir, store.EarnedFile)) // an unreadable file ends the chain of runs
	if json.Unmarshal(text, &e) != nil || e.Previous == "" {
		return ""
	}
	return filepath.Join(dir, e.Previous)
}

// Earned tallies the current outcomes of the alerts that [Result.Freeze] recorded for this run and
// for the runs loaded by [Result.ReadHistory].
func (r *Result) Earned() Earned {
	var e Earned
	if at := r.previous.folder(); at != "" && store.ScoresOf(at) != store.ScoresOf(r.own.run.Dir) {
		e.Previous, _ = filepath.Rel(r.own.run.Dir, at) // on error, no link is recorded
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
func (r *Result) runsByMonth() (months [][]storedRun) {
	runs := slices.Clone(r.history)
	slices.SortStableFunc(runs, func(a, b storedRun) int {
		return cmp.Or(cmp.Compare(a.month(), b.month()), r.compareRuns(a.run, b.run))
	})
	own := r.own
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
func (r *Result) verdicts(runs ...storedRun) verdicts {
	all := make(verdicts)
	for i, s := range runs {
		for id, by := range s.listedBy() {
			v := nearestOutcome(r.outcomesSince(s.frozen, id), s.Month)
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

// nearestOutcome returns the outcome whose date is closest to month, so that a later case does not
// change an earlier verdict. It ignores outcomes dated more than caseMonths after month. In a tie,
// a dated report wins; otherwise the last outcome in the list wins.
func nearestOutcome(outcomes []ledger.Outcome, month string) verdict {
	v := verdict{distance: math.Inf(1)}
	for _, o := range outcomes {
		later := monthNumber(cmp.Or(o.Month(), month)) - monthNumber(month)
		distance := math.Abs(float64(later))
		if o.Reported && o.Month() != "" {
			distance -= 0.5
		}
		if distance > v.distance || (month != "" && later > caseMonths) {
			continue
		}
		v = verdict{outcome: outcomeCleared, distance: distance}
		if o.Reported {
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

func (r *Result) earnedView() earnedView {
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
	by := r.own.listedBy()
	for _, id := range r.own.Local {
		if by[id] == byLocal && r.Labels.Outcomes[id] == "" && r.work().entries[id].Case == 0 {
			v.Unlisted = append(v.Unlisted, id)
		}
	}
	return v
}
