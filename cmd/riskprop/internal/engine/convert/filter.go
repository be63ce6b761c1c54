package convert

import (
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/cmd/riskprop/internal/engine/convert/columns"
	"riskprop/party/config"
	"riskprop/party/ledger"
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
		p.checkStatus()
	}
	return true, reversal
}

// checkStatus records a finding if a status or flag column marks the current row as not booked.
func (p *paymentParser) checkStatus() {
	for _, field := range p.row.status {
		if cell.IsUnbooked(p.row.Row[field]) {
			if found := &p.findings.unbooked; found.add(p.row) {
				found.first += " (" + ledger.Quote(p.row.Row[field]) + "), column " + ledger.Quote(p.row.Header[field])
			}
			return
		}
	}
	for _, flag := range p.row.flags {
		if text := p.row.Row[flag.Field]; flag.Marks(text) {
			p.findings.unbooked.addValue(p.row, p.row.Header[flag.Field]+": "+text)
			return
		}
	}
}

// checkReversed records a finding if a status column says that the current row was reversed or
// returned. The row still counts, since it may be either the payment or its reversal.
func (p *paymentParser) checkReversed() {
	for _, field := range p.row.status {
		if field == p.row.Fields[columns.Kind] { // kinds have a warning of their own
			continue
		}
		if status := p.row.Row[field]; p.reversed.get(status, cell.IsReversal) {
			p.findings.reversedStatus.addValue(p.row, p.row.Header[field]+": "+status)
			return
		}
	}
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
