package folders

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"riskprop/bus/disk"
	"riskprop/cmd/riskprop/internal/economy"
	"riskprop/cmd/riskprop/internal/param"
	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/exampledata"
	"riskprop/party/config"
)

// GenerateOptions are those of the command gen.
type GenerateOptions struct {
	Out          param.Folder `required:"" placeholder:"DIR" help:"Folder for the data: a new one, or an empty one."`
	Banks        int          `default:"3" help:"Banks, 3 to 31."`
	Accounts     int          `default:"120" help:"Accounts of all banks together."`
	Transactions int          `default:"360" help:"Transactions of all banks together, without --labelled."`
	Periods      int          `default:"1" help:"Periods over which the transactions are spread."`
	Seed         uint64       `default:"1" help:"Another seed makes other data, the same seed the same."`
	Labelled     bool         `help:"Write four weeks of ordinary life with money launderers in it, and who they are, in the file labels.csv of each bank."`
}

// Run writes the folders of banks with a random network.
func (g GenerateOptions) Run(ctx context.Context, u *ui.UI) error {
	u.Show("  generating %d accounts …", g.Accounts)
	folders, err := g.network()
	if err != nil {
		return err
	}
	if err := Unused(string(g.Out)); err != nil {
		return err
	}
	if err := context.Cause(ctx); err != nil {
		return err
	}
	if err := Write(string(g.Out), folders); err != nil {
		return err
	}
	what := fmt.Sprintf("%d accounts and %d transactions", g.Accounts, g.Transactions)
	if g.Labelled {
		what = fmt.Sprintf("%d accounts, with launderers and their labels,", g.Accounts)
	}
	u.Say("Wrote %s of %d banks to %s (seed %d).", what, g.Banks, g.Out, g.Seed)
	return nil
}

// network returns the folders of a random network.
func (g *GenerateOptions) network() ([]exampledata.Folder, error) {
	if !g.Labelled {
		return exampledata.Random(exampledata.Config{
			Banks: g.Banks, Accounts: g.Accounts, Transactions: g.Transactions, Periods: g.Periods, Seed: g.Seed,
		})
	}
	network, err := economy.Generate(economy.Base(), economy.Size{Banks: g.Banks, Accounts: g.Accounts, Seed: g.Seed})
	if err != nil {
		return nil, err
	}
	return network.Folders(g.Periods)
}

// Unused returns an error if a folder is not empty.
func Unused(dir string) error {
	entries, err := os.ReadDir(dir)
	switch {
	case len(entries) > 0:
		return fmt.Errorf("%s is not empty, and nothing in it is overwritten: choose a new folder, or empty it", dir)
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("cannot write into %s: %w", dir, err)
	}
	return nil
}

// Write writes the banks' folders into dir.
func Write(dir string, folders []exampledata.Folder) error {
	var list []disk.File
	for _, f := range folders {
		list = append(list, disk.File{Path: filepath.Join(f.Bank, config.AccountsFile), Data: f.Accounts},
			disk.File{Path: filepath.Join(f.Bank, config.TransactionsFile), Data: f.Transactions})
		if f.Labels != nil {
			list = append(list, disk.File{Path: filepath.Join(f.Bank, config.LabelsFile), Data: f.Labels})
		}
	}
	return disk.Output{Dir: dir}.Write(list...)
}
