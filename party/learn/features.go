package learn

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"

	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
	"riskprop/party/parallel"
)

// batch is the number of accounts that one goroutine handles at a time.
const batch = 4096

// Features describe each account of a bank by numbers. They never change.
type Features struct {
	Ledger   *ledger.Ledger // the accounts, sorted by id, and warnings; it has no edges
	Names    []string
	Payments int    // rows that were read, own funds included
	Time     string // the column that gave the time: "day", "period" or, if neither varies, ""

	source  string    // the name of the transactions, for errors
	dates   extent    // in ordinals; zero without dates
	values  []float32 // by account and feature
	columns []summary // by feature, over all accounts
}

// Read computes the features from a bank's accounts and transactions, in O(n log n) time. They are
// the same whichever other banks take part.
func Read(ctx context.Context, files ledger.Files, bank string) (*Features, error) {
	payments, err := files.Payments(bank)
	if err != nil {
		return nil, err
	}
	f := &Features{Ledger: payments.Ledger, Payments: len(payments.List)}
	f.source, _ = files.Transactions.Open()
	f.dates = extentOf(payments.List, func(p ledger.Payment) float64 { return ordinal(p.Date) })
	b := newBook(payments)
	f.Time = b.column
	namer := describer{book: b, emit: func(side, name string, _ float64) { f.Names = append(f.Names, side+name) }}
	namer.describe(account{})

	accounts := len(f.Ledger.Accounts)
	f.values = make([]float32, accounts*len(f.Names))
	parallel.Ranges(accounts, batch, func(from, to int) {
		at := from * len(f.Names)
		d := describer{book: b, emit: func(_, _ string, x float64) { f.values[at], at = float32(x), at+1 }}
		for i := from; i < to && ctx.Err() == nil; i++ {
			d.describe(b.account(i))
		}
	})
	if err := context.Cause(ctx); err != nil {
		return nil, err
	}
	f.columns = make([]summary, len(f.Names))
	for i := range f.Ledger.Accounts {
		for j, x := range f.Row(i) {
			f.columns[j].add(float64(x))
		}
	}
	return f, nil
}

func (f *Features) index(id string) (int, error) {
	i, found := f.Ledger.Index(id)
	if !found {
		return 0, fmt.Errorf("%s has no account %s", f.Ledger.Bank, ledger.Quote(id))
	}
	return i, nil
}

func (f *Features) examples() []example {
	list := make([]example, len(f.Ledger.Accounts))
	for i := range list {
		list[i] = example{f, i}
	}
	return list
}

// Row returns the features of the account with an index in Ledger.Accounts. Do not change them.
func (f *Features) Row(account int) []float32 {
	return slices.Clip(f.values[account*len(f.Names):][:len(f.Names)])
}

// WriteCSV writes a table with the column id and one for each feature.
func (f *Features) WriteCSV(to io.Writer) error {
	numbers, cells := make([]int, len(f.Names)), append([]string{"id"}, f.Names...)
	for j := range numbers {
		numbers[j] = j + 1
	}
	w := tabular.NewWriter(to, numbers...)
	w.Write(cells...)
	for i, a := range f.Ledger.Accounts {
		cells[0] = a.ID
		for j, x := range f.Row(i) {
			cells[j+1] = strconv.FormatFloat(float64(x), 'f', -1, 32)
		}
		w.Write(cells...)
	}
	return w.Flush()
}
