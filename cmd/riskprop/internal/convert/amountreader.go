package convert

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/cmd/riskprop/internal/convert/columns"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// amountReader reads the current row's amounts and converts them to the output currency.
type amountReader struct {
	row        *cursor
	mapping    *config.Map
	currencies *currencies
	findings   *findings

	rates    map[denomination]config.Rate // exchange rate cache; read-only in parser forks
	lastRate cachedRate                   // most recent cache entry; avoids most map lookups
	written  total                        // current row's amounts as exported, for the control sum
}

// scaleAmounts is the remedy for amounts that are too small for [money].
const scaleAmounts = "amounts keep four decimals, so give their currency a large rate, the same at all banks; " +
	"for amounts without a currency, add currency: XXX and rates: {XXX: 1000000}"

// read returns the absolute value of the amount in column, in the output currency, and reports
// whether the amount is negative.
func (r *amountReader) read(column int) (m money, negative bool) {
	number, err := r.row.Number(r.row.Fields[column])
	if err == nil {
		rate := config.OneRate
		if !r.row.IsList {
			rate = r.rate(column, number)
			r.written.addWritten(number)
		} else if r.mapping.Currency != "" {
			rate = cmp.Or(r.currencies.listedRate(r.mapping.Currency), rate)
		}
		m, err = toMoney(number, rate)
		if r.mapping.Base != "" && rate != config.OneRate {
			m = m.inCents()
		}
		if m == 0 && !number.IsZero() && !r.row.IsList {
			r.findings.roundedAway.addValue(r.row, r.row.text(column))
		}
	}
	if err != nil {
		r.row.fail(column, withRemedy(err).Error())
	}
	return m, number.Negative && m > 0
}

// readFiltered returns the amount of a row excluded by a filter. It treats an unreadable amount as
// 0, and skips conversion if the currency has no rate.
func (r *amountReader) readFiltered() (sum money) {
	for _, column := range []int{columns.Amount, columns.Debit, columns.Credit} {
		number, err := tabular.ParseNumber(r.row.text(column), 0)
		// Call r.row.Number only for ambiguous values, because it updates the column's inferred
		// decimal mark.
		if err == tabular.ErrAmbiguous {
			number, err = r.row.Number(r.row.Fields[column])
			if err != nil { // an earlier row in the batch may reveal the decimal mark
				r.row.abortFork()
			}
		}
		if err == nil {
			r.written.addWritten(number)
			name := cmp.Or(r.row.text(columns.Currency), r.row.layout.Currency, r.mapping.Currency)
			m, _ := toMoney(number, cmp.Or(r.currencies.listedRate(name), config.OneRate))
			sum = max(sum, m)
		}
	}
	return sum
}

// denomination holds a row's currency information for one amount.
type denomination struct {
	column int
	// cell is the value of the currency column. sign is the symbol or code attached to the amount.
	cell, sign string
}

type cachedRate struct {
	denomination
	rate config.Rate
}

// rate returns the exchange rate for number, read from column. On failure, it marks the row as
// failed and returns 0.
func (r *amountReader) rate(column int, number tabular.Number) config.Rate {
	d := denomination{column, r.row.text(columns.Currency), number.Currency}
	if r.row.has(columns.Currency) && r.row.Kind(r.row.Fields[column]) != tabular.Text {
		d.sign = "" // the currency column overrides any currency symbol in the cell's number format
	}
	if r.lastRate.rate != 0 && r.lastRate.denomination == d {
		return r.lastRate.rate
	}
	rate, cached := r.rates[d]
	r.lastRate = cachedRate{d, rate}
	if cached || r.row.abortFork() {
		return rate
	}
	d.cell, d.sign = strings.Clone(d.cell), strings.Clone(d.sign)
	rate, err := r.rateOf(d)
	if err == nil {
		r.rates[d] = rate
		return rate
	}
	if r.row.has(columns.Currency) && tabular.SameCurrency(d.sign, d.cell) {
		column = columns.Currency
	}
	r.row.fail(column, err.Error())
	return 0
}

// rateOf checks the row, header and mapping for conflicting currencies, and returns the exchange
// rate for d.
func (r *amountReader) rateOf(d denomination) (config.Rate, error) {
	fallback := cmp.Or(r.row.layout.Currency, r.mapping.Currency)
	stated, header := cmp.Or(d.cell, fallback), currencyIn(r.row.Header[r.row.Fields[d.column]])
	name := cmp.Or(stated, header, d.sign)
	r.row.layout.statesCurrency = r.row.layout.statesCurrency || name != "" || r.row.has(columns.Currency)
	disputed := cell.IsCurrency(name) && !tabular.SameCurrency(header, name)
	r.currencies.disputed = r.currencies.disputed || disputed
	converts := r.mapping.Rates != nil && r.currencies.listedRate(name) != config.OneRate
	switch {
	case !tabular.SameCurrency(d.sign, name):
		return 0, fmt.Errorf("the amount's currency differs from the row's currency %s", ledger.Quote(name))
	case disputed && (converts || d.cell == "" || r.mapping.Base != ""):
		return 0, fmt.Errorf("the amount column's header says %s, "+
			"but the row's currency is %s (if the amounts are already converted, remove currency from the mapping)",
			header, name)
	case name == "" && !r.row.has(columns.Currency):
		r.checkPathCurrency()
		return config.OneRate, nil
	case r.mapping.Rates == nil:
		return config.OneRate, r.currencies.checkSingle(cmp.Or(fallback, name), name, cmp.Or(d.sign, name))
	}
	if stated == "" && config.IsCurrencyCode(d.sign) {
		name = d.sign
	}
	name, err := r.currencies.listedName(name)
	rate, base := r.currencies.listedRate(name), r.currencies.result()
	switch {
	case err != nil:
		return 0, err
	case rate == 0 && r.mapping.Base != "":
		return 0, fmt.Errorf("the consortium's currency is %s, "+
			"and there is no rate for %s (ask the operator to add it to the invitation, or add it under rates)",
			base, ledger.Quote(name))
	case rate == 0 && r.row.has(columns.Currency):
		return 0, errors.New("no rate for this currency (add it under rates)")
	case rate == 0, stated == "" && base == "" && rate != config.OneRate:
		return 0, fmt.Errorf("the amounts are in %s (set currency in the mapping to its code, "+
			"and add its exchange rate under rates)", name)
	// The header or the amount itself names the output currency, so no conversion is needed. Ignore
	// the mapping's rate: a rate other than 1 is meant for a source that exports cents.
	case stated == "" && strings.EqualFold(name, base):
		return config.OneRate, nil
	}
	return rate, nil
}

var pathWord = regexp.MustCompile(`[\pL\d]+`)

// checkPathCurrency records a finding if a path such as payments_USD.csv suggests a currency other
// than the output's. The finding may be false, since the amounts may already be converted.
func (r *amountReader) checkPathCurrency() {
	for _, code := range pathWord.FindAllString(strings.ToUpper(columns.LastElements(r.row.Name, 2)), -1) {
		if !plainCode.MatchString(code) {
			continue
		}
		r.currencies.hinted = cmp.Or(r.currencies.hinted, code)
		if !tabular.SameCurrency(code, cmp.Or(r.currencies.result(), r.currencies.hinted)) {
			r.findings.unconverted.addValue(r.row, code)
			return
		}
	}
}
