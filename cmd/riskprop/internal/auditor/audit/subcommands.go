package audit

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus/disk"
	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/ui"
	verify "riskprop/party/audit"
	"riskprop/party/config"
)

// ListOptions say which sessions to list.
type ListOptions struct {
	Config     string      `placeholder:"FILE" help:"Configuration of a member or of the auditor."`
	Consortium oneFile     `placeholder:"FILE" help:"The invitation, or the public file of an earlier consortium (default: that of --config)."`
	Since      time.Time   `format:"2006-01-02" placeholder:"2026-01-31" help:"Leave out sessions that began before this day, and earlier months."`
	Until      flags.Month `placeholder:"MONTH" help:"Leave out the months after this one, such as 2026-12."`
	Evidence   []string    `sep:"none" placeholder:"DIR" help:"Also read the exports (.rplog) and saved heads (.rpheads) in this folder. With --consortium and no --config, read nothing else."`
	Register   bool        `help:"Show only the register of the months. With --json, write it in place of the array of sessions."`
	HTML       string      `name:"html" placeholder:"FILE" help:"Write the register as a page, too, to be filed or printed."`
	Strict     bool        `help:"Exit with status 3 if the register has a deviation."`
	All        bool        `help:"Show the parameters, programs and waits of every session, as --verbose does, too."`
	ui.Format
	flags.Lag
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

// Validate returns an error if there is nothing to read.
func (o *ListOptions) Validate() error {
	if o.Config == "" && (len(o.Evidence) == 0 || o.Consortium == "") {
		return errors.New("name a configuration under --config, " +
			"or a folder under --evidence and the invitation under --consortium")
	}
	return nil
}

// Run replays sessions, and shows how they ended and, with an invitation, the register.
func (o ListOptions) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	options, err := Options{Config: o.Config, Consortium: string(o.Consortium), Lag: o.Lag}.connect(u, logger)
	if err := cmp.Or(err, disk.CheckCreate(o.HTML)); err != nil {
		return err
	}
	options.Evidence = o.Evidence
	options.Until = string(o.Until)
	list, err := verify.List(ctx, options, o.Since)
	if err != nil {
		return err
	}
	if list.Register == nil && (o.Register || o.Strict || o.HTML != "" || o.Until != "") {
		return errors.New("--register, --html, --strict and --until need an invitation: name one under --consortium")
	}
	if o.HTML != "" {
		if err := disk.Create(o.HTML, list.Register.HTML(), disk.Secret); err != nil {
			return err
		}
	}
	if err := o.show(u, list, o.All || u.Verbose()); err != nil || !o.Strict {
		return err
	}
	return list.Register.Err()
}

func (o ListOptions) show(u *ui.UI, list *verify.Listing, all bool) error {
	if o.Register {
		return show(u, o.JSON, list.Register, list.Register.Text(all))
	}
	text := list.Text(all)
	if list.Register != nil {
		text += "\n" + list.Register.Text(all)
	}
	return show(u, o.JSON, list.Sessions, text)
}

// ExportOptions say which session to write to which file.
type ExportOptions struct {
	Config     string        `required:"" placeholder:"FILE" help:"Configuration of a member or of the auditor. A member's file also has what is sealed for it."`
	Month      flags.Month   `required:"" xor:"session" placeholder:"MONTH" help:"The month, such as 2026-11 or last: its latest attempt that has begun."`
	Session    flags.Session `required:"" xor:"session" placeholder:"FILE|ID" help:"The session: its file, or its id."`
	File       string        `required:"" aliases:"out" placeholder:"FILE" help:"New file, such as run-2026-q4.rplog. If an export to it was interrupted, this one goes on."`
	Consortium string        `placeholder:"FILE" help:"The consortium's public file at the time of the session (default: that of --config)."`
	Alone      bool          `help:"Leave out the key generation of a propagation."`
	flags.Lag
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
	Month          flags.Month   `required:"" xor:"session" placeholder:"MONTH" help:"The month, such as 2026-11 or last: its latest attempt that has begun."`
	Session        flags.Session `required:"" xor:"session" placeholder:"FILE|ID" help:"The session: its file, or its id."`
	File           string        `required:"" aliases:"out" placeholder:"FILE" help:"New file for the grant."`
	From           []string      `placeholder:"FILE" help:"Read the session from a file that the member has exported, in place of the log."`
	Consortium     string        `placeholder:"FILE" help:"The consortium's public file at the time of the session (default: that of --config)."`
	Identity       string        `placeholder:"FILE" help:"The identity that the member had in the session, if it has replaced its keys since (default: that of --config)."`
	Data           string        `placeholder:"DIR" help:"Folder with the accounts and transactions with which the member has taken part (default: that of --config)."`
	PassphraseFile string        `placeholder:"FILE" help:"Take the passphrase of the new file from the first line of a file of mode 0600, in place of the terminal."`
	flags.Lag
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
	if err = cmp.Or(disk.CheckCreate(o.File), err); err != nil {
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
