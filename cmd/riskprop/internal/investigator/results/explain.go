package results

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path/filepath"
	"strings"
	"unicode/utf8"

	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/analysis"
	"riskprop/party/bank/store"
	"riskprop/party/human"
)

// ExplainOptions holds the flags and arguments of the explain command.
type ExplainOptions struct {
	storedRun
	ID  string `arg:"" help:"Account id. Use --month all to search every stored month."`
	All bool   `help:"Also list every payment of the account, oldest first."`
	ui.Format
}

const allMonths = "all"

// Validate checks the flags that select the run. With --month all, it also rejects --all and an ID
// that is blank or invalid UTF-8.
func (o ExplainOptions) Validate() error {
	switch {
	case o.Month != allMonths:
	case o.All:
		return errors.New("--all cannot be used with --month all: specify one month, or omit --all")
	case strings.TrimSpace(o.ID) == "" || !utf8.ValidString(o.ID):
		return errors.New("the account id is empty or not valid UTF-8")
	}
	return o.storedRun.Validate()
}

// Run explains where an account's score comes from. It reads only the bank's own files.
func (o ExplainOptions) Run(ctx context.Context, u *ui.UI) error {
	if o.Month == allMonths {
		return o.showHistory(ctx, u)
	}
	stored, err := o.open(u)
	if err != nil {
		return err
	}
	labels, err := analysis.ReadLabels(stored.Folder, stored.Ledger())
	if err != nil {
		u.Warn("%v; until this is fixed, no customer is shown as reported", err)
	}
	u.Show("  computing typical account behaviour …")
	r := o.newReport(u, stored, nil, analysis.Options{Labels: labels})
	account, ok := r.Find(o.ID)
	if !ok {
		return fmt.Errorf("%s has no account %s: check the spelling or, for an account at another bank, search %s",
			o.Scores, human.Printable(o.ID), r.Run.FileName(store.ReportFile))
	}
	u.Text(r.Explain(account))
	report := map[string]any{"account": accountFields(account), "payers": r.Payers(account.ID, math.MaxInt)}
	reference, err := r.CaseOf(filepath.Join(o.folder(), r.Run.FileName(store.CasesFile)), account.ID)
	if reference != "" {
		report["reference"] = reference
		u.Text("\nIt is an alert in case " + reference + ".\n")
	} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
		u.Warn("cannot show the account's case: %v", err)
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

// showHistory prints the account's history across all stored months.
func (o ExplainOptions) showHistory(ctx context.Context, u *ui.UI) error {
	p, err := o.party()
	if err != nil {
		return err
	}
	h, err := readHistory(ctx, u, p, o.ID)
	if err != nil {
		return err
	}
	h.show(u)
	if err := u.Report(h); err != nil {
		return err
	}
	if len(h.Unreadable) > 0 {
		return errors.New("the answer is incomplete: restore or correct the files named above, and ask again")
	}
	return nil
}

// accountFields returns the account's row of scores.csv as a JSON object, omitting empty cells.
func accountFields(a analysis.Account) map[string]any {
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
