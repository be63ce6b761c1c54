package prepare

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"riskprop/cmd/riskprop/internal/config"
	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/party/ledger"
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
		t.Account, t.Counterparty, t.CounterpartyBank, t.Debit, t.Credit, t.Direction,
	}
	for _, c := range conditions(m) {
		transactions = append(transactions, c.Column)
	}
	if a.ID != "" {
		accounts = []string{a.ID, a.Bank, a.Score, a.OwnFunds, a.Business, a.Label}
	}
	return transactions, accounts
}

// table reads the rows of a file. Columns without a name are not wanted.
type table struct {
	ledger.Table
	in       *input
	problems *ledger.Problems
	failed   bool // something is wrong with the row

	customers bool                                 // this is a table of accounts
	status    int                                  // the field with the status of a payment; -1: none
	signs     [2]struct{ positive, negative bool } // seen on credits and on debits
}

// read adds the rows of a file to the network. It returns an error only if the run is stopped.
func read(ctx context.Context, u *ui.UI, n *network, path string, p *ledger.Problems) error {
	in, err := openInput(path)
	if err != nil {
		p.Add(err)
		return nil
	}
	t := &table{Table: ledger.Table{Rows: ledger.NewRows(in, n.described.Delimiter), Name: path}, in: in, problems: p}
	add, err := t.open(n)
	if err != nil {
		p.Add(err)
		return in.close()
	}
	return errors.Join(t.each(ctx, u, add), in.close())
}

// open reads the header, which tells what the table has. It returns what adds a row to the network.
func (t *table) open(n *network) (add func(*table), err error) {
	err = t.Next()
	if err == io.EOF {
		return nil, fmt.Errorf("%s: the file is empty: its first line names the columns", t.Name)
	}
	if err != nil {
		return nil, err
	}
	if err := t.find(t.Row, n.described); err != nil {
		return nil, fmt.Errorf("%s:%d: %w", t.Name, t.Line(0), err)
	}
	if !t.Has(sourceBank) && n.own == "" && (n.dealt == 0 || n.described.Transactions.Account != "") { // accountBank is the same column
		return nil, fmt.Errorf("%s: the table does not say whose accounts these are: name the bank with --bank", t.Name)
	}
	if _, accounts := columnsOf(n.described); slices.Equal(t.Columns, accounts) {
		t.customers = true
		return n.addAccount, nil
	}
	t.status = slices.IndexFunc(t.Row, isStatus)
	return n.addPayment, n.startFile(filepath.Base(t.Name))
}

const notUTF8 = "this is not UTF-8: convert the file, for example with iconv -f WINDOWS-1252 -t UTF-8"

// find finds the columns of one of the two kinds of tables.
func (t *table) find(header []string, described *config.Map) (err error) {
	transactions, accounts := columnsOf(described)
	t.Columns = transactions
	if t.Field, err = locate(header, transactions); err == nil {
		return nil
	}
	bothSides := ledger.Column(header, transactions[source]+transactions[holder]) >= 0 &&
		ledger.Column(header, transactions[destination]+transactions[counterparty]) >= 0
	if accounts != nil && !bothSides {
		field, other := locate(header, accounts)
		if t.Columns, t.Field = accounts, field; other == nil {
			return nil
		}
		err = fmt.Errorf("for a table of transactions %w; for one of accounts %w", err, other)
	}
	if !utf8.ValidString(strings.Join(header, "")) {
		return errors.New(notUTF8)
	}
	return fmt.Errorf("%w; the header has %s%s", err, ledger.QuoteAll(header), fitting(header))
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
		field[i] = ledger.Column(header, column)
		number, err := strconv.Atoi(strings.TrimPrefix(column, "column "))
		switch {
		case field[i] >= 0 && ledger.Column(header[field[i]+1:], column) >= 0:
			return nil, fmt.Errorf("column %s is there twice: write column %d, for example, for the first one", column, field[i]+1)
		case field[i] < 0 && err == nil && strings.HasPrefix(column, "column ") && number >= 1 && number <= len(header):
			field[i] = number - 1
		case field[i] < 0:
			missing = append(missing, ledger.Quote(column))
		}
	}
	if missing != nil {
		return nil, fmt.Errorf("these columns are missing: %s", strings.Join(missing, ", "))
	}
	return field, nil
}

// fitting tells which preset a header fits, if there is one.
func fitting(header []string) string {
	for _, name := range Presets() {
		described, err := preset(name)
		if err != nil {
			continue
		}
		transactions, _ := columnsOf(described)
		if _, err := locate(header, transactions); err == nil {
			return fmt.Sprintf(", which fits --from %s", name)
		}
	}
	return ""
}

// each calls add for every row below the header.
func (t *table) each(ctx context.Context, u *ui.UI, add func(*table)) error {
	const often = 1 << 17
	for count := 1; ; count++ {
		if count%often == 0 {
			if err := context.Cause(ctx); err != nil {
				return err
			}
			u.Show("  reading %s: %d rows  %s", t.Name, count, ui.Bar(t.in.progress()))
		}
		t.in.nextRow()
		switch err := t.Next(); err {
		case nil:
			t.failed = false
			for i, text := range t.Row {
				if isNull(text) {
					t.Row[i] = ""
				}
			}
			add(t)
		case io.EOF:
			return nil
		default:
			t.problems.Add(err)
		}
	}
}

// isNull reports whether a text is what databases write where there is no value.
func isNull(text string) bool {
	switch text {
	case `\N`, "NULL", "null", "(null)":
		return true
	}
	return false
}

// blank reports whether a column has no value.
func (t *table) blank(column int) bool { return t.Text(column) == "" }

// place returns the file and line of the current row.
func (t *table) place() string { return fmt.Sprintf("%s:%d", t.Name, t.Line(0)) }

// fail adds a problem with the value of a column.
func (t *table) fail(column int, why string) {
	t.failed = true
	t.problems.Addf("%s:%d: column %s: %s, found %s", t.Name, t.Line(t.Field[column]), t.Columns[column], why, ledger.Quote(t.Text(column)))
}

// clean returns the value of a column, which must be fit for a table of package ledger.
func (t *table) clean(column int) string {
	text := t.Text(column)
	switch {
	case !utf8.ValidString(text):
		t.fail(column, notUTF8)
	case len(text) > ledger.MaxID && utf8.RuneCountInString(text) > ledger.MaxID:
		t.fail(column, fmt.Sprintf("this has more than %d characters", ledger.MaxID))
	case strings.ContainsFunc(text, unicode.IsControl):
		t.fail(column, "this has control characters: remove them")
	}
	return text
}

// id returns the value of a column with the id of an account.
func (t *table) id(column int) string {
	id := t.clean(column)
	switch {
	case id == "":
		t.fail(column, "an account id is missing")
	case id == "#N/A", id == "#NV":
		t.fail(column, "a spreadsheet has not found this account number: correct it there")
	case ledger.IsRounded(id):
		t.fail(column, ledger.Rounded)
	}
	return id
}

// flag returns the value of a column that says yes or no.
func (t *table) flag(column int) bool {
	switch strings.ToLower(t.Text(column)) {
	case "", "0", "false", "no":
		return false
	case "1", "true", "yes":
		return true
	}
	t.fail(column, "a label is 0 or 1, or true or false")
	return false
}
