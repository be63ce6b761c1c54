package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rs/zerolog"

	"riskprop/bus/archive"
	"riskprop/cmd/riskprop/internal/auditor/audit/rounds"
	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/ui"
	verify "riskprop/party/audit"
	"riskprop/party/human"
	"riskprop/party/riskprop"
	"riskprop/party/session"
)

// ReplayOptions holds the flags of the replay command.
type ReplayOptions struct {
	File       []string      `arg:"" optional:"" help:"Files from riskprop audit export or demo --evidence."`
	Config     string        `placeholder:"FILE" help:"Configuration of a member or of the auditor, to read the log if no file is given."`
	Month      flags.Month   `placeholder:"MONTH" help:"Month, such as 2026-11 or last. Selects its latest started attempt."`
	Session    flags.Session `placeholder:"FILE|ID" help:"Session file or id (default: from --config, or all in the files)."`
	Consortium string        `placeholder:"FILE" help:"Invitation or consortium file with the public keys to trust (default: from --config)."`

	All    bool            `xor:"view" help:"List every message, with its round, sender, recipient, size and subject."`
	Round  rounds.Selector `xor:"view" placeholder:"ROUNDS" help:"Decode the events of a round number, range, phase or name from the overview, such as 3, 16-19, keygen or open."`
	Follow bool            `help:"Show the rounds as they complete, until the session ends."`
	JSON   bool            `name:"json" help:"Write a line of JSON for each event, and then one with the verdict."`

	flags.Lag
}

// asAudit converts o to the equivalent audit options.
func (o ReplayOptions) asAudit() Options {
	return Options{File: o.File, Config: o.Config, Month: o.Month, Session: o.Session, Consortium: o.Consortium,
		Follow: o.Follow, Lag: o.Lag}
}

// Validate rejects invalid or conflicting options. The command-line parser calls it.
func (o ReplayOptions) Validate() error {
	if err := refuseFolders(o.File); err != nil {
		return err
	}
	switch {
	case o.File == nil && o.Config == "":
		return errors.New("nothing to replay: pass a file from riskprop audit export, or a party's folder with -c")
	case o.File != nil && o.Follow:
		return errors.New("--follow reads the log: pass a party's folder with -c instead of the file")
	}
	return o.asAudit().options().Validate()
}

// Run audits sessions and prints the replayed events instead of the audit report.
func (o ReplayOptions) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	if o.JSON {
		u.OnlyJSON()
	}
	options, err := o.asAudit().resolve(u, logger)
	if err != nil {
		return err
	}
	var held rounds.Buffer
	only := &rounds.Only{Rounds: o.Round}
	only.View = o.view(u, &held, only.Selects)
	report, verdict := watch(ctx, u, options, only)
	if !o.JSON && !o.Follow && report != nil && hasFailure(report) {
		failure, _, _ := strings.Cut(report.Conclusion(), "\n")
		u.Say("%s\n", failure)
	}
	held.Flush(u)
	switch {
	case o.JSON && report != nil:
		err = u.JSON(verdictLine{"verdict", report.Holds, report.Verdict, report.Warnings})
	case o.JSON && errors.Is(verdict, riskprop.ErrRefuted):
		err = u.JSON(verdictLine{"verdict", false, verdict.Error(), []string{}})
	case report != nil:
		u.Text(report.Conclusion())
	case errors.Is(verdict, archive.ErrDamaged):
		u.Say("%s The file is damaged, and nothing more can be read.", rounds.Mark)
	}
	return cmp.Or(err, verdict, only.Err())
}

// hasFailure reports whether verification failed, or any session in report was aborted or failed.
func hasFailure(report *verify.Report) bool {
	return !report.Holds || slices.ContainsFunc(report.Sessions, func(s *verify.Session) bool {
		return s.State == session.Aborted || s.State == session.Failed
	})
}

// verdictLine is the last line of the --json output.
type verdictLine struct {
	Kind     string   `json:"kind"`
	Holds    bool     `json:"holds"`
	Verdict  string   `json:"verdict"`
	Warnings []string `json:"warnings"`
}

// view returns the view that the flags select. With --follow or --json, the view writes directly to
// u. Otherwise it writes to the given buffer.
func (o ReplayOptions) view(u *ui.UI, held *rounds.Buffer, selected func(verify.Event) bool) rounds.View {
	var out rounds.Printer = held
	if o.Follow {
		out = u
	}
	switch {
	case o.JSON:
		return rounds.NewJSON(u)
	case !o.Round.IsZero():
		return rounds.NewDetail(out, selected)
	case o.All:
		return rounds.NewList(out)
	}
	return rounds.NewOverview(out)
}

// refuseFolders returns an error if any path in files is a folder.
func refuseFolders(files []string) error {
	for _, file := range files {
		if info, err := os.Stat(file); err != nil || !info.IsDir() {
			continue
		}
		party := filepath.Join(file, "auditor") // a folder created by the demo keeps the auditor's files here
		if _, err := os.Stat(party); err != nil {
			party = file
		}
		return fmt.Errorf("%s is a folder: to read the log as a party, use -c %s", file, human.ShellWord(party))
	}
	return nil
}
