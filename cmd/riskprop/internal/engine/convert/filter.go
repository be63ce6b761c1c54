package convert

import (
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/cmd/riskprop/internal/engine/convert/columns"
	"riskprop/party/config"
)

// classify reports whether the current row passes the mapping's "only" and "skip" filters, and
// whether it matches a "reversals" condition.
func (p *paymentParser) classify() (included, reversal bool) {
	column := columns.FirstCondition
	met := func(list []config.Condition) (count int) {
		for _, c := range list {
			text := config.FoldValue(p.row.text(column))
			if slices.ContainsFunc(c.Values, func(pattern string) bool { return matches(pattern, text) }) ||
				slices.Contains(c.Values, cell.AsWhole(text)) {
				count++
			}
			column++
		}
		return count
	}
	m := p.layout
	if met(m.Only) < len(m.Only) || met(m.Skip) > 0 {
		return false, false
	}
	reversal = met(m.Reversals) > 0
	if !reversal {
		p.parsed.unbooked = p.unbookedStatus()
	}
	return true, reversal
}

// marker identifies the field that says something about a row. It is the field's index plus one, so
// that the zero value means that no field does.
type marker uint16

// describe returns the name and the value of the field in the current row.
func (m marker) describe(row *cursor) string { return row.Header[m-1] + ": " + row.Row[m-1] }

// unbookedStatus returns the status or flag column that marks the current row as not booked.
func (p *paymentParser) unbookedStatus() marker {
	for _, field := range p.row.status {
		if cell.IsUnbooked(p.row.Row[field]) {
			return marker(field + 1)
		}
	}
	for _, flag := range p.row.flags {
		if flag.Marks(p.row.Row[flag.Field]) {
			return marker(flag.Field + 1)
		}
	}
	return 0
}

// reversedStatus returns the status column that says that the current row was reversed or returned.
// Such a row may be either the payment or its reversal.
func (p *paymentParser) reversedStatus() marker {
	for _, field := range p.row.status {
		isKind := field == p.row.Fields[columns.Kind] // kinds have a check of their own
		if !isKind && p.reversed.get(p.row.Row[field], cell.IsReversal) {
			return marker(field + 1)
		}
	}
	return 0
}

// isPending reports whether a status or flag column marks the current row as pending.
func (c *cursor) isPending() bool {
	return slices.ContainsFunc(c.status, func(field int) bool { return cell.IsPending(c.Row[field]) }) ||
		slices.ContainsFunc(c.flags, func(f cell.StatusFlag) bool { return f.Pending && f.Marks(c.Row[f.Field]) })
}

// matches reports whether text matches pattern, in which * is a wildcard. Empty text matches only
// the empty pattern.
func matches(pattern, text string) bool {
	part, pattern, wild := strings.Cut(pattern, "*")
	if !wild {
		return part == text
	}
	rest, ok := strings.CutPrefix(text, part)
	for ok && text != "" {
		part, pattern, wild = strings.Cut(pattern, "*")
		if !wild {
			return strings.HasSuffix(rest, part)
		}
		_, rest, ok = strings.Cut(rest, part)
	}
	return false
}

// containsValue reports whether text, once normalized, is in a set of values from the mapping.
func containsValue(set map[string]bool, text string) bool {
	if len(set) == 0 {
		return false
	}
	text = config.FoldValue(text)
	return set[text] || set[cell.AsWhole(text)]
}
