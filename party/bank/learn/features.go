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
const batch = 1024

// Features holds the numeric features of each account of a bank. It is immutable.
type Features struct {
	Ledger   *ledger.Ledger // holds the accounts (sorted by id) and warnings, but no payment edges
	Names    []string
	Payments int    // number of payment rows read, including own funds
	Time     string // time column used: "day", "period", or "" if neither varies

	source   string    // name of the transactions file, for error messages
	dates    extent    // range of payment dates (see ordinal); zero if there are no dates
	values   []float32 // feature matrix, one row per account
	columns  []column  // statistics for each feature
	accounts int
	reload   func(withValues bool) (*Features, error) // loads the features again; nil unless set by Unloaded
}

// column holds a feature's mean and standard deviation over all accounts. Deviation is always
// positive.
type column struct{ Mean, Deviation float64 }

// Read computes the features from a bank's accounts and transactions, in O(n log n) time. The
// result does not depend on which other banks participate.
func Read(ctx context.Context, files ledger.Files, bank string) (*Features, error) {
	payments, err := files.Payments(bank)
	if err != nil {
		return nil, err
	}
	return Describe(ctx, files, payments)
}

// Describe is like [Read], but takes payments that have already been read from files. It sets
// payments.List to nil.
func Describe(ctx context.Context, files ledger.Files, payments *ledger.Payments) (*Features, error) {
	f := &Features{Ledger: payments.Ledger, Payments: len(payments.List)}
	f.source, _ = files.Transactions.Open()
	f.dates = extentOf(payments.List, func(p ledger.Payment) float64 { return ordinal(p.Date) })
	b := newBook(payments)
	f.Time = b.column
	namer := describer{book: b, emit: func(side, name string, _ float64) { f.Names = append(f.Names, side+name) }}
	namer.describe(account{})

	f.accounts = len(f.Ledger.Accounts)
	f.values = make([]float32, f.accounts*len(f.Names))
	parallel.Ranges(f.accounts, batch, func(from, to int) {
		at := from * len(f.Names)
		d := describer{book: b, emit: func(_, _ string, x float64) { f.values[at], at = float32(x), at+1 }}
		for i := from; i < to && ctx.Err() == nil; i++ {
			d.describe(b.account(i))
		}
	})
	if err := context.Cause(ctx); err != nil {
		return nil, err
	}
	f.summarise()
	return f, nil
}

// summarise stores each feature's mean and standard deviation in f.columns.
func (f *Features) summarise() {
	const width = 4 // number of features per parallel task
	f.columns = make([]column, len(f.Names))
	parallel.Ranges(len(f.Names), width, func(from, to int) {
		var sums [width]summary
		for i := range f.accounts {
			for j, x := range f.row(i)[from:to] {
				sums[j].add(float64(x))
			}
		}
		for j, s := range sums[:to-from] {
			f.columns[from+j] = column{s.mean, max(1e-6, s.deviation())}
		}
	})
}

func (f *Features) index(id string) (int, error) {
	i, found := f.Ledger.Index(id)
	if !found {
		return 0, fmt.Errorf("%s has no account %s", f.Ledger.Bank, ledger.Quote(id))
	}
	return i, nil
}

// row returns the features of Ledger.Accounts[account]. The caller must not modify the result.
func (f *Features) row(account int) []float32 {
	return slices.Clip(f.values[account*len(f.Names):][:len(f.Names)])
}

// WriteCSV writes one row per account, with an id column followed by the features.
func (f *Features) WriteCSV(to io.Writer) error {
	numbers, cells := make([]int, len(f.Names)), append([]string{"id"}, f.Names...)
	for j := range numbers {
		numbers[j] = j + 1
	}
	w := tabular.NewWriter(to, numbers...)
	w.Write(cells...)
	for i, a := range f.Ledger.Accounts {
		cells[0] = a.ID
		for j, x := range f.row(i) {
			cells[j+1] = strconv.FormatFloat(float64(x), 'f', -1, 32)
		}
		w.Write(cells...)
	}
	return w.Flush()
}
