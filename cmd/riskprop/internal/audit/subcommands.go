package audit

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus/disk"
	"riskprop/cmd/riskprop/internal/param"
	"riskprop/cmd/riskprop/internal/ui"
	verify "riskprop/party/audit"
	"riskprop/party/config"
)

// ListOptions say which sessions to list.
type ListOptions struct {
	Config     string    `required:"" placeholder:"FILE" help:"Configuration of a member or of the auditor."`
	Consortium oneFile   `placeholder:"FILE" help:"The consortium's public file, to list the sessions of an earlier one (default: that of --config)."`
	Since      time.Time `format:"2006-01-02" placeholder:"2026-01-31" help:"Leave out sessions that began before this day."`
	All        bool      `help:"Show the parameters, programs and waits of every session, as --verbose does, too."`
	ui.Format
	param.Lag
}

// oneFile is a flag that refuses a second file: the list would silently lack the sessions of the
// first.
type oneFile string

func (f *oneFile) UnmarshalText(text []byte) error {
	if *f != "" {
		return errors.New("name one file, and run the command again for each other one")
	}
	*f = oneFile(text)
	return nil
}

// Run replays the sessions of a log, and shows what they were and how they ended.
func (o ListOptions) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	options, err := Options{Config: o.Config, Consortium: string(o.Consortium), Lag: o.Lag}.connect(u, logger)
	if err != nil {
		return err
	}
	list, err := verify.List(ctx, options, o.Since)
	if err != nil {
		return err
	}
	u.Text(list.Text(o.All || verbose(logger)))
	return u.Report(list.Sessions)
}

// ExportOptions say which session to write to which file.
type ExportOptions struct {
	Config     string        `required:"" placeholder:"FILE" help:"Configuration of a member or of the auditor. A member's file also has what is sealed for it."`
	Month      param.Month   `required:"" xor:"session" placeholder:"MONTH" help:"The month, such as 2026-11 or last: its latest attempt that has begun."`
	Session    param.Session `required:"" xor:"session" placeholder:"FILE|ID" help:"The session: its file, or its id."`
	File       string        `required:"" aliases:"out" placeholder:"FILE" help:"New file, such as run-2026-q4.rplog. If an export to it was interrupted, this one goes on."`
	Consortium string        `placeholder:"FILE" help:"The consortium's public file at the time of the session (default: that of --config)."`
	Alone      bool          `help:"Leave out the key generation of a propagation."`
	param.Lag
}

// Run writes a session to a file.
func (o ExportOptions) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	options, err := Options{
		Config:     o.Config,
		Month:      o.Month,
		Session:    o.Session,
		Consortium: o.Consortium,
		Lag:        o.Lag,
	}.connect(u, logger)
	if err != nil {
		return err
	}
	return verify.Export(ctx, options, o.File, o.Alone)
}

// GrantOptions say which session a supervisor may replay.
type GrantOptions struct {
	Config         string        `required:"" placeholder:"FILE" help:"Configuration of the member."`
	Month          param.Month   `required:"" xor:"session" placeholder:"MONTH" help:"The month, such as 2026-11 or last: its latest attempt that has begun."`
	Session        param.Session `required:"" xor:"session" placeholder:"FILE|ID" help:"The session: its file, or its id."`
	File           string        `required:"" aliases:"out" placeholder:"FILE" help:"New file for the grant."`
	From           []string      `placeholder:"FILE" help:"Read the session from a file that the member has exported, in place of the log."`
	Consortium     string        `placeholder:"FILE" help:"The consortium's public file at the time of the session (default: that of --config)."`
	Identity       string        `placeholder:"FILE" help:"The identity that the member had in the session, if it has replaced its keys since (default: that of --config)."`
	Data           string        `placeholder:"DIR" help:"Folder with the accounts and transactions with which the member has taken part (default: that of --config)."`
	PassphraseFile string        `placeholder:"FILE" help:"Take the passphrase of the new file from the first line of a file of mode 0600, in place of the terminal."`
	param.Lag
}

// Run writes the keys of a member for one session to an encrypted file.
func (o GrantOptions) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	options, err := Options{
		Config:     o.Config,
		Month:      o.Month,
		Session:    o.Session,
		Consortium: o.Consortium,
		File:       o.From,
		Identity:   o.Identity,
		Data:       o.Data,
		Lag:        o.Lag,
	}.connect(u, logger)
	if err = cmp.Or(disk.CheckNew(o.File), err); err != nil {
		return err
	}
	grant, err := verify.Grant(ctx, options)
	if err != nil {
		return err
	}
	secret, err := u.NewPassphrase(ctx, o.PassphraseFile, o.File)
	if err != nil {
		return err
	}
	defer clear(secret)
	if err := config.WriteGrant(o.File, grant, secret); err != nil {
		return err
	}
	u.Say("Wrote %s. With its passphrase and the file of the session that %s has exported, "+
		"it opens what %s has sealed for others or got from them in %s, and the scores of its accounts. "+
		"It is of no use in other sessions, and cannot sign.",
		o.File, grant.Name, grant.Name, grant.Session.ID)
	return nil
}
