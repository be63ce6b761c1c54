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

// ListOptions holds the flags of "audit sessions".
type ListOptions struct {
	Config     string      `placeholder:"FILE" help:"Configuration of a member or of the auditor."`
	Consortium oneFile     `placeholder:"FILE" help:"Invitation, or an earlier consortium file (default: from --config)."`
	Since      time.Time   `format:"2006-01-02" placeholder:"2026-01-31" help:"Omit sessions that began before this day, and earlier months."`
	Until      flags.Month `placeholder:"MONTH" help:"Omit the months after this one, such as 2026-12."`
	Evidence   []string    `sep:"none" placeholder:"DIR" help:"Also read the exports (.rplog) and saved heads (.rpheads) in this folder. With --consortium and no --config, read nothing else."`
	Register   bool        `help:"Show only the register of the months. With --json, write it instead of the array of sessions."`
	HTML       string      `name:"html" placeholder:"FILE" help:"Also write the register as an HTML page."`
	Strict     bool        `help:"Exit with status 3 if the register has a deviation."`
	All        bool        `help:"Show the parameters, software versions and waiting times of every session (implied by --verbose)."`
	ui.Format
	flags.Lag
}

// oneFile is a file flag that cannot be repeated. With a plain string, a second --consortium would
// replace the first, and the first consortium's sessions would silently go unlisted.
type oneFile string

func (f *oneFile) UnmarshalText(text []byte) error {
	if *f != "" {
		return errors.New("only one file is allowed: run the command once for each file")
	}
	*f = oneFile(text)
	return nil
}

// Validate requires either --config, or both --evidence and --consortium.
func (o *ListOptions) Validate() error {
	if o.Config == "" && (len(o.Evidence) == 0 || o.Consortium == "") {
		return errors.New("nothing to list: pass --config, or both --evidence FOLDER and --consortium INVITATION")
	}
	return nil
}

// Run replays the sessions and prints their outcomes. Given an invitation, it also prints the
// register.
func (o ListOptions) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	options, err := Options{Config: o.Config, Consortium: string(o.Consortium), Lag: o.Lag}.resolve(u, logger)
	if err := cmp.Or(err, disk.CheckCreate(o.HTML)); err != nil {
		return err
	}
	options.Evidence = o.Evidence
	options.Until = string(o.Until)
	list, err := verify.List(ctx, options, o.Since)
	if err != nil {
		return err
	}
	needsRegister := o.Register || o.Strict || o.HTML != "" || o.Until != ""
	if list.Register == nil && needsRegister {
		return errors.New("--register, --html, --strict and --until need an invitation: pass one with --consortium")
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

// ExportOptions holds the flags of "audit export".
type ExportOptions struct {
	Config     string        `required:"" placeholder:"FILE" help:"Configuration of a member or of the auditor. A member's export includes its sealed parts."`
	Month      flags.Month   `required:"" xor:"session" placeholder:"MONTH" help:"Month, such as 2026-11 or last. Selects its latest started attempt."`
	Session    flags.Session `required:"" xor:"session" placeholder:"FILE|ID" help:"Session file or id."`
	File       string        `required:"" aliases:"out" placeholder:"FILE" help:"New file, such as run-2026-q4.rplog. An interrupted export is resumed."`
	Consortium string        `placeholder:"FILE" help:"The consortium file that the session used (default: from --config)."`
	Alone      bool          `help:"Omit the separate session that generated the key."`
	flags.Lag
}

// Run exports a session's records to an evidence file.
func (o ExportOptions) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	options, err := Options{
		Config:     o.Config,
		Month:      o.Month,
		Session:    o.Session,
		Consortium: o.Consortium,
		Lag:        o.Lag,
	}.resolve(u, logger)
	if err != nil {
		return err
	}
	return verify.Export(ctx, options, o.File, o.Alone)
}

// GrantOptions holds the flags of "audit grant", which lets a supervisor replay a member's side of
// a session.
type GrantOptions struct {
	Config         string        `required:"" placeholder:"FILE" help:"Configuration of the member."`
	Month          flags.Month   `required:"" xor:"session" placeholder:"MONTH" help:"Month, such as 2026-11 or last. It must have only one session."`
	Session        flags.Session `required:"" xor:"session" placeholder:"FILE|ID" help:"Session id, or a session file for its first attempt."`
	File           string        `required:"" aliases:"out" placeholder:"FILE" help:"New file for the grant."`
	From           []string      `placeholder:"FILE" help:"Read the session from a file that the member has exported, instead of the log."`
	Consortium     string        `placeholder:"FILE" help:"The consortium file that the session used (default: from --config)."`
	Identity       string        `placeholder:"FILE" help:"Identity that the member used in the session, if since replaced (default: from --config)."`
	Data           string        `placeholder:"DIR" help:"Folder with the accounts and transactions that the member used (default: from --config)."`
	PassphraseFile string        `placeholder:"FILE" help:"Read the grant's passphrase from the first line of this file (mode 0600) instead of prompting."`
	flags.Lag
}

// Run writes a member's keys for one session to a passphrase-encrypted file.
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
	}.resolve(u, logger)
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
	u.Say("Wrote %s. With its passphrase and the evidence file that %s exported, it decrypts the sealed messages "+
		"that %s sent or received in %s, and the scores of its accounts. It unseals nothing in other sessions, "+
		"and cannot sign.",
		o.File, grant.Name, grant.Name, grant.Session.ID)
	return nil
}
