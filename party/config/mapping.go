package config

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/goccy/go-yaml/ast"
	"golang.org/x/text/unicode/norm"

	"riskprop/crypto/fixed"
	"riskprop/party/ledger/tabular"
)

// Map says how to read tables that are not in riskprop's own form: which columns they have, and what
// is written in them. A column is given by its name, or by its position as in "column 3". Columns
// that are not named do not exist.
type Map struct {
	Delimiter rune            // between the values; 0: what the header has
	Decimal   rune            // 0: what the numbers show
	Encoding  string          // empty: detected
	Sheet     string          // of a workbook; empty: the one with the columns
	Header    *bool           // whether tables that are mapped by position have one; nil: detected
	Missing   map[string]bool // further placeholders for an account or a bank, in upper case

	Transactions TransactionColumns
	Accounts     AccountColumns

	Negative        Negative
	Debits, Credits map[string]bool // values of the direction column, in upper case; nil: the usual ones
	Only, Skip      []Condition     // a row counts if it meets all of Only and none of Skip
	Reversals       []Condition     // a row that meets one of these reverses a payment

	Time  Time
	Rates map[string]Rate // by currency; nil: there is only one

	Banks      map[string]string // the names in the consortium of banks that the tables call otherwise
	StripZeros bool              // 010 and 10 are the same bank

	CashIn, CashOut map[string]bool // kinds of transactions in which cash is paid in or out, in upper case
	CashFromSource  bool            // the account that cash is paid into is in the column of the source
	ScoreConstant   float64         // see package prepare
	AllCash         bool            // every row is cash that is paid in or out

	Currency string // of amounts whose row names none, as an ISO code; empty: not stated
	Base     string // the currency of the result, if an invitation names it

	Sources      []Source // further layouts of transactions; if there are any, Transactions may be zero
	AccountFiles []string // like Source.Files, for the tables of accounts

	Dismiss []string // suspected shapes of table that the user has ruled out, such as change-feeds
}

// OutsideBank stands in for a bank that an export does not name. No member can have this name.
const OutsideBank = "(outside)"

// TransactionColumns are the columns of a table of transactions.
type TransactionColumns struct {
	Source, SourceBank, Destination, DestinationBank, Amount, Currency, Time, Kind, Label string

	Account, Counterparty, CounterpartyBank string // of a statement; Source and Destination may replace the last two
	Debit, Credit                           string // in place of Amount
	Direction                               string // says whether Amount is a debit or a credit
	TimeOfDay                               string // if Time has only the date
	Count                                   string // how many payments a row adds up
	ID, IDPart                              string // identify a payment, together; IDPart may be empty
}

// Negative says what a negative amount means. It is empty if the mapping does not say.
type Negative string

// The meanings of a negative amount.
const (
	NegativeReversal Negative = "reversal"
	NegativeDebit    Negative = "debit"
	NegativeCredit   Negative = "credit"
)

// FoldValue returns the spelling in which the values that a mapping lists are kept and compared:
// upper case, in one Unicode form.
// It is exported for riskprop's own commands.
func FoldValue(text string) string { return strings.ToUpper(norm.NFKC.String(text)) }

// Condition holds for a row whose column has one of the values.
type Condition struct {
	Column string
	Values []string // in upper case; * stands for any text
}

// AccountColumns are the columns of a table of accounts.
type AccountColumns struct {
	ID, Bank, Score, OwnFunds, Business, Label string
}

// Rate is what a unit of a currency is worth in the currency of the result, in units of 1e-8.
type Rate uint64

// OneRate is the rate of the currency of the result.
const OneRate Rate = 1e8

// LoadMap reads and parses a mapping file, which may be larger than other files.
func LoadMap(path string) (*Map, error) {
	data, err := ReadFile(path, mapLimits.bytes)
	if err != nil {
		return nil, err
	}
	return ParseMap(path, data)
}

// ParseMap parses a file that describes tables.
func ParseMap(file string, data []byte) (*Map, error) {
	m := open(&document{file: file, limits: mapLimits}, data, []string{
		"delimiter", "decimal", "encoding", "sheet", "header", "missing", "transactions", "accounts", "negative",
		"direction", "reversals", "only", "skip", "time", "rates", "banks", "bank_zeros", "cash", "score",
		"sources", "currency", "dismiss",
	})
	described := &Map{StripZeros: m.choice("bank_zeros", "keep", "strip") == "strip"}
	if m.has("transactions") || !m.has("sources") {
		m.mapRows(described)
	}
	m.mapFormat(described)
	if m.has("accounts") {
		a := m.mapping("accounts", "id", "bank", "score", "own_funds", "business", "label", "files")
		described.AccountFiles = a.patterns("files")
		described.Accounts = AccountColumns{
			ID: a.text("id"), Bank: a.textOr("bank", ""), Score: a.textOr("score", ""),
			OwnFunds: a.textOr("own_funds", ""), Business: a.textOr("business", ""), Label: a.textOr("label", ""),
		}
	}
	m.mapSources(described)
	if described.Accounts.Bank != "" && !described.maps(func(c TransactionColumns) string { return c.SourceBank }) {
		m.refuse("accounts", "remove the column bank, since the transactions name no banks")
	}
	m.mapTime(described)
	m.checkSourceTimes(described)
	m.mapMoney(described)
	described.Banks = m.banks()
	described.Dismiss = m.dismissed()
	if err := m.verdict(nil); err != nil {
		return nil, err
	}
	return described, nil
}

// dismissed reads the optional field dismiss.
func (m *mapping) dismissed() []string {
	if !m.has("dismiss") {
		return nil
	}
	shapes := []string{"one-number-under-two-codes", "double-entry-books", "accounts-in-two-columns", "change-feeds"}
	return m.texts("dismiss", len(shapes), func(name string) error {
		if !slices.Contains(shapes, name) {
			return errors.New("this must be one of " + strings.Join(shapes, ", "))
		}
		return nil
	})
}

// mapFormat reads how the cells of a table are written.
func (m *mapping) mapFormat(described *Map) {
	described.Encoding, described.Sheet = m.textOr("encoding", ""), m.textOr("sheet", "")
	m.check("encoding", tabular.CheckEncoding(described.Encoding))
	if m.has("decimal") {
		described.Decimal, _ = utf8.DecodeRuneInString(m.choice("decimal", ".", ","))
	}
	if m.has("missing") {
		described.Missing = m.set("missing")
	}
	if m.has("header") {
		described.Header = new(m.choice("header", "true", "false") == "true")
	}
	if text, _ := plain(m.fields["delimiter"]); text == "\x01" { // which choice refuses as invisible
		described.Delimiter = 1
	} else if m.has("delimiter") {
		delimiters := map[string]rune{",": ',', ";": ';', "|": '|', "~": '~', "tab": '\t', `\x01`: 1}
		described.Delimiter = delimiters[m.choice("delimiter", ",", ";", "|", "~", "tab", `\x01`)]
	}
}

// mapRows reads what the rows of a table of transactions mean.
func (m *mapping) mapRows(described *Map) {
	c := m.mapTransactions()
	described.Transactions = c
	if (c.SourceBank == "") != (c.DestinationBank == "") {
		m.refuse("transactions", "set both source_bank and destination_bank, or neither")
	}
	m.mapBookings(described)
	if text, _ := plain(m.fields["cash"]); text == "all" {
		described.AllCash = true
		if c.Counterparty+c.Source != "" {
			m.refuse("cash", "all is for a source that maps account and no other party: list the kinds under cash.in")
		}
	} else if m.has("cash") {
		cash := m.mapping("cash", "in", "out", "account")
		described.CashIn, described.CashOut = cash.set("in"), cash.set("out")
		described.CashFromSource = cash.choice("account", "destination", "source") == "source"
		if described.Transactions.Kind == "" {
			m.refuse("cash", "also set transactions.kind to the transaction type column")
		}
	}
}

// mapTransactions reads the columns of a list of payments or of a statement.
func (m *mapping) mapTransactions() TransactionColumns {
	t := m.mapping("transactions", "source", "source_bank", "destination", "destination_bank",
		"account", "counterparty", "counterparty_bank", "amount", "debit", "credit", "direction", "currency", "time",
		"time_of_day", "kind", "label", "count", "id")
	c := TransactionColumns{
		Currency: t.textOr("currency", ""), Time: t.textOr("time", ""), Kind: t.textOr("kind", ""),
		Label: t.textOr("label", ""), Count: t.textOr("count", ""), TimeOfDay: t.textOr("time_of_day", ""),
	}
	if c.Time == "" {
		t.exclude("also set transactions.time to the date column", "time_of_day")
	}
	c.ID, c.IDPart = t.idColumns()
	parties := t.has("source") || t.has("destination")
	if (t.has("account") && !parties) || t.has("counterparty") || t.has("counterparty_bank") {
		t.exclude("name either source and destination, or account and counterparty",
			"source", "source_bank", "destination", "destination_bank")
		c.Account = t.text("account")
		if t.has("counterparty_bank") { // otherwise optional: a table of cash or cards has none
			t.require("counterparty")
		}
		c.Counterparty, c.CounterpartyBank = t.textOr("counterparty", ""), t.textOr("counterparty_bank", "")
	} else {
		c.Source, c.SourceBank = t.text("source"), t.textOr("source_bank", "")
		c.Destination, c.DestinationBank = t.text("destination"), t.textOr("destination_bank", "")
		c.Account = t.textOr("account", "")
		if c.Account == c.Source || c.Account == c.Destination {
			t.exclude("the statement's account needs a column of its own: remove this", "account")
		}
	}
	if cmp.Or(c.Source, c.Account) == c.Destination+c.Counterparty {
		t.exclude("the two sides of a payment need two columns", "destination", "counterparty")
	}
	if t.has("debit") || t.has("credit") {
		t.exclude("remove this, since debit and credit give the amount and its direction", "amount", "direction")
		c.Debit, c.Credit = t.text("debit"), t.text("credit")
	} else {
		c.Amount, c.Direction = t.text("amount"), t.textOr("direction", "")
	}
	return c
}

// idColumns reads the optional field id, which is a column or a list of two.
func (m *mapping) idColumns() (id, part string) {
	if _, list := m.fields["id"].(*ast.SequenceNode); !list {
		return m.textOr("id", ""), ""
	}
	var columns [2]string
	copy(columns[:], m.texts("id", len(columns), func(string) error { return nil }))
	return columns[0], columns[1]
}

// mapBookings reads the fields about signs, reversals and filters.
func (m *mapping) mapBookings(described *Map) {
	c := described.Transactions
	if m.has("negative") {
		described.Negative = Negative(m.choice("negative", "reversal", "debit", "credit"))
		if described.Negative == NegativeReversal && c.Account != "" && c.Source+c.Debit+c.Direction == "" {
			m.refuse("negative", "only the sign distinguishes debits from credits here: mark reversals under reversals")
		}
	}
	if m.has("direction") {
		d := m.mapping("direction", "debit", "credit")
		described.Debits, described.Credits = d.set("debit"), d.set("credit")
		for value := range described.Debits {
			if described.Credits[value] {
				d.refuse("credit", "a value is listed under both debit and credit: remove one")
			}
		}
		if c.Direction == "" {
			m.refuse("direction", "also set transactions.direction to the column with these values")
		}
	}
	described.Only = m.conditions("only")
	described.Skip = m.conditions("skip")
	described.Reversals = m.conditions("reversals")
}

// conditions is an optional field that maps columns to a value or a list of values.
func (m *mapping) conditions(key string) (all []Condition) {
	if !m.has(key) {
		return nil
	}
	const limit = 100
	table, columns := m.anyKeys(key, limit)
	for _, column := range columns {
		nodes := []ast.Node{table.fields[column]}
		if _, single := plain(nodes[0]); !single {
			nodes = table.nodes(column, limit)
		}
		c := Condition{Column: column}
		for _, node := range nodes {
			text, ok := plain(node)
			if !ok || text != "" { // "" matches an empty cell
				text = table.scalar(column, node)
			}
			c.Values = append(c.Values, FoldValue(text))
		}
		all = append(all, c)
	}
	return all
}

// mapMoney reads the fields about currencies and scores.
func (m *mapping) mapMoney(described *Map) {
	described.Rates, described.Currency = m.rates(), m.currency()
	stated := described.Currency != "" ||
		slices.ContainsFunc(described.Sources, func(s Source) bool { return s.Currency != "" })
	for _, rate := range described.Rates {
		if rate != OneRate && !stated && !described.maps(func(c TransactionColumns) string { return c.Currency }) {
			m.refuse("rates", "also set transactions.currency to the currency column or, if there is none, "+
				"set currency to the currency of all amounts")
		}
	}
	described.ScoreConstant = 1000
	if m.has("score") {
		score := m.mapping("score", "constant")
		x, err := fixed.ParseDecimal(score.text("constant"))
		if err == nil && x <= 0 {
			err = errors.New("this must be greater than 0")
		}
		score.check("constant", err)
		described.ScoreConstant = x
	}
}

// maxPairs is the largest number of pairs in a field with any keys.
const maxPairs = 10_000

// anyKeys is a field with a mapping of up to limit keys of the user's choice, which it
// also returns.
func (m *mapping) anyKeys(key string, limit int) (*mapping, []string) {
	all := entries(m.fields[key])
	switch {
	case len(all) == 0:
		m.doc.fail(m.fields[key].GetToken(), key+" must be a mapping: lines of the form \"key: value\"")
	case len(all) > limit:
		m.refuse(key, fmt.Sprintf("there are %d entries, and at most %d are allowed", len(all), limit))
	}
	if m.doc.err != nil {
		return nil, nil
	}
	keys := make([]string, len(all))
	for i, entry := range all {
		keys[i] = m.scalar(key, entry.Key)
	}
	return m.mapping(key, keys...), keys
}

// pairs is a field with a mapping from any texts to others. The function add returns an error for a
// pair that is not valid.
func (m *mapping) pairs(key string, add func(key, value string) error) {
	table, keys := m.anyKeys(key, maxPairs)
	for _, key := range keys {
		if value := table.text(key); m.doc.err == nil {
			table.check(key, add(key, value))
		}
	}
}

// set is a field with a list of texts, which may be missing. They are returned in upper case.
func (m *mapping) set(key string) map[string]bool {
	set := make(map[string]bool)
	if m.has(key) {
		m.texts(key, maxPairs, func(text string) error { set[FoldValue(text)] = true; return nil })
	}
	return set
}
