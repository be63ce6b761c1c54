package prepare

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"

	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/cmd/riskprop/internal/convert"
	"riskprop/party/bank/store"
	"riskprop/party/human"
	"riskprop/party/ledger"
)

// report prints a summary of the rows read and skipped and the folders written to o.Out.
func (o Options) report(u *ui.UI, r *convert.Result, trained models) error {
	dir := string(o.Out)
	span := "from " + r.FirstDay + " to " + r.LastDay
	switch {
	case r.FirstDay == r.LastDay && r.HasDays:
		span = "on " + r.FirstDay
	case r.FirstDay == r.LastDay:
		span = "in " + r.FirstDay
	}
	u.Say("Rows of transactions: %d, %s. Accounts: %d at %s.", r.Read, span, r.Accounts, human.Count(r.Banks, "bank"))
	leftOut := reportLeftOut(u, r.LeftOut)
	if r.Reversals > 0 {
		u.Say("Reversals, netted against their payments: %d.", r.Reversals)
	}
	if r.Mirrored > 0 {
		u.Say("Money in both the payer's and the payee's statement, counted once: %.2f.", r.Mirrored)
	}
	if r.Currency != "" {
		u.Say("Amounts are in %s.", r.Currency)
	}
	reportScores(u, r, trained)
	for _, note := range r.Notes {
		if note.Warning {
			u.Warn("%s", note.Text)
		} else {
			u.Say("%s", note.Text)
		}
	}
	reportTotals(u, r)
	reportFolders(u, r.Folders)
	if trained != nil {
		trained.report(u, r.Folders)
	} else if slices.ContainsFunc(r.Folders, hasEnoughSuspects) && !splitsSuspects(r) {
		u.Say("To find accounts that behave like the suspects too, prepare again with --learn.")
	}
	if o.hidesSuspects() && r.Suspects() > 0 {
		u.Say("The suspects' score of 1 is stored in private_score and stays in the bank.")
		if trained.count() > 0 {
			u.Say("A suspect whose payments look risky to the model still sends a high score.")
		}
	}
	u.Say("Wrote %s. To inspect it: riskprop check --data %s",
		dir, human.ShellWord(filepath.Join(dir, r.Folders[0].Bank)))
	reportNext(u, dir, r, o.Bank == "")
	o.suggestOneModel(u, r)

	written := make(map[string]map[string]int)
	records := make(map[string]*store.Totals)
	for _, f := range r.Folders {
		written[f.Bank] = map[string]int{"accounts": f.Accounts, "transactions": f.Transactions}
		records[f.Bank] = f.Record
	}
	summary := map[string]any{"out": dir, "rows": r.Read, "left_out": leftOut, "banks": written, "totals": records}
	if r.ScoreList != nil {
		summary["scores"] = r.ScoreList
	}
	if trained != nil {
		summary["models"] = trained
	}
	return u.Report(summary)
}

// reportScores says where the initial scores came from.
func reportScores(u *ui.UI, r *convert.Result, trained models) {
	column := "the column " + ledger.Quote(r.ScoreColumn) + " of the accounts table"
	switch list := r.ScoreList; {
	case list != nil:
		source := "the column " + list.Column + " of " + list.File
		if list.Column == "" {
			source = list.File
		}
		if !list.HasScores {
			source += fmt.Sprintf(", which puts %s at %s", human.Count(r.Suspects(), "suspect"), convert.SuspectScore)
		}
		others := "start at 0, even with cash deposits"
		if r.ScoreColumn != "" {
			others = "keep their score from " + column + ", or start at 0"
		}
		if trained.count() == len(r.Folders) {
			others = "get their score from their bank's model"
		} else if trained.count() > 0 {
			others = "get their score from their bank's model. Without a model, they " + others
		}
		u.Say("Initial scores come from %s. Ids matched: %d of %d. Other accounts %s.",
			source, list.Matched, list.IDs, others)
		reportAtZero(u, list, trained)
	case r.ScoreColumn != "":
		u.Say("Initial scores come from %s.", column)
	case r.Scored:
		u.Say("Initial scores come from cash deposits. To supply your own, use --scores FILE.")
	}
}

// reportAtZero counts the listed accounts that a column of list leaves at 0, if there are any.
func reportAtZero(u *ui.UI, list *convert.ScoreList, trained models) {
	if list.AtZero == 0 {
		return
	}
	state := "at 0"
	if trained.count() > 0 {
		state = "at 0 for training, so they are not suspects"
	}
	subject := "The column " + list.Column
	if list.HasChoice {
		subject = "With your choice of rows, the list"
	}
	u.Say("%s leaves %d of %s %s.", subject, list.AtZero, human.Count(list.Matched, "matched account"), state)
}

// reportLeftOut prints the number of rows skipped for each reason, and returns the counts by JSON
// key.
func reportLeftOut(u *ui.UI, rows convert.LeftOut) map[string]int {
	leftOut := make(map[string]int)
	for _, left := range []struct {
		count    int
		key, why string
	}{
		{rows.Filtered, "filtered", "excluded by the only and skip filters"},
		{rows.Repeated, "repeated", "with the id of an earlier row"},
		{rows.ToItself, "to_itself", "from an account to itself"},
		{rows.ZeroAmount, "zero_amount", "with an amount of 0"},
		{rows.CashOut, "cash_out", "cash withdrawals"},
		{rows.NoDestination, "no_destination", "without a destination"},
		{rows.Early, "early", "before the first period"},
		{rows.Late, "late", "after the last period"},
		{rows.OtherBanks, "other_banks", "between other banks"},
	} {
		leftOut[left.key] = left.count
		if left.count > 0 {
			u.Say("Rows skipped: %d (%s).", left.count, left.why)
		}
	}
	return leftOut
}

// reportTotals prints the totals that a bank needs to reconcile its export.
func reportTotals(u *ui.UI, r *convert.Result) {
	table := new(human.Table)
	table.Add("", "rows", "money")
	for _, t := range r.Totals {
		table.Add(t.Name, strconv.Itoa(t.Rows), t.Money.FloatString(2))
	}
	u.Table(table)
	if r.Sources != nil {
		reportSources(u, r)
	}
	u.Say("Control sum of the amounts as exported: %s.", r.ControlSum.FloatString(2))
}

// reportSources prints the file count, row count and total amount for each source.
func reportSources(u *ui.UI, r *convert.Result) {
	table := new(human.Table)
	table.Add("source", "files", "rows", "money")
	for _, s := range r.Sources {
		table.Add(human.Printable(s.Name), strconv.Itoa(s.Files), strconv.Itoa(s.Rows), s.Money.FloatString(2))
		if s.Rows > 0 && !s.InPeriod {
			u.Warn("no rows of the source %s were used: check its month, dates and filters", ledger.Quote(s.Name))
		}
	}
	u.Table(table)
	u.WarnEach(r.SourceWarnings)
}

// reportFolders shows the size of each bank's folder, and how it compares with last month's.
func reportFolders(u *ui.UI, folders []convert.Folder) {
	table := new(human.Table)
	table.Add("bank", "accounts", "aggregated transactions")
	for _, f := range folders {
		bank := human.Printable(f.Bank)
		table.Add(bank, strconv.Itoa(f.Accounts), strconv.Itoa(f.Transactions))
		for _, a := range f.Record.Alarms {
			u.Warn("a large change at %s: %s", bank, a.Value)
		}
		if f.Record.Alarms != nil && len(f.Record.Alarms) == 0 {
			u.Say("No large change from last month at %s.", bank)
		}
	}
	u.Table(table)
}

// reportProblems returns an error that summarizes and wraps p. If there are several problems, it
// also prints the ones listed in p.First.
func reportProblems(u *ui.UI, p *ledger.Problems) error {
	if p.Count == 1 {
		return fmt.Errorf("%w; nothing was written", p.First[0])
	}
	for _, problem := range p.First {
		u.Detail("%v", problem)
	}
	shown := ""
	if p.Count > len(p.First) {
		shown = fmt.Sprintf(" (the first %d are shown above)", len(p.First))
	}
	return fmt.Errorf("%.0wfound %d problems%s; nothing was written", p, p.Count, shown)
}
