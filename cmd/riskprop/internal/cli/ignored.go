package cli

import (
	"strings"

	"github.com/alecthomas/kong"

	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/ui"
)

// ignoredFlags are flags that have no effect in one mode of a command.
type ignoredFlags struct {
	command string
	active  bool   // whether the command line selects this mode
	mode    string // description of the mode, appended to "--flag has no effect"
	names   string // space-separated flag names
}

// ignoredFlags lists the flags that have no effect in certain modes. Released versions accept these
// combinations and rejecting them would break scripts, so they only cause a warning. New flags
// should use kong's xor tag or a Validate method instead.
func (l *commandLine) ignoredFlags() []ignoredFlags {
	e, audit := l.Evaluate, l.Audit.Replay
	return []ignoredFlags{
		{"demo", l.Demo.Teardown != "", "with --teardown", "data method min-amount hub-limit iterations delta rules " +
			"leave-out outside noise open-share alert-share key-bits threshold max-unmatched"},
		{"gen", l.Gen.Labelled || l.Gen.Months != 0, "with --labelled or --months", "transactions"},
		{"bench", l.Bench.Only == "keygen", "with --only keygen", "accounts transactions iterations seed"},
		{"bench", l.Bench.Only == "keygen" && !l.Bench.Processes, "with --only keygen and without --processes", "keep"},
		{"bench", l.Bench.Only == "month", "with --only month", "iterations"},
		{"evaluate", e.ReadsOneNetwork(), "when --data contains a single month",
			"accounts banks scenario seeds whole-schemes"},
		{"evaluate", e.Cases, "with --cases", "noise open-share alert-share min-amount session"},
		{"evaluate", e.Session != "" && !e.Cases, "with --session", "alert-share min-amount"},
		{"evaluate", e.Reported == 0 && e.Data == "", "with --reported 0", "whole-schemes"},
		{"prepare", l.Prepare.Suggest, "with --suggest",
			"days banks invitation month previous control-rows control-sum"},
		{"prepare", l.Prepare.Adopt, "with --adopt",
			"bank banks scores score-column learn encoding days invitation month previous control-rows control-sum"},
		{"prepare", l.Prepare.Bank != "" && !l.Prepare.Suggest, "with --bank", "banks"},
		{"learn", !l.Learn.Trains(), "unless a model is trained", "seed"},
		{"init", l.Init.Renew != "", "with --renew", "role"},
		{"server-config", l.ServerConfig.Accounts != "", "with --accounts",
			"servers host listen port route-port monitor-port home"},
		{"server-config", l.ServerConfig.Accounts == "" && l.ServerConfig.Servers == 1,
			"with one server", "route-port"},
		{"party", l.Party.DryRun, "with --dry-run", "metrics"},
		{"monthly", l.Monthly.DryRun, "with --dry-run", "metrics"},
		{"status", l.Status.Month == "" && l.Status.Session == "", "without --month or --session", "all"},
		{"replay", l.Replay.File != nil, "with evidence files", "ignore-lag"},
		{"audit replay", len(audit.Evidence)+len(audit.File) > 0, "with evidence files", "ignore-lag"},
		{"audit replay", audit.Grant == "", "without --grant", "passphrase-file"},
		{"audit replay", audit.Compare != "", "with --compare", "all"},
		{"audit sessions", l.Audit.Sessions.Config == "", "without --config", "ignore-lag"},
		{"audit grant", l.Audit.Grant.From != nil, "with --from", "ignore-lag"},
		{"forget", l.Forget.Before == "", "without --before", "backups"},
		{"report", l.Report.Scores != "", "with --scores", "config"},
		{"explain", l.Explain.Scores != "", "with --scores", "config"},
		{"request write", l.Request.Write.Scores != "", "with --scores", "config"},
		{"request read", l.Request.Read.Scores != "", "with --scores", "config"},
	}
}

// warnOfIgnoredFlags warns of flags on the command line that have no effect according to
// line.ignoredFlags.
func warnOfIgnoredFlags(u *ui.UI, c *kong.Context, line *commandLine) {
	for _, ignored := range line.ignoredFlags() {
		if !ignored.active || ignored.command != c.Selected().Path() {
			continue
		}
		for name := range strings.FieldsSeq(ignored.names) {
			if flags.Given(c, name) != nil {
				u.Warn("--%s has no effect %s", name, ignored.mode)
			}
		}
	}
}
