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
	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// maxListed is the number of a column's values that a message lists.
const maxListed = 20

// advice collects the lines for a mapping that settle the doubts about a layout's columns. Each key
// gets one line for all columns, since a mapping cannot repeat it.
type advice struct {
	only, reversals, ignore []config.Condition

	hasReversed, hasCurrencies bool
}

// doubtColumns records a doubt for each column of l which says that rows should not be added up.
// The last doubt has the advice for all of them.
func (n *network) doubtColumns(l *layout) {
	var a advice
	// If the payment's own status says that all rows are booked, another column may be about
	// something else.
	isContradicted := slices.ContainsFunc(l.surveyed, func(c *surveyedColumn) bool {
		return c.Topic == cell.Status && len(c.counted(c.isBooked)) == len(c.values) && c.values != nil
	})
	for _, c := range l.surveyed {
		var found []*columnValue
		doubt := func(kind, summary string, evidence []*columnValue) {
			found = append(found, evidence...)
			n.doubts = append(n.doubts, Doubt{Kind: kind, Summary: summary, caveat: summary, IsOfColumn: true,
				Detail: c.describe(n.ofSource(l), evidence)})
		}
		slices.SortStableFunc(c.values, func(a, b *columnValue) int { return b.all.rows - a.all.rows })
		if values := c.doubtfulStatuses(); len(values) > 0 {
			doubt("payment-status", "rows count although a column says that they may not be booked payments", values)
			a.only = append(a.only, config.Condition{Column: c.name, Values: c.bookedValues(isContradicted)})
			a.hasReversed = a.hasReversed ||
				slices.ContainsFunc(values, func(v *columnValue) bool { return v.meaning == cell.Reversed })
		}
		if kinds := c.reversalKinds(); len(kinds) > 0 {
			doubt("payment-kind", "rows count as payments although they may undo other payments", kinds)
			a.reversals = append(a.reversals, config.Condition{Column: c.name, Values: nettedValues(kinds)})
		}
		if values := c.mixedCurrencies(); len(values) > 0 && !l.statesCurrency {
			doubt("payment-currency", "amounts are added up although a column has several currencies", values)
			a.hasCurrencies = true
		}
		if found != nil {
			a.ignore = append(a.ignore, config.Condition{Column: c.name, Values: ignoredValues(found)})
		}
	}
	if a.ignore != nil {
		n.doubts[len(n.doubts)-1].Detail += a.text(l, n.mapping)
	}
}

// describe lists all of the column's values with their rows and money or, if they are many, those
// that are evidence. ofSource names the source.
func (c *surveyedColumn) describe(ofSource string, evidence []*columnValue) string {
	shown := c.values
	if len(shown) > maxListed {
		shown = evidence[:min(len(evidence), maxListed)]
	}
	var list []string
	remedy := ""
	for _, v := range shown {
		rows := human.Count(v.all.rows, "row")
		text := fmt.Sprintf("%s (%s, %s", ledger.Quote(v.text), rows, v.all.amount().FloatString(2))
		if v.isMirrored {
			text += ", most of which mirror an earlier payment"
		}
		list = append(list, text+")")
		if err := tabular.CheckText(v.text); v.text == tabular.Faulty {
			remedy = "; it has unreadable cells, such as errors or uncomputed formulas, so recalculate the workbook"
		} else if err != nil {
			remedy = "; the column is " + withRemedy(err).Error()
		}
	}
	if len(shown) < len(c.values) {
		list = append(list, "and more")
	}
	return fmt.Sprintf("%s: the column %s%s has %s%s", cmp.Or(evidence[0].counted.first, evidence[0].first),
		ledger.Quote(c.name), ofSource, strings.Join(list, ", "), remedy)
}

// bookedValues returns the values for "only". It returns a placeholder unless every value is known
// to mean booked or unbooked, also in the rows that do not count, since "only" applies to them too.
func (c *surveyedColumn) bookedValues(isContradicted bool) (booked []string) {
	for _, v := range c.values {
		switch {
		case c.isPartial, isContradicted, !v.isAccepted && !c.isBooked(v) && !v.meaning.IsUnbooked():
			return []string{config.FillIn}
		case v.isAccepted || c.isBooked(v):
			booked = append(booked, v.text)
		}
	}
	if booked == nil || !areLiteral(booked) {
		return []string{config.FillIn}
	}
	return booked
}

// nettedValues returns the values for "reversals". Neither a name nor mirrored rows suffice alone.
func nettedValues(kinds []*columnValue) (netted []string) {
	for _, v := range kinds {
		if !v.isMirrored || !cell.MayBeReversal(v.text) {
			return []string{config.FillIn}
		}
		netted = append(netted, v.text)
	}
	if !areLiteral(netted) {
		return []string{config.FillIn}
	}
	return netted
}

// ignoredValues returns the values for "ignore" that accept the rows with these values.
func ignoredValues(values []*columnValue) (texts []string) {
	for _, v := range values {
		texts = append(texts, v.text)
	}
	if !areLiteral(texts) {
		return []string{"*"}
	}
	return texts
}

// areLiteral reports whether a line of a mapping can list exactly these values.
func areLiteral(texts []string) bool {
	return len(texts) <= maxListed && !slices.ContainsFunc(texts, func(text string) bool {
		return (text != "" && !sniff.IsMappable(text)) || strings.Contains(text, "*") || text == tabular.Faulty
	})
}

// text returns the advice for l, which is a layout of m.
func (a *advice) text(l *layout, m *config.Map) (text string) {
	if m.Dismiss != nil {
		text = "; dismiss does not settle this"
	}
	if m.Sources != nil && l.Name != columns.MainSource {
		text += "; set the following keys in that source"
	}
	if a.hasReversed {
		text += "; a row that undoes another must be kept, and its value listed under reversals, " +
			"or the other would count"
	}
	if a.only != nil {
		text += "; to keep just the booked rows, " + setting("only", l.Only, a.only, false) +
			", or list the other values under skip"
	}
	if a.reversals != nil {
		text += "; to net the kinds that undo payments, " + setting("reversals", l.Reversals, a.reversals, true)
	}
	if a.hasCurrencies {
		text += "; map the amounts' currency as transactions.currency and add rates, " +
			"or set currency to its code if all amounts are in one"
	}
	return text + "; if the rows are right as they are, " + setting("ignore", l.Ignore, a.ignore, true)
}

// setting advises a line for key that has both the mapping's present conditions and the added ones.
// extends says that a column keeps its present values.
func setting(key string, present, added []config.Condition, extends bool) string {
	all := slices.Clone(present)
	for _, c := range added {
		at := slices.IndexFunc(all, func(old config.Condition) bool { return strings.EqualFold(old.Column, c.Column) })
		switch {
		case at < 0:
			all = append(all, c)
		case extends:
			all[at].Values = slices.Concat(all[at].Values, c.Values)
		default:
			all[at] = c
		}
	}
	if present != nil {
		return "change the present key to " + sniff.FormatConditions(key, all)
	}
	return "add " + sniff.FormatConditions(key, all)
}
