package prepare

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
	source = iota
	sourceBank
	destination
	destinationBank
	amountColumn
	currency
	timeColumn
	kindColumn
	label
	holder // the account whose statement this is
	counterparty
	counterpartyBank
	debitColumn
	creditColumn
	directionColumn
	timeOfDayColumn
	countColumn
	paymentIDColumn
	idPartColumn
	firstCondition // see conditions
)

// Columns of a table of accounts.
const (
	accountID = iota
	accountBank
	accountScore
	accountFunds
	accountBusiness
	accountLabel
)

// columnsOf returns the names of the columns that a description gives to both kinds of tables.
func columnsOf(m *config.Map) (transactions, accounts []string) {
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

// tableOptions returns how to open the tables of a mapping.
func tableOptions(m *config.Map) tables.Options {
	transactions, accounts := columnsOf(m)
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

// isFirstRow reports whether a table that begins with a row has no header. Only one whose columns
// are all given by position can lack it.
func isFirstRow(m *config.Map, columns, row []string) bool {
	fields, err := locate(row, columns)
	switch {
	case strings.Join(columns, "") == "" || len(namesIn(columns)) > 0:
		return false
	case m.Header != nil:
		return !*m.Header
	case err != nil, len(row) > 2 && slices.Equal(row[:3], []string{"0", "1", "2"}): // the names of a data frame
		return false
	}
	return slices.ContainsFunc(fields, func(field int) bool {
		return field >= 0 && tabular.LooksLikeData(row[field:field+1])
	})
}

// position returns the field that a name such as "column 3" stands for, or -1.
func position(column string) int {
	text, ok := strings.CutPrefix(strings.ToLower(column), "column ")
	if number, err := strconv.Atoi(text); ok && err == nil && number > 0 {
		return number - 1
	}
	return -1
}

// namesIn returns the columns that are given by name.
func namesIn(columns []string) []string {
	return slices.DeleteFunc(slices.Clone(columns), func(column string) bool {
		return column == "" || position(column) >= 0
	})
}

// find finds the columns of one of the two kinds of tables.
func (t *table) find(described *config.Map) (err error) {
	transactions, accounts := columnsOf(described)
	t.columns = transactions
	t.field, err = locate(t.Header, transactions)
	accountFields, other := locate(t.Header, accounts)
	if described.Transactions == (config.TransactionColumns{}) { // they are all in sources
		t.columns, t.field = accounts, accountFields
		t.customers = true
		return other
	}
	byName := other == nil && len(namesIn(accounts)) > 0 && len(namesIn(transactions)) == 0 &&
		described.Header != nil && !*described.Header
	if err == nil && !byName {
		return nil
	}
	bothSides := tabular.HasColumns(transactions[source], transactions[destination], transactions[holder],
		transactions[counterparty])
	if accounts != nil && (len(namesIn(transactions)) == 0 || !bothSides(t.Header)) {
		t.columns = accounts
		t.field = accountFields
		t.customers = true
		if other == nil {
			return nil
		}
		err = fmt.Errorf("for a table of transactions %w; for one of accounts %w", err, other)
	}
	return err
}

// explain adds the place, the header and a remedy to an error of find.
func (t *table) explain(err error) error {
	hint := "; riskprop prepare --suggest FILE prints a mapping for it, and further layouts go under sources"
	bankless, _ := columnsOf(&t.layout.Map)
	bankless[sourceBank] = ""
	bankless[destinationBank] = ""
	bankless[counterpartyBank] = ""
	if name := fittingPreset(t.Header); name != "" {
		hint = ", which fits --from " + name
	} else if _, err := locate(t.Header, bankless); err == nil {
		hint = "; without source_bank, destination_bank and counterparty_bank in the mapping, " +
			"banks are taken from the IBANs"
	} else if tabular.LooksLikeData(t.Header) {
		hint = `; if the file has no header, map its columns as "column 1" and so on`
	} else if strings.ContainsFunc(err.Error(), func(r rune) bool { return r > 0x7f }) {
		hint = "; if it is garbled, name the code page under encoding"
	}
	return fmt.Errorf("%s: %w; the header has %s%s", t.place(), err, ledger.QuoteAll(t.Header), hint)
}

// locate returns where the columns are in a row.
func locate(header, columns []string) ([]int, error) {
	field := make([]int, len(columns))
	var missing []string
	for i, column := range columns {
		field[i] = -1
		if column == "" {
			continue
		}
		found := tabular.Columns(header, column)
		switch at := position(column); {
		case at >= 0 && at < len(header) && (found == nil || !strings.EqualFold(header[found[0]], column)):
			field[i] = at
		case len(found) > 1:
			return nil, fmt.Errorf("column %s is there twice: write column %d, for example, for the first one", column,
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
