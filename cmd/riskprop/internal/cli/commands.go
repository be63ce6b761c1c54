package cli

import (
	"cmp"
	"fmt"
	"reflect"
	"runtime"
	"strings"

	"github.com/alecthomas/kong"

	"riskprop/cmd/riskprop/internal/auditor/audit"
	"riskprop/cmd/riskprop/internal/bank/check"
	"riskprop/cmd/riskprop/internal/bank/doctor"
	"riskprop/cmd/riskprop/internal/bank/learn"
	"riskprop/cmd/riskprop/internal/bank/participate"
	"riskprop/cmd/riskprop/internal/bank/prepare"
	"riskprop/cmd/riskprop/internal/bank/worker"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/cmd/riskprop/internal/consortium/setup"
	"riskprop/cmd/riskprop/internal/consortium/status"
	"riskprop/cmd/riskprop/internal/evaluator/bench"
	"riskprop/cmd/riskprop/internal/evaluator/demo"
	"riskprop/cmd/riskprop/internal/evaluator/evaluate"
	"riskprop/cmd/riskprop/internal/evaluator/gen"
	"riskprop/cmd/riskprop/internal/investigator/results"
	"riskprop/cmd/riskprop/internal/operator/logadmin"
	"riskprop/cmd/riskprop/internal/operator/server"
	"riskprop/party/config"
)

// commandLine defines the global flags and the commands, in the manual's order. Commands tagged
// "main" appear in the top-level --help. The "answer" tag marks commands whose printed output is
// their result, so --quiet does not suppress it.
type commandLine struct {
	Quiet   bool             `short:"q" help:"Print only results, warnings and errors."`
	Verbose bool             `short:"v" help:"Print details, and log JSON lines to standard error. The JSON lines contain no secrets, account ids or scores, but other output may."`
	Version kong.VersionFlag `help:"Print the version."`

	Demo     demo.DemoOptions    `cmd:"" group:"try" main:"" help:"Run all banks in one process, or set up a trial on a NATS server."`
	Server   server.Options      `cmd:"" group:"try" main:"" help:"Run a NATS server until it is interrupted."`
	Party    participate.Options `cmd:"" group:"try" main:"" help:"Take part in one session, as one bank."`
	Replay   audit.ReplayOptions `cmd:"" group:"try" main:"" answer:"" help:"Show who sent what to whom in a session, and verify it."`
	Plain    demo.PlainOptions   `cmd:"" group:"try" help:"Compute the demo's scores without encryption, on pooled data."`
	Gen      gen.Options         `cmd:"" group:"try" help:"Generate synthetic accounts and transactions."`
	Bench    bench.Options       `cmd:"" group:"try" answer:"" help:"Measure the time, memory and traffic of a session or a month."`
	Evaluate evaluate.Options    `cmd:"" group:"try" answer:"" help:"Measure detection and disclosure on labelled data."`

	Prepare prepare.Options      `cmd:"" group:"data" main:"" help:"Convert a bank's tables or a public data set to input files."`
	Check   check.Options        `cmd:"" group:"data" main:"" answer:"" help:"Validate a bank's data; estimate a run's cost and leakage."`
	Learn   learn.Options        `cmd:"" group:"data" help:"Compute initial scores with a model trained on past reports."`
	Alone   results.AloneOptions `cmd:"" group:"data" help:"Compute a bank's scores from only its own data."`

	Init         setup.IdentityOptions   `cmd:"" group:"setup" main:"" help:"Create a party's identity, public file and configuration."`
	ServerConfig setup.ServerOptions     `cmd:"" group:"setup" name:"server-config" help:"Generate the NATS server configuration."`
	Invite       setup.InviteOptions     `cmd:"" group:"setup" main:"" help:"Create or update the consortium's invitation (operator only)."`
	Join         setup.JoinOptions       `cmd:"" group:"setup" main:"" help:"Check and accept an invitation; complete the configuration."`
	Consortium   setup.ConsortiumOptions `cmd:"" group:"setup" help:"Combine the parties' public files, for use without an invitation."`
	WorkerConfig worker.ConfigOptions    `cmd:"" group:"setup" name:"worker-config" help:"Generate the server configuration and credentials for a bank's workers."`

	Monthly participate.MonthlyOptions `cmd:"" group:"run" main:"" help:"Process a month from export to report. Safe to rerun."`
	Status  status.Options             `cmd:"" group:"run" main:"" answer:"" help:"Show the open months or a session, and who needs to act."`
	Doctor  doctor.Options             `cmd:"" group:"run" main:"" answer:"" help:"Diagnose a party's files and connection, and suggest fixes."`
	Audit   auditCommand               `cmd:"" group:"run" main:"" help:"Verify sessions, and export them as evidence."`
	Forget  logadmin.ForgetOptions     `cmd:"" group:"run" answer:"" help:"List or delete the data and logs of old months, or put them on legal hold."`
	Worker  worker.Options             `cmd:"" group:"run" help:"Run part of a bank's computation on an additional machine."`

	Log logCommand `cmd:"" group:"log" help:"Create, monitor, back up, restore and delete the log."`

	Report  results.ReportOptions  `cmd:"" group:"results" help:"Rebuild a run's report and cases, using outcomes and the previous run."`
	Explain results.ExplainOptions `cmd:"" group:"results" answer:"" help:"Show where an account's score comes from, and its inflows and outflows."`
	Request requestCommand         `cmd:"" group:"results" help:"Write requests to other banks about cases, or read one."`
	Compare results.CompareOptions `cmd:"" group:"results" answer:"" help:"Compare the parameters, data and rankings of two runs."`

	Key        keyCommand        `cmd:"" group:"other" help:"Show, export and import a stored key share."`
	Help       helpCommand       `cmd:"" group:"other" help:"Show help for a command."`
	Completion completionCommand `cmd:"" group:"other" help:"Print a completion script for bash, zsh or fish."`
	Print      versionCommand    `cmd:"" group:"other" name:"version" help:"Print the version."`

	PrepareLabels prepare.Labels `cmd:"" name:"prepare-labels" hidden:"" help:"Convert labels: see docs/formats.md."`
	PrepareExport prepare.Child  `cmd:"" name:"prepare-export" hidden:"" help:"Convert an export for monthly: see docs/formats.md."`
}

type requestCommand struct {
	Write results.RequestOptions `cmd:"" default:"withargs" help:"Write a request to each bank (default subcommand)."`
	Read  results.AskedOptions   `cmd:"" answer:"" help:"Show the accounts that another bank asks about, with their cases."`
}

type logCommand struct {
	Create  logadmin.CreateOptions  `cmd:"" help:"Create the log, or update its members, quotas and replicas."`
	Watch   logadmin.WatchOptions   `cmd:"" help:"Create the log, monitor it, and repair it after server failures."`
	Backup  logadmin.BackupOptions  `cmd:"" help:"Back up the log, even while sessions are running."`
	Restore logadmin.RestoreOptions `cmd:"" help:"Restore the log from a backup."`
	Check   logadmin.CheckOptions   `cmd:"" help:"Verify that the log or a backup is complete and unchanged."`
	Retire  logadmin.RetireOptions  `cmd:"" help:"Delete an old log, or consent to its deletion as a member."`
}

type keyCommand struct {
	Show   participate.KeyOptions    `cmd:"" answer:"" help:"Show the key of a stored key generation."`
	Export participate.ExportOptions `cmd:"" help:"Back up the member's key share to an encrypted file."`
	Import participate.ImportOptions `cmd:"" help:"Import a key share from a backup file."`
}

type auditCommand struct {
	Replay   audit.Options       `cmd:"" default:"withargs" answer:"" help:"Replay and verify sessions (default subcommand)."`
	Sessions audit.ListOptions   `cmd:"" answer:"" help:"List the sessions, and compare each month with the invitation."`
	Export   audit.ExportOptions `cmd:"" help:"Export a session to an evidence file, for an offline audit."`
	Grant    audit.GrantOptions  `cmd:"" help:"Let a supervisor replay a member's side of one session."`
}

// skipOtherCommands returns an option that makes the parser skip commands other than args[0], since
// building them all would take a third of the startup time. The "other" group, which includes help
// and completion, is always built. If args[0] is in that group or is not a command, nothing is
// skipped.
func skipOtherCommands(args []string) kong.Option {
	var others []string
	named := false
	for field := range reflect.TypeFor[commandLine]().Fields() {
		if _, isCommand := field.Tag.Lookup("cmd"); !isCommand || field.Tag.Get("group") == "other" {
			continue
		}
		if len(args) > 0 && args[0] == cmp.Or(field.Tag.Get("name"), strings.ToLower(field.Name)) {
			named = true
		} else {
			others = append(others, field.Name)
		}
	}
	if !named {
		return kong.IgnoreFields()
	}
	return kong.IgnoreFields(`^commandLine\.(` + strings.Join(others, "|") + `)$`)
}

type versionCommand struct{}

// Run prints the version.
func (versionCommand) Run(u *ui.UI) error {
	u.Answer("%s", version())
	return nil
}

// version returns a one-line description of this build.
func version() string {
	return fmt.Sprintf("riskprop %s, %s %s/%s", config.Build(), runtime.Version(), runtime.GOOS, runtime.GOARCH)
}
