package convert

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/cmd/riskprop/internal/convert/columns"
	"riskprop/cmd/riskprop/internal/convert/sniff"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// maxTexts limits the texts recorded for a column, which may turn out to be free text. As many
// again are recorded if they are evidence.
const maxTexts = 400

// surveyedColumn collects the values of a column from all files of a layout, in order to tell
// whether its rows may be added up. Every column is surveyed unless it is mapped, except the kind.
type surveyedColumn struct {
	cell.Column
	name          string
	isKind        bool
	ignored, only []string // the column's values under these keys of the mapping

	values     []*columnValue // one for all the texts that a filter treats as equal
	byText     map[string]*columnValue
	isPartial  bool // the column has further values
	isFreeText bool // no value can lead to a finding, so none is counted until an adverse one appears
}

// columnValue is a value of a surveyedColumn.
type columnValue struct {
	text       string
	meaning    cell.Meaning
	isAccepted bool // the mapping says that its rows count

	first     string // file and line of the first row
	all       total  // rows that pass the filters
	counted   tally  // rows that add to a sum of the period
	uncounted tally  // other rows, if the value is adverse and they may still change the files

	isMirrored bool // it is a kind whose rows mostly mirror an earlier payment
}

// isEvidence reports whether v says that rows count which should not.
func (v *columnValue) isEvidence() bool {
	return !v.isAccepted && (v.isMirrored || (v.counted.count > 0 && v.meaning.IsAdverse()))
}

// surveyedField locates a surveyedColumn in one table.
type surveyedField struct {
	*surveyedColumn
	field int
}

// survey returns the columns of row's table that need checking.
func (l *layout) survey(row *cursor) (found []surveyedField) {
	for field, name := range row.Header {
		isKind := field == row.Fields[columns.Kind]
		if !isKind && slices.Contains(row.Fields[:columns.FirstCondition], field) {
			continue
		}
		if len(tabular.Columns(row.Header, name)) != 1 || !sniff.IsMappable(name) {
			name = fmt.Sprintf("column %d", field+1)
		}
		key := cmp.Or(tabular.Fold(name), name)
		c := l.surveyedByName[key]
		if c == nil {
			c = &surveyedColumn{
				Column: row.topics[field], name: name, isKind: isKind, byText: make(map[string]*columnValue),
				ignored: valuesFor(l.Ignore, row.Header, field), only: valuesFor(l.Only, row.Header, field),
			}
			l.surveyedByName[key] = c
			l.surveyed = append(l.surveyed, c)
		}
		if !slices.Contains(c.ignored, "*") {
			found = append(found, surveyedField{c, field})
		}
	}
	return found
}

// valuesFor returns the values that conditions list for a field. A table need not have the columns
// that "ignore" names.
func valuesFor(conditions []config.Condition, header []string, field int) (values []string) {
	for _, c := range conditions {
		if fields, err := columns.Locate(header, []string{c.Column}); err == nil && fields[0] == field {
			values = append(values, c.Values...)
		}
	}
	return values
}

// add records the value in the current row, whose payment is p. counts says that the row adds to a
// sum of the period.
func (c surveyedField) add(row *cursor, p *payment, counts bool) {
	text := row.Row[c.field]
	text = text[:min(len(text), 4*ledger.MaxID)]
	if c.isFreeText && !c.Meaning(text).IsAdverse() {
		return
	}
	v := c.byText[text]
	if v == nil && len(c.byText) >= maxTexts && !c.isKind { // the number of kinds is limited elsewhere
		m := c.Meaning(text)
		c.isFreeText = !c.isPartial && !m.IsAdverse() && c.saysNothing()
		c.isPartial = true
		if !counts || !m.IsAdverse() || len(c.byText) >= 2*maxTexts || c.accepts(text, m) {
			return
		}
	}
	if v == nil {
		v = c.value(strings.Clone(text))
		v.first = cmp.Or(v.first, row.place())
	}
	v.all.add(1, int64(p.amount))
	switch {
	case counts:
		v.counted.add(row)
	case v.meaning.IsUnbooked(), v.meaning == cell.Reversed && p.flags&reverses == 0:
		v.uncounted.add(row)
	}
}

// saysNothing reports whether neither the column's name nor any value suggests a status or a
// currency, and the values are too many for a finding to list.
func (c *surveyedColumn) saysNothing() bool {
	isTelling := func(v *columnValue) bool { return v.meaning != cell.Unknown || c.NamesCurrency(v.text) }
	return !c.IsNamed() && !c.IsCurrency && len(c.values) > maxListed && !slices.ContainsFunc(c.values, isTelling)
}

// value returns the value for text, and adds it if it is new.
func (c *surveyedColumn) value(text string) *columnValue {
	whole := cell.AsWhole(text) // a filter for 1 also matches 1.0
	folded := config.FoldValue(whole)
	v := c.byText[folded]
	if v == nil {
		v = &columnValue{text: whole, meaning: c.Meaning(whole)}
		if c.isKind && (v.meaning == cell.Reversed || cell.IsReversal(whole)) {
			v.meaning = cell.Reversed
		}
		v.isAccepted = c.accepts(text, v.meaning)
		c.values = append(c.values, v)
	}
	c.byText[text], c.byText[folded] = v, v
	return v
}

// accepts reports whether the mapping says that rows with the value text count. Listing the value
// under "only" says so too, except for a reversal, which needs to be listed in order to be netted.
func (c *surveyedColumn) accepts(text string, meaning cell.Meaning) bool {
	folded := config.FoldValue(text)
	return matchesAny(c.ignored, folded) || (meaning != cell.Reversed && slices.Contains(c.only, cell.AsWhole(folded)))
}

// counted returns the values that occur in rows that count and that pass test.
func (c *surveyedColumn) counted(test func(*columnValue) bool) []*columnValue {
	isOmitted := func(v *columnValue) bool { return v.counted.count == 0 || !test(v) }
	return slices.DeleteFunc(slices.Clone(c.values), isOmitted)
}

// isBooked reports whether v is known to mean booked. "Approved" may be an earlier stage than
// "settled", or be about something else if the column has no telling name.
func (c *surveyedColumn) isBooked(v *columnValue) bool {
	isSure := func(other *columnValue) bool { return other.meaning == cell.Booked }
	return v.meaning == cell.Booked ||
		(v.meaning == cell.Approved && c.IsNamed() && !slices.ContainsFunc(c.values, isSure))
}

// isStatus reports whether the column holds the payment's status, and "only" does not name it. A
// column such as Result does if most of its rows say booked.
func (c *surveyedColumn) isStatus() bool {
	balance := 0
	for _, v := range c.values {
		isOklahoma := v.text == "OK" && strings.EqualFold(c.name, "state")
		if v.meaning.IsBooked() && !isOklahoma {
			balance += v.counted.count
		} else {
			balance -= v.counted.count
		}
	}
	mayBeStatus := c.Topic == cell.MaybeStatus || c.Topic == cell.Thing
	return c.only == nil && (c.Topic == cell.Status || (mayBeStatus && balance >= 0))
}

// doubtfulStatuses returns the values whose rows count although they may not be booked payments.
// The kinds that may undo payments are left to [surveyedColumn.reversalKinds].
func (c *surveyedColumn) doubtfulStatuses() []*columnValue {
	isStatus := func(v *columnValue) bool { return v.meaning.IsAdverse() || !sniff.IsMoment(v.text) } // not status_date
	isMixed := c.isStatus() && len(c.counted(isStatus)) > 1
	return c.counted(func(v *columnValue) bool {
		isUnclear := isMixed && isStatus(v) && !v.isAccepted && !c.isBooked(v)
		return (v.isEvidence() || isUnclear) && !c.isReversalKind(v)
	})
}

func (c *surveyedColumn) isReversalKind(v *columnValue) bool {
	return c.isKind && v.isEvidence() && (v.isMirrored || v.meaning == cell.Reversed)
}

// reversalKinds returns the kinds whose rows count although they may undo other payments.
func (c *surveyedColumn) reversalKinds() []*columnValue {
	return slices.DeleteFunc(slices.Clone(c.values), func(v *columnValue) bool { return !c.isReversalKind(v) })
}

// mixedCurrencies returns the column's currencies that the mapping does not accept, if most rows
// with a value name a currency, and they name several.
func (c *surveyedColumn) mixedCurrencies() []*columnValue {
	found := c.counted(func(v *columnValue) bool { return c.NamesCurrency(v.text) })
	others := c.counted(func(v *columnValue) bool { return !c.NamesCurrency(v.text) && !cell.IsUnset(v.text) })
	differs := func(v *columnValue) bool { return !tabular.SameCurrency(v.text, found[0].text) }
	isSure := func(v *columnValue) bool { return c.IsCurrency || cell.IsSurelyCurrency(v.text) }
	if c.only != nil || len(others) >= len(found) || !slices.ContainsFunc(found, differs) ||
		!slices.ContainsFunc(found, isSure) {
		return nil
	}
	return slices.DeleteFunc(found, func(v *columnValue) bool { return v.isAccepted })
}
