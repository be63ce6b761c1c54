package convert

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"riskprop/cmd/riskprop/internal/convert/columns"
	"riskprop/cmd/riskprop/internal/convert/preset"
	"riskprop/cmd/riskprop/internal/convert/sniff"
	"riskprop/cmd/riskprop/internal/convert/tables"
	"riskprop/party/config"
	"riskprop/party/ledger"
)

// read adds the rows of the file at path to n, recording input errors in problems. It returns an
// error only if ctx is cancelled or closing the file fails.
func (n *network) read(ctx context.Context, job Job, path string, problems *ledger.Problems, step progress) error {
	row, err := n.layouts.open(path, n.mapping.Sources != nil)
	if err != nil {
		problems.Add(err)
		return nil
	}
	if err := checkTable(row, n.banks, job.Log); err != nil {
		problems.Add(err)
		return row.Close()
	}
	row.problems = problems
	row.ChecksCutOff = true
	row.selectFields()
	n.watch(row)
	s := &scanner{row: row, log: job.Log, step: step}
	if row.IsList {
		err = n.readList(ctx, s)
	} else {
		err = n.readPayments(ctx, s, job.Serial)
	}
	n.doubtSheets(row.Table)
	if row.FillsWorksheet() {
		n.doubt(config.CutOff, "a table ends at the last row of an Excel worksheet, so rows are probably missing",
			"export "+path+" again without a spreadsheet")
	}
	return errors.Join(err, row.Close())
}

// checkTable returns an error if the bank of a table's accounts cannot be determined, or the table
// does not match the preset.
func checkTable(row *cursor, banks *bankTable, log Logger) error {
	l := row.layout
	// This check also works for customer lists, because columns.ListBank equals columns.SourceBank.
	bankless := !row.has(columns.SourceBank) && banks.numSynthetic == 0
	if banks.own == "" && (bankless || l.Transactions.Account != "") {
		remedy := "run prepare separately for each bank, with --bank"
		if bankless && row.IsList && l.preset == "" {
			remedy = "pass a list of scores as --scores FILE, map the bank column as accounts.bank, " +
				"or use --bank if all are at one bank"
		}
		return fmt.Errorf("%s: cannot tell which bank these accounts belong to: %s", row.Name, remedy)
	}
	if !row.ByName() && l.Header == nil && row.Header[0] != "column 1" && row.Format != tables.Parquet {
		log.Say("%s is treated as a header. If it is data, set header: false in the mapping.", row.place())
	}
	if row.IsList || l.preset == "" {
		return nil
	}
	unknown, err := preset.CheckHeader(l.preset, row.Header, row.Names, row.Fields)
	if err != nil {
		return fmt.Errorf("%s: %w", row.place(), err)
	}
	if unknown != nil {
		log.Warn("%s: --from %s ignores the unexpected columns %s: %s",
			row.Name, l.preset, ledger.QuoteAll(unknown), preset.OtherDataSet)
	}
	return nil
}

// readList reads a customer list.
func (n *network) readList(ctx context.Context, s *scanner) error {
	list := &listReader{
		row: s.row, parties: n.newAccountReader(s.row), amounts: n.newAmountReader(s.row),
		accounts: n.accounts, sample: sniff.NewList(s.row.Table),
	}
	err := s.scanList(ctx, list.add)
	s.warnOfNotes()
	list.check(s.log, n.mapping.Sources != nil)
	if at := slices.IndexFunc(s.row.Header, sniff.NamesScore); at >= 0 && !s.row.has(columns.ListScore) {
		s.log.Say("The column %s of %s is not used, since the mapping has no accounts.score.",
			ledger.Quote(s.row.Header[at]), s.row.Name)
	}
	return err
}

// readPayments reads a table of transactions.
func (n *network) readPayments(ctx context.Context, s *scanner, serial bool) error {
	row := s.row
	fileDay, err := n.journal.window.filePeriod(filepath.Base(row.Name))
	if err != nil {
		row.problems.Add(err)
		return nil
	}
	n.journal.totals.startFile(row.layout.Name)
	row.layout.used = true

	p := &paymentParser{
		row: row, layout: row.layout, kinds: n.kinds, findings: n.findings,
		hasher:  rowHasher{idSeeds: n.duplicates.versions.seeds},
		parties: n.newAccountReader(row),
		amounts: n.newAmountReader(row),
		times: timeReader{
			row: row, findings: n.findings, clock: &row.layout.clock, fileDay: fileDay, dateForms: new(dateForms),
		},
	}
	b := &booker{
		row: row, times: &p.times, journal: n.journal, accounts: n.accounts, kinds: n.kinds, findings: n.findings,
		branches: n.branches,
		mirrors:  n.mirrors,
		surveyed: row.layout.survey(row),
		checker: duplicateChecker{
			row: row, layouts: n.layouts, seen: n.duplicates, hasDays: n.journal.window.hasDays(),
		},
		hasKinds:    n.layouts.hasColumn(columns.Kind),
		needsScores: n.needsListedScores(),
	}
	err = s.scanPayments(ctx, p, b, serial)
	s.warnOfNotes()
	n.doubtDates(p.times.dateForms)
	b.checker.compareDays()
	return err
}

func (n *network) newAccountReader(row *cursor) accountReader {
	return accountReader{row: row, banks: n.banks, accounts: n.accounts, branches: n.branches, findings: n.findings}
}

func (n *network) newAmountReader(row *cursor) amountReader {
	return amountReader{row: row, mapping: n.mapping, currencies: n.currencies, findings: n.findings,
		rates: make(map[denomination]config.Rate)}
}

// scanner iterates over a table's rows and reports progress. It stops early on cancellation or
// after too many problems.
type scanner struct {
	row   *cursor
	log   Logger
	step  progress
	rows  int
	moved int // number of problems that scanList has taken out of row.problems
}

// scanList calls add for each row. Alike problems are recorded once, with their number.
func (s *scanner) scanList(ctx context.Context, add func()) error {
	problems, ofRow := s.row.problems, new(ledger.Problems)
	alike := make(alikeProblems)
	s.row.problems = ofRow
	defer func() { s.row.problems = problems }()
	s.step.report(0, 1)
	for s.proceed(ctx) {
		if !s.row.next(add) {
			return nil
		}
		for _, err := range ofRow.First {
			alike.add(problems, err)
		}
		s.moved += ofRow.Count
		*ofRow = ledger.Problems{}
	}
	return context.Cause(ctx)
}

// scanPayments parses the table's rows and passes them to b in order. Copies of p parse upcoming
// rows concurrently, and p itself parses any row that the copies cannot handle.
func (s *scanner) scanPayments(ctx context.Context, p *paymentParser, b *booker, serial bool) error {
	add := func() {
		p.parse()
		b.examine(&p.parsed)
		if !s.row.failed {
			b.book(&p.parsed)
		}
	}
	ahead := &batch{row: s.row, parser: p, prefetch: b.prefetchSlots, serial: serial, size: firstBatch}
	s.step.report(0, 1)
	for s.proceed(ctx) {
		for d := range ahead.drafts {
			b.bookDraft(d)
			if !s.proceed(ctx) {
				return context.Cause(ctx)
			}
		}
		if !s.row.next(add) {
			return nil
		}
	}
	return context.Cause(ctx)
}

// maxProblems is the number of problems at which reading stops, so that a wrong mapping fails
// quickly on a large table.
const maxProblems = 10_000

// proceed counts the next row, and reports whether to read it.
func (s *scanner) proceed(ctx context.Context) bool {
	const reportEvery = 1 << 15
	s.rows++
	if count := s.row.problems.Count + s.moved; count >= maxProblems {
		s.log.Detail("%s: stopped reading after %d problems", s.row.place(), count)
		return false
	}
	if s.rows%reportEvery != 0 {
		return true
	}
	s.step.activity = fmt.Sprintf("reading %s: %d rows", s.row.Name, s.rows)
	s.step.report(s.row.Progress())
	return ctx.Err() == nil
}

// warnOfNotes logs the table reader's warnings, such as for a skipped totals line.
func (s *scanner) warnOfNotes() {
	for _, note := range s.row.Notes() {
		s.log.Warn("%s", note)
	}
}
