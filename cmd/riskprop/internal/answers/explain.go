package answers

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path/filepath"

	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/party/analysis"
	"riskprop/party/human"
)

// ExplainOptions are those of the command explain.
type ExplainOptions struct {
	storedRun
	ID  string `arg:"" help:"Id of the account."`
	All bool   `help:"Also list every payment of the account, in the order of time."`
	ui.Format
}

// Run says where the score of an account comes from. It needs only what the bank has at home.
func (o ExplainOptions) Run(u *ui.UI) error {
	r, err := o.open(u)
	if err != nil {
		return err
	}
	if err := r.ReadLabels(); err != nil {
		u.Warn("%v; until then, no customer is shown as reported", err)
	}
	u.Show("  measuring what is typical of the accounts …")
	u.WarnEach(r.Warnings())
	account, ok := r.Find(o.ID)
	if !ok {
		return fmt.Errorf("%s has no account %s: write its id as it is there; for an account at another bank, "+
			"search %s", o.Scores, human.Printable(o.ID), r.Run.FileName(analysis.ReportFile))
	}
	u.Text(r.Explain(account))
	report := map[string]any{"account": fields(account), "payers": r.Payers(account.ID, math.MaxInt)}
	reference, err := r.CaseOf(filepath.Join(o.folder(), r.Run.FileName(analysis.CasesFile)), account.ID)
	if reference != "" {
		report["reference"] = reference
		u.Text("\nIt is an alert of the case " + reference + ".\n")
	} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
		u.Warn("%v; its case is not shown until riskprop report writes the cases again", err)
	}
	report["reasons"] = r.Reasons(account)
	report["incoming"], report["outgoing"] = r.Transfers(account.ID)
	if r.Run.Rules.Neighbourhood {
		report["counterparties"] = append([]analysis.Counterparty{}, r.Counterparties(account.ID, math.MaxInt)...)
	}
	if o.All {
		payments := r.SinglePayments(account.ID)
		report["payments"] = payments
		u.Text("\nAll payments:\n\n" + analysis.TransferTable(payments))
	}
	if currency := r.Currency(); currency != "" {
		report["currency"] = currency
	}
	if r.Run.Noise > 0 {
		report["noise"] = r.Run.Noise
	}
	return u.Report(report)
}

// fields returns an account for JSON: its row of scores.csv, without the empty cells.
func fields(a analysis.Account) map[string]any {
	texts := map[string]string{
		"id":              a.ID,
		"main_payer_bank": a.MainBank,
		"list":            string(a.List),
		"basis":           string(a.Basis()),
	}
	object, columns := make(map[string]any), a.Header()
	for i, cell := range a.Row() {
		if text := texts[columns[i]]; text != "" {
			object[columns[i]] = text
		} else if cell != "" {
			object[columns[i]] = json.Number(cell)
		}
	}
	return object
}
