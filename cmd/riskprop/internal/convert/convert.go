// Package convert turns a bank's exported tables, or a public data set, into the folders that a
// party reads. It handles input layouts that package ledger cannot read, and uses package tables to
// open the files.
//
// # Steps
//
// [Run] takes a payment through these steps:
//
//  1. The file is opened with the matching layout (sources.go), and a cursor iterates over its
//     rows (read.go). Customer lists go to a listReader (customers.go).
//  2. A paymentParser (parser.go) parses the row, using separate readers for accounts, amounts and
//     times. Copies of the parser, called forks, run in parallel (batch.go).
//  3. A booker (booker.go) adds the row to the journal unless it is a duplicate. It also detects
//     table structures that a mapping cannot describe (shapes.go), and collects the values of the
//     other columns (survey.go).
//  4. After the last file, unknown banks are resolved, reversals are netted, and the banks that
//     get a folder are chosen (network.go). A list of scores is then matched with their accounts
//     (scores.go). Findings that make the sums wrong stop the conversion here (doubts.go,
//     advice.go).
//  5. Each bank's figures are compared with last month's (figures.go, previous.go).
//  6. The payments are summed by period (periods.go) and written (output.go).
//  7. A [Result] summarizes the conversion, with warnings about suspect data (warnings.go).
//
// # Rules
//
// See docs/mapping.md and docs/formats.md for the full rules. Ids other than IBANs keep their
// spelling, including leading zeros, unless two differ only in case (twins.go). Payments with the
// same payer, payee, period and kind are summed.
//
// Self-payments, zero amounts and cash withdrawals affect no score and are omitted. With
// [Job.Days], however, payments are summed by day, and withdrawals are kept for the investigators'
// report. Cash deposits become the account's own funds.
//
// An account's initial score comes from [Job.Scores], or else from the customer list, or is 0. If
// neither supplies scores, it is the fraction of the account's money that was deposited as cash:
//
//	cash / (cash + income + constant)
//
// The constant, 1000 unless the mapping overrides it, keeps the scores of small accounts low. If
// the customer list gives a line of business, the fraction x is compared with the median m of the
// bank's accounts in that business: the score is (x-m)/(1-m), or 0 if x is below m.
//
// # Problems
//
// Reading stops after 10,000 problems in the input, and the first 20 are shown. If there are any,
// nothing is written. Files are read row by row, and a row is limited to one megabyte.
package convert

import (
	"cmp"
	"context"
	"errors"
	"math/big"
	"runtime/debug"

	"riskprop/cmd/riskprop/internal/convert/columns"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/ledger"
)

// Job describes a conversion.
type Job struct {
	Files    []string // paths of transaction tables and customer lists
	Scores   string   // path of a list of suspects or initial scores; may be empty
	Mapping  *config.Map
	Preset   string // the name of the mapping, if it is built in
	Invited  bool   // Mapping has the bank codes and date range from an invitation
	Bank     string // bank that exported the tables; empty if they cover several banks
	Banks    int    // maximum number of banks to write if Bank is empty; at least 1
	Out      string // output folder, with one subfolder per bank
	Stage    string // if not empty, the subfolders are written here, and the caller moves them to Out
	Previous string // last month's output folder, for comparison; may be empty
	Days     bool   // add up payments by day instead of by period
	Serial   bool   // parse sequentially, as a reference for tests

	// ScoreColumns may name the column of Scores that has the scores or marks the suspects, or
	// "none" if there is none. Otherwise the header must settle the question. Each entry of the
	// form "COLUMN=VALUE,..." limits the rows that count.
	ScoreColumns []string

	// KeepDoubtful turns a [Doubt] from a problem into a warning. The caller must then have a
	// person review [Result.Doubts].
	KeepDoubtful bool

	GCPercent int // garbage collection target during the conversion; 0 means 50

	ControlRows, ControlSum *big.Rat // expected row count and total amount; nil skips the check

	Log      Logger
	Progress func(activity string, percent int)
}

// Logger receives messages about individual files as they are read.
type Logger interface {
	Say(format string, args ...any)
	Warn(format string, args ...any)
	// Detail adds context to the error that the conversion will return.
	Detail(format string, args ...any)
}

// InputError lists the problems that caused the input to be rejected.
type InputError struct{ Problems *ledger.Problems }

// Error returns the first problem.
func (e *InputError) Error() string { return e.Problems.First[0].Error() }

// Run reads the tables and writes each bank's folder. On error, nothing is written.
func Run(ctx context.Context, job Job) (*Result, error) {
	// Payments contain no pointers, so frequent garbage collection is cheap.
	defer debug.SetGCPercent(debug.SetGCPercent(cmp.Or(job.GCPercent, 50)))
	n := newNetwork(job)
	problems := new(ledger.Problems)
	reading := progress{show: job.Progress, to: readingShare}
	for i, path := range job.Files {
		if err := n.read(ctx, job, path, problems, reading.part("reading "+path, i, len(job.Files))); err != nil {
			return nil, err
		}
	}
	n.duplicates.finish()
	job.Progress("adding up", readingShare)
	if problems.Count == 0 {
		if err := n.journal.totals.check(job.ControlRows, job.ControlSum); err != nil {
			return nil, err
		}
		n.settle(job.Days, problems)
	}
	banks := n.chooseBanks(job.Banks, problems)
	if n.scores != nil && problems.Count == 0 {
		if err := n.readScores(ctx, job, banks, problems); err != nil {
			return nil, err
		}
	}
	n.findDoubts(banks)
	for _, d := range n.doubts {
		if text := d.text(job.Preset != ""); job.KeepDoubtful {
			job.Log.Warn("%s", text)
		} else { // not problems.Add, which shows only the first problems
			problems.First = append(problems.First, errors.New(text))
			problems.Count++
		}
	}
	if problems.Count > 0 {
		return nil, &InputError{problems}
	}
	var records []*store.Totals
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
	n.checkBankSpellings(banks, sums, problems)
	if problems.Count > 0 {
		return nil, &InputError{problems}
	}
	folders := folderWriter{
		mapping: n.mapping, banks: n.banks, accounts: n.accounts, kinds: n.kinds, sums: sums, scores: n.scores,
		withAdjacent: n.journal.totals.outcomes[outcomeOutside].rows > 0,
		withLabels:   n.layouts.hasColumn(columns.Label) || n.mapping.Accounts.Label != "",
	}
	writing := progress{job.Progress, "writing " + job.Out, readingShare, 100}
	if err := folders.checkUnused(job.Out, banks); err != nil {
		return nil, err
	}
	if err := folders.write(cmp.Or(job.Stage, job.Out), banks, records, writing); err != nil {
		return nil, err
	}
	result := n.result(banks, records, sums)
	result.Scored = folders.scored.Load()
	return result, nil
}
