package config

import (
	"bytes"
	"fmt"
	"testing"

	"riskprop/schema"
)

func inEuros(t *testing.T) Amendment {
	a := firstEdition(t)
	a.Codes = fileWith(t, "version: 1\ncurrency: eur\nrates: {SEK: 0.1}\n")
	return a
}

func TestCurrencyIsATerm(t *testing.T) {
	first := inEuros(t)
	v := buildInvitation(t, first)
	terms, err := v.Terms("2030-01")
	parts := bytes.Split([]byte(",,EUR,EUR,100000000,SEK,10000000"), []byte(","))
	if err != nil || terms.Codes != schema.Digest("riskprop/v1 codes", parts...) {
		t.Errorf("digest %x, %v", terms.Codes, err)
	}
	next := buildInvitation(t, first, Amendment{From: "2030-02", Codes: fileWith(t, "version: 1\ncurrency: SEK\n")})
	warnings, err := Review{Self: testPublic(t, "alice", Member), Accepted: v}.Check(next)
	if err != nil || len(warnings) != 1 || warnings[0].Term != "currency" {
		t.Error(warnings, err)
	}
}

func TestCodesThatAreRefused(t *testing.T) {
	for _, text := range []string{
		"currency: Euro", "rates: {SEK: 0.1}", "currency: EUR\nrates: {EUR: 11}", "currency: EUR\nrates: {kr: 0.1}",
		"currency: EUR\nrates: {SEK: 0}", "currency: EUR\nrates: {SEK: 1,1}",
	} {
		a := firstEdition(t)
		a.Codes = fileWith(t, "version: 1\n"+text)
		if _, err := new(Invitation).Amend(a); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

func TestMappingGetsTheAgreedRates(t *testing.T) {
	v := buildInvitation(t, inEuros(t))
	for rates, want := range map[string]string{ // an empty want means that an error is expected
		"EUR: 1":          "map[EUR:100000000 SEK:10000000]",
		"USD: 0.9":        "map[EUR:100000000 SEK:10000000 USD:90000000]",
		"EUR: 0.01":       "map[EUR:1000000]",
		"SEK: 1, EUR: 10": "", "usd: 1": "", "SEK: 0.09": "", "JPY: 1, EUR: 0.01": "",
	} {
		m, err := ParseMap("m", []byte("version: 1\ntransactions: {source: a, destination: b, amount: c, time: d}\n"+
			"time: {layout: YYYY-MM-DD, period: month}\ncurrency: SEK\nrates: {"+rates+"}"))
		if err != nil {
			t.Fatal(err)
		}
		err = v.Complete(m, "alice", "2030-01")
		if (err != nil) != (want == "") || (err == nil && (fmt.Sprint(m.Rates) != want || m.Base != "EUR")) {
			t.Errorf("%s: %v, %v", rates, m.Rates, err)
		}
	}
}

func TestSplitCodes(t *testing.T) {
	for key, added := range map[string]int{
		"BOBBNL2A, BOBBBEBB": 2, "BOBBNL2A BOBBBEBBXXX": 2, "DE99990000;NL BOBB / 370 400 44": 3, "BOBBNL2A,": 1,
		"Citibank, N.A.": 0, "Sparkasse, Bonn": 0, "370 400 44": 0, "BOBB NL 2A": 0, "RABO BANK": 0,
	} {
		if got := SplitCodes(map[string]string{key: "bob"}); len(got) != 1+added {
			t.Error(got)
		}
	}
}
