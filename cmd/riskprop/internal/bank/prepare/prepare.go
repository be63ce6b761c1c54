// Package prepare turns the tables of a bank's own system, or a public data set, into the folders
// that a party reads. This is the only place where other forms than those of package ledger are
// known.
//
//   - presets.go has the mappings of public data sets.
//   - profile.go and the files suggest*.go draft one.
//   - sources.go finds the layout of a table, and sourcetotals.go reconciles each source.
//   - customers.go tells a customer list from a table of transactions.
//   - header.go finds the columns of a table, table.go reads its rows, and filter.go selects them.
//   - payments.go turns a row into a payment, with currency.go, number.go and times.go.
//   - batch.go parses rows on all processors, and repeats.go finds those that are there twice.
//   - entries.go finds the other party in a statement, and versions.go the rows with the same id.
//   - network.go keeps accounts and payments, index.go finds an account, and banks.go its bank.
//   - ids.go notices ids that were mangled on their way.
//   - netting.go adds up payments and nets reversals; periods.go assigns periods and the margin.
//   - order.go sorts payments.
//   - totals.go accounts for all rows and money; figures.go and previous.go compare two months.
//   - output.go chooses the banks, scores their accounts and writes their folders.
//   - child.go answers the requests of monthly, and progress.go says how far a run is.
//
// # Rules
//
// docs/data.md has the rules.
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
// The constant, 1000 unless the description says otherwise, keeps the scores of small accounts low.
// If the table of accounts names the line of business, an account is compared with the median m of
// its own line: its score is (x-m)/(1-m), or 0 if x is below m.
//
// # Problems
//
// Up to 10,000 problems are counted, and the first 20 are shown. If there is one, nothing is
// written. A file is read row by row, and no row may have more than a megabyte.
package prepare

import (
	"context"
	"fmt"
	"runtime/debug"

	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/cmd/riskprop/internal/engine/tables"
	"riskprop/party/config"
	"riskprop/party/export"
	"riskprop/party/ledger"
	"riskprop/schema"
)

// Options are those of the command prepare.
type Options struct {
	From        string       `placeholder:"PRESET" xor:"map" required:"" help:"Data set whose files these are: ${presets}."`
	Map         string       `placeholder:"FILE" xor:"map" required:"" help:"Description of your own tables, in place of --from."`
	Suggest     bool         `xor:"map,out,json" required:"" help:"Print a mapping for a table to start from, and write nothing."`
	Out         flags.Folder `xor:"out" required:"" placeholder:"DIR" help:"Folder in which every bank gets a new folder."`
	Bank        config.Name  `placeholder:"NAME" help:"The one bank whose files these are."`
	Banks       int          `default:"3" help:"Without --bank: how many banks get a folder. It is the largest ones, or accounts are dealt out to so many if the data name no banks."`
	Days        bool         `help:"Add up payments by day, not by period: write day and count for learn, and date for the report."`
	Invitation  string       `and:"month" placeholder:"FILE" help:"Take the bank codes, time zone and currency from an invitation, as monthly does."`
	Month       string       `and:"month" placeholder:"2026-11" help:"With --invitation: the month, in place of time.start and time.end."`
	Previous    flags.Folder `placeholder:"DIR" help:"Last month's --out: warn of large changes in rows, money, days, cash, members and accounts."`
	ControlRows controlTotal `placeholder:"N" help:"Fail unless the tables of transactions have so many rows."`
	ControlSum  controlTotal `placeholder:"AMOUNT" help:"Fail unless their amounts, signed and not converted, add up to this."`
	Files       []string     `arg:"" help:"Tables of transactions and of accounts, as CSV (also gzip or zstd), Parquet or xlsx, or folders of them. The header tells which is which."`
	ui.Format

	serial bool // parse without forks, for tests to compare with
}

// Run reads the tables and writes the folders of the banks.
func (o Options) Run(ctx context.Context, u *ui.UI) error {
	files, err := tables.Files(o.Files)
	if err != nil {
		return err
	}
	if o.Suggest {
		return suggest(u, files, string(o.Bank))
	}
	for _, path := range o.Files {
		u.WarnEach(export.StrayMappings(path, o.Map))
	}
	n, banks, err := o.convert(ctx, u, files, func(activity string, percent int) {
		u.ShowSteps(activity, percent, 100)
	})
	if err != nil {
		return err
	}
	return reporter{n, u}.report(string(o.Out), banks)
}

// convert writes the folders of the banks, and returns what there is to report on.
func (o Options) convert(ctx context.Context, u *ui.UI, files []string,
	show func(activity string, percent int)) (*network, []uint32, error) {
	described, err := preset(o.From)
	if o.Map != "" {
		described, err = config.LoadMap(o.Map)
	}
	if err == nil && o.Invitation != "" {
		err = o.complete(described)
	}
	if err != nil {
		return nil, nil, err
	}
	if o.Banks < 1 || o.Banks > schema.MaxMembers {
		return nil, nil, fmt.Errorf("--banks is %d: choose 1 to %d", o.Banks, schema.MaxMembers)
	}
	defer debug.SetGCPercent(debug.SetGCPercent(50)) // the payments have no pointers, so collecting is cheap
	n := newNetwork(described, string(o.Bank), o.Banks)
	n.preset, n.days = o.From, o.Days
	n.serial = o.serial
	problems := new(ledger.Problems)
	reading := progress{show: show, to: readingShare}
	for i, path := range files {
		if err := read(ctx, u, n, path, problems, reading.part("reading "+path, i, len(files))); err != nil {
			return nil, nil, err
		}
	}
	show("adding up", readingShare)
	if problems.Count == 0 {
		if err := n.totals.check(o.ControlRows.value, o.ControlSum.value); err != nil {
			return nil, nil, err
		}
		n.settle(problems)
	}
	banks := n.choose(o.Banks, problems)
	if problems.Count > 0 {
		return nil, nil, tell(u, problems)
	}
	for _, bank := range banks {
		n.records[n.banks[bank]], err = n.reconcile(bank, string(o.Previous), o.Invitation != "")
		if err != nil {
			return nil, nil, err
		}
	}
	n.finish()
	if err := context.Cause(ctx); err != nil {
		return nil, nil, err
	}
	if err := n.write(string(o.Out), banks, progress{show, "writing " + string(o.Out), readingShare, 100}); err != nil {
		return nil, nil, err
	}
	if o.Days && !n.clock.hasDays() {
		u.Warn("--days wrote only the column count: for the column day, map a date under transactions.time")
	}
	return n, banks, nil
}

// complete gives a mapping what the invitation and the month say.
func (o Options) complete(described *config.Map) error {
	v, err := config.Load(o.Invitation, config.ParseInvitation)
	if err != nil {
		return err
	}
	if err := v.Complete(described, string(o.Bank), o.Month); err != nil {
		return fmt.Errorf("%s: %w", o.Map, err)
	}
	return nil
}

// tell shows the first problems, and returns the error that ends the run.
func tell(u *ui.UI, p *ledger.Problems) error {
	if p.Count == 1 {
		return fmt.Errorf("%v; nothing was written", p.First[0])
	}
	for _, problem := range p.First {
		u.Detail("%v", problem)
	}
	if p.Count == len(p.First) {
		return fmt.Errorf("problems: %d; nothing was written", p.Count)
	}
	return fmt.Errorf("problems: %d, of which the first %d are above; nothing was written", p.Count, len(p.First))
}
