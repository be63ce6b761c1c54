package config

import (
	"fmt"

	"riskprop/party/dates"
	"riskprop/party/human"
	"riskprop/schema"
)

// MonthlyAbsence describes how many members may be absent from runs in a range of months.
type MonthlyAbsence struct {
	Months
	Spare   int    `json:"spare"`
	StartBy string `json:"start_by,omitempty"` // the session template's start_by value; empty if Spare is 0

	// PossibleThreshold is the highest threshold, up to the agreed one, that would allow more than
	// Spare absences if start_by were set. PossibleSpare is the number of absences it would allow.
	// Both are 0 if there is no such threshold.
	PossibleThreshold int `json:"possible_threshold,omitempty"`
	PossibleSpare     int `json:"possible_spare,omitempty"`

	needs string // changes to the terms required to allow PossibleSpare absences
}

// Absences returns the rules on absent members for all months, in chronological order.
func (v *Invitation) Absences() []MonthlyAbsence {
	spans, all := bySpan(v, terms.absence)
	for i := range all {
		all[i].Months = spans[i]
	}
	return all
}

func (t terms) absence() (a MonthlyAbsence) {
	agreed := Terms{Session: t.sample(), Consortium: t.consortium(), Version: t.version()}
	a.Spare = agreed.Spare()
	if a.Spare > 0 {
		a.StartBy = t[sessionSection].setting("start_by")
	}
	n := len(agreed.Consortium.Members)
	for threshold := 1; threshold <= agreed.Threshold(); threshold++ {
		if spare := n - schema.Quorum(n, threshold); spare > a.Spare {
			a.PossibleThreshold, a.PossibleSpare = threshold, spare
		}
	}
	if a.PossibleSpare == 0 {
		return a
	}
	var needs []string
	if agreed.Version < 2 {
		needs = append(needs, "version 2 of the invitation")
	}
	if agreed.Session.StartBy.IsZero() {
		needs = append(needs, "start_by")
	}
	if a.PossibleThreshold < agreed.Threshold() {
		needs = append(needs, fmt.Sprintf("threshold: %d, at which any %d members can decrypt together",
			a.PossibleThreshold, a.PossibleThreshold+1))
	}
	a.needs = human.List(needs)
	return a
}

// setting returns the value of the top-level YAML key in s, with MONTH unexpanded, or "" if the key
// is not set.
func (s section) setting(key string) (text string) {
	top, err := parseYAML(sessionSection, s.data, fileLimits)
	if err != nil {
		return ""
	}
	for _, entry := range top.Values {
		if entry.Key.GetToken().Value == key {
			text, _ = scalarText(entry.Value)
		}
	}
	return text
}

// Describe returns a sentence stating how many banks may be absent. If a change to the terms would
// allow more, it also states that change and the security cost of any lower threshold.
func (a MonthlyAbsence) Describe() string {
	rule := "all banks must take part"
	if a.Spare > 0 {
		rule = fmt.Sprintf("%s may be missing once start_by (%s) and the grace period have passed",
			human.Count(a.Spare, "bank"), a.StartBy)
	}
	if a.PossibleSpare == 0 {
		return a.Phrase() + ", " + rule
	}
	return fmt.Sprintf("%s, %s; %d could be missing if the terms had %s", a.Phrase(), rule, a.PossibleSpare, a.needs)
}

// absence warns if the new terms let a run proceed with more members absent, or after a shorter
// wait for late members.
func (c *monthComparison) absence() {
	before := Terms{Session: c.old, Consortium: c.before.consortium(), Version: c.before.version()}.Spare()
	after := Terms{Session: c.next, Consortium: c.after.consortium(), Version: c.after.version()}.Spare()
	if after > before {
		c.warn("start_by", "the number of banks that may be missing rises from %d to %d: the servers can make a "+
			"bank look absent, and comparing two months can show what it adds", before, after)
	}
	if after > 0 && before > 0 && c.next.StartBy.Before(c.old.StartBy) {
		c.warn("start_by", "start_by is earlier: the others proceed sooner without a late bank")
	}
	if after > 0 && (before == 0 || c.isNew()) && dates.Month(c.next.StartBy) <= c.month {
		c.warn("start_by", "start_by passes before the month ends: "+
			"the others wait only one grace period for a late bank")
	}
}
