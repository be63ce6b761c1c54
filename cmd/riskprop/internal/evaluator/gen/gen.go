// Package gen implements the gen command, which writes synthetic bank data.
package gen

import (
	"context"
	"errors"
	"fmt"

	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/folders"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/exampledata"
)

// Options holds the flags of the gen command.
type Options struct {
	Out          flags.Folder `required:"" placeholder:"DIR" help:"New or empty folder for the data."`
	Banks        int          `default:"3" help:"Number of banks, 3 to 31."`
	Accounts     int          `default:"120" help:"Total accounts across all banks."`
	Transactions int          `default:"360" help:"Total transactions across all banks. Ignored with --labelled or --months."`
	Periods      int          `default:"1" help:"Periods over which the transactions are spread."`
	Seed         uint64       `default:"1" help:"Random seed; the same seed gives the same data."`
	Labelled     bool         `help:"Generate four weeks of a synthetic economy with money laundering, and list the launderers in each bank's labels.csv."`
	Reported     float64      `placeholder:"SHARE" help:"With --labelled: share of each bank's launderers that it has reported, such as 0.33. They are labelled as reported and score 1; all other accounts score 0."`
	Days         bool         `help:"With --labelled: write the columns day and count, for riskprop learn."`
	Months       int          `placeholder:"N" help:"Generate N consecutive months of the --labelled economy, with the same customers, and list the launderers in launderers.csv. --reported then writes dated reports for all months but the last, and changes no score."`
	Launderers   float64      `placeholder:"SHARE" help:"With --months: share of the accounts that launder in each month, such as 0.001 (default: 0.01)."`
}

// Validate rejects invalid flag combinations. The command-line parser calls it.
func (g Options) Validate() error {
	switch {
	case g.Months == 0 && g.Launderers != 0:
		return errors.New("--launderers needs --months")
	case g.Months != 0 && g.Periods != 1:
		return errors.New("--periods cannot be used with --months: each month is one period")
	case g.Months == 0 && !g.Labelled && (g.Reported != 0 || g.Days):
		return errors.New("--reported and --days need --labelled")
	}
	return nil
}

// Run generates a random payment network and writes each bank's data to its own folder.
func (g Options) Run(ctx context.Context, u *ui.UI) error {
	u.Show("  generating %d accounts …", g.Accounts)
	write, err := g.generate()
	if err != nil {
		return err
	}
	if err := folders.Unused(string(g.Out)); err != nil {
		return err
	}
	if err := context.Cause(ctx); err != nil {
		return err
	}
	if err := write(string(g.Out)); err != nil {
		return err
	}
	what := fmt.Sprintf("%d accounts and %d transactions", g.Accounts, g.Transactions)
	if g.Months != 0 {
		what = fmt.Sprintf("%d months of %d accounts, with launderers,", g.Months, g.Accounts)
	} else if g.Labelled {
		what = fmt.Sprintf("%d accounts, with launderers and their labels,", g.Accounts)
	}
	u.Say("Wrote %s for %d banks to %s (seed %d).", what, g.Banks, g.Out, g.Seed)
	return nil
}

// generate builds the data in memory and returns a function that writes it to dir.
func (g *Options) generate() (func(dir string) error, error) {
	if g.Months == 0 {
		banks, err := g.network()
		return func(dir string) error { return folders.Write(dir, banks) }, err
	}
	series := exampledata.Series{Months: g.Months, Launderers: g.Launderers, Reported: g.Reported}
	months, err := exampledata.World{}.Months(g.size(), series)
	return func(dir string) error { return folders.WriteMonths(dir, months) }, err
}

func (g *Options) size() exampledata.Size {
	return exampledata.Size{Banks: g.Banks, Accounts: g.Accounts, Seed: g.Seed}
}

// network generates a random payment network and returns the contents of each bank's folder.
func (g *Options) network() ([]exampledata.Folder, error) {
	if !g.Labelled {
		return exampledata.Random(exampledata.Config{
			Banks: g.Banks, Accounts: g.Accounts, Transactions: g.Transactions, Periods: g.Periods, Seed: g.Seed,
		})
	}
	network, err := exampledata.World{}.Generate(g.size())
	if err != nil {
		return nil, err
	}
	return network.Export(exampledata.Layout{Periods: g.Periods, Days: g.Days, Reported: g.Reported, Seed: g.Seed})
}
