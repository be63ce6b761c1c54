package audit

import (
	"context"
	"errors"
	"fmt"

	"github.com/rs/zerolog"

	"riskprop/cmd/riskprop/internal/config"
	"riskprop/cmd/riskprop/internal/files"
	"riskprop/cmd/riskprop/internal/passphrase"
	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/party"
	"riskprop/party/keygen"
	"riskprop/party/propagate"
	"riskprop/party/session"
	"riskprop/schema"
)

// GrantOptions say which session a supervisor may replay.
type GrantOptions struct {
	Config         string   `required:"" placeholder:"FILE" help:"Configuration of the member."`
	Session        string   `required:"" placeholder:"ID" help:"Id of the session."`
	File           string   `required:"" placeholder:"FILE" help:"New file for the grant."`
	From           []string `placeholder:"FILE" help:"Read the session from a file that the member has exported, in place of the log."`
	Consortium     string   `placeholder:"FILE" help:"The consortium's public file at the time of the session (default: that of --config)."`
	Data           string   `placeholder:"DIR" help:"Folder with the accounts and transactions with which the member has taken part (default: that of --config)."`
	PassphraseFile string   `placeholder:"FILE" help:"Take the passphrase of the new file from the first line of a file of mode 0600, in place of the terminal."`
}

// Run writes the keys of a member for one session to an encrypted file. Together with the
// member's file of the session and its data, they let a supervisor replay the member's side.
func (o GrantOptions) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	if err := files.CheckNew(o.File); err != nil {
		return err
	}
	p, err := config.Load(o.Config, config.ParseParty)
	if err != nil {
		return err
	}
	a := newAudit(u, logger, Options{Config: o.Config, Consortium: o.Consortium, File: o.From, As: p.Name, Data: o.Data, Session: o.Session})
	defer a.close()
	if err := a.open(ctx); err != nil {
		return markDamaged(err)
	}
	log := a.sources[0]
	found, err := log.find(ctx, o.Session)
	if err != nil {
		return err
	}
	if len(found) != 1 {
		return fmt.Errorf("there are %d sessions %s in %s", len(found), o.Session, log.name)
	}
	grant, err := a.grant(ctx, log, found[0])
	if err != nil {
		return err
	}
	secret, err := passphrase.New(ctx, u, o.PassphraseFile, o.File)
	if err != nil {
		return err
	}
	defer clear(secret)
	if err := config.WriteGrant(o.File, grant, secret); err != nil {
		return err
	}
	u.Say("Wrote %s. With its passphrase and the file of the session that %s has exported, it opens what %s has sealed for others or got from them in %s, and the scores of its accounts. It is of no use in other sessions, and cannot sign.",
		o.File, grant.Name, grant.Name, o.Session)
	if grant.Session.Proto == schema.Keygen {
		u.Warn("this includes the share of the key of %s: whoever gets grants for %s from %d members can decrypt all scores", grant.Name, o.Session, found[0].Keygen.Threshold+1)
	}
	return nil
}

// grant returns the member's keys for a session. They depend on the data with which the member has taken
// part, so a replay of the first round must find these first.
func (a *audit) grant(ctx context.Context, log *source, s *session.Description) (config.Grant, error) {
	input := keygen.Input(s.Keygen)
	if s.Proto == schema.Propagate {
		l, err := a.bank.readLedger(s)
		if err != nil {
			return config.Grant{}, err
		}
		input = propagate.Config{Manifest: s.Propagate, Ledger: l}.Input()
	}
	keys, err := party.NewSessionKeys(a.bank.member.Identity(), s.Session, input)
	if err != nil {
		return config.Grant{}, err
	}
	first := &Bank{Party: a.bank.name}
	if _, _, err := a.runBank(ctx, log, first, s, true); err != nil {
		return config.Grant{}, err
	}
	if first.Difference != "" {
		return config.Grant{}, errors.New(first.problem())
	}
	return config.Grant{Name: a.bank.name, Session: s.Session, Keys: keys}, nil
}
