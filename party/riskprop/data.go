package riskprop

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"fmt"
	"math"
	"strconv"
	"strings"

	"riskprop/party/cache"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// Data is a bank's accounts and payments. [Dir] and [Records] implement it, and so does
// [ledger.Files], for CSV text in memory.
type Data interface {
	// Read returns the ledger of bank, which is one of banks, under the rules of a session. These
	// may ask for a compact ledger, which has no field Edges: to change the edges, clear
	// rules.Compact first.
	Read(rules ledger.Rules, bank string, banks []string) (*ledger.Ledger, error)
}

// Dir is a bank's folder, with accounts.csv, transactions.csv, and optionally margin.csv and
// labels.csv.
type Dir string

// Read implements [Data].
func (d Dir) Read(rules ledger.Rules, bank string, banks []string) (*ledger.Ledger, error) {
	return d.read(cache.Reader{}, rules, bank, banks)
}

func (d Dir) read(r cache.Reader, rules ledger.Rules, bank string, banks []string) (*ledger.Ledger, error) {
	files, err := config.ReadBank(string(d))
	if err != nil {
		return nil, err
	}
	return r.Ledger(files, rules, bank, banks)
}

// Records are a bank's data in memory. They pass through the same reader as its files, so they give
// the same scores and can be audited against such files. An error names the element with index i
// as line i+2. As in a file, ids lose surrounding spaces, and an account with a placeholder such as
// N/A for an id is dropped with a warning.
type Records struct {
	Accounts []Account // every account of the bank
	Payments []Payment // from and to these accounts
	Margin   []Payment // booked just outside the period; they only confirm those of other banks
}

// Account is a row of accounts.csv.
type Account struct {
	ID       string
	Score    float64 // initial risk, from 0 to 1
	OwnFunds float64 // cash and other income that did not come by a payment

	// PrivateScore is the whole initial risk, if Score is only the part that may reach other banks.
	// 0: the same as Score.
	PrivateScore float64
}

// Payment is a row of transactions.csv. Cash has neither From nor FromBank.
type Payment struct {
	FromBank, From string
	ToBank, To     string
	Amount         float64 // its shortest decimal form counts, so round sums to the currency's unit
	Period         int
	Kind           string // optional; see Parameters.LeaveOut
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
		Accounts: table(bank+".Accounts", "id,risk_score,own_funds,private_score", r.Accounts,
			func(a Account) []string {
				return []string{a.ID, decimal(a.Score), decimal(a.OwnFunds), decimal(cmp.Or(a.PrivateScore, a.Score))}
			}),
		Transactions: table(bank+".Payments", paymentColumns, r.Payments, payment),
	}
	if len(r.Margin) > 0 {
		files.Margin = table(bank+".Margin", paymentColumns, r.Margin, payment)
	}
	return files.Read(rules, bank, banks)
}

// checkIDs refuses the ids that the reader would take for the markup of a spreadsheet.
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

// checkNumbers refuses NaN in the optional columns, where the reader takes it for an empty cell.
func (r Records) checkNumbers() error {
	for i, a := range r.Accounts {
		if math.IsNaN(a.OwnFunds) || math.IsNaN(a.PrivateScore) {
			return fmt.Errorf("OwnFunds or PrivateScore of Accounts[%d] is NaN: use 0 for a missing value", i)
		}
	}
	return nil
}

func table[T any](name, header string, rows []T, cells func(T) []string) ledger.File {
	text := bytes.NewBufferString(header + "\n")
	w := csv.NewWriter(text)
	for _, row := range rows {
		w.Write(cells(row)) // a bytes.Buffer never fails
	}
	w.Flush()
	return ledger.File{Name: name, Data: text.Bytes()}
}

// decimal formats a number exactly, and never with three decimals, which could be thousands.
func decimal(x float64) string {
	text := strconv.FormatFloat(x, 'f', -1, 64)
	if _, decimals, _ := strings.Cut(text, "."); len(decimals) == 3 {
		text += "0"
	}
	return text
}
