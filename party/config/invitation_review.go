package config

import (
	"cmp"
	"reflect"
	"slices"
	"time"

	"riskprop/party/dates"
)

// Months is a range of months that includes both ends. An empty end is open.
// It is exported for riskprop's own commands.
type Months struct {
	From  string `json:"from"`
	Until string `json:"until"`
}

// Phrase returns the range as a part of a sentence, such as "from 2026-11 on".
func (m Months) Phrase() string {
	switch {
	case m == Months{}:
		return "in every month"
	case m.From == "":
		return "up to " + m.Until
	case m.Until == "":
		return "from " + m.From + " on"
	case m.From == m.Until:
		return "in " + m.From
	}
	return "from " + m.From + " to " + m.Until
}

// Contains reports whether a month is in the range.
func (m Months) Contains(month string) bool {
	return m.From <= month && (m.Until == "" || month <= m.Until)
}

// Over reports whether the last of the months has ended.
func (m Months) Over(now time.Time) bool { return m.Until != "" && m.Until < dates.Month(now) }

// adjoins reports whether the next range begins directly after this one.
func (m Months) adjoins(next Months) bool { return m.Until == monthBefore(next.From) }

func monthBefore(month string) string { return dates.AddMonths(month, -1) }

func monthAfter(month string) string { return dates.AddMonths(month, 1) }

// spans divides the invitation's months wherever an edition begins.
func (v *Invitation) spans() (spans []Months) {
	for i, month := range slices.Compact(slices.Clone(v.months)) {
		if i > 0 {
			spans[i-1].Until = monthBefore(month)
		}
		spans = append(spans, Months{From: month})
	}
	return spans
}

// MonthlyThreshold is the threshold that the sessions of some months use.
// It is exported for riskprop's own commands.
type MonthlyThreshold struct {
	Months
	Threshold int      `json:"threshold"` // so many members together cannot decrypt; one more can
	Members   []string `json:"members"`
}

// Thresholds returns the members and the threshold of all months, in order. A template's threshold
// overrides the consortium's.
// It is exported for riskprop's own commands.
func (v *Invitation) Thresholds() []MonthlyThreshold {
	spans, all := bySpan(v, func(t terms) MonthlyThreshold {
		return MonthlyThreshold{Threshold: int(t.manifest().Threshold), Members: t.consortium().roster.Names()}
	})
	for i := range all {
		all[i].Months = spans[i]
	}
	return all
}

// bySpan divides an invitation's months wherever a value that follows from their terms changes.
func bySpan[T any](v *Invitation, valueOf func(terms) T) (spans []Months, values []T) {
	for _, span := range v.spans() {
		value := valueOf(v.terms(span.From))
		if last := len(spans) - 1; last >= 0 && reflect.DeepEqual(values[last], value) {
			spans[last].Until = span.Until
			continue
		}
		spans = append(spans, span)
		values = append(values, value)
	}
	return spans, values
}

// Review is what a party knows when it gets an invitation.
// It is exported for riskprop's own commands.
type Review struct {
	Self     Public      // its identity
	Former   []Public    // earlier identities for which it vouches
	Accepted *Invitation // nil on a first join
	Now      time.Time

	Forgotten Forgotten // the months that it can no longer run
}

// TermWarning is a term of an invitation that is weak, or weaker than it was, in some months.
// It is exported for riskprop's own commands.
type TermWarning struct {
	Months
	Term   string `json:"term"`
	Detail string `json:"detail"`
}

// Check returns an error unless an invitation continues the accepted one, and gives the party's
// name only its own keys. It compares each month with the accepted terms of that month, and warns
// of what protects a bank less. A month that is new to the party is compared with the party's last
// accepted month before it, or else with its first. A first join compares all with the first.
func (r Review) Check(v *Invitation) ([]TermWarning, error) {
	if err := v.continues(r.Accepted); err != nil {
		return nil, err
	}
	if err := r.checkKeys(v); err != nil {
		return nil, err
	}
	var warnings []TermWarning
	first := cmp.Or(r.Accepted, v).firstTerms(r.Self.Name)
	c := comparison{Review: r, offered: v, before: first, codeChanges: make(map[[2]int][]string)}
	for _, span := range v.spans() {
		c.span = span
		c.after = v.terms(span.From)
		if r.Accepted == nil {
			c.wasParty = c.wasParty || c.after.lists(r.Self.Name)
		} else {
			accepted := r.Accepted.terms(max(span.From, r.Accepted.months[0]))
			c.wasParty = span.From >= r.Accepted.months[0] && accepted.lists(r.Self.Name)
			if c.wasParty || first == nil { // nil: the party was dropped from every month
				c.before = accepted
			}
		}
		warnings = append(warnings, c.run()...)
	}
	return append(mergeWarnings(warnings), r.unusedKeys(v)...), nil
}

// firstTerms returns the terms of a party's first month, or nil.
func (v *Invitation) firstTerms(name string) terms {
	for _, span := range v.spans() {
		if t := v.terms(span.From); t.lists(name) {
			return t
		}
	}
	return nil
}

// mergeWarnings joins the same warnings about adjoining months.
func mergeWarnings(warnings []TermWarning) []TermWarning {
	merged := []TermWarning{}
	latest := make(map[string]int) // index in merged, by detail
	for _, w := range warnings {
		if i, found := latest[w.Detail]; found && merged[i].adjoins(w.Months) {
			merged[i].Until = w.Until
			continue
		}
		latest[w.Detail] = len(merged)
		merged = append(merged, w)
	}
	return merged
}
