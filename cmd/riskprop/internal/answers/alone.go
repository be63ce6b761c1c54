// Package answers has the commands that need only a bank's own data: alone, explain and compare.
package answers

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"riskprop/cmd/riskprop/internal/param"
	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/party/analysis"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/schema"
)

// AloneOptions are those of the command alone.
type AloneOptions struct {
	Data param.Folder `required:"" placeholder:"DIR" help:"Folder of the bank, named after it, with accounts.csv and transactions.csv."`
	Out  param.Folder `placeholder:"DIR" help:"New folder for the results (default: alone, where they replace those before)."`
	param.Model
}

// Run computes what a bank sees without the others. Their accounts count as payers with a score
// of 0.
func (o AloneOptions) Run(ctx context.Context, u *ui.UI) error {
	path, err := filepath.Abs(string(o.Data))
	if err != nil {
		return err
	}
	bank := filepath.Base(path)
	if err := schema.ValidateName(bank); err != nil {
		return fmt.Errorf("%s: the folder is named after the bank: %w", o.Data, err)
	}
	parameters, err := o.Parameters()
	if err != nil {
		return err
	}
	out := o.Out.Results("alone")
	if err := out.Check(analysis.Paths(bank)...); err != nil {
		return err
	}
	result, err := o.compute(u, bank, parameters)
	if err != nil {
		return err
	}
	if err := context.Cause(ctx); err != nil {
		return err
	}
	if err := out.Write(result.Files(bank)...); err != nil {
		return err
	}
	u.Say("What %s sees alone, in %d accounts. Payers at other banks count with a score of 0.", bank, len(result.Accounts))
	showFirst(u, result)
	u.Say("An account is new if its score has at least doubled, and known otherwise.")
	u.Say("Wrote %s", out.Path(bank, config.ScoresFile))
	u.Say("Wrote %s: open it in a browser", out.Path(bank, analysis.ReportFile))
	return nil
}

// compute reads the data of a bank, and computes its scores.
func (o AloneOptions) compute(u *ui.UI, bank string, p config.Parameters) (*analysis.Result, error) {
	u.Show("  reading %s, and computing …", o.Data)
	l, banks, err := readAlone(string(o.Data), bank, p.Rules())
	if err != nil {
		return nil, err
	}
	for _, w := range l.Warnings {
		u.Warn("%s", w)
	}
	warnEmptyPeriods(u, l)
	labels, err := analysis.ReadLabels(string(o.Data), l)
	if err != nil {
		return nil, err
	}
	u.Labels(labels)
	result := analysis.Alone(l, banks, p.Delta)
	result.Labels = labels.ByID
	return result, nil
}

// warnEmptyPeriods warns if most periods have no payment, as when a date was taken for a period.
func warnEmptyPeriods(u *ui.UI, l *ledger.Ledger) {
	used := make(map[int]bool)
	for _, e := range l.Edges {
		used[e.Period] = true
	}
	if l.Periods() > 2*len(used)+1 {
		u.Warn("%s: the last period is %d, but only %d periods have payments: number the periods 0, 1, 2, …",
			config.TransactionsFile, l.Periods()-1, len(used))
	}
}

// readAlone reads the data of a bank, as if all banks in them took part.
func readAlone(dir, bank string, rules ledger.Rules) (*ledger.Ledger, []string, error) {
	input, err := config.ReadBank(dir)
	if err != nil {
		return nil, nil, err
	}
	banks, err := ledger.Banks(bank, input.Transactions)
	if err != nil {
		return nil, nil, err
	}
	banks = slices.DeleteFunc(banks, func(name string) bool { return name == config.OutsideBank })
	l, err := input.Read(rules, bank, banks)
	return l, banks, err
}

// firstShown is the number of accounts that are shown on a terminal.
const firstShown = 10

// showFirst shows the accounts with the highest scores.
func showFirst(u *ui.UI, r *analysis.Result) {
	t := &human.Table{Left: []int{1, 5}}
	t.Add("rank", "account", "before", "after", "rise", "list")
	for _, a := range r.Accounts[:min(firstShown, len(r.Accounts))] {
		t.Add(fmt.Sprint(a.Rank), human.Printable(a.ID), fmt.Sprintf("%.4f", a.Initial), fmt.Sprintf("%.4f", a.Final),
			signed(a.Rise()), string(a.List))
	}
	u.Table(t)
}

// signed returns a number with its sign. What rounds to 0 has not become less.
func signed(x float64) string {
	if text := fmt.Sprintf("%+.4f", x); text != "-0.0000" {
		return text
	}
	return "+0.0000"
}
