package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"riskprop/bus/jet"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/internal/evidence"
	"riskprop/schema"
)

// open opens the files, or connects to the log, and loads the keys of the member whose side is
// replayed.
func (a *audit) open(ctx context.Context) error {
	var p *config.Party
	var known *config.Consortium
	var err error
	if !a.hasConfig() && len(a.Files) == 0 {
		return errors.New("the configuration of a member or of the auditor is required")
	}
	if a.hasConfig() {
		if p, err = a.loadConfig(); err != nil {
			return err
		}
		if a.Consortium == "" {
			a.Consortium = p.Consortium
		}
		p.Consortium = a.Consortium
	}
	if a.Consortium != "" {
		if known, err = config.Load(a.Consortium, config.ParseConsortium); err != nil {
			return err
		}
	}
	if err := a.loadMember(ctx, p); err != nil {
		return err
	}
	if len(a.Files) > 0 {
		a.replayer.partTimeout = filePartTimeout
		err = a.openFiles(ctx, known)
	} else {
		err = a.dial(ctx, p, known)
	}
	if err == nil {
		err = a.sources.checkUncompared()
	}
	if err != nil {
		return err
	}
	return a.loadGrant(ctx)
}

// openFiles opens a.Files. If known is not nil, it must contain each file's roster.
func (a *audit) openFiles(ctx context.Context, known *config.Consortium) error {
	open := evidence.Open
	if a.Trace.View != nil {
		open = a.sources.salvage
	}
	for _, path := range a.Files {
		a.Hooks.Notify(client.Activity, "reading %s", path)
		s, err := readFile(ctx, path, open)
		if err != nil {
			return err
		}
		a.closers = append(a.closers, func() { _ = s.log.(io.Closer).Close() }) // read-only, so the error is harmless
		a.sources.list = append(a.sources.list, s)
		if known != nil {
			err = s.trust(known, a.Consortium)
		}
		if err == nil {
			err = a.sources.checkCopies(s)
		}
		if err != nil {
			return err
		}
	}
	return a.findSession(ctx)
}

// dial connects to p's servers and selects the log to audit.
func (a *audit) dial(ctx context.Context, p *config.Party, known *config.Consortium) error {
	p = p.OnLog(p.LogOf(a.wantedMonth(p)))
	log, done, err := a.connect(ctx, p)
	if err != nil {
		return err
	}
	a.closers = append(a.closers, done)
	s, err := a.findLog(ctx, p, liveSource(p, known, log, p.Log))
	if err != nil {
		return err
	}
	if !a.Follow || a.Trace.Follow == nil {
		a.closers = append(a.closers, a.Hooks.ReportOutages(ctx, s.outage))
	}
	a.client.Consortium = s.consortium
	a.sources.list = []*source{s}
	if err := a.findSession(ctx); err != nil {
		return err
	}
	err = s.resolveConsortium(ctx, a.Session)
	a.client.Consortium = s.consortium
	return err
}

// checkLag returns an error if the live log is lagging, that is, if it does not yet deliver a
// member's last head in session. Members in a.IgnoreLag cause only a warning.
func (a *audit) checkLag(ctx context.Context, session string) error {
	s := a.sources.first()
	if s.live == nil || (session != client.AnySession && schema.ValidateSession(session) != nil) {
		return nil // an invalid id is reported later, by the session lookup
	}
	return a.client.CheckLag(ctx, s.live, a.IgnoreLag, session)
}

// connect connects to the log with p's current identity, even if the replay uses a former identity.
// The servers do not accept former identities.
func (a *audit) connect(ctx context.Context, p *config.Party) (*jet.Log, func(), error) {
	if a.bank != nil && a.Identity == "" {
		a.client = a.bank.client
		a.client.Config = p
		return a.client.Connect(ctx, jet.Config{RetryFor: client.KeyTimeout, Auditor: true})
	}
	var err error
	if a.client, err = a.login(ctx, p); err != nil {
		return nil, nil, err
	}
	if a.client.Identity.Role == config.Operator {
		return nil, nil, fmt.Errorf("%s is the operator, which does not audit sessions: "+
			"use the configuration of a member or of the auditor", p.Name)
	}
	return a.client.Connect(ctx, jet.Config{Auditor: true})
}

// login loads p's identity into a client, whose secrets are wiped when the audit closes.
func (a *audit) login(ctx context.Context, p *config.Party) (*client.Client, error) {
	c, err := client.Open(ctx, p, a.Hooks)
	if err == nil {
		c.Conn = a.Conn
		a.closers = append(a.closers, c.Wipe)
	}
	return c, err
}

// loadMember loads the identity of the member whose side is replayed, if there is one.
func (a *audit) loadMember(ctx context.Context, p *config.Party) error {
	if a.As == "" {
		return nil
	}
	replayed := *p
	replayed.Identity = cmp.Or(a.Identity, p.Identity)
	c, err := a.login(ctx, &replayed)
	if err != nil {
		return err
	}
	identity, err := c.Identity.Party()
	if err != nil {
		return fmt.Errorf("%s: %w", replayed.Identity, err)
	}
	if c.Identity.Name != p.Name {
		return fmt.Errorf("%s is the identity of %s, not of %s", replayed.Identity, c.Identity.Name, p.Name)
	}
	if p.Name != a.As {
		return fmt.Errorf("--as is %s, but %s is the configuration of %s", a.As, cmp.Or(a.Config, "Party"), p.Name)
	}
	a.bank = &bank{name: a.As, member: identity, client: c, folder: a.Data, readData: a.ReadData,
		scoresFile: a.Scores, public: a.replayer, hooks: a.Hooks}
	if a.Data == "" && a.ReadData == nil {
		a.bank.config = p
	}
	return cmp.Or(a.bank.checkKept(a.wantedMonth(p)), a.sources.checkReader(a.As))
}

// loadGrant loads a.Grant, if set, which holds a member's keys for one session. With or without a
// grant, it then checks that the sources include the parts encrypted for the member being replayed.
func (a *audit) loadGrant(ctx context.Context) error {
	if a.Grant != "" {
		if a.Hooks.Passphrase == nil {
			return fmt.Errorf("%s is encrypted: set Hooks.Passphrase", a.Grant)
		}
		secret, err := a.Hooks.Passphrase(ctx, a.Grant)
		if err != nil {
			return fmt.Errorf("%s is encrypted: %w", a.Grant, err)
		}
		defer clear(secret)
		grant, err := a.sources.readGrant(a.Grant, secret)
		if err != nil {
			return err
		}
		a.bank = &bank{name: grant.Name, grant: &grant, folder: a.Data, readData: a.ReadData,
			scoresFile: a.Scores, public: a.replayer, hooks: a.Hooks}
	}
	if a.bank == nil {
		return nil
	}
	return a.sources.checkReader(a.bank.name)
}
