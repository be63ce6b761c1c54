// Command riskprop propagates risk scores through the joint transaction network of several banks,
// none of which shows its data to another.
//
// On one machine, to try it:
//
//	riskprop demo      all banks in one process, from the key to the scores, under encryption
//	riskprop plain     the same computation on the pooled data, without encryption
//	riskprop gen       makes example data of any size
//	riskprop bench     measures what a key and a propagation cost
//	riskprop evaluate  measures how well a propagation finds launderers
//
// For one bank, without the others:
//
//	riskprop prepare   turns the tables of a bank, or a public data set, into the folders that the others read
//	riskprop check     says what is in a folder, what a run with it costs, and what its scores reveal
//	riskprop alone     shows what the bank sees by itself
//	riskprop explain   says where a score comes from
//	riskprop compare   says what has changed between two runs
//
// Among banks, over servers that they share:
//
//	riskprop init, consortium            identities, and the file on which all banks agree
//	riskprop server-config, server       the servers' configuration, and a server
//	riskprop log create, watch           makes the log, corrects it, and watches it, for the operator
//	riskprop log backup, restore, check  saves the log, and says whether it is whole
//	riskprop log retire                  deletes an old log, when all members have consented
//	riskprop party                       takes part in a session, for one bank
//	riskprop status, doctor              where a session stands, and what is broken
//	riskprop key show, export, import    backups of a bank's share of a key
//
// # Exit status
//
//	0  done
//	1  not done, for a reason of this party alone; the last line on standard error says why, and what to
//	   change. Started again, the party goes on where it was.
//	2  the command line is wrong
//	3  a session ended without a result. That is the same for every honest party.
//
// A crash ends the process with SIGABRT (status 134 in a shell), without a core dump.
//
// An interrupt (SIGINT, SIGTERM) ends a run cleanly with status 1, a server and a watch with status 0.
// A second one ends the process at once.
//
// SIGHUP ends nothing. At this signal, a server reads its configuration and its certificates again.
// The other commands need none: they read the CA's certificates whenever they connect.
//
// # Where things are
//
// Every command is a struct in a package of the folder internal. Its fields are the flags, and its
// method Run does the work.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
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
	"riskprop/cmd/riskprop/internal/local"
	"riskprop/cmd/riskprop/internal/logadmin"
	"riskprop/cmd/riskprop/internal/member"
	"riskprop/cmd/riskprop/internal/prepare"
	"riskprop/cmd/riskprop/internal/server"
	"riskprop/cmd/riskprop/internal/setup"
	"riskprop/cmd/riskprop/internal/status"
	"riskprop/cmd/riskprop/internal/ui"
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

// commandLine has the flags that all commands share, and the commands.
type commandLine struct {
	Verbose bool             `help:"Log every detail to standard error, as JSON lines. Secrets, account ids and scores are never logged."`
	Version kong.VersionFlag `help:"Print the version."`

	Demo  local.DemoOptions  `cmd:"" help:"Propagate under encryption, with the parties of all banks in this process."`
	Plain local.PlainOptions `cmd:"" help:"Propagate without encryption, on the pooled data of all banks: demo must come to the same scores."`
	Gen   gen.Options        `cmd:"" help:"Write example data: a folder for each bank, with accounts and transactions."`
	Bench bench.Options      `cmd:"" help:"Measure what a key and a propagation cost, on generated data."`

	Evaluate evaluate.Options `cmd:"" help:"Measure how well a propagation finds launderers, on generated data where they are known."`

	Prepare prepare.Options        `cmd:"" help:"Turn a bank's own tables, or a public data set, into the folders that the other commands read."`
	Check   check.Options          `cmd:"" help:"Look at the data of a bank before a run: what is in them, what is wrong, what it costs, and what scores will reveal."`
	Alone   answers.AloneOptions   `cmd:"" help:"Show what one bank sees without the others: its own data, in the clear, and nobody is asked."`
	Explain answers.ExplainOptions `cmd:"" help:"Say where the score of an account comes from."`
	Compare answers.CompareOptions `cmd:"" help:"Compare two runs of a bank: their parameters, data and rankings."`

	Init       setup.IdentityOptions   `cmd:"" help:"Make the identity of a party: a secret file, and a public one for the others."`
	Consortium setup.ConsortiumOptions `cmd:"" help:"Put the public files of all parties together into the consortium's file, and print its fingerprint."`

	ServerConfig setup.ServerOptions `cmd:"" help:"Write the configuration of the servers that the consortium shares."`
	Server       server.Options      `cmd:"" help:"Run one of the servers, until it is interrupted."`
	Log          logCommand          `cmd:"" help:"Create the log, watch it, save and restore it, and delete an old one. For the operator."`

	Party member.Options `cmd:"" help:"Take part in a session, for one member, until it has ended."`
	Key   keyCommand     `cmd:"" help:"Show, back up and move a member's share of a key."`

	Status status.Options `cmd:"" help:"Show where a session stands: its rounds, and which members are awaited."`
	Audit  auditCommand   `cmd:"" help:"Replay finished sessions, and say whether the log of them holds."`
	Doctor doctor.Options `cmd:"" help:"Check every link between a party and the log, and say how to mend what is broken."`

	Print versionPrint `cmd:"" name:"version" help:"Print the version."`
}

// logCommand is the subcommand log.
type logCommand struct {
	Create  logadmin.CreateOptions  `cmd:"" help:"Create the log on the servers, or correct it: its members, quotas and replicas."`
	Watch   logadmin.WatchOptions   `cmd:"" help:"Create or correct the log, then watch that everybody gets what each member writes, and mend it when a server has failed."`
	Backup  logadmin.BackupOptions  `cmd:"" help:"Save the log to a new folder, also while sessions run."`
	Restore logadmin.RestoreOptions `cmd:"" help:"Make the log again from a backup."`
	Check   logadmin.CheckOptions   `cmd:"" help:"Read the whole log, or a backup, and say whether anything is missing or changed."`
	Retire  logadmin.RetireOptions  `cmd:"" help:"Consent to the deletion of an old log, for a member, or delete it, for the operator."`
}

// keyCommand is the subcommand key.
type keyCommand struct {
	Show   member.KeyOptions    `cmd:"" help:"Show what is public about a key."`
	Export member.ExportOptions `cmd:"" help:"Write the member's share of a key to an encrypted file: a backup, or to move to another machine."`
	Import member.ImportOptions `cmd:"" help:"Take a share from such a file into the folder that the configuration names under keys."`
}

// auditCommand is the subcommand audit.
type auditCommand struct {
	Replay   audit.Options       `cmd:"" default:"withargs" help:"Replay sessions from a file or from the log, and say whether they hold. This is the default."`
	Sessions audit.ListOptions   `cmd:"" help:"List the sessions of a log: what they were, and how they ended."`
	Export   audit.ExportOptions `cmd:"" help:"Write a session to one file, with all that its audit takes."`
	Grant    audit.GrantOptions  `cmd:"" help:"Write what a supervisor needs to replay a member's side of one session."`
}

func main() {
	harden()                       // before anything secret is read
	debug.SetTraceback("crash")    // die of SIGABRT: by default a crash exits with statusUsage
	signal.Ignore(syscall.SIGPIPE) // so that a write to a closed pipe returns an error, and the run cleans up
	signal.Ignore(syscall.SIGHUP)  // see the package comment
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second signal has its default effect
	os.Exit(run(ctx, os.Args[1:], os.Stdout, os.Stderr))
}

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
		kong.Description("Propagate risk scores through the transactions of several banks without showing them to one another."),
		kong.Vars{"version": version()},
		kong.Vars{"presets": strings.Join(prepare.Presets(), ", ")},
		kong.ConfigureHelp(kong.HelpOptions{Compact: true}),
	}, options...)...)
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
	u.Say("%s", version())
	return nil
}

// version returns this build in one line.
func version() string {
	return fmt.Sprintf("riskprop %s, %s %s/%s", config.Build(), runtime.Version(), runtime.GOOS, runtime.GOARCH)
}
