package config

import (
	"fmt"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"riskprop/party/partytest/long"
)

// fullMap is a mapping file that sets many of the optional fields.
const fullMap = `version: 1
delimiter: ;
decimal: ","
transactions: {source: Konto, source_bank: Bank, destination: column 4, destination_bank: Bank 2, amount: Betrag,
  currency: Währung, time: Datum, kind: Zweck, label: Verdacht}
accounts: {id: Nr, bank: Bank, score: Wert, own_funds: Bar, business: Branche, label: Verdacht}
time: {layout: "DD.MM.YYYY hh:mm", period: month, start: 2026-10-01}
rates: {EUR: 1, USD: 0.92, JPY: 0.00612345}
banks: {RABONL2U: rabo, "10": ten}
bank_zeros: strip
cash: {in: [CASH, ATM], out: [WITHDRAWAL], account: source}
score: {constant: 2500.5}
`

// TestParseMap checks the fields and defaults of parsed mappings.
func TestParseMap(t *testing.T) {
	const small = "version: 1\ntransactions: {source: a, destination: b, amount: c"
	columns := TransactionColumns{Source: "a", Destination: "b", Amount: "c"}
	timed := TransactionColumns{Source: "a", Destination: "b", Amount: "c", Time: "t"}
	for text, want := range map[string]*Map{
		fullMap: {
			Delimiter: ';', Decimal: ',',
			Transactions: TransactionColumns{
				Source: "Konto", SourceBank: "Bank", Destination: "column 4", DestinationBank: "Bank 2",
				Amount: "Betrag", Currency: "Währung", Time: "Datum", Kind: "Zweck", Label: "Verdacht",
			},
			Accounts: AccountColumns{"Nr", "Bank", "Wert", "Bar", "Branche", "Verdacht"},
			Time:     Time{Layout: "DD.MM.YYYY", Margin: 5, Start: time.Date(2026, time.October, 1, 0, 0, 0, 0, time.UTC)},
			Rates:    map[string]Rate{"EUR": 1e8, "USD": 92e6, "JPY": 612345},
			Banks:    map[string]string{"RABONL2U": "rabo", "10": "ten"}, StripZeros: true,
			CashIn: map[string]bool{"CASH": true, "ATM": true}, CashOut: map[string]bool{"WITHDRAWAL": true},
			CashFromSource: true, ScoreConstant: 2500.5,
		},
		small + "}\n": {Transactions: columns, ScoreConstant: 1000},
		small + ", time: t}\ndelimiter: tab\ntime: {layout: hours, period: 7d}\n": {
			Delimiter: '\t', Transactions: timed, ScoreConstant: 1000, Time: Time{Unit: time.Hour, Days: 7, Margin: 5},
		},
		small + ", time: t}\ntime: {layout: periods}\n":   {Transactions: timed, ScoreConstant: 1000},
		small + "}\ntime: {in_file_name: _period}\n":      {Transactions: columns, ScoreConstant: 1000, Time: Time{InFileName: "_period"}},
		small + "}\naccounts: {id: i}\nrates: {EUR: 1}\n": {Transactions: columns, Accounts: AccountColumns{ID: "i"}, Rates: map[string]Rate{"EUR": 1e8}, ScoreConstant: 1000},
	} {
		got, err := ParseMap("m.yaml", []byte(text))
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s\ngives %+v, %v\nwant  %+v", text, got, err, want)
		}
	}
}

func TestParseMapRefuses(t *testing.T) {
	const small = "version: 1\ntransactions: {source: a, destination: b, amount: c, time: t, kind: k}\n"
	const noTime = "version: 1\ntransactions: {source: a, destination: b, amount: c"
	const timed = small + "time: {layout: YYYY-MM-DD, period: 7d}\n"
	for text, want := range map[string]string{
		"version: 1\n": "transactions is missing",
		"version: 1\ntransactions: {source: a, amount: c}\n": "transactions.destination is missing",
		small:                          "time is missing: specify the time format of column t, such as time: {layout: YYYY-MM-DD, period: 7d}",
		noTime + ", source_bank: s}\n": "transactions: set both source_bank and destination_bank",
		noTime + "}\naccounts: {id: i, bank: b}\n":                                            "source_bank and destination_bank",
		timed + "rates: {EUR: 1, JPY: 0.006}\n":                                               "rates: also set transactions.currency to the currency column",
		timed + "rates: {JPY: 0.006}\n":                                                       "rates: also set transactions.currency",
		noTime + "}\ntime: {layout: YYYY-MM-DD, period: 7d}\n":                                "time: also set transactions.time to the time column",
		small + "time: {layout: DD.mm.YYYY, period: 7d}\n":                                    "time.layout: this must be days, hours, periods, unix, or a date format",
		timed + "colour: red\n":                                                               "colour is unknown: valid keys are version, delimiter",
		timed + "delimiter: x\n":                                                              "delimiter: choose one of ,, ;, |, ~, tab",
		timed + "accounts: {score: s}\n":                                                      "accounts.id is missing",
		timed + "rates: {EUR: 0}\n":                                                           "rates.EUR: a rate must be between 0.00000001 and 10000000000",
		timed + "rates: {EUR: 1, EUR: 2}\n":                                                   "rates.EUR appears twice",
		timed + "rates: {EUR: one}\n":                                                         "rates.EUR: ",
		timed + "rates: 1\n":                                                                  "rates must be a mapping",
		timed + "banks: {X: a b}\n":                                                           "banks.X: ",
		timed + "score: {constant: 0}\n":                                                      "score.constant: this must be greater than 0",
		small + "time: {layout: YYYY-MM-DD, period: 7}\n":                                     "time.period: this must be a number of days such as 7d, or month",
		small + "time: {layout: YYYY-MM-DD, period: 0d}\n":                                    "time.period: this must be a number of days such as 7d, or month",
		small + "time: {layout: \"%Y-%m-%d\", period: 7d}\n":                                  "time.layout: this must be days, hours, periods, unix, or a date format",
		small + "time: {layout: YYYY-MM, period: 7d}\n":                                       "time.layout: this must be days, hours, periods, unix, or a date format",
		small + "time: {layout: days, period: month}\n":                                       "time.period: month requires calendar dates",
		small + "time: {layout: periods, period: 7d}\n":                                       "time.period is unknown: valid keys are layout",
		small + "time: {in_file_name: p, period: 7d}\n":                                       "time.period is unknown: valid keys are in_file_name",
		small + "time: {layout: days, period: 7d, start: 1}\n":                                "time.start: this must be a date",
		"version: 1\ntransactions: {source: a, destination: b, amount: c}\ncash: {in: [x]}\n": "cash: also set transactions.kind to the transaction type column",
	} {
		_, err := ParseMap("m.yaml", []byte(text))
		wantError(t, err, "m.yaml:", want)
	}
}

func TestParseMapRefusesBookings(t *testing.T) {
	const statement = "transactions: {account: a, counterparty: b, amount: c"
	const timed = statement + ", time: t}\ntime: {layout: DD.MM.YY, period: month, "
	for _, c := range [][2]string{
		{statement + ", source: s}", "transactions.source: "},
		{statement + ", debit: d, credit: e}", "transactions.amount: "},
		{"transactions: {account: a, counterparty: b, debit: d}", "transactions.credit is missing"},
		{statement + "}\nnegative: reversal", "negative: "},
		{statement + "}\ndirection: {debit: [x]}", "transactions.direction"},
		{statement + ", direction: d}\ndirection: {debit: [x], credit: [X]}", "direction.credit: "},
		{statement + "}\nskip: [rejected]", "skip must be a mapping"},
		{statement + "}\nonly: {status: {a: b}}", "only.status: "},
		{timed + "start: 2026-10-01, end: 2026-09-30}", "time.end: "},
		{timed + "margin: 32d}", "time.margin: "},
		{timed + "margin: -1}", "time.margin: "},
		{timed + "zone: Local}", "time.zone: "},
		{timed + "zone: Europe/Atlantis}", "time.zone: "},
		{timed + "export_zone: UTC}", "time.export_zone: "},
		{strings.Repeat("k", maxKey+1) + ": 1", "at most 200 bytes"},
		{"a:\n" + strings.Repeat(" ", maxIndent+1) + "b: 1", "at most 24 spaces"},
	} {
		_, err := ParseMap("m.yaml", []byte("version: 1\n"+c[0]+"\n"))
		wantError(t, err, "m.yaml:", c[1])
	}
}

func TestManyBankCodes(t *testing.T) {
	long.Test(t)
	for _, count := range []int{maxPairs, maxPairs + 1, 2 * maxPairs} {
		text := []byte("version: 1\ntransactions: {source: a, destination: b, amount: c}\nbanks:\n")
		for i := range count {
			text = fmt.Appendf(text, "  %d: alice\n", 30000000+i)
		}
		path := filepath.Join(t.TempDir(), "m.yaml")
		writeFile(t, path, string(text), 0o600)
		if m, err := LoadMap(path); count > maxPairs {
			wantError(t, err, "at most 10000")
		} else if err != nil || len(m.Banks) != count {
			t.Errorf("%d codes: %v", count, err)
		}
	}
}

// Line-ending style and no-break spaces must not affect the parsed mapping or the line numbers in
// errors.
func TestMapWhitespace(t *testing.T) {
	want, _ := ParseMap("m.yaml", []byte(fullMap))
	for _, change := range [][2]string{{"\n", "\r\n"}, {"\n", "\r"}, {"\n", " # note\r\n"}, {" ", "\u00a0"}} {
		text := strings.ReplaceAll("# one\n# two\n"+fullMap, change[0], change[1])
		if got, err := ParseMap("m.yaml", []byte(text)); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%q: %+v, %v", change, got, err)
		}
		_, err := ParseMap("m.yaml", []byte(text+"colour: red"))
		wantError(t, err, "m.yaml:15:1: ")
	}
}

// If only one side has a bank column, the error explains how to map the table as a statement.
// Positive amounts are credits by default, so the payers' statement needs "negative: credit".
func TestOneBankColumn(t *testing.T) {
	for key, wantSign := range map[string]bool{"source_bank": false, "destination_bank": true} {
		text := "version: 1\ntransactions: {source: a, destination: b, amount: c, " + key + ": d}"
		_, err := ParseMap("m", []byte(text))
		if err == nil || !strings.Contains(err.Error(), "counterparty_bank") ||
			strings.Contains(err.Error(), "negative: credit") != wantSign {
			t.Errorf("%s: got %v, want counterparty_bank, and negative: credit only for payers", key, err)
		}
	}
}
