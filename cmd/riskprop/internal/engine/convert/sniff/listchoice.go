package sniff

import (
	"fmt"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// ChooseColumn is the remedy for a list in which it is unclear who is a suspect.
const ChooseColumn = "pass --score-column NAME if a column marks the suspects or has the scores, " +
	"--score-column NAME=VALUE,... if some of its values do, " +
	"or --score-column none if every listed account is a suspect"

// RowChoice is the user's choice of a list's rows by the values of a column.
type RowChoice struct {
	Field  int
	Values []string // as the user wrote them; "" represents an empty cell
	Found  string   // the column's values, for a message
}

// furtherColumn is a column of a list that has no role.
type furtherColumn struct {
	*listColumn
	isHarmless   func(string) bool // the test that every value must pass; nil if there is none
	namesRemoval bool
}

// FurtherFields returns the fields that are examined although they have no role.
func (l *ScoreListLayout) FurtherFields() (fields []int) {
	for _, c := range l.further {
		fields = append(fields, c.field)
	}
	if l.Choice != nil {
		fields = append(fields, l.Choice.Field)
	}
	return fields
}

// CheckRow returns an error if row may clear its account in a column that the sample let pass as
// harmless. Each column is reported once.
func (l *ScoreListLayout) CheckRow(row []string) error {
	for i, c := range l.further {
		if c.isHarmless != nil && !c.isHarmless(row[c.field]) {
			l.further[i].isHarmless = nil
			return undecided(c.name)
		}
	}
	return nil
}

func undecided(names ...string) error {
	return fmt.Errorf("the columns %s may say who is a suspect: %s", ledger.QuoteAll(names), ChooseColumn)
}

var namesListed = cell.Matcher(`^(is)?(active|aktiv|actief|actif|listed)$`)

// CheckSuspect returns an error if a column says that the account in row, which would start above
// 0, is cleared or removed.
func (l *ScoreListLayout) CheckSuspect(row []string) error {
	at := slices.IndexFunc(l.further, func(c furtherColumn) bool {
		switch text := row[c.field]; {
		case c.namesRemoval:
			return !cell.IsUnset(text)
		case namesListed(c.folded) && isFlag(text):
			return !isSet(text)
		default:
			return !c.isFreeText() && isText(text) && cell.SaysRemoved(text)
		}
	})
	switch {
	case at < 0:
		return nil
	case l.Choice != nil:
		return fmt.Errorf("--score-column chooses this row, but the column %s says that its account is cleared or "+
			"removed: delete the row, or correct it", ledger.Quote(l.further[at].name))
	}
	return l.further[at].removalError()
}

// removalError returns the error for a column that says which accounts are no longer suspects.
func (c *listColumn) removalError() error {
	name := c.name
	if tabular.CheckText(name) != nil || strings.Contains(name, "=") {
		name = fmt.Sprintf("column %d", c.field+1)
	}
	return fmt.Errorf("the column %s says that accounts are cleared or removed, and has %s: choose the rows that "+
		"still count with --score-column %s, where no value means an empty cell",
		ledger.Quote(c.name), c.describe(), human.ShellWord(name+"=VALUE,..."))
}

// describe lists the sampled values with their numbers of rows.
func (c *listColumn) describe() string {
	counts := make(map[string]int)
	for _, text := range c.values {
		counts[text]++
	}
	return ledger.QuoteCounts(counts)
}
