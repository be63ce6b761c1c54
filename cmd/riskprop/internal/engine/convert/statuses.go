package convert

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/cmd/riskprop/internal/engine/convert/columns"
	"riskprop/cmd/riskprop/internal/engine/convert/sniff"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// maxStatuses limits the values recorded for a status column, which may turn out to be free text.
const maxStatuses = 200

// statusColumn collects the values of a status column that "only" does not name, from all files of
// a layout. No list of words can tell which statuses mean booked, so there must be just one.
type statusColumn struct {
	name   string
	values []*statusValue // one for all the texts that a filter treats as equal
	byText map[string]*statusValue
}

type statusValue struct {
	text     string
	payments tally // rows that count as payments; zero if only reversals have this status
}

// statusesIn returns the status columns of row's table that need checking.
func (l *layout) statusesIn(row *cursor) (found []statusField) {
	settled := slices.Clone(row.Fields[:columns.FirstCondition+len(l.Only)]) // mapped, or named by "only"
	settled[columns.Kind] = -1
	for field, name := range row.Header {
		if !cell.IsStatusHeader(name) || slices.Contains(settled, field) {
			continue
		}
		if len(tabular.Columns(row.Header, name)) != 1 {
			name = fmt.Sprintf("column %d", field+1)
		}
		folded := tabular.Fold(name)
		at := slices.IndexFunc(l.statuses, func(c *statusColumn) bool { return tabular.Fold(c.name) == folded })
		if at < 0 {
			at = len(l.statuses)
			l.statuses = append(l.statuses, &statusColumn{name: name, byText: make(map[string]*statusValue)})
		}
		found = append(found, statusField{l.statuses[at], field})
	}
	return found
}

// statusField locates a statusColumn in one table.
type statusField struct {
	*statusColumn
	field int
}

// add records the status of the current row, which counts as a payment unless it is a reversal.
func (c statusField) add(row *cursor, isReversal bool) {
	text := row.Row[c.field]
	text = text[:min(len(text), 4*ledger.MaxID)]
	v := c.byText[text]
	if v == nil && len(c.byText) < maxStatuses {
		v = c.insert(strings.Clone(text))
	}
	if v != nil && !isReversal {
		v.payments.add(row)
	}
}

// insert returns the value for a new text.
func (c *statusColumn) insert(text string) *statusValue {
	whole := cell.AsWhole(text) // a filter for 1 also matches 1.0
	folded := config.FoldValue(whole)
	at := slices.IndexFunc(c.values, func(v *statusValue) bool { return config.FoldValue(v.text) == folded })
	if at < 0 {
		at = len(c.values)
		c.values = append(c.values, &statusValue{text: whole})
	}
	c.byText[text] = c.values[at]
	return c.values[at]
}

// doubtStatuses records a doubt if the payments have several statuses in column c. ofSource names
// the source for the message.
func (n *network) doubtStatuses(c *statusColumn, ofSource string) {
	values := c.values
	slices.SortStableFunc(values, func(a, b *statusValue) int { return b.payments.count - a.payments.count })
	// A dismissed status may be the one that means booked, unless another is known to.
	hasBooked := slices.ContainsFunc(values, func(v *statusValue) bool { return sniff.IsSurelyBooked(v.text) })
	var found, ofReversals []string
	var place string // of the second most frequent status, or of the only one
	for _, v := range values {
		isConfirmed := (cell.IsUnbooked(v.text) && n.dismisses(config.UnbookedRows)) ||
			(cell.IsReversal(v.text) && n.dismisses(config.ReversedRows))
		switch {
		case isConfirmed && hasBooked, sniff.IsMoment(v.text): // a column such as status_date
		case v.payments.count == 0:
			ofReversals = append(ofReversals, v.text)
		default:
			found = append(found, v.text)
			if len(found) <= 2 {
				place = v.payments.first
			}
		}
	}
	unreadable := slices.Contains(found, tabular.Faulty)
	if len(found) < 2 && !unreadable {
		return
	}
	remedy := "list every status of booked rows, as in " +
		sniff.OnlyBooked(c.name, found, usualStatus(values), ofReversals) + ", which drops the rows with any other value"
	if err := cmp.Or(tabular.CheckText(c.name), tabular.CheckText(found...)); err != nil {
		remedy = "the column is " + withRemedy(err).Error()
	} else if unreadable {
		remedy = "it has cells without a value, such as errors or uncomputed formulas, so recalculate the workbook"
	}
	n.doubt(config.MixedStatuses, "rows with different statuses all count as booked",
		fmt.Sprintf("the column %s%s has %s (see %s); %s",
			ledger.Quote(c.name), ofSource, ledger.QuoteAll(found), place, remedy))
}

// usualStatus returns the status of most payments that may be booked. If there is none, as in free
// text, it returns a placeholder that matches no row. values must be sorted by frequency.
func usualStatus(values []*statusValue) string {
	values = slices.DeleteFunc(slices.Clone(values), func(v *statusValue) bool { return cell.IsUnbooked(v.text) })
	rows := 0
	for _, v := range values {
		rows += v.payments.count
	}
	if rows == 0 || 2*values[0].payments.count <= rows {
		return "FILL IN"
	}
	return values[0].text
}
