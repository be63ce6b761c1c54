// Command riskprop propagates anti-money-laundering risk scores across the transaction networks of
// several banks, using secure multi-party computation. Run riskprop help, or read docs/cli.md, for
// its commands, exit statuses and signals.
//
// Every command is a struct in a package under internal: its fields are the flags, and its method
// Run does the work. Examples and exit statuses are in help.txt.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"

	"github.com/alecthomas/kong"

	"riskprop/cmd/riskprop/internal/answers"
	"riskprop/cmd/riskprop/internal/audit"
	"riskprop/cmd/riskprop/internal/bench"
	"riskprop/cmd/riskprop/internal/check"
	"riskprop/cmd/riskprop/internal/doctor"
	"riskprop/cmd/riskprop/internal/evaluate"
	"riskprop/cmd/riskprop/internal/gen"
	"riskprop/cmd/riskprop/internal/learn"
	"riskprop/cmd/riskprop/internal/local"
	"riskprop/cmd/riskprop/internal/logadmin"
	"riskprop/cmd/riskprop/internal/member"
	"riskprop/cmd/riskprop/internal/prepare"
	"riskprop/cmd/riskprop/internal/server"
	"riskprop/cmd/riskprop/internal/setup"
	"riskprop/cmd/riskprop/internal/status"
	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/cmd/riskprop/internal/worker"
	"riskprop/crypto/modular"
	"riskprop/party"
	"riskprop/party/config"
	"riskprop/party/riskprop"
)

// Exit statuses.
const (
	statusOK = iota
	statusFailed
	statusUsage
	statusEnded
)

// statusOf returns the exit status of a run that ended with an error.
func statusOf(err error) int {
	if party.VerdictOf(err).Ended() || errors.Is(err, riskprop.ErrLate) || errors.Is(err, riskprop.ErrRefuted) || errors.Is(err, logadmin.ErrDamaged) || errors.Is(err, status.ErrNoResult) {
		return statusEnded
	}
	return statusFailed
}

// commandLine has the flags that all commands share, and the commands. The tag answer marks those
// whose whole text is their answer, which --quiet keeps.
type commandLine struct {
	Quiet   bool             `short:"q" help:"Print only answers, warnings and errors."`
	Verbose bool             `help:"Log every detail to standard error, as JSON lines. Secrets, account ids and scores are never logged."`
	Version kong.VersionFlag `help:"Print the version."`

	Init    setup.IdentityOptions `cmd:"" group:"path" help:"Create a party's identity, public file and configuration."`
	Invite  setup.InviteOptions   `cmd:"" group:"path" help:"As the operator, make or change the consortium's invitation."`
	Join    setup.JoinOptions     `cmd:"" group:"path" help:"Check an invitation, and complete the configuration."`
	Monthly member.MonthlyOptions `cmd:"" group:"path" help:"Go from a month's export to its report. Safe to repeat."`
	Status  status.Options        `cmd:"" group:"path" answer:"" help:"Show a session's progress, and who it is waiting for."`

	Demo     local.DemoOptions  `cmd:"" group:"try" help:"Run the encrypted propagation for all banks in one process."`
	Plain    local.PlainOptions `cmd:"" group:"try" help:"Compute the same scores without encryption, on pooled data."`
	Gen      gen.Options        `cmd:"" group:"try" help:"Generate synthetic accounts and transactions."`
	Bench    bench.Options      `cmd:"" group:"try" answer:"" help:"Measure the time, memory and traffic of the protocols."`
	Evaluate evaluate.Options   `cmd:"" group:"try" answer:"" help:"Measure detection and disclosure on labelled data."`

	Prepare prepare.Options        `cmd:"" group:"analyst" help:"Convert a bank's tables or a public data set to input files."`
	Check   check.Options          `cmd:"" group:"analyst" answer:"" help:"Validate a bank's data; estimate a run's cost and leakage."`
	Learn   learn.Options          `cmd:"" group:"analyst" help:"Compute initial scores from a model of past reports."`
	Alone   answers.AloneOptions   `cmd:"" group:"analyst" help:"Compute a bank's baseline scores from its own data only."`
	Report  answers.ReportOptions  `cmd:"" group:"analyst" help:"Rebuild a run's report and cases, with outcomes and last month."`
	Explain answers.ExplainOptions `cmd:"" group:"analyst" answer:"" help:"Show where an account's score comes from, and its money in and out."`
	Request requestCommand         `cmd:"" group:"analyst" help:"Write requests to other banks about cases, or read one."`
	Compare answers.CompareOptions `cmd:"" group:"analyst" answer:"" help:"Compare the parameters, data and rankings of two runs."`

	Consortium setup.ConsortiumOptions `cmd:"" group:"party" help:"Combine the parties' public files; print the fingerprint."`
	Doctor     doctor.Options          `cmd:"" group:"party" answer:"" help:"Diagnose a party's files and connection, and suggest fixes."`

	Party member.Options `cmd:"" group:"member" help:"Take part in a key generation or a propagation."`
	Key   keyCommand     `cmd:"" group:"member" help:"Show, export and import a member's key share."`

	WorkerConfig worker.ConfigOptions `cmd:"" group:"member" help:"Generate the server and the credentials for a bank's workers."`
	Worker       worker.Options       `cmd:"" group:"member" help:"Compute for the bank's party on another machine."`

	ServerConfig setup.ServerOptions `cmd:"" group:"operator" help:"Generate the configuration of the NATS servers."`
	Server       server.Options      `cmd:"" group:"operator" help:"Run a NATS server until it is interrupted."`
	Log          logCommand          `cmd:"" group:"operator" help:"Create, monitor, back up, restore and delete the log."`

	Audit auditCommand `cmd:"" group:"auditor" help:"Verify and export sessions."`

	Help       helpCommand       `cmd:"" group:"other" help:"Show the help of a command."`
	Completion completionCommand `cmd:"" group:"other" help:"Print a completion script for bash, zsh or fish."`
	Print      versionPrint      `cmd:"" group:"other" name:"version" help:"Print the version."`
}

// requestCommand is the subcommand request.
type requestCommand struct {
	Write answers.RequestOptions `cmd:"" default:"withargs" help:"Write a request to each bank. The word write is optional."`
	Read  answers.AskedOptions   `cmd:"" answer:"" help:"Show the accounts that another bank asks about, with their cases."`
}

// logCommand is the subcommand log.
type logCommand struct {
	Create  logadmin.CreateOptions  `cmd:"" help:"Create the log, or update its members, quotas and replicas."`
	Watch   logadmin.WatchOptions   `cmd:"" help:"Create the log, monitor it, and fix it after server failures."`
	Backup  logadmin.BackupOptions  `cmd:"" help:"Back up the log, also while sessions run."`
	Restore logadmin.RestoreOptions `cmd:"" help:"Restore the log from a backup."`
	Check   logadmin.CheckOptions   `cmd:"" help:"Verify that the log or a backup is complete and unchanged."`
	Retire  logadmin.RetireOptions  `cmd:"" help:"Delete an old log, or consent to that as a member."`
}

// keyCommand is the subcommand key.
type keyCommand struct {
	Show   member.KeyOptions    `cmd:"" answer:"" help:"Show a key's id, size and threshold."`
	Export member.ExportOptions `cmd:"" help:"Back up the member's key share to an encrypted file."`
	Import member.ImportOptions `cmd:"" help:"Import a key share from such a file."`
}

// auditCommand is the subcommand audit.
type auditCommand struct {
	Replay   audit.Options       `cmd:"" default:"withargs" answer:"" help:"Replay and verify sessions. The word replay is optional."`
	Sessions audit.ListOptions   `cmd:"" answer:"" help:"List the sessions on a log, with their outcomes."`
	Export   audit.ExportOptions `cmd:"" help:"Export a session to an evidence file, for an offline audit."`
	Grant    audit.GrantOptions  `cmd:"" help:"Let a supervisor replay a member's side of one session."`
}

func main() {
	harden()                       // before anything secret is read
	debug.SetTraceback("crash")    // die of SIGABRT: by default a crash exits with statusUsage
	signal.Ignore(syscall.SIGPIPE) // so that a write to a closed pipe returns an error, and the run cleans up
	signal.Ignore(syscall.SIGHUP)  // only a server listens for it
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second signal has its default effect
	os.Exit(run(ctx, os.Args[1:], os.Stdout, os.Stderr))
}

// thousands matches a flag with an amount such as 1.500, which may be meant as 1500.
var thousands = regexp.MustCompile(`--min-(amount|turnover)[ =][1-9]\d{0,2}\.\d{3}\b`)

// run runs a command line until it is done or ctx ends, and returns the exit status.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	u := ui.New(stdout, stderr, cancel)

	var line commandLine
	printed := false // help or the version, and there is nothing else to do
	parser, err := newParser(&line, kong.Bind(u), kong.Writers(stdout, stderr), kong.Exit(func(int) { printed = true }))
	if err != nil {
		panic("riskprop: the command line's description is wrong: " + err.Error())
	}
	if len(args) == 0 {
		parser.Stdout = stderr
		_, _ = parser.Parse([]string{"--help"}) // fails for lack of a command, after the help
		return statusUsage
	}
	command, err := parser.Parse(args)
	if printed {
		return statusOK
	}
	if err != nil {
		u.Error(fmt.Errorf("%w (see %s --help)", err, misused(err)))
		return statusUsage
	}
	if err := modular.CheckPath(); err != nil {
		u.Error(err)
		return statusFailed
	}
	if line.Quiet {
		u.Quiet(command.Selected().Tag.Has("answer"))
	}
	for _, flag := range thousands.FindAllString(strings.Join(args, " "), -1) {
		u.Warn("%s has a decimal point: write thousands without a separator", flag)
	}
	command.BindTo(ctx, (*context.Context)(nil))
	if err := command.Run(u, ui.NewLogger(u.Logs(), line.Verbose)); err != nil {
		u.Error(stopped(ctx, err))
		return statusOf(err)
	}
	if err := context.Cause(ctx); err != nil && u.Broken() {
		u.Error(err)
		return statusFailed
	}
	return statusOK
}

// newParser returns the parser of command lines.
func newParser(line *commandLine, options ...kong.Option) (*kong.Kong, error) {
	return kong.New(line, append([]kong.Option{
		kong.Bind(ui.New(io.Discard, io.Discard, nil)), // unless the options bind another one
		kong.Name("riskprop"),
		kong.Description("Propagate anti-money-laundering risk scores across banks, using secure multi-party computation."),
		kong.Vars{"version": version()},
		kong.Vars{"presets": strings.Join(prepare.Presets(), ", ")},
		kong.Groups{"path": "Set up a consortium, and run its months:",
			"try": "Try it on one machine:", "analyst": "For a bank's analyst, offline:", "party": "For every party:",
			"member": "For a member bank:", "operator": "For the operator:", "auditor": "For an auditor:", "other": "Other:"},
		kong.ConfigureHelp(kong.HelpOptions{Compact: true, WrapUpperBound: 100}),
		kong.Help(printHelp),
		kong.PostBuild(describeConfig),
		kong.Resolvers(kong.ResolverFunc(configFromEnvironment)),
	}, options...)...)
}

// configVariable stands in for --config, except for server, whose configuration is no party's.
const configVariable = "RISKPROP_CONFIG"

// defaultConfig, as init writes it, stands in for the variable if the current folder has it.
const defaultConfig = "config.yaml"

// describeConfig gives every --config its short form, and names the variable in its help.
func describeConfig(k *kong.Kong) error {
	for _, command := range k.Model.Leaves(false) {
		for _, flag := range command.Flags {
			if flag.Name == "config" {
				flag.Short = 'c'
				if command.Name != "server" {
					flag.Help += " Environment: " + configVariable + "."
				}
			}
		}
	}
	return nil
}

// configFromEnvironment supplies --config, but only to a call that would fail without it.
func configFromEnvironment(c *kong.Context, _ *kong.Path, flag *kong.Flag) (any, error) {
	file := os.Getenv(configVariable)
	if _, err := os.Stat(defaultConfig); file == "" && err == nil {
		file = defaultConfig
	}
	if flag.Name != "config" || file == "" {
		return nil, nil
	}
	given := func(name string) bool {
		return slices.ContainsFunc(c.Path, func(p *kong.Path) bool { return p.Flag != nil && p.Flag.Name == name })
	}
	switch command := c.Selected().Path(); {
	case command == "server", command == "check" && given("data"), command == "audit replay" && given("file") && !given("as"):
		return nil, nil
	}
	return file, nil
}

// misused returns the command whose help tells how a wrong command line is to be written.
func misused(err error) string {
	if parse, ok := errors.AsType[*kong.ParseError](err); ok && parse.Context != nil && parse.Context.Selected() != nil {
		return parse.Context.Selected().FullPath()
	}
	return "riskprop"
}

// stopped returns the error of a run as a user should read it if the run was interrupted.
func stopped(ctx context.Context, err error) error {
	cause := context.Cause(ctx)
	switch {
	case cause == nil, errors.As(err, new(*riskprop.Paused)), statusOf(err) == statusEnded:
		return err
	case errors.Is(err, cause):
		return fmt.Errorf("stopped, nothing was written: %w", err)
	case errors.Is(err, context.Canceled): // from a call that does not return the cause
		return fmt.Errorf("stopped, nothing was written: %w", cause)
	}
	return err
}

// versionPrint is the subcommand version.
type versionPrint struct{}

// Run prints the version.
func (versionPrint) Run(u *ui.UI) error {
	u.Answer("%s", version())
	return nil
}

// version returns this build in one line.
func version() string {
	return fmt.Sprintf("riskprop %s, %s %s/%s", config.Build(), runtime.Version(), runtime.GOOS, runtime.GOARCH)
}
