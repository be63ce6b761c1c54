// Package sniff guesses what a table holds from its file name, its header and its rows.
// [SuggestMapping] drafts a mapping from these guesses, for riskprop prepare --suggest. The
// converter uses them to detect tables that a mapping seems to describe incorrectly, and to locate
// the columns of a list of scores, which has no mapping.
package sniff

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/cmd/riskprop/internal/convert/preset"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// SuggestMapping drafts a YAML mapping for the transaction tables and customer lists in paths. own
// is the name of the exporting bank, and encoding that of the tables. Both may be empty.
//
// If a kind's name may mean a reversal, findMirrored is called with a first draft. It returns the
// kinds whose rows mostly mirror an earlier payment.
func SuggestMapping(paths []string, own, encoding string, findMirrored func(draft string) []string) (string, error) {
	samples, err := readSamples(paths, encoding)
	if err != nil {
		return "", err
	}
	first, err := draftMapping(samples, own)
	if err != nil || !slices.ContainsFunc(samples, func(s *sample) bool { return s.awaitsMirrored }) {
		return first, err
	}
	mirrored := append([]string{}, findMirrored(first)...)
	for _, s := range samples {
		s.mirrored = mirrored
		for _, c := range s.columns {
			c.taken, c.key = false, ""
		}
	}
	return draftMapping(samples, own)
}

// draftMapping assigns roles to the columns of samples, and returns the mapping.
func draftMapping(samples []*sample, own string) (string, error) {
	payments, lists := classifySamples(samples)
	if payments[0].rows == 0 {
		return "", fmt.Errorf("%s: the table has no rows to draft a mapping from", payments[0].paths[0])
	}
	for _, s := range lists {
		if len(lists) > 1 && s.find(holderRole).profile == nil {
			return "", fmt.Errorf("%s: neither payments nor accounts were recognised: omit this table", s.paths[0])
		}
	}
	d := &draft{sample: payments[0]}
	if len(payments) == 1 {
		d.single(own)
	} else {
		d.sources(payments, own)
		if lists != nil { // they are read with the top-level keys
			d.namedEncoding()
		}
	}
	d.accounts(lists, own)
	for _, s := range samples {
		for _, c := range s.columns {
			if c.taken && c.garbledAt != "" {
				return "", fmt.Errorf("%s: column %s: %w", c.garbledAt, ledger.Quote(c.name), errGarbled)
			}
		}
	}
	return explainEscapes(strings.TrimSuffix(d.text.String(), "\n")), nil
}

// single drafts a mapping for transaction tables that share one layout.
func (d *draft) single(own string) {
	d.addf("# A mapping for %s, from %d of its rows. Check the lines marked UNSURE.",
		ledger.Quote(filepath.Base(d.paths[0])), d.rows)
	d.addf("# All keys are explained in docs/formats.md.")
	if name := preset.Fitting(d.header); name != "" {
		d.addf("# The header fits --from %s, which needs no mapping.", name)
	}
	d.addf("version: 1")
	d.oneSided = d.namesOnlyHolder()
	d.transactions(own)
}

// format drafts the "encoding" key if the user has named one, the "delimiter" key if the delimiter
// is unusual, and the "header" key if the table has no header row.
func (d *draft) format() {
	d.namedEncoding()
	if d.delimiter == '~' || d.delimiter == '\x01' {
		d.addf("delimiter: %q", string(d.delimiter))
	}
	if d.header[0] == "column 1" {
		d.add("header: false", "the first row looks like data")
	}
}

func (d *draft) namedEncoding() {
	if d.encoding != "" {
		d.addf("encoding: %s", scalar(d.encoding))
	}
}

func isNegative(text string) bool {
	n, _ := tabular.ParseNumber(text, 0) // the sign is known even if the decimal mark is not
	return n.Negative
}

func (d *draft) transactions(own string) {
	d.format()
	reserved := d.reserveFlags()
	movements := d.movements().take()
	when := d.timeColumn().take()
	direction := d.find(directionRole).take()
	amount := d.byName(amountRole)
	debit := d.byName(debitRole)
	credit := d.byName(creditRole)
	hasDebitAndCredit := debit.profile != nil && credit.profile != nil && debit != credit
	if hasDebitAndCredit && (amount.profile == nil || amount.filled < d.rows) {
		amount = choice{}
		direction = choice{}
		debit = debit.take()
		credit = credit.take()
	} else {
		decimals := func(text string) bool { return isNumber(text) && strings.ContainsAny(text, ".,") }
		amount = cmp.Or(amount, d.byValues(decimals), d.byValues(isNumber)).take()
		debit = choice{}
		credit = choice{}
	}
	for _, c := range []*choice{&amount, &debit, &credit} {
		if c.profile != nil && isMinorUnit(c.folded) {
			c.warning = d.ifCents()
		}
	}
	signed := len(amount.topValues(isNegative)) > 0
	d.addf("transactions:")
	d.directed = signed || debit.profile != nil || direction.profile != nil
	sides, statement := d.sides(d.directed)
	if !statement { // otherwise the payer's column may have the customer of every cash row
		d.directed = sides[0].filled < d.rows
	}
	if d.column("debit", debit) == nil {
		d.required("amount", amount)
	}
	d.column("credit", credit)
	d.isOutgoing = outgoingRows(amount.profile, debit.profile, direction.profile, sides, statement)
	d.column("direction", direction)
	d.currencies = d.column("currency", d.currency(cmp.Or(amount, debit)))
	timed := d.column("time", when) != nil &&
		(when.mostly(func(text string) bool { return strings.Contains(text, ":") }) ||
			d.column("time_of_day", d.byName(clockRole)) != nil)
	kinds := d.column("kind", cmp.Or(movements, d.byName(kindRole)))
	d.column("label", d.byName(labelRole))
	id := d.paymentID(append(sides, d.own), amount.profile, debit.profile, credit.profile)
	for _, c := range reserved {
		c.taken = false
	}
	d.shapes()

	d.decimal(amount.profile, debit.profile, credit.profile)
	if words := direction.topValues(func(text string) bool { return !isDirection(text) }); len(words) > 0 {
		d.add("# direction: {debit: [], credit: []}", "classify these values: "+ledger.QuoteAll(words))
	}
	d.filters(kinds)
	d.suggestSkips(id)
	d.time(when.profile, timed, own == "" && !statement)
	if d.common == nil {
		d.rates(d.currencies)
	}
	d.warnOfCents(cmp.Or(amount, debit).profile)
	if amount.profile != nil && direction.profile == nil {
		d.suggestSigns(amount.profile, statement)
	}
	if d.oneSided {
		d.cashOrCards(kinds)
	} else {
		d.cash(kinds, sides[0], sides[1], statement)
	}
	d.warnOfMissingBank(own)
	cmp.Or(d.common, d).banks(sides, own)
	d.unusedColumns()
}

// unusedColumns adds a comment that lists the columns without a role.
func (d *draft) unusedColumns() {
	var unused []string
	for _, c := range d.columns {
		if !c.taken {
			unused = append(unused, c.name)
		}
	}
	if unused != nil {
		d.addf("# Columns that are not used: %s", ledger.QuoteAll(unused))
	}
}

// currency returns the column that holds the currency of amount. It accepts values such as "US
// Dollar" but not dates, because a column named "Valuta" holds the value date in German exports.
func (d *draft) currency(amount choice) choice {
	byName := currencyRole
	byName.values = func(text string) bool { return !isDate(text) && !isNumber(text) && !isFlag(text) }
	c := d.byName(byName)
	if codes := d.byValues(cell.IsCurrency); len(codes.topValues(cell.IsSurelyCurrency)) > 0 {
		c = cmp.Or(c, codes)
	}
	if c.profile != nil && byName.not(c.folded) && amount.profile != nil && !byName.not(amount.folded) {
		return choice{} // this currency belongs to the original amount, not the mapped one
	}
	hasSeveralCurrencies := c.profile != nil && len(c.values) > 1
	if hasSeveralCurrencies &&
		(d.byName(moneyRole).profile != nil || (amount.profile != nil && namesCurrency(amount.name))) {
		c.warning = "remove this if the amounts are converted already"
	}
	return c
}

func (d *draft) decimal(amounts ...*profile) {
	var point, comma, ambiguous bool
	for _, c := range amounts {
		if c == nil || c.typed {
			continue
		}
		for text := range c.values {
			n, err := tabular.ParseNumber(text, 0)
			point = point || (err == nil && n.Mark == '.')
			comma = comma || (err == nil && n.Mark == ',')
			ambiguous = ambiguous || errors.Is(err, tabular.ErrAmbiguous)
		}
	}
	switch {
	case comma && !point:
		d.addf(`decimal: ","`)
	case point && !comma:
		d.addf(`decimal: "."`)
	case point || ambiguous:
		d.add(`# decimal: ","`, `or ".": the amounts do not show whether a separator marks decimals or thousands`)
	}
}

var (
	namesCurrency = cell.Matcher(`\p{Sc}|(?i:eur|usd|gbp|chf|local|base)|\([A-Z]{3}\)`)
	isMinorUnit   = cell.Matcher(`cent|minor|pence`)
)

// filters drafts the "skip" and "reversals" keys. If a flag such as is_reversed marks the original
// payments, they are skipped. Their reversals must then be skipped too, or they would cancel other
// payments.
func (d *draft) filters(kinds *profile) {
	var skip, warnings []string
	condition := func(c *profile, values []string) string {
		c.taken = true
		return scalar(c.name) + ": " + sequence(values)
	}
	undone := d.byName(undoneRole).take().profile
	for _, c := range d.columns {
		if !c.taken && c.isStatusFlag() {
			skip = append(skip, condition(c, flagValues(c, c.Flag.IsUnbooked())))
			warnings = append(warnings, ledger.Quote(c.name)+" is assumed to mark unbooked rows")
		}
	}
	if c := d.status(); c != nil {
		skip = append(skip, condition(c, c.topValues(isUnbooked)))
		warnings = append(warnings,
			"list the statuses of unbooked payments; found "+ledger.QuoteAll(c.topValues(anyText)))
	}
	marks := d.byName(reversalRole).profile
	values := marks.topValues(isSet)
	if undone != nil && marks != nil {
		values = flagValues(marks, true)
	} else if len(values) == 0 {
		marks, values = kinds, kinds.topValues(cell.MayBeReversal)
		d.awaitsMirrored = len(values) > 0 && d.mirrored == nil
		values = slices.DeleteFunc(values, func(kind string) bool { return !slices.Contains(d.mirrored, kind) })
	}
	if undone != nil && !d.awaitsMirrored { // the first draft keeps the payments that may be mirrored
		skip = append(skip, condition(undone, flagValues(undone, true)))
		warnings = append(warnings, "were the flagged payments reversed?")
		if len(values) > 0 {
			skip = append(skip, condition(marks, values))
		}
	}
	if skip != nil {
		d.add("skip: {"+strings.Join(skip, ", ")+"}", strings.Join(warnings, "; "))
	}
	if undone == nil && len(values) > 0 {
		d.add("reversals: {"+condition(marks, values)+"}", "do these rows reverse a payment?")
	}
}

func (d *draft) rates(currencies *profile) {
	names := currencies.topValues(anyText)
	if !slices.ContainsFunc(names, func(name string) bool { return !strings.EqualFold(name, names[0]) }) {
		return
	}
	d.addf("rates:\n  %s: 1", scalar(names[0]))
	for _, name := range names {
		if !strings.EqualFold(name, names[0]) {
			d.add("  # "+scalar(name)+":", "what one is worth, the same at all banks")
		}
	}
}
