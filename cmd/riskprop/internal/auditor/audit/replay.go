package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/rs/zerolog"

	"riskprop/bus/archive"
	"riskprop/cmd/riskprop/internal/auditor/audit/rounds"
	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/human"
	"riskprop/party/riskprop"
)

// ReplayOptions are those of the command replay.
type ReplayOptions struct {
	File       []string      `arg:"" optional:"" help:"Files from riskprop audit export or demo --evidence."`
	Config     string        `placeholder:"FILE" help:"Configuration of a member or of the auditor: its log is read if no file is named."`
	Month      flags.Month   `placeholder:"MONTH" help:"The month, such as 2026-11 or last: its latest attempt that has begun."`
	Session    flags.Session `placeholder:"FILE|ID" help:"The session: its file, or its id (default: that of --config, or all in the files)."`
	Consortium string        `placeholder:"FILE" help:"The invitation or the consortium's public file, which must have the keys of each file (default: that of --config)."`

	All    bool `xor:"view" help:"List every message, with its round, sender, recipient, size and subject."`
	Round  *int `xor:"view" placeholder:"N" help:"Decode the events of one round, with the reducer's state after each."`
	Follow bool `help:"Wait until the session has ended, and append the rounds as they go by."`
	JSON   bool `name:"json" help:"Write a line of JSON for each event, and then one with the verdict."`

	flags.Lag
}

// asAudit returns the options of the audit that the replay shows.
func (o ReplayOptions) asAudit() Options {
	return Options{File: o.File, Config: o.Config, Month: o.Month, Session: o.Session, Consortium: o.Consortium,
		Follow: o.Follow, Lag: o.Lag}
}

// Validate is called by the parser of the command line.
func (o ReplayOptions) Validate() error {
	if err := refuseFolders(o.File); err != nil {
		return err
	}
	switch {
	case o.File == nil && o.Config == "":
		return errors.New("name a file from riskprop audit export, or a party's folder under -c")
	case o.File != nil && o.Follow:
		return errors.New("--follow reads the log: name a party's folder under -c, in place of the file")
	case o.Round != nil && *o.Round < 0:
		return errors.New("--round: the first round is 0")
	}
	return o.asAudit().options().Validate()
}

// Run audits sessions, and shows the replay in place of the report.
func (o ReplayOptions) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	if o.JSON {
		u.OnlyJSON()
	}
	options, err := o.asAudit().connect(u, logger)
	if err != nil {
		return err
	}
	only := &rounds.Only{View: o.view(u), Round: o.Round}
	report, verdict := watch(ctx, u, options, only)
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

// verdictLine is the last line of --json.
type verdictLine struct {
	Kind     string   `json:"kind"`
	Holds    bool     `json:"holds"`
	Verdict  string   `json:"verdict"`
	Warnings []string `json:"warnings"`
}

func (o ReplayOptions) view(u *ui.UI) rounds.View {
	switch {
	case o.JSON:
		return rounds.NewJSON(u)
	case o.Round != nil:
		return rounds.NewDetail(u, *o.Round)
	case o.All:
		return rounds.NewList(u)
	}
	return rounds.NewOverview(u)
}

// refuseFolders returns an error if one of the arguments, which are evidence files, is a folder.
func refuseFolders(files []string) error {
	for _, file := range files {
		if info, err := os.Stat(file); err != nil || !info.IsDir() {
			continue
		}
		party := filepath.Join(file, "auditor") // as in a trial
		if _, err := os.Stat(party); err != nil {
			party = file
		}
		return fmt.Errorf("%s is a folder: to read the log as a party, write -c %s", file, human.ShellWord(party))
	}
	return nil
}
