package convert

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

var (
	headerWord = regexp.MustCompile(`\b[A-Z]{1,2}\$|\p{Sc}|\p{Lu}?\p{Ll}+|\p{Lu}+`)
	// plainCode matches unambiguous currencies. Codes such as ALL, TOP and SDD have other meanings.
	plainCode = regexp.MustCompile(`(?i)\p{Sc}|^(EUR|USD|GBP|CHF|JPY|SEK|NOK|DKK|ISK|PLN|CZK|HUF|RON|BGN|RSD|UAH|` +
		`CAD|AUD|NZD|CNY|HKD|SGD|INR|KRW|BRL|MXN|ZAR|AED)$`)
)

// currencyIn returns the currency in a header such as "Amount (€)" or "amount_eur", or "".
func currencyIn(header string) (found string) {
	for _, word := range headerWord.FindAllString(header, -1) {
		bracketed := strings.Contains(header, "("+word+")") || strings.Contains(header, "["+word+"]")
		sign := !config.IsCurrencyCode(strings.ToUpper(word))
		if !cell.IsCurrency(word) ||
			(!plainCode.MatchString(word) && !(bracketed && (sign || config.IsCurrencyCode(word)))) {
			continue
		}
		if !tabular.SameCurrency(found, word) { // such as "USD amount in EUR"
			return ""
		}
		found = cmp.Or(found, word)
	}
	return found
}

// currencies has the rates of a mapping, and what the tables have said about their currency.
type currencies struct {
	mapping  *config.Map
	rates    map[string]config.Rate // by currency in upper case
	first    *string                // the currency of the first payment, if there are no rates
	disputed bool                   // a header and a row have named different currencies
	hinted   string                 // the first currency that only a file's path has named
}

func newCurrencies(m *config.Map) *currencies {
	rates := make(map[string]config.Rate)
	for name, rate := range m.Rates {
		name = config.FoldValue(name)
		if other, twice := rates[name]; twice && other != rate {
			rate = 0 // only the exact spelling tells them apart
		}
		rates[name] = rate
	}
	return &currencies{mapping: m, rates: rates}
}

// checkSingle returns an error unless all names mean the currency of the earlier payments. Without
// rates, the tables may have only one currency.
func (c *currencies) checkSingle(names ...string) error {
	for _, name := range names {
		first := *cmp.Or(c.first, &name)
		if config.FoldValue(name) != config.FoldValue(first) &&
			(name == "" || first == "" || !tabular.SameCurrency(name, first)) {
			return fmt.Errorf("this payment is in %s, but the first is in %s (map a currency column, "+
				"and add the exchange rates under rates)", ledger.Quote(name), ledger.Quote(first))
		}
		if !config.IsCurrencyCode(strings.ToUpper(first)) { // kr fits both SEK and NOK, so keep the code
			first = name
		}
		c.first = &first
	}
	return nil
}

// listedName returns the code in the mapping's rates that a symbol such as $ stands for. It returns
// any other name unchanged.
func (c *currencies) listedName(name string) (string, error) {
	if name == "" || c.listedRate(name) != 0 || config.IsCurrencyCode(strings.ToUpper(name)) {
		return name, nil
	}
	found := ""
	for code := range c.rates {
		if !tabular.SameCurrency(name, code) {
			continue
		}
		if found != "" {
			return "", fmt.Errorf("%s matches several currencies under rates (set currency in the mapping to its code)",
				name)
		}
		found = code
	}
	return cmp.Or(found, name), nil
}

// listedRate returns the rate that the mapping gives a currency, or 0.
func (c *currencies) listedRate(text string) config.Rate {
	rate, exact := c.mapping.Rates[text]
	if !exact && text != "GBp" { // pence
		rate = c.rates[config.FoldValue(text)]
	}
	return rate
}

// result returns the currency of the amounts that are written, or "" if it is unknown.
func (c *currencies) result() string {
	name := *cmp.Or(c.first, new(string))
	for code, rate := range c.rates {
		if rate != config.OneRate || !config.IsCurrencyCode(code) {
			continue
		}
		if name != "" {
			return c.mapping.Base
		}
		name = code
	}
	switch code := strings.ToUpper(name); {
	case c.mapping.Base != "", c.disputed, !cell.IsCurrency(name), name == "GBp":
		return c.mapping.Base
	case name == "€":
		return "EUR"
	case config.IsCurrencyCode(code):
		return code
	}
	return name
}
