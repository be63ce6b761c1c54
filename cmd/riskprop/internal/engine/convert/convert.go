// Package convert turns the tables of a bank's own system, or a public data set, into the folders
// that a party reads. Only this package and those below it know other layouts than those of package
// ledger.
//
// # Steps
//
// [Run] takes a payment through these steps:
//
//  1. The file is opened in the layout that fits it (sources.go), and a cursor passes over its rows
//     (read.go). A customer list goes to a listReader (customers.go).
//  2. A paymentParser (parser.go) interprets the row, with a reader each for accounts, amounts and
//     times. Copies of it do so on all processors (batch.go).
//  3. A booker (booker.go) drops the row if it is a duplicate, or else adds it to the journal. It
//     also looks for the shapes that a mapping cannot describe (shapes.go).
//  4. After the last file, accounts without a known bank are placed, reversals are netted, and the
//     banks that get a folder are chosen (network.go).
//  5. Each bank's figures are compared with last month's (figures.go, previous.go).
//  6. The payments are added up by period (periods.go), and written (output.go).
//  7. A [Result] sums up the run, with notes on what looks wrong (warnings.go).
//
// # Rules
//
// docs/data.md and docs/formats.md have the rules.
// Ids other than IBANs stay as they are, with their zeros. All payments of the same
// two accounts, period and kind are added up. Payments of an account to itself, of an amount of 0,
// and of cash that is paid out change no score and are left out. Cash that is paid in becomes own
// funds of the account.
//
// The initial score of an account is that of its table. Without such a column it is the part of its
// money that was paid in as cash:
//
//	cash / (cash + income + constant)
//
// The constant, 1000 unless the mapping says otherwise, keeps the scores of small accounts low.
// If the table of accounts names the line of business, an account is compared with the median m of
// its own line: its score is (x-m)/(1-m), or 0 if x is below m.
//
// # Problems
//
// Up to 10,000 problems are counted, and the first 20 are shown. If there is one, nothing is
// written. A file is read row by row, and no row may have more than a megabyte.
package convert

import (
	"context"
	"math/big"
	"runtime/debug"

	"riskprop/cmd/riskprop/internal/engine/convert/columns"
	"riskprop/party/config"
	"riskprop/party/ledger"
)

// Job describes a conversion.
type Job struct {
	Files    []string // tables of transactions, and customer lists
	Mapping  *config.Map
	Preset   string // the name of the mapping, if it is built in
	Invited  bool   // the mapping has the bank codes of an invitation
	Bank     string // the one bank whose tables these are; empty: they are those of several
	Banks    int    // without Bank: how many banks get a folder, at least 1
	Out      string // the folder in which each bank gets its own
	Previous string // last month's Out, to compare with; may be empty
	Days     bool   // add up payments by day instead of by period
	Serial   bool   // parse without forks, for tests to compare with

	ControlRows, ControlSum *big.Rat // what the tables must add up to; nil: not checked

	Log      Logger
	Progress func(activity string, percent int)
}

// Logger receives the messages about single files, while they are read.
type Logger interface {
	Say(format string, args ...any)
	Warn(format string, args ...any)
	// Detail explains the error with which the conversion will end.
	Detail(format string, args ...any)
}

// InputError has the problems for which the tables were refused.
type InputError struct{ Problems *ledger.Problems }

// Error returns the first problem.
func (e *InputError) Error() string { return e.Problems.First[0].Error() }

// Run reads the tables and writes the folders of the banks. After an error, nothing is written.
func Run(ctx context.Context, job Job) (*Result, error) {
	defer debug.SetGCPercent(debug.SetGCPercent(50)) // the payments have no pointers, so collecting is cheap
	n := newNetwork(job)
	problems := new(ledger.Problems)
	reading := progress{show: job.Progress, to: readingShare}
	for i, path := range job.Files {
		if err := n.read(ctx, job, path, problems, reading.part("reading "+path, i, len(job.Files))); err != nil {
			return nil, err
		}
	}
	n.reportShapes(job.Log)
	job.Progress("adding up", readingShare)
	if problems.Count == 0 {
		if err := n.journal.totals.check(job.ControlRows, job.ControlSum); err != nil {
			return nil, err
		}
		n.settle(job.Days, problems)
	}
	banks := n.choose(job.Banks, problems)
	if problems.Count > 0 {
		return nil, &InputError{problems}
	}
	var records []*Record
	for _, bank := range banks {
		record, err := n.reconcile(bank, job.Previous, job.Invited)
		if err != nil {
			return nil, err
		}
		records = append(records, record)
	}
	sums := n.sumByPeriod(job.Days)
	if err := context.Cause(ctx); err != nil {
		return nil, err
	}
	folders := folderWriter{
		mapping: n.mapping, banks: n.banks, accounts: n.accounts, kinds: n.kinds, sums: sums,
		withAdjacent: n.journal.totals.fates[fateOutside].rows > 0,
		withLabels:   n.layouts.hasColumn(columns.Label) || n.mapping.Accounts.Label != "",
	}
	writing := progress{job.Progress, "writing " + job.Out, readingShare, 100}
	if err := folders.write(job.Out, banks, records, writing); err != nil {
		return nil, err
	}
	result := n.result(banks, records, sums)
	result.Scored = folders.scored.Load()
	return result, nil
}
