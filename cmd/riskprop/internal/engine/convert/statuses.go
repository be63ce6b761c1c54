package convert

import (
	"cmp"
	"fmt"
	"maps"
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
	values map[string]*statusValue // by the text of the cell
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
			l.statuses = append(l.statuses, &statusColumn{name, make(map[string]*statusValue)})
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
	v := c.values[text]
	if v == nil && len(c.values) < maxStatuses {
		v = &statusValue{text: strings.Clone(text)}
		c.values[v.text] = v
	}
	if v != nil && !isReversal {
		v.payments.add(row)
	}
}

// doubtStatuses records a doubt if the payments have several statuses in column c. ofSource names
// the source for the message.
func (n *network) doubtStatuses(c *statusColumn, ofSource string) {
	values := slices.SortedFunc(maps.Values(c.values), func(a, b *statusValue) int {
		return cmp.Or(b.payments.count-a.payments.count, strings.Compare(a.text, b.text))
	})
	// A dismissed status may be the one that means booked, unless another is known to.
	hasBooked := slices.ContainsFunc(values, func(v *statusValue) bool { return sniff.IsSurelyBooked(v.text) })
	var found, ofReversals []string
	var second string // place of the second most frequent status
	seen := make(map[string]bool)
	for _, v := range values {
		text := cell.AsWhole(v.text) // a filter for 1 also matches 1.0
		folded := config.FoldValue(text)
		isConfirmed := (cell.IsUnbooked(v.text) && n.dismisses(config.UnbookedRows)) ||
			(cell.IsReversal(v.text) && n.dismisses(config.ReversedRows))
		switch {
		case seen[folded], isConfirmed && hasBooked, sniff.IsMoment(text): // a column such as status_date
		case v.payments.count == 0:
			ofReversals = append(ofReversals, text)
		default:
			found = append(found, text)
			if len(found) == 2 {
				second = v.payments.first
			}
		}
		seen[folded] = true
	}
	if len(found) < 2 {
		return
	}
	remedy := "list every status of booked rows, as in " + sniff.OnlyBooked(c.name, found, ofReversals) +
		", which drops the rows with any other value"
	if err := cmp.Or(tabular.CheckText(c.name), tabular.CheckText(found...)); err != nil {
		remedy = "the column is " + withRemedy(err).Error()
	}
	n.doubt(config.MixedStatuses, "rows with different statuses all count as booked",
		fmt.Sprintf("the column %s%s has %s, the second of them in %s; %s",
			ledger.Quote(c.name), ofSource, ledger.QuoteAll(found), second, remedy))
}
