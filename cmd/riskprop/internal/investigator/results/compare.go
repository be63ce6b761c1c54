package results

import (
	"fmt"

	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/analysis"
	"riskprop/party/human"
)

// CompareOptions holds the arguments of the compare command.
type CompareOptions struct {
	Run1 string `arg:"" help:"Folder with the scores.csv and run.json of one of the bank's runs."`
	Run2 string `arg:"" help:"Folder of the run to compare it with."`
	ui.Format
}

// Run prints how two of a bank's runs differ in parameters, input data and ranking.
func (o CompareOptions) Run(u *ui.UI) error {
	c, err := analysis.Compare(o.Run1, o.Run2)
	if err != nil {
		return err
	}
	u.Say("Run 1: %s\nRun 2: %s", o.Run1, o.Run2)
	showDifferences(u, "Parameters", c.Parameters)
	showDifferences(u, "Input data", c.Data)
	if c.Recounted {
		u.Say("The files may still be identical: the banks and rules determine which payments are included.")
	}
	if c.Noisy {
		u.Say("Noise differs in every session, which is enough to change ranks.")
	}
	if c.Limited {
		u.Say("With alert_share, most accounts are scored alone: a rank can change because only one run released " +
			"the account's joint score.")
	}
	correlation := "undefined, as their scores do not vary"
	if c.Correlation != nil {
		correlation = fmt.Sprintf("%.3f", *c.Correlation)
	}
	u.Say("Spearman rank correlation of the %d accounts in both runs: %s", c.Accounts, correlation)
	showMoves(u, "left", c.Left, c.Top)
	showMoves(u, "entered", c.Entered, c.Top)
	return u.Report(c)
}

func showDifferences(u *ui.UI, what string, list []analysis.Difference) {
	if len(list) == 0 {
		u.Say("%s are the same.", what)
		return
	}
	u.Say("%s differ:", what)
	for _, d := range list {
		u.Say("  %s: %s in run 1, %s in run 2", d.Name, human.Printable(d.First), human.Printable(d.Second))
	}
}

func showMoves(u *ui.UI, verb string, moves []analysis.Move, top int) {
	u.Say("%s %s the top %d", human.Count(len(moves), "account"), verb, top)
	if len(moves) == 0 {
		return
	}
	place := func(rank int) string {
		if rank == 0 {
			return human.Unknown
		}
		return fmt.Sprint(rank)
	}
	t := new(human.Table)
	t.Add("account", "rank in run 1", "rank in run 2")
	for _, m := range moves[:min(top, len(moves))] {
		t.Add(human.Printable(m.ID), place(m.Ranks[0]), place(m.Ranks[1]))
	}
	u.Table(t)
}
