package convert_test

import (
	"strings"
	"testing"

	"riskprop/party/bank/store"
)

func TestCurrencyOfTheResult(t *testing.T) {
	const rates = "currency: SEK / rates: {EUR: 1, SEK: 0.1}"
	for _, c := range []struct{ mapping, tables, sum, currency string }{ // an empty sum means an error is expected
		{"", "Amount=5", "5", ""},
		{"", "Amount (all)=5|SDD_AMOUNT=1", "6", ""},
		{"", "Amount (€)=5|amount_eur=1|Amount=€ 1", "7", "EUR"},
		{"", "Belopp (kr)=5|AmountSEK=1", "6", "SEK"},
		{"", "Amount (€)=5|Amount (¥)=1", "", ""},
		{"", "Amount [TRY]=5|Betrag in EUR=1", "", ""},
		{"", "Amount (€)=$5", "", ""},
		{"", "Amount=5 kr|Amount=5 SEK|Amount=5 NOK", "", ""},
		{"currency: SEK", "Amount=5", "5", "SEK"},
		{rates, "Amount=50|Amount (kr)=10 SEK", "6", "EUR"},
		{rates, "Amount (€)=50", "", ""},
		{"rates: {SEK: 1, NOK: 1}", "Amount=5 kr", "", ""},
	} {
		t.Run(c.tables, func(t *testing.T) {
			var tables []string
			for table := range strings.SplitSeq(c.tables, "|") {
				tables = append(tables, "f,t,"+strings.Replace(table, "=", "\n1,2,", 1)+"\n")
			}
			const mapping = "version: 1 / transactions: {source: f, destination: t, amount: column 3} / "
			o := prepare(t, lines(mapping+c.mapping)+dismiss("overlapping-files"), tables...)
			if c.sum == "" {
				o.wantProblem(t, ".csv:2: column")
				return
			}
			o.wantSuccess(t)
			wantFile(t, "a/transactions.csv", transactions+"1,a,2,a,"+c.sum+",0,\n")
			if got := store.ReadTotals("out/a").Currency; got != c.currency {
				t.Errorf("currency %q", got)
			}
		})
	}
}

// The currency column may give a payment's original currency even though the amount is already
// converted.
func TestHeaderAndColumnNameTwoCurrencies(t *testing.T) {
	for rates, read := range map[string]bool{"": true, "rates: {EUR: 1, USD: 1}": true, "rates: {USD: 0.9}": false} {
		t.Run(rates, func(t *testing.T) {
			const mapping = "version: 1 / transactions: {source: f, destination: t, amount: sum_eur, currency: c} / "
			o := prepare(t, lines(mapping+rates), "f,t,sum_eur,c\n1,2,5,USD\n")
			if !read {
				o.wantProblem(t, ".csv:2: column")
				return
			}
			o.wantSuccess(t)
			wantFile(t, "a/transactions.csv", transactions+"1,a,2,a,5,0,\n")
			if got := store.ReadTotals("out/a").Currency; got != "" {
				t.Errorf("currency %q", got)
			}
		})
	}
}
