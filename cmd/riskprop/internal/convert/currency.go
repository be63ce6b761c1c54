package convert

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

var (
	headerWord = regexp.MustCompile(`\b[A-Z]{1,2}\$|\p{Sc}|\p{Lu}?\p{Ll}+|\p{Lu}+`)
	// plainCode matches currency symbols and unambiguous currency codes. It omits codes such as
	// ALL, TOP and SDD, which have other meanings.
	plainCode = regexp.MustCompile(`(?i)\p{Sc}|^(EUR|USD|GBP|CHF|JPY|SEK|NOK|DKK|ISK|PLN|CZK|HUF|RON|BGN|RSD|UAH|` +
		`CAD|AUD|NZD|CNY|HKD|SGD|INR|KRW|BRL|MXN|ZAR|AED)$`)
)

// currencyIn returns the currency in a header such as "Amount (€)" or "amount_eur", or "".
func currencyIn(header string) (found string) {
	for _, word := range headerWord.FindAllString(header, -1) {
		bracketed := strings.Contains(header, "("+word+")") || strings.Contains(header, "["+word+"]")
		sign := !config.IsCurrencyCode(strings.ToUpper(word))
		bracketedCurrency := bracketed && (sign || config.IsCurrencyCode(word))
		if !cell.IsCurrency(word) || (!plainCode.MatchString(word) && !bracketedCurrency) {
			continue
		}
		if !tabular.SameCurrency(found, word) { // conflicting currencies, as in "USD amount in EUR"
			return ""
		}
		found = cmp.Or(found, word)
	}
	return found
}

// currencies holds a mapping's exchange rates and tracks the currencies seen in the input.
type currencies struct {
	mapping  *config.Map
	rates    map[string]config.Rate // exchange rates by upper-case currency name
	first    *string                // the currency of the first payment, if there are no rates
	disputed bool                   // a header and a row disagreed about the currency
	hinted   string                 // first currency suggested only by a file path
}

func newCurrencies(m *config.Map) *currencies {
	rates := make(map[string]config.Rate)
	for name, rate := range m.Rates {
		name = config.FoldValue(name)
		if other, twice := rates[name]; twice && other != rate {
			rate = 0 // two spellings have different rates, so require an exact match
		}
		rates[name] = rate
	}
	return &currencies{mapping: m, rates: rates}
}

// checkSingle returns an error unless all names match the currency of earlier payments. Without
// exchange rates, the input must use a single currency.
func (c *currencies) checkSingle(names ...string) error {
	for _, name := range names {
		first := *cmp.Or(c.first, &name)
		if config.FoldValue(name) != config.FoldValue(first) &&
			(name == "" || first == "" || !tabular.SameCurrency(name, first)) {
			return fmt.Errorf("this payment is in %s, but the first is in %s (map a currency column, "+
				"and add the exchange rates under rates)", ledger.Quote(name), ledger.Quote(first))
		}
		// Prefer a code, since a symbol such as kr matches both SEK and NOK.
		if !config.IsCurrencyCode(strings.ToUpper(first)) {
			first = name
		}
		c.first = &first
	}
	return nil
}

// listedName resolves a symbol such as $ to the matching currency code in the mapping's rates. It
// returns any other name unchanged.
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

// listedRate returns the mapping's exchange rate for the currency text, or 0 if none is listed.
func (c *currencies) listedRate(text string) config.Rate {
	rate, exact := c.mapping.Rates[text]
	if !exact && text != "GBp" { // GBp means pence and must not match GBP
		rate = c.rates[config.FoldValue(text)]
	}
	return rate
}

// result returns the output currency, or "" if it is unknown.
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
