package convert

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/cmd/riskprop/internal/engine/convert/columns"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

var (
	headerWord = regexp.MustCompile(`\b[A-Z]{1,2}\$|\p{Sc}|\p{Lu}?\p{Ll}+|\p{Lu}+`)
	// plainCode matches codes that are no words or abbreviations, as ALL, TOP and SDD are.
	plainCode = regexp.MustCompile(`(?i)\p{Sc}|^(EUR|USD|GBP|CHF|JPY|SEK|NOK|DKK|ISK|PLN|CZK|HUF|RON|BGN|RSD|UAH|` +
		`CAD|AUD|NZD|CNY|HKD|SGD|INR|KRW|BRL|MXN|ZAR|AED)$`)
)

// currencyIn returns the currency in a header such as "Amount (€)" or "amount_eur", or "".
func currencyIn(header string) (found string) {
	for _, word := range headerWord.FindAllString(header, -1) {
		bracketed := strings.Contains(header, "("+word+")") || strings.Contains(header, "["+word+"]")
		sign := !config.IsCurrencyCode(strings.ToUpper(word))
		if !cell.IsCurrency(word) || !plainCode.MatchString(word) && !(bracketed && (sign || config.IsCurrencyCode(word))) {
			continue
		}
		if !tabular.SameCurrency(found, word) { // such as "USD amount in EUR"
			return ""
		}
		found = cmp.Or(found, word)
	}
	return found
}

// denomination is what a row says about the currency of an amount.
type denomination struct {
	column     int
	cell, sign string // in the column of currencies, and beside the digits
}

type rated struct {
	denomination
	rate config.Rate
}

// rate returns what the currency of an amount in the current row is worth, or 0 after a problem.
func (t *table) rate(column int, number tabular.Number) config.Rate {
	d := denomination{column, t.text(columns.Currency), number.Currency}
	if t.has(columns.Currency) && t.Kind(t.Fields[column]) != tabular.Text {
		d.sign = "" // a currency column counts for more than the format of a typed number
	}
	if t.lastRate.rate != 0 && t.lastRate.denomination == d {
		return t.lastRate.rate
	}
	rate, cached := t.worth[d]
	t.lastRate = rated{d, rate}
	if cached || t.givesUp() {
		return rate
	}
	d.cell, d.sign = strings.Clone(d.cell), strings.Clone(d.sign)
	rate, err := t.rateOf(d)
	if err == nil {
		t.worth[d] = rate
		return rate
	}
	if t.has(columns.Currency) && tabular.SameCurrency(d.sign, d.cell) {
		column = columns.Currency
	}
	t.fail(column, err.Error())
	return 0
}

// rateOf checks that the row, the header and the mapping name one currency, and returns its rate.
func (t *table) rateOf(d denomination) (config.Rate, error) {
	fallback := cmp.Or(t.layout.Currency, t.described.Currency)
	stated, header := cmp.Or(d.cell, fallback), currencyIn(t.Header[t.Fields[d.column]])
	name := cmp.Or(stated, header, d.sign)
	disputed := cell.IsCurrency(name) && !tabular.SameCurrency(header, name)
	t.disputed = t.disputed || disputed
	converts := t.described.Rates != nil && t.listedRate(name) != config.OneRate
	switch {
	case !tabular.SameCurrency(d.sign, name):
		return 0, fmt.Errorf("the row's currency is %s: correct one of the two", ledger.Quote(name))
	case disputed && (converts || d.cell == "" || t.described.Base != ""):
		return 0, fmt.Errorf("the header of the amounts says %s, and the row's currency is %s: "+
			"if the amounts are converted already, remove currency from the mapping", header, name)
	case name == "" && !t.has(columns.Currency):
		t.notePathCurrency()
		return config.OneRate, nil
	case t.described.Rates == nil:
		return config.OneRate, t.sole(cmp.Or(fallback, name), name, cmp.Or(d.sign, name))
	}
	if stated == "" && config.IsCurrencyCode(d.sign) {
		name = d.sign
	}
	name, err := t.listedName(name)
	rate, base := t.listedRate(name), t.resultCurrency()
	switch {
	case err != nil:
		return 0, err
	case rate == 0 && t.described.Base != "":
		return 0, fmt.Errorf("the consortium counts in %s, and there is no rate for %s: have the operator add it to "+
			"the invitation, or add it under rates", base, ledger.Quote(name))
	case rate == 0 && t.has(columns.Currency):
		return 0, errors.New("there is no rate for this currency: add it under rates")
	case rate == 0, stated == "" && base == "" && rate != config.OneRate:
		return 0, fmt.Errorf("the amounts are in %s: write its code under currency in the mapping, "+
			"and what it is worth under rates", name)
	case stated == "" && strings.EqualFold(name, base): // another rate is for the cents of another source
		return config.OneRate, nil
	}
	return rate, nil
}

var pathWord = regexp.MustCompile(`[\pL\d]+`)

// notePathCurrency notes a path such as payments_USD.csv among amounts in another currency. It is no
// proof, since the amounts may be converted already.
func (t *table) notePathCurrency() {
	for _, code := range pathWord.FindAllString(strings.ToUpper(columns.LastElements(t.Name, 2)), -1) {
		if !plainCode.MatchString(code) {
			continue
		}
		t.hinted = cmp.Or(t.hinted, code)
		if !tabular.SameCurrency(code, cmp.Or(t.resultCurrency(), t.hinted)) {
			t.left.unconverted.addValue(t, code)
			return
		}
	}
}

// inCents rounds a converted amount as the other bank has booked it, but not to nothing.
func (m money) inCents() money {
	const cent = 100
	if rounded := (m + cent/2) / cent * cent; rounded > 0 {
		return rounded
	}
	return m
}

// sole returns an error unless some names mean the currency of all earlier payments.
func (n *network) sole(names ...string) error {
	for _, name := range names {
		first := *cmp.Or(n.currency, &name)
		if config.FoldValue(name) != config.FoldValue(first) &&
			(name == "" || first == "" || !tabular.SameCurrency(name, first)) {
			return fmt.Errorf("this payment is in %s and the first in %s: map a column of currencies, "+
				"and write under rates what each is worth", ledger.Quote(name), ledger.Quote(first))
		}
		if !config.IsCurrencyCode(strings.ToUpper(first)) { // kr fits both SEK and NOK, so keep the code
			first = name
		}
		n.currency = &first
	}
	return nil
}

// listedName returns the code under rates for which a sign stands, or else the name itself.
func (n *network) listedName(name string) (string, error) {
	if name == "" || n.listedRate(name) != 0 || config.IsCurrencyCode(strings.ToUpper(name)) {
		return name, nil
	}
	found := ""
	for code := range n.rates {
		if !tabular.SameCurrency(name, code) {
			continue
		}
		if found != "" {
			return "", fmt.Errorf("%s fits several of the rates: write the code under currency in the mapping", name)
		}
		found = code
	}
	return cmp.Or(found, name), nil
}

// listedRate returns the rate that the mapping gives a currency, or 0.
func (n *network) listedRate(text string) config.Rate {
	rate, exact := n.described.Rates[text]
	if !exact && text != "GBp" { // pence
		rate = n.rates[config.FoldValue(text)]
	}
	return rate
}

// resultCurrency returns the currency of the amounts that are written, or "" if it is unknown.
func (n *network) resultCurrency() string {
	name := *cmp.Or(n.currency, new(string))
	for code, rate := range n.rates {
		if rate != config.OneRate || !config.IsCurrencyCode(code) {
			continue
		}
		if name != "" {
			return n.described.Base
		}
		name = code
	}
	switch code := strings.ToUpper(name); {
	case n.described.Base != "", n.disputed, !cell.IsCurrency(name), name == "GBp":
		return n.described.Base
	case name == "€":
		return "EUR"
	case config.IsCurrencyCode(code):
		return code
	}
	return name
}
