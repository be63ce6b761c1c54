package convert

import (
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/cmd/riskprop/internal/convert/columns"
	"riskprop/party/config"
)

// classify reports whether the current row passes the mapping's "only" and "skip" filters, and
// whether it matches a "reversals" condition.
func (p *paymentParser) classify() (included, reversal bool) {
	column := columns.FirstCondition
	met := func(list []config.Condition) (count int) {
		for _, c := range list {
			if matchesAny(c.Values, config.FoldValue(p.row.text(column))) {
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
	return true, met(m.Reversals) > 0
}

// isPending reports whether a status or flag column marks the current row as pending.
func (c *cursor) isPending() bool {
	return slices.ContainsFunc(c.status, func(field int) bool {
		return c.topics[field].Meaning(c.Row[field]) == cell.Pending || cell.MeaningOf(c.Row[field]) == cell.Pending
	})
}

// matchesAny reports whether text, which config.FoldValue has normalized, matches one of patterns.
func matchesAny(patterns []string, text string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool { return matches(pattern, text) }) ||
		slices.Contains(patterns, cell.AsWhole(text))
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
