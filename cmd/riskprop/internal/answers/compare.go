package answers

import (
	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/party/analysis"
)

// CompareOptions are those of the command compare.
type CompareOptions struct {
	Run1 string `arg:"" help:"Folder with the scores.csv and run.json of a run of the bank."`
	Run2 string `arg:"" help:"The same of another run."`
}

// Run says in what two runs of a bank differ, and what that has done to the ranking.
func (o CompareOptions) Run(u *ui.UI) error {
	text, err := analysis.Compare(o.Run1, o.Run2)
	u.Text(text)
	return err
}
