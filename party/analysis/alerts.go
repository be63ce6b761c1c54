package analysis

import (
	"cmp"
	"iter"
	"slices"

	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// Limits say which accounts are alerts, and how many the report lists. The zero value has the
// defaults.
type Limits struct {
	// Alerts is the number of open alerts. The default is a tenth of the accounts, from 10 to 100,
	// and only those that stand out: with the method flow by a quarter of the highest score, and
	// with neighbourhood by five times the median priority.
	Alerts int
	// MinTurnover is the least that an alert has received or paid. The default is a tenth of the
	// median of the accounts that have payments.
	MinTurnover *float64
	// Top is the number of accounts in the report's table; by default DefaultTop.
	Top int
	// Ask is the number of accounts to ask other banks about. The default is at most 50, as far as
	// they have a fifth of the first one's value.
	Ask int
	// Capacity is like Alerts, and applies if that is 0. As with the default, the alerts of
	// [Entry.LocalOnly] and [Entry.ClearedEarlier] come on top of it; nothing comes on top of Alerts.
	Capacity int
}

// chosen returns the number of open alerts that the bank has asked for, or 0.
func (l Limits) chosen() int { return cmp.Or(l.Alerts, l.Capacity) }

// DefaultTop is the default of [Limits.Top].
const DefaultTop = 1000

// Status is the state of an account in the investigators' work.
type Status string

// An alert is open, which is new or repeated, until labels.csv gives it an outcome.
const (
	StatusNew      Status = "new"
	StatusRepeated Status = "repeated" // it was an alert of the previous run too
	StatusReported Status = ledger.Reported
	StatusCleared  Status = ledger.Cleared
)

// Open reports whether the status is that of an alert without an outcome.
func (s Status) Open() bool { return s == StatusNew || s == StatusRepeated }

// Entry is an account with its place in the investigators' work.
type Entry struct {
	Account
	Status       Status // empty if it is no alert and has no outcome
	Label        string // in labels.csv, if that is one of suspicion and no outcome
	PreviousRank int    // 0: it had no rank or no risk, or there is no previous run
	Case         int    // 0: it is no alert

	// LocalOnly marks an alert that only the local ranking had when the run was frozen.
	LocalOnly bool
	// ClearedEarlier is the date of an alert's clearance, or "undated", if that was for an earlier
	// month. The alert has the status cleared, and is open again unless [Limits.Alerts] is set.
	ClearedEarlier string

	reopened bool
}

// due reports whether the account is an alert that awaits a decision for this month.
func (e Entry) due() bool { return e.Status.Open() || e.reopened }

// linked reports whether the account is an alert or reported, so that a case shows any payments
// with it. E may be nil.
func (e *Entry) linked() bool { return e != nil && (e.Case > 0 || e.Status == StatusReported) }

// Turnover is the larger of the amounts in and out.
func (a Account) Turnover() float64 { return max(a.In.Float(), a.Out.Float()) }

// working is the score by which an account is investigated: that alone, if it has no joint one.
func (a Account) working() float64 {
	if a.Withheld {
		return a.Alone()
	}
	return a.Final
}

// entry returns an account with its outcome and its previous rank.
func (r *Result) entry(a Account) Entry {
	e := Entry{Account: a, Status: Status(r.Labels.Outcomes[a.ID]), PreviousRank: r.previous.of(a.ID).rank}
	if e.Status == "" {
		e.Label = cmp.Or(r.Labels.ByID[a.ID], r.Labels.Words[a.ID])
	}
	return e
}

// alert returns the entry of an account as an alert.
func (r *Result) alert(a Account) Entry {
	e := r.entry(a)
	switch {
	case e.Status == StatusCleared:
		e.ClearedEarlier = r.earlierOutcome(a.ID)
		e.reopened = e.ClearedEarlier != "" && r.Limits.Alerts == 0
	case e.Status == "" && r.previous.of(a.ID).alert:
		e.Status = StatusRepeated
	case e.Status == "":
		e.Status = StatusNew
	}
	return e
}

// ordered yields the accounts by rank, with the withheld ones where their scores alone put them.
func (r *Result) ordered() iter.Seq[Account] {
	return func(yield func(Account) bool) {
		open, withheld := r.Accounts[:r.ranked()], slices.Clone(r.Accounts[r.ranked():])
		slices.SortStableFunc(withheld, func(a, b Account) int { return a.RankAlone - b.RankAlone })
		for len(open)+len(withheld) > 0 {
			next := &open
			if len(open) == 0 || (len(withheld) > 0 && withheld[0].working() > open[0].working()) {
				next = &withheld
			}
			if !yield((*next)[0]) {
				return
			}
			*next = (*next)[1:]
		}
	}
}

// selection is the alerts of a result, and how they were chosen.
type selection struct {
	Alerts      []Entry // in the order of [Result.ordered]
	Most        int     // open alerts; as many more may be cleared earlier, and as many decided
	Least       float64 // score
	MinTurnover float64
	Small       int // accounts that were passed over for their turnover
	// Suspects are the indices in the ledger of the accounts that only Most keeps from being alerts:
	// they have nearly the score of the last one, a quarter of the highest, and twice the median.
	Suspects []int
}

// alerts selects the alerts. Accounts with an outcome take no place of an open one, so that the
// reported ones, which can rank first month after month, do not push all others off the list.
func (r *Result) alerts() selection {
	s := selection{Most: cmp.Or(r.Limits.chosen(), head(len(r.Accounts))), MinTurnover: r.minTurnover()}
	var highest, median float64
	for a := range r.ordered() {
		if a.limited && a.Initial == 1 { // it would set a bar that hides the scores for which the bank has joined
			continue
		}
		highest, median = a.working(), r.Accounts[r.ranked()/2].working()
		break
	}
	if r.Limits.chosen() == 0 {
		s.Least = r.Run.standsOut(len(r.Accounts), highest, median)
	}
	var open, again, decided int
	least := s.Least
	for a := range r.ordered() {
		if !r.Run.hasRisk(a.working()) || a.working() < least {
			break
		}
		switch e := r.alert(a); {
		case open == s.Most:
			if at, _ := r.ledger.Index(a.ID); e.Status != StatusCleared && a.Turnover() >= s.MinTurnover {
				s.Suspects = append(s.Suspects, at)
			}
		case a.Turnover() < s.MinTurnover:
			s.Small++
		case e.Status.Open():
			s.Alerts = append(s.Alerts, e)
			open++
			if open == s.Most { // suspects follow
				least = max(least, 0.75*a.working(), highest/4, 2*median)
			}
		case e.due() && again < s.Most:
			s.Alerts = append(s.Alerts, e)
			again++
		case !e.due() && decided < s.Most:
			s.Alerts = append(s.Alerts, e)
			decided++
		}
	}
	r.addLocalOnly(&s)
	return s
}

// addLocalOnly marks the alerts that joining has displaced, and adds those that are missing. Unless
// they are investigated too, the joint ranking can only win. A simulation without a month, such as
// the demo, is no pilot, and gets none.
func (r *Result) addLocalOnly(s *selection) {
	by, missing := r.own.listedBy(), make(map[string]bool)
	for i, e := range s.Alerts {
		s.Alerts[i].LocalOnly = by[e.ID] == byLocal
		delete(by, e.ID)
	}
	if r.Limits.Alerts != 0 || (r.Run.Consortium == "" && r.month() == "") {
		return
	}
	open := 0
	for _, id := range r.own.Local {
		missing[id] = by[id] == byLocal && open < s.Most
		if r.Labels.Outcomes[id] == "" {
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

// standsOut returns the least score of an alert by default. Without it, ordinary accounts would
// fill the list of a bank that has few suspicious ones.
func (r Run) standsOut(accounts int, highest, median float64) float64 {
	const times = 5
	least := times * median / (1 + (times-1)*median) // the priority is proportional to the odds of the score
	switch {
	case !r.Rules.Neighbourhood:
		return highest / 4
	case accounts <= head(accounts), least > highest: // the median account may be suspicious itself
		return 0
	}
	return least
}

func (r *Result) minTurnover() float64 {
	if r.Limits.MinTurnover != nil {
		return *r.Limits.MinTurnover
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

// head is the number of accounts that make the head of a ranking: a tenth of them, at least 10 and
// at most 100.
func head(accounts int) int { return min(accounts, max(10, min(100, accounts/10))) }

// hasRisk reports whether a score is above the lowest that the method gives.
func (r Run) hasRisk(score float64) bool {
	if r.Rules.Neighbourhood || r.Noise > 0 {
		return score > r.floor()+exactness
	}
	return score != 0
}
