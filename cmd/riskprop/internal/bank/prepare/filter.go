package prepare

import (
	"slices"
	"strings"

	"riskprop/party/config"
)

// conditions returns those of a mapping, in the order of their columns from firstCondition on.
func conditions(m *config.Map) []config.Condition { return slices.Concat(m.Only, m.Skip, m.Reversals) }

// classify applies the conditions of the mapping to the current row.
func (t *table) classify() (counts, reversal bool) {
	column := firstCondition
	met := func(list []config.Condition) (count int) {
		for _, c := range list {
			text := config.FoldValue(t.text(column))
			if slices.ContainsFunc(c.Values, func(pattern string) bool { return matches(pattern, text) }) ||
				slices.Contains(c.Values, asWhole(text)) {
				count++
			}
			column++
		}
		return count
	}
	m := t.layout
	if met(m.Only) < len(m.Only) || met(m.Skip) > 0 {
		return false, false
	}
	reversal = met(m.Reversals) > 0
	for _, field := range t.status {
		if !reversal && isUnbooked(t.Row[field]) {
			t.left.unbooked.addValue(t, t.Row[field])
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

// isStatus reports whether a header names a column with the status of a payment.
var isStatus = matcher(
	`(?i)statu|(^|[^aeiour])sts|^((txn?|payment|transaction)[_ ]?)?state?$|^(info|[eé]tat)$`)

// isUnbooked reports whether a status says that no money has moved.
func isUnbooked(status string) bool {
	status = strings.ToLower(status)
	switch status {
	case "rejected", "rjct", "failed", "declined", "cancelled", "canceled", "canc", "reverted",
		"abgelehnt", "abgewiesen", "storniert", "geweigerd", "afgewezen", "geannuleerd", "rejeté", "refusé", "annulé":
		return true
	}
	return isPending(status)
}

// isPending reports whether a status says that a payment is yet to be booked.
func isPending(status string) bool {
	switch strings.ToLower(status) {
	case "pending", "pdng", "vorgemerkt", "umsatz vorgemerkt", "en attente":
		return true
	}
	return false
}
