// Package results implements the commands that an investigator uses to compute, read and follow up
// a bank's results: alone, report, explain, request and compare. They need only the bank's own
// files.
package results

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/folders"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/analysis"
	"riskprop/party/bank/cache"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/ledger"
)

// AloneOptions holds the flags of the alone command.
type AloneOptions struct {
	Data flags.Folder  `required:"" placeholder:"DIR" help:"Folder named after the bank, with its accounts.csv and transactions.csv."`
	Out  flags.Folder  `placeholder:"DIR" help:"New folder for the results (default: alone, replacing earlier results)."`
	With []config.Name `placeholder:"BANK,…" help:"Other participating banks (default: all banks in the transactions)."`
	flags.Model
	ui.Format
}

// Run scores a bank's accounts from its own data. Accounts at other banks are given a score of 0.
func (o AloneOptions) Run(ctx context.Context, u *ui.UI) error {
	bank, err := folders.Name(string(o.Data))
	if err != nil {
		return err
	}
	parameters, err := o.parameters()
	if err != nil {
		return err
	}
	out := o.Out.Results("alone")
	if err := out.Check(analysis.Paths(bank)...); err != nil {
		return err
	}
	result, err := o.compute(u, bank, parameters, out.Path(bank))
	if err != nil {
		return err
	}
	if err := context.Cause(ctx); err != nil {
		return err
	}
	showCases(u, result)
	if err := out.Write(result.Files(bank)...); err != nil {
		return err
	}
	const shown = 10
	first, top := result.Accounts[:min(shown, len(result.Accounts))], []map[string]any{}
	for _, a := range first {
		top = append(top, accountFields(a))
	}
	o.sayRanking(u, result, first)
	if !parameters.MinAmount.IsZero() {
		u.Say("Edges excluded for being below the minimum amount of %s: %d.",
			parameters.MinAmount, result.Run.LeftOut.Small)
	}
	u.Say("Wrote %s", out.Path(bank, store.ScoresFile))
	u.Say("Wrote %s: open it in a browser", out.Path(bank, store.ReportFile))
	return u.Report(map[string]any{"run": result.Run, "top": top, "scores": out.Path(bank, store.ScoresFile)})
}

// parameters returns the model parameters. It validates the method, minimum amount and hub limit as
// a session would, but allows more iterations, since a session's limit comes from the key size.
func (o AloneOptions) parameters() (config.Parameters, error) {
	p, err := o.Parameters()
	if err == nil && (p.Rules().Neighbourhood || !p.MinAmount.IsZero() || p.HubLimit > 0) {
		session := p
		session.Delta = nil
		_, err = session.Propagate(1)
	}
	return p, err
}

// banks returns the sorted names of the banks that are assumed to take part.
func (o AloneOptions) banks(bank string, input ledger.Files) ([]string, error) {
	if len(o.With) == 0 {
		return folders.Named(bank, input)
	}
	banks := []string{bank}
	for _, name := range o.With {
		banks = append(banks, string(name))
	}
	slices.Sort(banks)
	return slices.Compact(banks), nil
}

// sayRanking prints the top-ranked accounts, or the reason why there is no ranking.
func (o AloneOptions) sayRanking(u *ui.UI, r *analysis.Report, first []analysis.Account) {
	switch why := r.WhyEmpty(); {
	case why != "":
		u.Warn("%s", why)
		return
	case r.Run.Rules.Neighbourhood:
		o.sayNeighbourhood(u, r, first)
	default:
		sayFlow(u, r, first)
	}
	u.Say("An account is listed as new if its score has at least doubled, and known otherwise.")
	u.Leads(r)
}

// sayFlow prints the top-ranked accounts for the flow method.
func sayFlow(u *ui.UI, r *analysis.Report, first []analysis.Account) {
	u.Say("Scored %s at %s alone. Payers at other banks are given a score of 0.",
		human.Count(len(r.Accounts), "account"), r.Run.Bank)
	t := &human.Table{Left: []int{1, 5}}
	t.Add("rank", "account", "initial", "final", "rise", "list")
	for _, a := range first {
		t.Add(fmt.Sprint(a.Rank), human.Printable(a.ID), fmt.Sprintf("%.4f", a.Initial), fmt.Sprintf("%.4f", a.Final),
			signed(a.Rise()), string(a.List))
	}
	u.Table(t)
}

// sayNeighbourhood prints the top-ranked accounts for the neighbourhood method.
func (o AloneOptions) sayNeighbourhood(u *ui.UI, r *analysis.Report, first []analysis.Account) {
	u.Say("Scored %s at %s alone, with the neighbourhood method. Accounts at other banks have a score of 0, "+
		"but pass on risk from %[2]s's accounts.",
		human.Count(len(r.Accounts), "account"), r.Run.Bank)
	if others := len(r.Run.Banks) - 1; len(o.With) == 0 && others > 0 {
		u.Say("This assumes that all other banks in the data (%d) take part. If not, list the participants in --with.",
			others)
	}
	t := &human.Table{Left: []int{1, 6}}
	t.Add("rank", "account", "initial", "g", "priority", "final", "list")
	for _, a := range first {
		t.Add(fmt.Sprint(a.Rank), human.Printable(a.ID), fmt.Sprintf("%.4f", a.Initial), fmt.Sprintf("%.4f", a.G),
			fmt.Sprintf("%.6f", a.Priority()), fmt.Sprintf("%.4f", a.Final), string(a.List))
	}
	u.Table(t)
	u.Say("The priority grows with the initial score and with g, the risk of the payers and payees. " +
		"It determines the rank and the final score.")
}

// compute reads the data of a bank, and returns the report on its scores, to be written to dir.
func (o AloneOptions) compute(u *ui.UI, bank string, p config.Parameters, dir string) (*analysis.Report, error) {
	u.Show("  reading %s …", o.Data)
	input, err := config.ReadBank(string(o.Data))
	if err := cmp.Or(err, config.CheckComplete(string(o.Data))); err != nil {
		return nil, err
	}
	banks, err := o.banks(bank, input)
	if err != nil {
		return nil, err
	}
	l, err := cache.Reader{Progress: u.ShowReading}.Ledger(input, p.Rules().Itemized().Compacted(), bank, banks)
	if err == nil {
		err = l.CheckPeriods()
	}
	if err != nil {
		return nil, err
	}
	u.WarnEach(config.FolderWarnings(string(o.Data)), l.SessionWarnings("").Texts(), l.Warnings)
	warnEmptyPeriods(u, l)
	labels, err := analysis.ReadLabels(string(o.Data), l)
	if err != nil {
		return nil, err
	}
	u.Labels(labels)
	u.Show("  computing the scores of %s …", human.Count(len(l.Accounts), "account"))
	result := analysis.Alone(l, banks, p.Delta)
	result.Folder, result.RunFolder = string(o.Data), dir
	return analysis.NewReport(result, analysis.Options{Labels: labels, Warn: u.Warn}), nil
}

// warnEmptyPeriods warns if most periods have no payments, as happens when dates are used as period
// numbers.
func warnEmptyPeriods(u *ui.UI, l *ledger.Ledger) {
	used := 0
	for period := range l.Periods() {
		if first, end := l.Period(period); first < end {
			used++
		}
	}
	if l.Periods() > 2*used+1 {
		u.Warn("%s: the last period is %d, but payments occur in only %s: number the periods 0, 1, 2, …",
			store.TransactionsFile, l.Periods()-1, human.Count(used, "period"))
	}
}

// signed formats a score change with an explicit sign. A decrease that rounds to zero is shown as
// +0.0000, not -0.0000.
func signed(x float64) string {
	if text := fmt.Sprintf("%+.4f", x); text != "-0.0000" {
		return text
	}
	return "+0.0000"
}
