// Package columns locates a mapping's columns in the header of a table, and decides which of the
// mapping's sources (table layouts) fits the table best.
package columns

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"riskprop/cmd/riskprop/internal/convert/tables"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// Columns of a transactions table.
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
	Account // the account that the statement belongs to
	Counterparty
	CounterpartyBank
	Debit
	Credit
	Direction
	TimeOfDay
	Count
	ID
	IDPart
	FirstCondition // first of the columns that the "only", "skip" and "reversals" filters test
)

// Accounts lists the transaction columns that hold an account id.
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

// Names returns m's column names for transactions tables and customer lists, indexed by the
// constants above.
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

// TableOptions returns the options for opening the tables that m describes.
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
			return !isHeader(row) && (isHeaderless(m, transactions, row) || isHeaderless(m, accounts, row))
		},
	}}
}

// isHeaderless reports whether row, the first in a table, is data rather than a header. That
// requires the mapping to specify all columns by position.
func isHeaderless(m *config.Map, columns, row []string) bool {
	fields, err := Locate(row, columns)
	switch {
	case strings.Join(columns, "") == "" || len(namesIn(columns)) > 0:
		return false
	case m.Header != nil:
		return !*m.Header
	// Data frames name their columns 0, 1, 2 and so on by default.
	case err != nil, len(row) > 2 && slices.Equal(row[:3], []string{"0", "1", "2"}):
		return false
	}
	return slices.ContainsFunc(fields, func(field int) bool {
		return field >= 0 && tabular.LooksLikeData(row[field:field+1])
	})
}

// Position returns the zero-based index for a name such as "column 3", or -1 for other names.
func Position(column string) int {
	text, ok := strings.CutPrefix(strings.ToLower(column), "column ")
	if number, err := strconv.Atoi(text); ok && err == nil && number > 0 {
		return number - 1
	}
	return -1
}

// namesIn returns the columns specified by name rather than by position.
func namesIn(columns []string) []string {
	return slices.DeleteFunc(slices.Clone(columns), func(column string) bool {
		return column == "" || Position(column) >= 0
	})
}

// Binding ties the columns of a mapping to the fields of one table.
type Binding struct {
	Names    []string // each column's name in the mapping, or "" if unmapped
	Fields   []int    // each column's index in a row, or -1 if unmapped
	IsList   bool     // the table is a customer list, not a table of transactions
	Patterns []string // globs, one of which the table's path must match; nil allows any path
}

// Bind locates the columns of s in header. It tries the transaction columns first, then the
// customer list columns.
func Bind(s *config.Source, header []string) (Binding, error) {
	transactions, accounts := Names(&s.Map)
	fields, err := Locate(header, transactions)
	listFields, listErr := Locate(header, accounts)
	list := Binding{Names: accounts, Fields: listFields, IsList: true, Patterns: s.AccountFiles}
	if s.Transactions == (config.TransactionColumns{}) { // transactions are mapped under "sources" instead
		return list, listErr
	}
	// Positional columns fit any table. With "header: false", a customer list that matches by name
	// therefore takes precedence.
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

// ByName reports whether any column is specified by name rather than by position.
func (b Binding) ByName() bool { return len(namesIn(b.Names)) > 0 }

// YieldsTo reports whether other takes precedence over b when both fit the same file. These rules
// apply in order:
//
//   - A binding with a path pattern beats one without.
//   - Columns specified by name beat columns specified by position.
//   - A transactions table beats a customer list.
//   - If both use names, a binding that maps a strict superset of the other's fields wins.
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

// conditions returns the filters of m. Filter i uses column FirstCondition+i.
func conditions(m *config.Map) []config.Condition { return slices.Concat(m.Only, m.Skip, m.Reversals) }

// MainSource is the name of the layout described at the top level of a mapping, outside "sources".
const MainSource = "main"

// Locate returns the index of each column in header, or -1 where the column name is empty.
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
