package sniff

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/cmd/riskprop/internal/convert/columns"
	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// RowChoice is the user's choice of a list's rows by the values of a column.
type RowChoice struct {
	Field  int
	Values []string // as the user wrote them; "" represents an empty cell
	Found  string   // the column's values, for a message
}

// takeChoices applies the user's choices, and returns the one that names the score column, if any.
// Unless that is "none" or rows are chosen, it refuses a column that is named for removed accounts.
// No column has a role yet.
func (l *listSniffer) takeChoices(header, choices []string) (scoreColumn string) {
	all := slices.Clone(l.free)
	for _, choice := range choices {
		name, values, hasValues := strings.Cut(choice, "=")
		if slices.Contains(header, choice) || name == "" {
			name, hasValues = choice, false
		}
		if !hasValues && scoreColumn != "" {
			l.refuse("--score-column names both %s and %s: keep one", ledger.Quote(scoreColumn), ledger.Quote(name))
		}
		if !hasValues {
			scoreColumn = name
		}
		fields, err := columns.Locate(header, []string{name})
		switch {
		case choice == "" || choice == "none":
		case err != nil:
			err = cmp.Or(tabular.CheckText(header...), err)
			l.refuse("--score-column: %w; the header has %s", err, ledger.QuoteAll(header))
		case hasValues:
			c := all[fields[0]]
			at := slices.IndexFunc(l.choices, func(other RowChoice) bool { return other.Field == c.field })
			if at < 0 {
				at = len(l.choices)
				l.choices = append(l.choices, RowChoice{Field: c.field, Found: c.describe()})
			}
			l.choices[at].Values = append(l.choices[at].Values, strings.Split(values, ",")...)
			l.free = slices.DeleteFunc(l.free, func(other *listColumn) bool { return other == c })
		default:
			l.take(columns.ListScore, all[fields[0]])
		}
	}
	if at := slices.IndexFunc(all, (*listColumn).namesRemoval); at >= 0 && scoreColumn != "none" && l.choices == nil {
		l.refuse("%w", all[at].removalError())
	}
	return scoreColumn
}

// remedy returns [ScoreListLayout.Remedy].
func (l *listSniffer) remedy() string {
	if l.choices != nil {
		return "keep your choice of rows, and add --score-column NAME for the column with the scores, " +
			"or --score-column none to start all chosen rows at 1"
	}
	return "pass --score-column NAME if a column marks the suspects or has the scores, " +
		"--score-column NAME=VALUE,... if some of its values do, " +
		"or --score-column none if every listed account is a suspect"
}

// furtherColumn is a column of a list other than those of the accounts and banks.
type furtherColumn struct {
	*listColumn
	isHarmless func(string) bool // the test that every value must pass; nil if there is none
	isRemoval  bool              // see [listColumn.namesRemoval]
}

// FurtherFields returns the fields that are examined besides the accounts and banks.
func (l *ScoreListLayout) FurtherFields() (fields []int) {
	for _, c := range l.further {
		fields = append(fields, c.field)
	}
	return fields
}

// CheckRow returns an error if row may clear its account in a column that the sample let pass as
// harmless. Each column is reported once.
func (l *ScoreListLayout) CheckRow(row []string) error {
	for i, c := range l.further {
		if c.isHarmless != nil && !c.isHarmless(row[c.field]) {
			l.further[i].isHarmless = nil
			return undecided(l.Remedy, c.name)
		}
	}
	return nil
}

func undecided(remedy string, names ...string) error {
	return fmt.Errorf("the columns %s may say who is a suspect: %s", ledger.QuoteAll(names), remedy)
}

var namesListed = cell.Matcher(`^(is)?(active|aktiv|actief|actif|listed)$`)

// CheckRemoval returns an error if a column says that the account in row is cleared or removed.
func (l *ScoreListLayout) CheckRemoval(row []string) error {
	at := slices.IndexFunc(l.further, func(c furtherColumn) bool {
		switch text := row[c.field]; {
		case c.isRemoval:
			return !cell.IsUnset(text)
		case namesListed(c.folded) && isFlag(text):
			return !isSet(text)
		default:
			return !c.isFreeText() && isText(text) && cell.SaysRemoved(text)
		}
	})
	if at < 0 {
		return nil
	}
	return l.further[at].removalError()
}

// namesRemoval reports whether c's name says that an account is no longer a suspect if c is set. A
// column of figures, such as cash_withdrawn, does not.
func (c *listColumn) namesRemoval() bool {
	return cell.NamesRemoval(c.name) &&
		c.all(func(text string) bool { return !isNumber(text) || isFlag(text) || IsMoment(text) || isSerial(text) })
}

// removalError returns the error for a column that says which accounts are no longer suspects.
func (c *listColumn) removalError() error {
	name := c.name
	if tabular.CheckText(name) != nil || strings.Contains(name, "=") {
		name = fmt.Sprintf("column %d", c.field+1)
	}
	return fmt.Errorf("the column %s says that accounts are cleared or removed, and has %s: to choose the rows that "+
		"still count, add --score-column %s with their values, or --score-column %s if their cells are empty",
		ledger.Quote(c.name), c.describe(), human.ShellWord(name+"=VALUE,..."), human.ShellWord(name+"="))
}

// describe lists the sampled values with their numbers of rows.
func (c *listColumn) describe() string {
	counts := make(map[string]int)
	for _, text := range c.values {
		counts[text]++
	}
	return ledger.QuoteCounts(counts)
}
