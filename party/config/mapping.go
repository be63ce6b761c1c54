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

// Map describes the columns and value formats of tables that are not in riskprop's own format. A
// column is identified by name, or by position as in "column 3". An empty name means that the
// column is absent.
type Map struct {
	Delimiter rune            // field separator; 0 to detect it from the header
	Decimal   rune            // decimal separator; 0 to detect it
	Encoding  string          // character encoding; empty for UTF-8
	Sheet     string          // worksheet name; empty selects the sheet with the mapped columns
	Header    *bool           // whether a table mapped by column position has a header row; nil to detect it
	Missing   map[string]bool // extra upper-case values that mean "no account" or "no bank"

	Transactions TransactionColumns
	Accounts     AccountColumns

	Negative        Negative
	Debits, Credits map[string]bool // extra upper-case values that mark debits and credits in the direction column
	Only, Skip      []Condition     // a row is included if it matches all of Only and none of Skip
	Reversals       []Condition     // a row that matches any of these reverses a payment
	Ignore          []Condition     // values that say nothing against adding up their rows

	Time  Time
	Rates map[string]Rate // exchange rates by currency; nil for a single currency

	Banks      map[string]string // maps bank codes in the tables to member names
	StripZeros bool              // ignore leading zeros in bank codes, so 010 equals 10

	CashIn, CashOut map[string]bool // upper-case transaction kinds for cash deposits and withdrawals
	CashFromSource  bool            // the account receiving a cash deposit is in the source column
	ScoreConstant   float64         // c in the initial score cash/(cash+income+c)
	AllCash         bool            // every row is a cash deposit or withdrawal

	Currency string // ISO currency code for rows that specify none; may be empty
	Base     string // currency that amounts are converted to, if the invitation sets one

	Sources      []Source // additional transaction layouts; if there are any, Transactions is optional
	AccountFiles []string // path patterns of the account tables, as in Source.Files

	Dismiss []string // findings that the user has declared false, such as [IdenticalRows]

	lines
}

// OutsideBank stands in for a bank that an export does not name. No member can have this name.
const OutsideBank = "(outside)"

// JoinBanks is the remedy if only a table of accounts names the banks.
const JoinBanks = "join the banks into the payments, and map them as source_bank and destination_bank " +
	"(see docs/data.md#banks-in-a-table-of-accounts)"

// TransactionColumns are the columns of a table of transactions.
type TransactionColumns struct {
	Source, SourceBank, Destination, DestinationBank, Amount, Currency, Time, Kind, Label string

	// Columns of an account statement. A statement that names the payer and payee sets Source and
	// Destination instead of Counterparty and CounterpartyBank.
	Account, Counterparty, CounterpartyBank string
	Debit, Credit                           string // separate amount columns, used instead of Amount
	Direction                               string // marks Amount as a debit or a credit
	TimeOfDay                               string // time column, if Time holds only the date
	Count                                   string // number of payments aggregated in the row
	ID, IDPart                              string // columns that together identify a payment; IDPart is optional
}

// Negative is the meaning of a negative amount, or empty if the mapping does not specify one.
type Negative string

// The meanings of a negative amount.
const (
	NegativeReversal Negative = "reversal"
	NegativeDebit    Negative = "debit"
	NegativeCredit   Negative = "credit"
)

// FoldValue normalizes text to upper-case NFKC, the form in which a mapping's values are stored and
// compared.
func FoldValue(text string) string { return strings.ToUpper(norm.NFKC.String(text)) }

// Condition matches a row whose Column holds one of Values.
type Condition struct {
	Column string
	Values []string // upper-case patterns; * matches any text
}

// AccountColumns are the columns of a table of accounts.
type AccountColumns struct {
	ID, Bank, Score, OwnFunds, Business, Label string
}

// Rate is the value of one unit of a currency in the base currency, in multiples of 1e-8.
type Rate uint64

// OneRate is an exchange rate of 1, the rate of the base currency.
const OneRate Rate = 1e8

// LoadMap reads and parses a mapping file of at most 512 KiB.
func LoadMap(path string) (*Map, error) {
	data, err := ReadFile(path, mapLimits.bytes)
	if err != nil {
		return nil, err
	}
	return ParseMap(path, data)
}

// ParseMap parses the contents of a mapping file.
func ParseMap(file string, data []byte) (*Map, error) {
	m := open(&document{file: file, limits: mapLimits}, data, []string{
		"delimiter", "decimal", "encoding", "sheet", "header", "missing", "transactions", "accounts", "negative",
		"direction", "reversals", "only", "skip", "time", "rates", "banks", "bank_zeros", "cash", "score",
		"sources", "currency", "dismiss", "ignore",
	})
	described := &Map{StripZeros: m.choice("bank_zeros", "keep", "strip") == "strip", lines: m.doc.lines}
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
	if described.Accounts.Bank != "" &&
		!described.hasColumn(func(c TransactionColumns) string { return c.SourceBank }) {
		m.refuse("accounts", "the column bank needs transactions that name their banks too: "+JoinBanks)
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

// mapFormat reads the file format settings, such as the encoding and delimiter.
func (m *yamlMap) mapFormat(described *Map) {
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
	// Handle this delimiter separately, because m.choice rejects unprintable characters.
	if text, _ := scalarText(m.fields["delimiter"]); text == "\x01" {
		described.Delimiter = 1
	} else if m.has("delimiter") {
		delimiters := map[string]rune{",": ',', ";": ';', "|": '|', "~": '~', "tab": '\t', `\x01`: 1}
		described.Delimiter = delimiters[m.choice("delimiter", ",", ";", "|", "~", "tab", `\x01`)]
	}
}

// mapRows reads the settings for interpreting transaction rows: columns, signs, filters and cash.
func (m *yamlMap) mapRows(described *Map) {
	c := m.mapTransactions()
	described.Transactions = c
	const oneBank = "set both source_bank and destination_bank, or neither; if all %s are at one bank, " +
		"map them as account and the others as counterparty and counterparty_bank, %s"
	switch {
	case c.SourceBank == "" && c.DestinationBank != "":
		m.refuse("transactions", fmt.Sprintf(oneBank, "payers", "set negative: credit, and pass --bank"))
	case c.SourceBank != "" && c.DestinationBank == "":
		m.refuse("transactions", fmt.Sprintf(oneBank, "payees", "and pass --bank"))
	}
	m.mapBookings(described)
	if text, _ := scalarText(m.fields["cash"]); text == "all" {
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

// mapTransactions reads the column names of a payment list or an account statement.
func (m *yamlMap) mapTransactions() TransactionColumns {
	t := m.mapping("transactions", "source", "source_bank", "destination", "destination_bank",
		"account", "counterparty", "counterparty_bank", "amount", "debit", "credit", "direction", "currency", "time",
		"time_of_day", "kind", "label", "count", "id")
	c := TransactionColumns{
		Currency: t.textOr("currency", ""), Time: t.textOr("time", ""), Kind: t.textOr("kind", ""),
		Label: t.textOr("label", ""), Count: t.textOr("count", ""), TimeOfDay: t.textOr("time_of_day", ""),
	}
	if c.Time == "" {
		t.forbid("also set transactions.time to the date column", "time_of_day")
	}
	c.ID, c.IDPart = t.idColumns()
	parties := t.has("source") || t.has("destination")
	if (t.has("account") && !parties) || t.has("counterparty") || t.has("counterparty_bank") {
		t.forbid("name either source and destination, or account and counterparty",
			"source", "source_bank", "destination", "destination_bank")
		c.Account = t.text("account")
		// Cash and card tables have no counterparty, so that column is required only if
		// counterparty_bank is set.
		if t.has("counterparty_bank") {
			t.require("counterparty")
		}
		c.Counterparty, c.CounterpartyBank = t.textOr("counterparty", ""), t.textOr("counterparty_bank", "")
	} else {
		c.Source, c.SourceBank = t.text("source"), t.textOr("source_bank", "")
		c.Destination, c.DestinationBank = t.text("destination"), t.textOr("destination_bank", "")
		c.Account = t.textOr("account", "")
		if c.Account == c.Source || c.Account == c.Destination {
			t.forbid("the statement's account needs a column of its own: remove this", "account")
		}
	}
	if cmp.Or(c.Source, c.Account) == c.Destination+c.Counterparty {
		t.forbid("the two sides of a payment need two columns", "destination", "counterparty")
	}
	if t.has("debit") || t.has("credit") {
		t.forbid("remove this, since debit and credit give the amount and its direction", "amount", "direction")
		c.Debit, c.Credit = t.text("debit"), t.text("credit")
	} else {
		c.Amount, c.Direction = t.text("amount"), t.textOr("direction", "")
	}
	return c
}

// idColumns reads the optional "id" field, which names one or two columns.
func (m *yamlMap) idColumns() (id, part string) {
	if _, list := m.fields["id"].(*ast.SequenceNode); !list {
		return m.textOr("id", ""), ""
	}
	var columns [2]string
	copy(columns[:], m.texts("id", len(columns), func(string) error { return nil }))
	return columns[0], columns[1]
}

// mapBookings reads the settings for amount signs, reversals and row filters.
func (m *yamlMap) mapBookings(described *Map) {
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
	described.Ignore = m.conditions("ignore")
}

// FillIn is the placeholder for a value that a message or a draft cannot know.
const FillIn = "FILL IN"

// conditions reads an optional field that maps each column to a value or a list of values.
func (m *yamlMap) conditions(key string) (all []Condition) {
	if !m.has(key) {
		return nil
	}
	const limit = 100
	table, columns := m.anyKeys(key, limit)
	for _, column := range columns {
		nodes := []ast.Node{table.fields[column]}
		if _, single := scalarText(nodes[0]); !single {
			nodes = table.nodes(column, limit)
		}
		c := Condition{Column: column}
		for _, node := range nodes {
			text, ok := scalarText(node)
			if !ok || text != "" { // "" matches an empty cell
				text = table.scalar(column, node)
			}
			if text == FillIn {
				table.refuse(column, "replace "+FillIn+" with values of that column")
			}
			c.Values = append(c.Values, FoldValue(text))
		}
		all = append(all, c)
	}
	return all
}

// mapMoney reads the currency, exchange rate and score settings.
func (m *yamlMap) mapMoney(described *Map) {
	described.Rates, described.Currency = m.rates(), m.currency()
	stated := described.Currency != "" ||
		slices.ContainsFunc(described.Sources, func(s Source) bool { return s.Currency != "" })
	for _, rate := range described.Rates {
		if rate != OneRate && !stated && !described.hasColumn(func(c TransactionColumns) string { return c.Currency }) {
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

// maxPairs limits the number of entries in a user-defined map or list.
const maxPairs = 10_000

// anyKeys reads a YAML mapping with up to limit user-defined keys, and returns it along with the
// keys.
func (m *yamlMap) anyKeys(key string, limit int) (*yamlMap, []string) {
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
	return m.mapping(key), keys
}

// pairs reads a string-to-string mapping and calls add for each entry. If add returns an error, the
// entry is reported as invalid.
func (m *yamlMap) pairs(key string, add func(key, value string) error) {
	table, keys := m.anyKeys(key, maxPairs)
	for _, key := range keys {
		if value := table.text(key); m.doc.err == nil {
			table.check(key, add(key, value))
		}
	}
}

// set reads an optional list of strings into a set, normalizing them with FoldValue.
func (m *yamlMap) set(key string) map[string]bool {
	set := make(map[string]bool)
	if m.has(key) {
		m.texts(key, maxPairs, func(text string) error { set[FoldValue(text)] = true; return nil })
	}
	return set
}
