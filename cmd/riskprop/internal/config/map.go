package config

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"riskprop/crypto/fixed"
	"riskprop/schema"
)

// Map says how to read tables that are not in riskprop's own form: which columns they have, and what
// is written in them. A column is given by its name, or by its position as in "column 3". Columns
// that are not named do not exist.
type Map struct {
	Delimiter    rune // between the values; 0: what the header has
	DecimalComma bool

	Transactions TransactionColumns
	Accounts     AccountColumns

	Time  Time
	Rates map[string]Rate // by currency; nil: there is only one

	Banks      map[string]string // the names in the consortium of banks that the tables call otherwise
	StripZeros bool              // 010 and 10 are the same bank

	CashIn, CashOut map[string]bool // kinds of transactions in which cash is paid in or out
	CashFromSource  bool            // the account that cash is paid into is in the column of the source
	ScoreConstant   float64         // see package prepare
}

// TransactionColumns are the columns of a table of transactions.
type TransactionColumns struct {
	Source, SourceBank, Destination, DestinationBank, Amount, Currency, Time, Kind, Label string
}

// AccountColumns are the columns of a table of accounts.
type AccountColumns struct {
	ID, Bank, Score, OwnFunds, Business, Label string
}

// Rate is what a unit of a currency is worth in the currency of the result, in units of 1e-8.
type Rate uint64

// OneRate is the rate of the currency of the result.
const OneRate Rate = 1e8

// Time says how times are written, and how long a period is. With the zero value there is one period.
type Time struct {
	Layout string        // of package time; empty: numbers
	Unit   time.Duration // of the numbers; 0: they are periods
	Days   int           // length of a period; 0: a month of the calendar
	Start  time.Time     // when period 0 begins; zero: on the first day in the tables, or day 0 if these are numbers from one bank

	InFileName string // the number of the period is in the name of the file, after this text
}

// ParseMap parses a file that describes tables.
func ParseMap(file string, data []byte) (*Map, error) {
	m := parse(file, data, "delimiter", "decimal", "transactions", "accounts", "time", "rates", "banks", "bank_zeros", "cash", "score")
	t := m.mapping("transactions", "source", "source_bank", "destination", "destination_bank",
		"amount", "currency", "time", "kind", "label")
	described := &Map{
		Transactions: TransactionColumns{
			Source: t.text("source"), SourceBank: t.textOr("source_bank", ""),
			Destination: t.text("destination"), DestinationBank: t.textOr("destination_bank", ""),
			Amount: t.text("amount"), Currency: t.textOr("currency", ""),
			Time: t.textOr("time", ""), Kind: t.textOr("kind", ""), Label: t.textOr("label", ""),
		},
		DecimalComma: m.choice("decimal", ".", ",") == ",",
		StripZeros:   m.choice("bank_zeros", "keep", "strip") == "strip",
	}
	if m.has("delimiter") {
		described.Delimiter = map[string]rune{",": ',', ";": ';', "|": '|', "tab": '\t'}[m.choice("delimiter", ",", ";", "|", "tab")]
	}
	if m.has("accounts") {
		a := m.mapping("accounts", "id", "bank", "score", "own_funds", "business", "label")
		described.Accounts = AccountColumns{
			ID: a.text("id"), Bank: a.textOr("bank", ""), Score: a.textOr("score", ""),
			OwnFunds: a.textOr("own_funds", ""), Business: a.textOr("business", ""), Label: a.textOr("label", ""),
		}
	}
	named := described.Transactions.SourceBank != ""
	if named != (described.Transactions.DestinationBank != "") && m.doc.err == nil {
		m.refuse("transactions", "name the columns of both banks, source_bank and destination_bank, or of none")
	}
	if !named && described.Accounts.Bank != "" && m.doc.err == nil {
		m.refuse("accounts", "remove the column bank, since the transactions name no banks")
	}
	m.mapTime(described)
	m.mapMoney(described)
	if m.has("banks") {
		described.Banks = make(map[string]string)
		m.pairs("banks", func(key, value string) error {
			described.Banks[key] = value
			return schema.ValidateName(value)
		})
	}
	if err := m.verdict(nil); err != nil {
		return nil, err
	}
	return described, nil
}

// mapMoney reads the fields about currencies, cash and scores.
func (m *mapping) mapMoney(described *Map) {
	if m.has("rates") {
		described.Rates = make(map[string]Rate)
		m.pairs("rates", func(key, value string) error {
			x, err := fixed.ParseDecimal(value)
			if rate := math.Round(x * float64(OneRate)); err == nil && (rate < 1 || rate > 1e18) {
				err = errors.New("a rate is from 0.00000001 to 10000000000")
			}
			described.Rates[key] = Rate(math.Round(max(0, min(x, 1e10)) * float64(OneRate)))
			return err
		})
	}
	for _, rate := range described.Rates {
		if rate != OneRate && described.Transactions.Currency == "" && m.doc.err == nil {
			m.refuse("rates", "name the column with the currencies, too: transactions.currency")
		}
	}
	if m.has("cash") {
		cash := m.mapping("cash", "in", "out", "account")
		described.CashIn, described.CashOut = cash.set("in"), cash.set("out")
		described.CashFromSource = cash.choice("account", "destination", "source") == "source"
		if described.Transactions.Kind == "" {
			m.refuse("cash", "name the column with the kinds of transactions, too: transactions.kind")
		}
	}
	described.ScoreConstant = 1000
	if m.has("score") {
		score := m.mapping("score", "constant")
		x, err := fixed.ParseDecimal(score.text("constant"))
		if err == nil && x <= 0 {
			err = errors.New("this is greater than 0")
		}
		score.check("constant", err)
		described.ScoreConstant = x
	}
}

// mapTime reads the fields about time.
func (m *mapping) mapTime(described *Map) {
	t := &described.Time
	if !m.has("time") {
		if described.Transactions.Time != "" && m.doc.err == nil {
			m.doc.err = fmt.Errorf("%s: time is missing: say how the times in column %s are written, "+
				"such as time: {layout: YYYY-MM-DD, period: 7d}", m.doc.file, described.Transactions.Time)
		}
		return
	}
	f := m.mapping("time", "layout", "period", "start", "in_file_name")
	if f.has("in_file_name") {
		t.InFileName = m.mapping("time", "in_file_name").text("in_file_name")
		return
	}
	if described.Transactions.Time == "" && m.doc.err == nil {
		m.refuse("time", "name the column with the times, too: transactions.time")
	}
	layout := f.text("layout")
	switch layout {
	case "periods":
		m.mapping("time", "layout") // there is nothing else to say
		return
	case "days":
		t.Unit = 24 * time.Hour
	case "hours":
		t.Unit = time.Hour
	default:
		var err error
		t.Layout, err = goLayout(layout)
		f.check("layout", err)
	}
	days, err := periodDays(f.text("period"))
	if err == nil && days == 0 && t.Unit > 0 {
		err = errors.New("a number of days or hours has no month: write 30d, for example")
	}
	f.check("period", err)
	t.Days = days
	if f.has("start") {
		t.Start, err = time.Parse(time.DateOnly, f.text("start"))
		if err != nil || t.Unit > 0 {
			err = errors.New("this must be a date such as 2026-10-01, and is only for times that are dates")
		}
		f.check("start", err)
	}
}

// goLayout translates a layout such as YYYY-MM-DD hh:mm to one of package time. Months and days may
// be written without a leading zero.
func goLayout(layout string) (string, error) {
	words := []string{"YYYY", "2006", "MM", "1", "DD", "2", "hh", "15", "mm", "04", "ss", "05"}
	rest := layout
	for i := 0; i < len(words); i += 2 {
		rest = strings.Replace(rest, words[i], "", 1)
	}
	if strings.Trim(rest, "-/.: TZ") != "" || !strings.Contains(layout, "YYYY") || !strings.Contains(layout, "MM") || !strings.Contains(layout, "DD") {
		return "", errors.New("this must be days, hours, periods, or the form of a date made of YYYY, MM, DD, hh, mm and ss, " +
			"such as YYYY-MM-DD hh:mm")
	}
	return strings.NewReplacer(words...).Replace(layout), nil
}

// periodDays returns the days of a period such as 7d, or 0 for a month.
func periodDays(text string) (int, error) {
	if text == "month" {
		return 0, nil
	}
	days, err := strconv.Atoi(strings.TrimSuffix(text, "d"))
	if err != nil || days < 1 || days > 36500 || !strings.HasSuffix(text, "d") {
		return 0, errors.New("this must be a number of days such as 7d, or month")
	}
	return days, nil
}

// maxPairs is the largest number of pairs in a field with any keys.
const maxPairs = 1000

// pairs is a field with a mapping from any texts to others. The function add returns an error for a
// pair that is not valid.
func (m *mapping) pairs(key string, add func(key, value string) error) {
	keys := make([]string, 0, maxPairs)
	for _, entry := range entries(m.fields[key]) {
		if text, ok := plain(entry.Key); ok && len(keys) < maxPairs {
			keys = append(keys, text)
		}
	}
	table := m.mapping(key, keys...)
	for _, key := range keys {
		if value := table.text(key); m.doc.err == nil {
			table.check(key, add(key, value))
		}
	}
}

// set is a field with a list of texts, which may be missing.
func (m *mapping) set(key string) map[string]bool {
	set := make(map[string]bool)
	if m.has(key) {
		m.texts(key, maxPairs, func(text string) error { set[text] = true; return nil })
	}
	return set
}
