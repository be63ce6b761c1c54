package config

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"

	"riskprop/crypto/fixed"
)

var currencyCode = regexp.MustCompile(`^[A-Z]{3}$`)

// IsCurrencyCode reports whether text has the form of an ISO 4217 code. It uses no list of known
// currencies, since all releases must accept the same invitations.
func IsCurrencyCode(text string) bool { return currencyCode.MatchString(text) }

// currency reads the optional currency field, a three-letter code.
func (m *yamlMap) currency() string {
	code := FoldValue(m.textOr("currency", ""))
	if code != "" && !IsCurrencyCode(code) {
		m.refuse("currency", "expected a three-letter code, such as EUR")
	}
	return code
}

// rates reads the optional rates field, which maps currencies to exchange rates.
func (m *yamlMap) rates() map[string]Rate {
	if !m.has("rates") {
		return nil
	}
	rates := make(map[string]Rate)
	m.pairs("rates", func(key, value string) error {
		x, err := fixed.ParseDecimal(value)
		if rate := math.Round(x * float64(OneRate)); err == nil && (rate < 1 || rate > 1e18) {
			err = errors.New("a rate must be between 0.00000001 and 10000000000")
		}
		rates[key] = Rate(math.Round(max(0, min(x, 1e10)) * float64(OneRate)))
		return err
	})
	return rates
}

// agreedRates reads an invitation's exchange rates and adds a rate of 1 for the base currency.
func (m *yamlMap) agreedRates(base string) map[string]Rate {
	if base == "" {
		m.forbid("needs a base currency, such as currency: EUR", "rates")
		return nil
	}
	rates := map[string]Rate{base: OneRate}
	maps.Copy(rates, m.rates())
	for code := range rates {
		if !IsCurrencyCode(code) || rates[base] != OneRate {
			m.refuse("rates", "expected upper-case three-letter codes, each with the value of one unit in "+base)
		}
	}
	return rates
}

// completeRates adds the invitation's currency and exchange rates to m, which may define further
// currencies. If one of m's rates is a hundredth of the agreed rate, m's amounts are taken to be in
// cents. In that case no rates are added, and m must list every rate it needs.
func (c codes) completeRates(m *Map) error {
	if c.currency == "" {
		return nil
	}
	rates := maps.Clone(c.rates)
	for _, name := range slices.Sorted(maps.Keys(m.Rates)) {
		own, code := m.Rates[name], FoldValue(name)
		switch agreed := c.rates[code]; {
		case own == agreed, name == "GBp": // GBp means pence, so the GBP rate does not apply
		case own == OneRate && IsCurrencyCode(code) && m.Rates[c.currency] != OneRate:
			return fmt.Errorf("rates converts to %s, but the invitation's currency is %s: remove rates, "+
				"or write what each currency is worth in %[2]s", code, c.currency)
		case own == (agreed+50)/100:
			clear(rates)
		case agreed != 0:
			return fmt.Errorf("rates.%s is %v, but %v in the invitation, whose currency is %s: remove the line",
				name, float64(own)/float64(OneRate), float64(agreed)/float64(OneRate), c.currency)
		}
	}
	maps.Copy(rates, m.Rates)
	m.Base, m.Rates = c.currency, rates
	return nil
}
