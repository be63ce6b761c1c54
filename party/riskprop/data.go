package riskprop

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"fmt"
	"math"
	"strconv"
	"strings"

	"riskprop/party/bank/cache"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// Data is a bank's accounts and payments. [Dir] and [Records] implement it, and so does
// [ledger.Files], for CSV text in memory.
type Data interface {
	// Read returns the named bank's ledger, read under a session's rules. The banks argument lists
	// all members, including that bank. If rules.Compact is set, the ledger's Edges field is not
	// populated, so set rules.Compact to false if you need to modify the edges.
	Read(rules ledger.Rules, bank string, banks []string) (*ledger.Ledger, error)
}

// Dir is a bank's folder, with accounts.csv, transactions.csv, and optionally margin.csv and
// labels.csv.
type Dir string

// Read implements [Data]. It refuses a prepared folder that has been changed.
func (d Dir) Read(rules ledger.Rules, bank string, banks []string) (*ledger.Ledger, error) {
	if err := config.CheckComplete(string(d)); err != nil {
		return nil, err
	}
	return d.read(cache.Reader{}, rules, bank, banks)
}

func (d Dir) read(r cache.Reader, rules ledger.Rules, bank string, banks []string) (*ledger.Ledger, error) {
	files, err := config.ReadBank(string(d))
	if err != nil {
		return nil, err
	}
	return r.Ledger(files, rules, bank, banks)
}

// Records holds a bank's data in memory. It is parsed by the same reader as CSV files, so it gives
// the same scores and can be audited against equivalent files. Errors refer to element i as line
// i+2. As in a file, ids are trimmed of spaces, and an account whose id is a placeholder such as
// N/A is dropped with a warning.
type Records struct {
	Accounts []Account // every account of the bank
	Payments []Payment // payments from and to the bank's accounts
	Margin   []Payment // payments just outside the period, used only to confirm other banks' payments
}

// Account is a row of accounts.csv.
type Account struct {
	ID       string
	Score    float64 // initial risk, from 0 to 1
	OwnFunds float64 // cash and other income not received as a payment

	// PrivateScore is the full initial risk. Set it if Score holds only the portion that may reach
	// other banks. It defaults to Score.
	PrivateScore float64
}

// Payment is a row of transactions.csv. For a cash deposit, From and FromBank are empty. FromBank
// and ToBank must call a member by its name in the consortium: any other name, such as the member's
// BIC, denotes an outside bank.
type Payment struct {
	FromBank, From string
	ToBank, To     string
	// Amount is read as the shortest decimal that represents it. Round computed sums to the
	// currency's smallest unit to remove floating-point error.
	Amount float64
	Period int
	Kind   string // optional payment type; see Parameters.LeaveOut
}

// Read implements [Data].
func (r Records) Read(rules ledger.Rules, bank string, banks []string) (*ledger.Ledger, error) {
	if err := cmp.Or(r.checkIDs(), r.checkNumbers()); err != nil {
		return nil, fmt.Errorf("%s: %w", bank, err)
	}
	const paymentColumns = "bank_source,id_source,bank_destination,id_destination,amount,period,kind"
	payment := func(p Payment) []string {
		return []string{p.FromBank, p.From, p.ToBank, p.To, decimal(p.Amount), strconv.Itoa(p.Period), p.Kind}
	}
	files := ledger.Files{
		Accounts: csvFile(bank+".Accounts", "id,risk_score,own_funds,private_score", r.Accounts,
			func(a Account) []string {
				return []string{a.ID, decimal(a.Score), decimal(a.OwnFunds), decimal(cmp.Or(a.PrivateScore, a.Score))}
			}),
		Transactions: csvFile(bank+".Payments", paymentColumns, r.Payments, payment),
	}
	if len(r.Margin) > 0 {
		files.Margin = csvFile(bank+".Margin", paymentColumns, r.Margin, payment)
	}
	return files.Read(rules, bank, banks)
}

// checkIDs rejects ids that the CSV reader would mistake for a spreadsheet's total row or escape
// sequence.
func (r Records) checkIDs() error {
	const remedy = "would be read as a spreadsheet's total or escape: give the id a prefix"
	for i, a := range r.Accounts {
		if tabular.IsCaption(a.ID) || ledger.Unescape(a.ID) != a.ID {
			return fmt.Errorf("the id of Accounts[%d] %s", i, remedy)
		}
	}
	for list, payments := range [][]Payment{r.Payments, r.Margin} {
		for i, p := range payments {
			if ledger.Unescape(p.From) != p.From || ledger.Unescape(p.To) != p.To {
				return fmt.Errorf("an id of %s[%d] %s", []string{"Payments", "Margin"}[list], i, remedy)
			}
		}
	}
	return nil
}

// checkNumbers rejects NaN in the optional columns, where the CSV reader would treat it as an empty
// cell.
func (r Records) checkNumbers() error {
	for i, a := range r.Accounts {
		if math.IsNaN(a.OwnFunds) || math.IsNaN(a.PrivateScore) {
			return fmt.Errorf("OwnFunds or PrivateScore of Accounts[%d] is NaN: use 0 for a missing value", i)
		}
	}
	return nil
}

func csvFile[T any](name, header string, rows []T, cells func(T) []string) ledger.File {
	text := bytes.NewBufferString(header + "\n")
	w := csv.NewWriter(text)
	for _, row := range rows {
		w.Write(cells(row)) // a bytes.Buffer never fails
	}
	w.Flush()
	return ledger.File{Name: name, Data: text.Bytes()}
}

// decimal formats x without losing precision. It pads three decimal places to four, so that the
// point cannot be mistaken for a thousands separator.
func decimal(x float64) string {
	text := strconv.FormatFloat(x, 'f', -1, 64)
	if _, decimals, _ := strings.Cut(text, "."); len(decimals) == 3 {
		text += "0"
	}
	return text
}
