// Package columns finds the columns that a mapping names in the header of a table, and decides
// which source fits a table best.
package columns

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"riskprop/cmd/riskprop/internal/engine/tables"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// Columns of a table of transactions.
const (
	Source = iota
	SourceBank
	Destination
	DestinationBank
	Amount
	Currency
	Time
	Kind
	Label
	Account // the account whose statement this is
	Counterparty
	CounterpartyBank
	Debit
	Credit
	Direction
	TimeOfDay
	Count
	ID
	IDPart
	FirstCondition // see conditions
)

// Accounts are the columns of transactions that hold an account.
var Accounts = []int{Account, Source, Destination, Counterparty}

// Columns of a customer list.
const (
	ListID = iota
	ListBank
	ListScore
	ListFunds
	ListBusiness
	ListLabel
)

// Names returns the names that a mapping gives to the columns of transactions and of customer
// lists, indexed by the constants above.
func Names(m *config.Map) (transactions, accounts []string) {
	t, a := m.Transactions, m.Accounts
	transactions = []string{
		t.Source, t.SourceBank, t.Destination, t.DestinationBank, t.Amount, t.Currency, t.Time, t.Kind, t.Label,
		t.Account, t.Counterparty, t.CounterpartyBank, t.Debit, t.Credit, t.Direction, t.TimeOfDay, t.Count,
		t.ID, t.IDPart,
	}
	for _, c := range conditions(m) {
		transactions = append(transactions, c.Column)
	}
	if a.ID != "" {
		accounts = []string{a.ID, a.Bank, a.Score, a.OwnFunds, a.Business, a.Label}
	}
	return transactions, accounts
}

// TableOptions returns how to open the tables of a mapping.
func TableOptions(m *config.Map) tables.Options {
	transactions, accounts := Names(m)
	isHeader := func(row []string) bool {
		return slices.ContainsFunc([][]string{transactions, accounts}, func(columns []string) bool {
			names := namesIn(columns)
			if len(names) == 1 && len(row) > 1 && tabular.LooksLikeData(row) { // a title such as "Account;NL01..."
				return false
			}
			return len(names) > 0 && tabular.HasColumns(names...)(row)
		})
	}
	return tables.Options{Sheet: m.Sheet, Options: tabular.Options{
		Delimiter: m.Delimiter, Encoding: m.Encoding, Decimal: m.Decimal, MixedCurrencies: true, IsHeader: isHeader,
		Headerless: func(row []string) bool {
			return !isHeader(row) && (isFirstRow(m, transactions, row) || isFirstRow(m, accounts, row))
		},
	}}
}

// isFirstRow reports whether the row with which a table begins is data instead of a header. A table
// can lack its header only if the mapping gives all columns by position.
func isFirstRow(m *config.Map, columns, row []string) bool {
	fields, err := Locate(row, columns)
	switch {
	case strings.Join(columns, "") == "" || len(namesIn(columns)) > 0:
		return false
	case m.Header != nil:
		return !*m.Header
	case err != nil, len(row) > 2 && slices.Equal(row[:3], []string{"0", "1", "2"}): // a data frame's default names
		return false
	}
	return slices.ContainsFunc(fields, func(field int) bool {
		return field >= 0 && tabular.LooksLikeData(row[field:field+1])
	})
}

// Position returns the field that a name such as "column 3" stands for, or -1.
func Position(column string) int {
	text, ok := strings.CutPrefix(strings.ToLower(column), "column ")
	if number, err := strconv.Atoi(text); ok && err == nil && number > 0 {
		return number - 1
	}
	return -1
}

// namesIn returns the columns that are given by name.
func namesIn(columns []string) []string {
	return slices.DeleteFunc(slices.Clone(columns), func(column string) bool {
		return column == "" || Position(column) >= 0
	})
}

// Binding ties the columns of a mapping to the fields of one table.
type Binding struct {
	Names    []string // by column, as the mapping has them; empty: not mapped
	Fields   []int    // by column, the position in a row; -1: not mapped
	IsList   bool     // the table is a customer list, not a table of transactions
	Patterns []string // one of these must match the table's path; nil: any path
}

// Bind finds the columns of a source in a header: those of transactions, or else those of a
// customer list.
func Bind(s *config.Source, header []string) (Binding, error) {
	transactions, accounts := Names(&s.Map)
	fields, err := Locate(header, transactions)
	listFields, listErr := Locate(header, accounts)
	list := Binding{Names: accounts, Fields: listFields, IsList: true, Patterns: s.AccountFiles}
	if s.Transactions == (config.TransactionColumns{}) { // the mapping describes them under sources
		return list, listErr
	}
	// Positions fit any table, so a header with the names of the list's columns takes precedence.
	listByName := listErr == nil && len(namesIn(accounts)) > 0 && len(namesIn(transactions)) == 0 &&
		s.Header != nil && !*s.Header
	if err == nil && !listByName {
		return Binding{Names: transactions, Fields: fields, Patterns: s.Files}, nil
	}
	bothSides := tabular.HasColumns(transactions[Source], transactions[Destination], transactions[Account],
		transactions[Counterparty])
	if accounts == nil || (len(namesIn(transactions)) > 0 && bothSides(header)) {
		return Binding{}, err
	}
	if listErr != nil {
		return Binding{}, fmt.Errorf("as a transactions table, %w; as an accounts table, %w", err, listErr)
	}
	return list, nil
}

// ByName reports whether the mapping gives any column by its name instead of its position.
func (b Binding) ByName() bool { return len(namesIn(b.Names)) > 0 }

// YieldsTo reports whether another binding of the same file is more specific. In order of
// precedence, the winner has a pattern for the path, gives columns by name, reads transactions, or
// maps a superset of the other's fields.
func (b Binding) YieldsTo(other Binding) bool {
	exceeds := func(x, y Binding) bool {
		return slices.ContainsFunc(x.Fields, func(field int) bool { return !slices.Contains(y.Fields, field) })
	}
	switch {
	case (b.Patterns == nil) != (other.Patterns == nil):
		return b.Patterns == nil
	case b.ByName() != other.ByName():
		return other.ByName()
	case b.IsList != other.IsList:
		return b.IsList
	}
	return b.ByName() && exceeds(other, b) && !exceeds(b, other)
}

// conditions returns the filters of a mapping, in the order of their columns from FirstCondition
// on.
func conditions(m *config.Map) []config.Condition { return slices.Concat(m.Only, m.Skip, m.Reversals) }

// MainSource is the name of the layout at the top of a mapping.
const MainSource = "main"

// Locate returns the position of each column in a header, or -1 for a column without a name.
func Locate(header, columns []string) ([]int, error) {
	field := make([]int, len(columns))
	var missing []string
	for i, column := range columns {
		field[i] = -1
		if column == "" {
			continue
		}
		found := tabular.Columns(header, column)
		switch at := Position(column); {
		case at >= 0 && at < len(header) && (found == nil || !strings.EqualFold(header[found[0]], column)):
			field[i] = at
		case len(found) > 1:
			return nil, fmt.Errorf("duplicate column %s: map it by position, such as column %d for the first one",
				column,
				found[0]+1)
		case found == nil:
			if !slices.Contains(columns[:i], column) {
				missing = append(missing, ledger.Quote(column))
			}
		default:
			field[i] = found[0]
		}
	}
	if missing != nil {
		return nil, fmt.Errorf("these columns are missing: %s", strings.Join(missing, ", "))
	}
	return field, nil
}
