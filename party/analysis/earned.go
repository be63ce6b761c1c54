package analysis

import (
	"cmp"
	"encoding/json"
	"math"
	"path/filepath"
	"slices"
	"time"

	"riskprop/bus/disk"
	"riskprop/party/internal/store"
	"riskprop/party/ledger"
)

// earnedFile has [Result.Earned], beside each report.
const earnedFile = "earned.json"

// The values of [EarnedMonth.State].
const (
	stateRecorded   = "recorded"
	stateUnrecorded = "not recorded"
	stateDamaged    = "unreadable"
	stateLocal      = "no joint result"
)

// Earned has the outcomes of the alerts of the joint and of the local ranking. It names no account.
// docs/evaluation.md has the rules.
type Earned struct {
	Months []EarnedMonth `json:"months"` // the oldest first, up to that of the result
	Total  Tallies       `json:"total"`  // each account counts once

	// Previous is the folder of the previous run, relative to this run's, unless it is a neighbour.
	Previous string `json:"previous,omitempty"`
}

// EarnedMonth is a month of [Earned]. It has Tallies only if its State is "recorded".
type EarnedMonth struct {
	Month   string `json:"month,omitempty"`
	Session string `json:"session,omitempty"`
	State   string `json:"state"`
	*Tallies
}

// Tallies divide alerts by the rankings that have listed them.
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

// storedRun is what Earned needs from the folder of a run.
type storedRun struct {
	frozen
	run     store.Run
	state   string
	written bool // it is too late to freeze its alerts
}

// in returns what identifies the run in a folder.
func (r Run) in(dir string) store.Run {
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
	s.written = s.state != stateUnrecorded || store.Exists(run.Path(CasesFile))
	return s
}

func (s storedRun) month() string { return cmp.Or(string(s.run.Month()), s.Month) }

// ReadHistory reads the frozen alerts in the result's folder, which need not exist, and those of the
// bank's earlier runs: its neighbours, and the chain that begins with the run of [Result.Follow].
// A damaged run is no error; [Result.Earned] shows it.
func (r *Result) ReadHistory(dir string) {
	dir, _ = filepath.Abs(dir) // after an error, no run is found
	r.own.run.Dir = dir
	if old := store.ReadRun(dir); old.Err != nil || old.Data.Digest == r.Run.Data.Digest {
		r.own = readStoredRun(r.Run.in(dir))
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
		neighbours, _ := store.AllRuns(parent) // a first run has none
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

// linkedRun returns the folder that a run's report has as [Earned.Previous], or "".
func linkedRun(dir string) string {
	var e Earned
	text, _ := disk.ReadText(filepath.Join(dir, earnedFile)) // without it, the chain ends
	if json.Unmarshal(text, &e) != nil || e.Previous == "" {
		return ""
	}
	return filepath.Join(dir, e.Previous)
}

// Earned counts today's outcomes among the frozen alerts of this run and of those that
// [Result.ReadHistory] has found.
func (r *Result) Earned() Earned {
	var e Earned
	if at := r.previous.folder(); at != "" && store.ScoresOf(at) != store.ScoresOf(r.own.run.Dir) {
		e.Previous, _ = filepath.Rel(r.own.run.Dir, at) // without a path, the chain ends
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

// runsByMonth groups the runs. The first of a month supersedes the others.
func (r *Result) runsByMonth() (months [][]storedRun) {
	runs := slices.Clone(r.history)
	slices.SortStableFunc(runs, func(a, b storedRun) int {
		return cmp.Or(cmp.Compare(a.month(), b.month()), r.compareRuns(a.run, b.run))
	})
	own := r.own
	own.run = r.Run.in(own.run.Dir)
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

// verdict is what has become of an alert.
type verdict struct {
	outcome  int
	distance float64 // in months, from the alert to the date of the outcome
	by       rankings
}

// The outcomes of a verdict. Over several months, an account has its highest.
const (
	outcomePending = iota
	outcomeCleared
	outcomeReported
)

type verdicts map[string]verdict // by account

// verdicts returns those of a month. A superseded run adds the alerts that were decided, since the
// repeat no longer lists them.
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

// caseMonths is the number of months after an alert's whose payments its investigation may cover.
const caseMonths = 2

// nearestOutcome returns the outcome that is nearest to a month, so that a later case does not
// change an earlier one. Of equally near ones, a dated report counts, or else the last.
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
	t, _ := time.Parse("2006-01", month) // the zero time is in January of the year 1
	return 12*(t.Year()-1) + int(t.Month()-1)
}

// merge adds a later month. An outcome belongs to the first of the months that are nearest to it,
// so an alert does not change its group by waiting for an investigator.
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

// earnedView is Earned on the page.
type earnedView struct {
	Earned
	Current *Tallies // of this month, if it is recorded
	Longest int      // of the bars
	Chance  bool     // can explain the difference in hit rates, by a binomial test at about 5 %

	Unlisted []string // this run's pending local-only alerts that are in no case
}

func (r *Result) earnedView() earnedView {
	v := earnedView{Earned: r.Earned()}
	for _, m := range v.Months {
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
