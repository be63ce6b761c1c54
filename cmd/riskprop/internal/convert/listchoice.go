package convert

import (
	"strings"

	"riskprop/cmd/riskprop/internal/convert/sniff"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// rowChooser applies one --score-column COLUMN=VALUE,... to the rows of a list.
type rowChooser struct {
	sniff.RowChoice
	isMatched map[string]bool // by value
}

// chooses reports whether row has one of the chosen values.
func (c rowChooser) chooses(row []string) (chosen bool) {
	text := row[c.Field]
	folded := config.FoldValue(text)
	for _, value := range c.Values {
		pattern := config.FoldValue(strings.TrimSpace(value))
		if matchesAny([]string{pattern}, folded) || (pattern == "" && tabular.IsPlaceholder(text)) {
			c.isMatched[value], chosen = true, true
		}
	}
	return chosen
}

// review warns of the values that no row of file has, or records a problem if that is true of all.
func (c rowChooser) review(file string, problems *ledger.Problems, log Logger) {
	var unmatched []string
	for _, value := range c.Values {
		if !c.isMatched[value] {
			unmatched = append(unmatched, value)
		}
	}
	report := log.Warn
	if len(c.isMatched) == 0 {
		report = problems.Addf
	}
	if unmatched != nil {
		report("%s: no row has the values %s of --score-column: choose among %s",
			file, ledger.QuoteAll(unmatched), c.Found)
	}
}
