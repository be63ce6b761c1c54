package prepare

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/cmd/riskprop/internal/convert"
	"riskprop/party/bank/learn"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/schema"
)

// exampleBank is the name that suggested commands give a bank whose name is unknown.
const exampleBank = "mybank"

// nextCommand returns the command line to suggest for converting o.Files with the draft mapping.
func (o Options) nextCommand(draft string) string {
	next := Options{Map: "mapping.yaml", Bank: o.Bank, Scores: o.Scores, ScoreColumn: o.ScoreColumn, Learn: o.Learn,
		ShowReports: o.ShowReports, Files: o.Files}
	if hasStatements(draft) {
		next.Bank = cmp.Or(o.Bank, exampleBank)
	}
	return next.commandLine(unusedFolder())
}

// commandLine returns a command that converts o.Files by day into the folder out. It has only the
// flags that choose the mapping, the banks and the initial scores.
func (o Options) commandLine(out string) string {
	words := []string{"riskprop prepare --map", human.ShellWord(o.Map)}
	if o.From != "" {
		words = []string{"riskprop prepare --from", o.From}
	}
	if o.Invitation != "" {
		words = append(words, "--invitation", human.ShellWord(o.Invitation), "--month", o.Month)
	}
	if o.Bank != "" {
		words = append(words, "--bank", string(o.Bank))
	} else if o.Banks == 1 {
		words = append(words, "--banks 1")
	}
	for _, path := range o.Scores {
		words = append(words, "--scores", human.ShellWord(path))
	}
	for _, choice := range o.ScoreColumn {
		words = append(words, "--score-column", human.ShellWord(choice))
	}
	if o.Learn {
		words = append(words, "--learn")
	}
	if o.ShowReports {
		words = append(words, "--no-hide-reports")
	}
	words = append(words, "--days --out", out)
	for _, path := range o.Files {
		words = append(words, human.ShellWord(path))
	}
	return strings.Join(words, " ")
}

// unusedFolder returns a name for an output folder that does not exist yet, so that a suggested
// command does not add banks to those of another file.
func unusedFolder() string {
	name := "mydata"
	for i := 2; ; i++ {
		if _, err := os.Lstat(name); err != nil {
			return name
		}
		name = fmt.Sprintf("mydata%d", i)
	}
}

// otherBanks returns the names of the banks' folders in dir that the conversion did not write.
func otherBanks(dir string, r *convert.Result) (names []string) {
	entries, _ := os.ReadDir(dir) // a folder that cannot be listed cannot be run either
	for _, entry := range entries {
		name := entry.Name()
		isNew := slices.ContainsFunc(r.Folders, func(f convert.Folder) bool { return f.Bank == name })
		if _, err := os.Stat(filepath.Join(dir, name, store.AccountsFile)); err == nil && !isNew {
			names = append(names, name)
		}
	}
	return names
}

// hasStatements reports whether the draft mapping describes account statements, which belong to a
// single bank.
func hasStatements(draft string) bool {
	m, err := config.ParseMap("", []byte(draft))
	isStatement := func(s config.Source) bool { return s.Transactions.Account != "" }
	return err == nil && (m.Transactions.Account != "" || slices.ContainsFunc(m.Sources, isStatement))
}

// reportNext points out issues that would degrade scores computed from the data in dir, and
// suggests the next command.
func reportNext(u *ui.UI, dir string, r *convert.Result, pooled bool) {
	if r.Dealt {
		u.Say("The mapping names no banks, so the accounts were divided among made-up ones. To use the real banks, "+
			"map the bank columns, or list their IBAN bank codes under banks. If only a table of accounts has them, %s.",
			config.JoinBanks)
	}
	if pooled && r.Banks > len(r.Folders) {
		u.Say("Only %d of %d banks got a folder (see --banks), and payments among the others are unused.",
			len(r.Folders), r.Banks)
	}
	if r.HasDays && r.Periods > 1 {
		u.Say("The payments are divided into %d periods, and scores decay in each. "+
			"One period usually finds more: use a mapping with time.period: all.", r.Periods)
	}
	switch {
	case r.Scored:
	case pooled:
		u.Warn("all initial scores are 0, so there is no risk to propagate: %s", config.ScoresRemedy)
	default: // a single bank may have only zero scores, since a model or other banks can supply the risk
		u.Say("All initial scores are 0, so any risk must come from other banks. To supply some, %s.",
			config.ScoresRemedy)
	}
	if pooled {
		others := otherBanks(dir, r)
		if others != nil {
			u.Warn("%s already held the banks %s, which a run on this folder would include: "+
				"move them away, or prepare again with --out %s", dir, ledger.QuoteAll(others), unusedFolder())
		}
		_, tooLong := config.Parameters{}.Propagate(max(1, r.Periods))
		if tooLong != nil {
			u.Warn("demo and plain cannot run on this folder with their defaults: %v", tooLong)
		}
		if others != nil || tooLong != nil || !r.Scored { // a warning has given the next step
			return
		}
	}
	method := methodFlag(r)
	if len(r.Folders) >= schema.MinMembers {
		u.Say("Next, compute the joint scores: riskprop demo --data %s%s", human.ShellWord(dir), method)
		return
	}
	u.Say("A joint run needs the folders of %d banks: see docs/data.md#from-one-file-to-a-report.", schema.MinMembers)
	u.Say("Next, rank one bank's accounts: riskprop alone --data %s%s",
		human.ShellWord(filepath.Join(dir, r.Folders[0].Bank)), method)
}

// methodFlag returns the flag, with a leading space, that selects the best method for r's scores.
// It is empty for the default method.
func methodFlag(r *convert.Result) string {
	if r.ScoreList != nil && !r.ScoreList.HasScores && r.Periods <= 1 { // this method needs a single period
		return " --method " + schema.Neighbourhood
	}
	return ""
}

// splitsSuspects reports whether r has divided enough suspects for a model among made-up banks.
func splitsSuspects(r *convert.Result) bool {
	return r.AllDealt && len(r.Folders) > 1 && r.Suspects() >= learn.MinReported
}

// suggestOneModel prints the commands that train a single model on all suspects, if r has divided
// them among made-up banks.
func (o Options) suggestOneModel(u *ui.UI, r *convert.Result) {
	if !splitsSuspects(r) {
		return
	}
	bank := exampleBank
	o.Bank, o.Learn = exampleBank, true
	if r.HasIBANs || r.ScoreList.HasBanks { // --bank would attribute some accounts to other banks
		bank = convert.SyntheticBank(0)
		o.Bank, o.Banks = "", 1
	}
	out := unusedFolder()
	u.Say("With --learn, each made-up bank trains on its own share of the %d suspects. "+
		"One model for all of them can find far more:", r.Suspects())
	u.Say("  %s", o.commandLine(out))
	u.Say("  riskprop alone --data %s%s", human.ShellWord(filepath.Join(out, bank)), methodFlag(r))
}
