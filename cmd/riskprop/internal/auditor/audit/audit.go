// Package audit implements the audit command, its subcommands and the replay command. Verification
// itself is in [riskprop/party/audit].
package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/rs/zerolog"

	"riskprop/bus/disk"
	"riskprop/cmd/riskprop/internal/auditor/audit/rounds"
	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/ui"
	verify "riskprop/party/audit"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/riskprop"
	"riskprop/party/session"
)

// Options holds the flags of the audit command.
type Options struct {
	Evidence   []string      `arg:"" optional:"" name:"file" help:"Files from riskprop audit export or demo --evidence, to audit offline."`
	File       []string      `placeholder:"FILE" help:"Evidence file, as an alternative to the argument."`
	Config     string        `placeholder:"FILE" help:"Configuration of a member or of the auditor, to read the log if no file is given."`
	Month      flags.Month   `placeholder:"MONTH" help:"Month, such as 2026-11 or last. Selects its latest started attempt."`
	Session    flags.Session `placeholder:"FILE|ID" help:"Session file or id (default: all in the files)."`
	Follow     bool          `help:"Show the rounds as they complete, until the session ends."`
	Consortium string        `placeholder:"FILE" help:"Invitation or consortium file with the public keys to trust (default: from --config)."`

	As             string `placeholder:"NAME" help:"Replay this member's side, with its identity and data from --config."`
	Identity       string `placeholder:"FILE" help:"Identity that the member used in the session, if since replaced (default: from --config)."`
	Grant          string `placeholder:"FILE" help:"Replay a member's side with a file from riskprop audit grant, and --data."`
	PassphraseFile string `placeholder:"FILE" help:"Read the grant's passphrase from the first line of this file (mode 0600) instead of prompting."`
	Data           string `placeholder:"DIR" help:"Folder with the member's accounts and transactions (default: from --config)."`
	Scores         string `placeholder:"FILE" help:"Compare this file with the replayed scores."`

	Compare string `placeholder:"FILE" help:"Compare the evidence with this copy, record by record."`
	HTML    string `name:"html" placeholder:"FILE" help:"Also write the report as an HTML page."`
	ui.Format
	All bool `help:"Show the full report, with every round (implied by --verbose)."`

	flags.Lag
}

func (o Options) files() []string { return slices.Concat(o.Evidence, o.File) }

// options converts the flags to the audit library's options.
func (o Options) options() verify.Options {
	return verify.Options{
		Files:      o.files(),
		Config:     o.Config,
		Session:    string(o.Session),
		Month:      string(o.Month),
		Consortium: o.Consortium,
		IgnoreLag:  o.IgnoreLag,
		As:         o.As,
		Identity:   o.Identity,
		Grant:      o.Grant,
		Data:       o.Data,
		Scores:     o.Scores,
		Follow:     o.Follow,
		Digests:    o.JSON || o.HTML != "",
	}
}

// Validate returns an error if the options are invalid or conflict.
func (o *Options) Validate() error {
	if err := cmp.Or(refuseFolders(o.Evidence), o.options().Validate()); err != nil {
		return err
	}
	for _, file := range o.Evidence {
		if _, err := os.Stat(file); err != nil && !strings.ContainsAny(file, `./\`) {
			return fmt.Errorf("%s is neither a file nor one of the commands sessions, export and grant", file)
		}
	}
	others := o.As + o.Grant + o.Config + o.Consortium + string(o.Session) + string(o.Month) + o.HTML
	if o.Compare != "" && (len(o.files()) != 1 || others != "") {
		return errors.New("--compare needs exactly one evidence file, and can only be combined with --json")
	}
	return nil
}

// Run audits sessions and shows the report.
func (o Options) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	if o.Compare != "" {
		c, err := verify.Compare(ctx, o.files()[0], o.Compare, u.Hooks(logger))
		if c == nil {
			return err
		}
		return cmp.Or(show(u, o.JSON, c, c.Text+"\n"), err)
	}
	options, err := o.resolve(u, logger)
	if err = cmp.Or(err, disk.CheckCreate(o.HTML)); err != nil {
		return err
	}
	var report *verify.Report
	var verdict error
	if o.Follow {
		report, verdict = watch(ctx, u, options, rounds.NewOverview(u))
	} else {
		report, verdict = riskprop.Audit(ctx, options)
	}
	if report == nil {
		return verdict
	}
	if o.HTML != "" {
		if err := disk.Create(o.HTML, report.HTML(), disk.Secret); err != nil {
			return err
		}
	}
	var text string
	if o.All || u.Verbose() {
		text = report.Text(true)
	} else {
		text = report.Summary()
	}
	if u.Live() { // reword the verdict only on a terminal, since scripts rely on the original wording
		_, details, _ := strings.Cut(text, "\n\n")
		text = report.Conclusion() + "\n" + details
	}
	return cmp.Or(show(u, o.JSON, report, text), verdict)
}

// watch runs an audit and displays the replayed events in view.
func watch(ctx context.Context, u *ui.UI, options verify.Options, view rounds.View) (*verify.Report, error) {
	defer view.End()
	options.Trace.View = view
	if options.Follow {
		live := rounds.Follow(u, view)
		defer live.Stop()
		options.Trace.View = live
	}
	return riskprop.Audit(ctx, options)
}

// resolve builds the audit library's options, resolving --session and adding hooks for terminal
// output and passphrases.
func (o Options) resolve(u *ui.UI, logger zerolog.Logger) (verify.Options, error) {
	options := o.options()
	var err error
	options.Session, options.Agreed, err = o.Session.Resolve()
	if terms := o.Session.Terms(); terms != nil && client.MonthTerms(*terms).Retries {
		options.Session, options.Month = "", terms.Month
	}
	options.Hooks = u.Hooks(logger)
	ask := options.Hooks.Passphrase
	options.Hooks.Passphrase = func(ctx context.Context, file string) ([]byte, error) {
		if file == o.Grant && o.PassphraseFile != "" {
			return config.Passphrase{File: o.PassphraseFile}.Read(ctx)
		}
		return ask(ctx, file)
	}
	options.Trace.Replaying = limitHeap
	return options, err
}

func show(u *ui.UI, asJSON bool, result any, text string) error {
	if asJSON {
		return u.JSON(result)
	}
	u.Text(text)
	return nil
}

// manyAccounts is the total number of accounts at or above which limitHeap makes garbage collection
// more frequent. At that size the heap is mostly packed scores, which hold no pointers, so
// collections are cheap.
const manyAccounts = 1_000_000

func limitHeap(s *session.Description) {
	total := 0
	for _, count := range s.Accounts {
		total += count
	}
	if total >= manyAccounts {
		debug.SetGCPercent(20) // collect after 20% heap growth instead of the default 100%
	}
}
