package config

import (
	"cmp"
	"reflect"
	"slices"
	"time"

	"riskprop/party/dates"
)

// Months is an inclusive range of months. An empty From or Until leaves that end unbounded.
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

// spans splits the invitation's months into ranges, starting a new one at each edition's first
// month.
func (v *Invitation) spans() (spans []Months) {
	for i, month := range slices.Compact(slices.Clone(v.months)) {
		if i > 0 {
			spans[i-1].Until = monthBefore(month)
		}
		spans = append(spans, Months{From: month})
	}
	return spans
}

// MonthlyThreshold holds the decryption threshold and members for a range of months.
type MonthlyThreshold struct {
	Months
	Threshold int      `json:"threshold"` // decryption requires Threshold+1 members
	Members   []string `json:"members"`
}

// Thresholds returns the members and threshold for each range of months, oldest first. A threshold
// in the session template overrides the one in the consortium file.
func (v *Invitation) Thresholds() []MonthlyThreshold {
	spans, all := bySpan(v, func(t terms) MonthlyThreshold {
		return MonthlyThreshold{Threshold: int(t.manifest().Threshold), Members: t.consortium().roster.Names()}
	})
	for i := range all {
		all[i].Months = spans[i]
	}
	return all
}

// bySpan splits v's months into ranges over which valueOf is constant, and returns each range and
// its value.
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

// Review holds the state against which a party checks a new invitation.
type Review struct {
	Self     Public      // the party's current identity
	Former   []Public    // earlier identities that the party confirms were its own
	Accepted *Invitation // previously accepted invitation; nil on a first join
	Now      time.Time

	Forgotten Forgotten // months whose data the party has deleted
}

// TermWarning reports an invitation term that is weak, or has been weakened, in a range of months.
type TermWarning struct {
	Months
	Term   string `json:"term"`
	Detail string `json:"detail"`

	// NeedsAccept reports whether the warning is new: the party has accepted an invitation, and
	// checking that one again would not cause it.
	NeedsAccept bool `json:"needs_accept"`
}

// Check returns an error unless v extends the accepted invitation and lists only the party's own
// keys under its name. It returns warnings for terms that are weak, or that protect a bank less
// than the terms already accepted for the same month.
//
// A month that is new to the party is compared with the nearest earlier accepted month, or else
// with the first month that lists the party. On a first join, that first month is the baseline for
// all months.
func (r Review) Check(v *Invitation) ([]TermWarning, error) {
	if err := v.checkExtends(r.Accepted); err != nil {
		return nil, err
	}
	if err := r.checkKeys(v); err != nil {
		return nil, err
	}
	warnings := r.warnings(v)
	if r.Accepted == nil {
		return warnings, nil
	}
	// Review the accepted invitation under the identity that it lists, which the party may have
	// replaced since.
	again := r
	again.Self = r.Accepted.latest(r.Self.Name)
	recurring := again.warnings(r.Accepted)
	for i, w := range warnings {
		warnings[i].NeedsAccept = !slices.ContainsFunc(recurring, w.isPartOf)
	}
	return warnings, nil
}

// isPartOf reports whether other is the same warning as w, for at least the same months.
func (w TermWarning) isPartOf(other TermWarning) bool {
	return w.Term == other.Term && w.Detail == other.Detail &&
		other.Contains(w.From) && other.Contains(cmp.Or(w.Until, lastMonth))
}

// warnings compares v, which must extend the accepted invitation, with that invitation.
func (r Review) warnings(v *Invitation) []TermWarning {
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
			if c.wasParty || first == nil { // first is nil if the party was dropped from every month
				c.before = accepted
			}
		}
		warnings = append(warnings, c.run()...)
	}
	return append(mergeWarnings(warnings), r.unusedKeys(v)...)
}

// firstTerms returns the terms of the first month that lists the named party, or nil.
func (v *Invitation) firstTerms(name string) terms {
	for _, span := range v.spans() {
		if t := v.terms(span.From); t.lists(name) {
			return t
		}
	}
	return nil
}

// mergeWarnings merges identical warnings for adjacent ranges of months.
func mergeWarnings(warnings []TermWarning) []TermWarning {
	merged := []TermWarning{}
	latest := make(map[string]int) // maps a Detail text to its last index in merged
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
