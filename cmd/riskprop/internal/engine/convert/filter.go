package convert

import (
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/cmd/riskprop/internal/engine/convert/columns"
	"riskprop/party/config"
)

// classify applies the mapping's conditions to the current row. It reports whether the row passes
// only and skip, and whether it meets a condition under reversals.
func (p *paymentParser) classify() (counts, reversal bool) {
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
	for _, field := range p.row.status {
		if !reversal && cell.IsUnbooked(p.row.Row[field]) {
			p.findings.unbooked.addValue(p.row, p.row.Row[field])
			break
		}
	}
	return true, reversal
}

// matches reports whether a text fits a pattern in which * stands for any text. Only the empty
// pattern matches the empty text.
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

// lists reports whether a set of values from the mapping contains the text of a cell.
func lists(set map[string]bool, text string) bool {
	if len(set) == 0 {
		return false
	}
	text = config.FoldValue(text)
	return set[text] || set[cell.AsWhole(text)]
}
