// Package prepare turns the tables of a bank's own system, or a public data set, into the folders
// that a party reads. This is the only place where other forms than those of package ledger are
// known.
//
//   - presets has descriptions of public data sets, in the form that package config reads.
//   - input.go opens a file, whatever it is compressed with, and refuses what is not text.
//   - table.go finds the columns of a table, and checks every row.
//   - number.go has amounts, and times.go the periods.
//   - network.go keeps what was read: accounts, and the payments between them.
//   - output.go chooses the banks, scores their accounts and writes their folders.
//
// # Rules
//
// Ids stay as they are, with their zeros, but without spaces around them. All payments of the same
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
// All problems of all files are counted, and the first 20 are shown. If there is one, nothing is
// written. A file is read row by row, and no row may have more than a megabyte.
package prepare

import (
	"context"
	"embed"
	"fmt"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/config"
	"riskprop/cmd/riskprop/internal/files"
	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/party/ledger"
	"riskprop/schema"
)

// Options are those of the command prepare.
type Options struct {
	From  string       `placeholder:"PRESET" xor:"map" required:"" help:"Data set whose files these are: ${presets}."`
	Map   string       `placeholder:"FILE" xor:"map" required:"" help:"Description of your own tables, in place of --from."`
	Out   files.Folder `required:"" placeholder:"DIR" help:"Folder in which every bank gets a new folder."`
	Bank  config.Name  `placeholder:"NAME" help:"The one bank whose files these are."`
	Banks int          `default:"3" help:"Without --bank: how many banks get a folder. It is the largest ones, or accounts are dealt out to so many if the data name no banks."`
	Files []string     `arg:"" help:"Tables of transactions and of accounts, as CSV, also with gzip or zstd. The header tells which is which."`
}

//go:embed presets
var presets embed.FS

// Presets returns the names of the data sets that are known.
func Presets() []string {
	entries, err := presets.ReadDir("presets")
	if err != nil {
		panic("prepare: " + err.Error()) // they are embedded
	}
	names := make([]string, len(entries))
	for i, entry := range entries {
		names[i] = strings.TrimSuffix(entry.Name(), ".yaml")
	}
	return names
}

// preset returns the description of a data set.
func preset(name string) (*config.Map, error) {
	if !slices.Contains(Presets(), name) {
		return nil, fmt.Errorf("there is no preset %s: choose one of %s, or describe your tables in a file for --map",
			ui.Printable(name), strings.Join(Presets(), ", "))
	}
	text, err := presets.ReadFile("presets/" + name + ".yaml")
	if err != nil {
		return nil, err
	}
	return config.ParseMap(name+".yaml", text)
}

// Run reads the tables and writes the folders of the banks.
func (o Options) Run(ctx context.Context, u *ui.UI) error {
	described, err := preset(o.From)
	if o.Map != "" {
		described, err = config.LoadMap(o.Map)
	}
	if err != nil {
		return err
	}
	if o.Banks < 1 || o.Banks > schema.MaxMembers {
		return fmt.Errorf("--banks is %d: choose 1 to %d", o.Banks, schema.MaxMembers)
	}
	n := newNetwork(described, string(o.Bank), o.Banks)
	problems := new(ledger.Problems)
	for _, path := range o.Files {
		if err := read(ctx, u, n, path, problems); err != nil {
			return err
		}
	}
	if problems.Count == 0 {
		n.settle(problems)
	}
	banks := n.choose(o.Banks, problems)
	if problems.Count > 0 {
		return tell(u, problems)
	}
	u.Show("  writing %s …", o.Out)
	n.finish()
	if err := context.Cause(ctx); err != nil {
		return err
	}
	if err := n.write(string(o.Out), banks); err != nil {
		return err
	}
	n.report(u, string(o.Out), banks)
	return nil
}

// tell shows the first problems, and returns the error that ends the run.
func tell(u *ui.UI, p *ledger.Problems) error {
	if p.Count == 1 {
		return fmt.Errorf("%v; nothing was written", p.First[0])
	}
	for _, problem := range p.First {
		u.Note("%v", problem)
	}
	if p.Count == len(p.First) {
		return fmt.Errorf("problems: %d; nothing was written", p.Count)
	}
	return fmt.Errorf("problems: %d, of which the first %d are above; nothing was written", p.Count, len(p.First))
}
