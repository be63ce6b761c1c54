package analysis

import (
	"cmp"
	"iter"
	"slices"

	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// Limits controls which accounts become alerts and how many the report lists. The zero value
// selects the defaults.
type Limits struct {
	// Alerts is the maximum number of open alerts. If Alerts and Capacity are both 0, the maximum
	// is a tenth of the accounts, clamped to between 10 and 100, and a minimum score applies too.
	// For the flow method, the minimum is a quarter of the highest score. For the neighbourhood
	// method, it is normally the score with five times the odds of the median score. Accounts with
	// an initial score of 1 are counted separately, and do not affect the minimum.
	Alerts int
	// MinTurnover is the minimum amount that an account must have received or paid to be an alert.
	// The default is a tenth of the median turnover of accounts with payments.
	MinTurnover *float64
	// Top is the number of accounts in the report's table; by default DefaultTop.
	Top int
	// Ask limits the ranking of other banks' accounts that are worth an enquiry. By default, the
	// ranking has up to 50 accounts, and omits any rated below a fifth of the best rating.
	Ask int
	// Capacity is a soft limit on open alerts, used if the Alerts field is 0. Entries marked
	// [Entry.LocalOnly] or [Entry.ClearedEarlier] may exceed Capacity or the default limit, whereas
	// Alerts is strict.
	Capacity int
}

// requestedAlerts returns the configured number of open alerts, or 0 for the default.
func (l Limits) requestedAlerts() int { return cmp.Or(l.Alerts, l.Capacity) }

// DefaultTop is the default of [Limits.Top].
const DefaultTop = 1000

// Status is an account's investigation status.
type Status string

// An alert is open (new or repeated) until labels.csv records a decision on it.
const (
	StatusNew      Status = "new"
	StatusRepeated Status = "repeated" // also an alert in the previous run
	StatusReported Status = ledger.Reported
	StatusCleared  Status = ledger.Cleared
)

// Open reports whether s denotes an alert that awaits a decision.
func (s Status) Open() bool { return s == StatusNew || s == StatusRepeated }

// Entry is an account together with its investigation state.
type Entry struct {
	Account
	Status       Status // investigation status; empty if the account is not an alert and has no outcome
	Label        string // label from labels.csv, if it records a suspicion rather than an outcome
	PreviousRank int    // rank in the previous run; 0 if that run gave the account no rank or no risk
	Case         int    // case number; 0 if the account is not an alert

	// LocalOnly marks an alert that was selected by the bank's local ranking but not by the joint
	// ranking, as recorded by [Options.Freeze].
	LocalOnly bool
	// ClearedEarlier marks an open alert whose account was cleared for an earlier month, or before
	// it was an alert of this one. It holds the date of that clearance, or "undated".
	ClearedEarlier string
}

// isFlagged reports whether e is an alert or a known risk. Cases show payments with such accounts
// regardless of amount. e may be nil.
func (e *Entry) isFlagged() bool { return e.isKnownRisk() || (e != nil && e.Case > 0) }

// isKnownRisk reports whether e is reported, or starts at 1 and has not been cleared. e may be nil.
func (e *Entry) isKnownRisk() bool {
	return e != nil && (e.Status == StatusReported || (e.startsAtOne() && e.Status != StatusCleared))
}

// startsAtOne reports whether a has the maximum initial score, as a listed suspect does. The bank
// knew of such an account before the run, so its high rank is no finding.
func (a Account) startsAtOne() bool { return a.Initial == 1 }

// Turnover returns the larger of the total received and the total paid.
func (a Account) Turnover() float64 { return max(a.In.Float(), a.Out.Float()) }

// effectiveScore returns the score used for investigation: the joint score, or the local baseline
// if the joint score was withheld.
func (a Account) effectiveScore() float64 {
	if a.Withheld {
		return a.Alone()
	}
	return a.Final
}

// entry returns the Entry for a, with its outcome or label and its previous rank.
func (r *Report) entry(a Account) Entry {
	e := Entry{Account: a, Status: Status(r.labels.Outcomes[a.ID]), PreviousRank: r.history.previous.of(a.ID).rank}
	if e.Status == "" {
		e.Label = cmp.Or(r.labels.ByID[a.ID], r.labels.Words[a.ID])
	}
	return e
}

// alert is like entry, but also sets the status fields that apply to an alert.
func (r *Report) alert(a Account) Entry {
	e := r.entry(a)
	if e.Status == StatusCleared {
		e.ClearedEarlier = r.earlierOutcome(a.ID)
	}
	switch {
	case e.Status != "" && e.ClearedEarlier == "":
	case r.history.previous.of(a.ID).alert:
		e.Status = StatusRepeated
	default:
		e.Status = StatusNew
	}
	return e
}

// ordered yields the accounts in rank order. Accounts whose joint score was withheld are merged in
// by their local score.
func (r *Result) ordered() iter.Seq[Account] {
	return func(yield func(Account) bool) {
		open, withheld := r.Accounts[:r.ranked()], slices.Clone(r.Accounts[r.ranked():])
		slices.SortStableFunc(withheld, func(a, b Account) int { return a.RankAlone - b.RankAlone })
		for len(open)+len(withheld) > 0 {
			next := &open
			if len(open) == 0 || (len(withheld) > 0 && withheld[0].effectiveScore() > open[0].effectiveScore()) {
				next = &withheld
			}
			if !yield((*next)[0]) {
				return
			}
			*next = (*next)[1:]
		}
	}
}

// selection holds a result's alerts and the thresholds used to select them.
type selection struct {
	Alerts      []Entry // the alerts in rank order, followed by any that addLocalOnly appends
	Most        int     // limit on each kind of alert: open, open and starting at 1, reopened, decided
	Least       float64 // minimum score of an alert; addLocalOnly ignores it
	MinTurnover float64
	Small       int // number of accounts skipped for low turnover
	// Suspects holds the ledger indices of accounts that narrowly missed being alerts because the
	// list was full. A suspect's score is at least 75 % of the last open alert's score, at least a
	// quarter of the highest score, and at least twice the median score.
	Suspects []int
}

// OpenAtOne returns the number of open alerts that start at 1.
func (s selection) OpenAtOne() int {
	return len(without(s.Alerts, func(e Entry) bool { return !e.Status.Open() || !e.startsAtOne() }))
}

// alerts selects the alerts. Accounts that have an outcome or start at 1 do not count towards the
// limit on open alerts. They can rank first month after month, and would otherwise fill the list.
// Only the strict Limits.Alerts also covers alerts that were cleared earlier, since those are open.
func (r *Report) alerts() selection {
	s := selection{Most: cmp.Or(r.limits.requestedAlerts(), topCount(len(r.Accounts))), MinTurnover: r.minTurnover()}
	highest, median := r.referenceScores()
	if r.limits.requestedAlerts() == 0 {
		s.Least = r.Run.minAlertScore(len(r.Accounts), highest, median)
	}
	var open, known, again, decided int
	least := s.Least
	for a := range r.ordered() {
		if !r.Run.hasRisk(a.effectiveScore()) || a.effectiveScore() < least {
			break
		}
		switch e := r.alert(a); {
		case open == s.Most:
			cleared := r.labels.Outcomes[a.ID] == ledger.Cleared
			if at, _ := r.ledger.Index(a.ID); !cleared && a.Turnover() >= s.MinTurnover {
				s.Suspects = append(s.Suspects, at)
			}
		case a.Turnover() < s.MinTurnover:
			s.Small++
		case e.ClearedEarlier != "" && r.limits.Alerts == 0:
			if again < s.Most {
				s.Alerts = append(s.Alerts, e)
				again++
			}
		case e.Status.Open() && a.startsAtOne():
			if known < s.Most {
				s.Alerts = append(s.Alerts, e)
				known++
			}
		case e.Status.Open():
			s.Alerts = append(s.Alerts, e)
			open++
			if open == s.Most { // the list is full, so raise the threshold and collect s.Suspects
				least = max(least, 0.75*a.effectiveScore(), highest/4, 2*median)
			}
		case decided < s.Most:
			s.Alerts = append(s.Alerts, e)
			decided++
		}
	}
	r.addLocalOnly(&s)
	return s
}

// referenceScores returns the highest and the median score, from which the alert thresholds are
// derived. It skips accounts that start at 1, which would raise the thresholds and hide the
// accounts that the propagation found.
func (r *Result) referenceScores() (highest, median float64) {
	for a := range r.ordered() {
		if !a.startsAtOne() {
			highest = a.effectiveScore()
			break
		}
	}
	scores := make([]float64, 0, r.ranked())
	for _, a := range r.Accounts[:r.ranked()] {
		if !a.startsAtOne() {
			scores = append(scores, a.Final)
		}
	}
	if len(scores) == 0 { // every score is withheld, or starts at 1
		return highest, highest
	}
	return highest, scores[len(scores)/2]
}

// addLocalOnly marks the alerts that the local ranking selected but the joint ranking did not.
// Leaving them uninvestigated would bias comparisons in favour of the joint ranking, so it appends
// any that are missing from s, subject to s.Most and s.MinTurnover. Nothing is appended if
// Limits.Alerts is set, or if the run is a simulation without a month, such as the demo.
func (r *Report) addLocalOnly(s *selection) {
	by, missing := r.history.own.listedBy(), make(map[string]bool)
	for i, e := range s.Alerts {
		s.Alerts[i].LocalOnly = by[e.ID] == byLocal
		delete(by, e.ID)
	}
	if r.limits.Alerts != 0 || (r.Run.Consortium == "" && r.month() == "") {
		return
	}
	open := 0
	for _, id := range r.history.own.Local {
		missing[id] = by[id] == byLocal && open < s.Most
		if r.labels.Outcomes[id] == "" {
			open++
		}
	}
	for a := range r.ordered() {
		if missing[a.ID] && a.Turnover() >= s.MinTurnover {
			e := r.alert(a)
			e.LocalOnly = true
			s.Alerts = append(s.Alerts, e)
		}
	}
	s.Suspects = slices.DeleteFunc(s.Suspects, func(at int) bool { return missing[r.ledger.Accounts[at].ID] })
}

// minAlertScore returns the default score threshold for alerts. Without it, ordinary accounts would
// fill the list of a bank that has few suspicious ones.
func (r Run) minAlertScore(accounts int, highest, median float64) float64 {
	const times = 5
	least := times * median / (1 + (times-1)*median) // the score whose odds are five times the median's odds
	switch {
	case !r.Rules.Neighbourhood:
		return highest / 4
	// Use no threshold in these cases, because even the median account may be suspicious.
	case accounts <= topCount(accounts), least > highest:
		return 0
	}
	return least
}

func (r *Report) minTurnover() float64 {
	if r.limits.MinTurnover != nil {
		return *r.limits.MinTurnover
	}
	active := make([]float64, 0, len(r.Accounts))
	for _, a := range r.Accounts {
		if turnover := a.Turnover(); turnover > 0 {
			active = append(active, turnover)
		}
	}
	if len(active) == 0 {
		return 0
	}
	parallel.Sort(active, cmp.Compare)
	return active[(len(active)-1)/2] / 10
}

// topCount returns how many accounts form the top of a ranking: a tenth, clamped to between 10 and
// 100, and at most all of them.
func topCount(accounts int) int { return min(accounts, max(10, min(100, accounts/10))) }

// hasRisk reports whether score exceeds the lowest score that the run's method can produce.
func (r Run) hasRisk(score float64) bool {
	if r.Rules.Neighbourhood || r.Noise > 0 {
		return score > r.floor()+exactness
	}
	return score != 0
}
