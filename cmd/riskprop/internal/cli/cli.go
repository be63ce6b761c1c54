// Package cli is the command line of riskprop: it parses the arguments, runs the command, and turns
// its error into an exit status.
//
// Each command is a struct whose fields are its flags and whose Run method does the work. The
// sibling directories group commands by user role, and commands.go lists them all. Packages under
// cli hold code shared by commands; those under convert and engine are independent of flags and the
// terminal. Examples and exit statuses are in help.txt.
package cli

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
	"strings"
	"syscall"
	"unicode/utf8"

	"github.com/alecthomas/kong"

	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/cmd/riskprop/internal/consortium/status"
	"riskprop/cmd/riskprop/internal/convert/preset"
	"riskprop/cmd/riskprop/internal/engine/monitor"
	"riskprop/cmd/riskprop/internal/operator/logadmin"
	"riskprop/crypto/modular"
	"riskprop/party"
	"riskprop/party/riskprop"
)

// Exit statuses. StatusEnded means that a session ended without a result or that verification
// failed.
const (
	StatusOK = iota
	StatusFailed
	StatusUsage
	StatusEnded
)

// statusOf returns the exit status for a command that failed with err.
func statusOf(err error) int {
	if errors.Is(err, monitor.ErrNoInvitation) {
		return StatusUsage
	}
	if party.VerdictOf(err).Ended() || errors.Is(err, riskprop.ErrLate) || errors.Is(err, riskprop.ErrRefuted) ||
		errors.Is(err, logadmin.ErrDamaged) || errors.Is(err, status.ErrNoResult) || errors.Is(err, riskprop.ErrSpent) ||
		errors.Is(err, riskprop.ErrAbsent) {
		return StatusEnded
	}
	return StatusFailed
}

// Main runs the command given in os.Args and exits with its status.
func Main() {
	harden()                       // must run before any secret is read
	debug.SetTraceback("crash")    // crash with SIGABRT, since Go's default exit status 2 equals StatusUsage
	signal.Ignore(syscall.SIGPIPE) // make writes to a closed pipe return an error, so that cleanup still runs
	signal.Ignore(syscall.SIGHUP)  // only the server command handles SIGHUP
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // let a second signal kill the process
	args := os.Args[1:]
	if runtime.GOOS == "windows" {
		args = expandWildcards(args)
	}
	os.Exit(Run(ctx, args, os.Stdout, os.Stderr))
}

// ambiguousAmount matches a flag whose value looks like 1.500. That is parsed as 1.5, but the user
// may have meant 1500.
var ambiguousAmount = regexp.MustCompile(`--(min-amount|min-turnover|quota)[ =][1-9]\d{0,2}\.\d{3}\b`)

// Run executes the command given by args and returns its exit status. Cancelling ctx stops the
// command.
func Run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	u := ui.New(stdout, stderr, cancel)

	var line commandLine
	printed := false // set once kong has handled --help or --version
	parser := newParser(&line, skipOtherCommands(args), kong.Bind(u), kong.Writers(stdout, stderr),
		kong.Exit(func(int) { printed = true }))
	if len(args) == 0 {
		parser.Stdout = stderr
		_, _ = parser.Parse([]string{"--help"}) // prints the help, then fails because no command is given
		return StatusUsage
	}
	for i, arg := range args {
		if !utf8.ValidString(arg) { // the parser would replace the bytes, and so name another file
			u.Error(fmt.Errorf("argument %d is not UTF-8: if it is a path, rename the file or folder", i+1))
			return StatusUsage
		}
	}
	command, err := parser.Parse(args)
	if printed {
		return StatusOK
	}
	if invalid, ok := errors.AsType[*kong.ParseError](err); ok {
		command = invalid.Context
	}
	if a := newAdviser(command, &line); a != nil {
		u.Complete = a.complete
	}
	if errors.Is(err, syscall.EPIPE) { // stdout was closed while the help was being printed
		return StatusUsage
	}
	if unread, ok := errors.AsType[configError](err); ok {
		u.Error(adviseConfig(unread.error))
		return StatusUsage // --session was omitted and could not be read from the configuration
	}
	if err != nil {
		u.Error(usageError(args, err))
		return StatusUsage
	}
	if err := modular.CheckPath(); err != nil {
		u.Error(err)
		return StatusFailed
	}
	outputIsAnswer := command.Selected().Tag.Has("answer")
	if line.Quiet {
		u.Quiet(outputIsAnswer)
	}
	u.SetVerbose(line.Verbose)
	for _, flag := range ambiguousAmount.FindAllString(strings.Join(args, " "), -1) {
		u.Warn("%s is read as a decimal fraction: write thousands without a separator", flag)
	}
	warnOfIgnoredFlags(u, command, &line)
	logger := ui.NewLogger(u.Logs(), line.Verbose)
	warnOfRoot(u, logger, command, &line)
	command.BindTo(ctx, (*context.Context)(nil))
	deletes := line.Forget.Yes
	incremental := deletes || command.Selected().Name == "monthly"
	if err := command.Run(u, logger); err != nil {
		// A reader such as head(1) may close the pipe early. Suppress the resulting error message
		// if the command's result is its printed output and the command deletes no data.
		if deletes || !outputIsAnswer || !stoppedByReader(ctx, err) {
			u.Error(explainInterruption(ctx, adviseConfig(err), incremental))
		}
		return statusOf(err)
	}
	if err := context.Cause(ctx); err != nil && u.Broken() {
		if deletes || !stoppedByReader(ctx, err) {
			u.Error(err)
		}
		return StatusFailed
	}
	return StatusOK
}

// Parse validates a command line without running it. Tests use it to check the manual's examples.
func Parse(args []string) error {
	_, err := newParser(new(commandLine), skipOtherCommands(args)).Parse(args)
	if _, unread := errors.AsType[configError](err); unread {
		return nil
	}
	return err
}

// newParser returns a parser that stores its results in *line. It panics if commandLine has an
// invalid struct tag.
func newParser(line *commandLine, options ...kong.Option) *kong.Kong {
	options = append(flags.Decimal(), options...)
	return kong.Must(line, append([]kong.Option{
		kong.Bind(ui.New(io.Discard, io.Discard, nil)), // default UI, which options may override
		kong.Name("riskprop"),
		kong.Description(
			"Propagate anti-money-laundering risk scores across banks, using secure multi-party computation."),
		kong.Vars{"version": version()},
		kong.Vars{"presets": strings.Join(preset.Names(), ", ")},
		kong.Groups{
			"try":     "Try it:",
			"data":    "Bring your own data:",
			"setup":   "Set up a consortium:",
			"run":     "Run it:",
			"log":     "Operate the log:",
			"results": "Investigate the results:",
			"other":   "Other:",
		},
		kong.ConfigureHelp(helpOptions),
		kong.Help(printHelp),
		kong.PostBuild(extendConfigFlags),
		kong.PostBuild(addShortFlags),
		kong.PostBuild(refuseEmptyItems),
		kong.Resolvers(kong.ResolverFunc(resolveFlag)),
	}, options...)...)
}

// explainInterruption adds an explanation for the user if err was caused by cancelling ctx. If
// incremental is true, the user is told to rerun the command, which resumes its work.
func explainInterruption(ctx context.Context, err error, incremental bool) error {
	format := "stopped: %w"
	if incremental {
		format += "; run the same command to resume"
	}
	cause := context.Cause(ctx)
	switch {
	case cause == nil, errors.As(err, new(*riskprop.Paused)), statusOf(err) == StatusEnded:
		return err
	case errors.Is(err, cause):
		return fmt.Errorf(format, err)
	case errors.Is(err, context.Canceled): // a callee returned ctx.Err() instead of the cause
		return fmt.Errorf(format, cause)
	}
	return err
}

// stoppedByReader reports whether err means only that standard output was closed by its reader.
func stoppedByReader(ctx context.Context, err error) bool {
	cause := context.Cause(ctx)
	return errors.Is(cause, syscall.EPIPE) && (errors.Is(err, cause) || errors.Is(err, context.Canceled))
}
