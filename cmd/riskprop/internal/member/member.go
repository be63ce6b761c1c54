// Package member runs the party of one member. A member is a bank that the consortium lists, and
// its party is the program that takes part in sessions for it. [Options.Run] loads the member's
// files, connects to the log, recovers the member's share of the key, and runs the session's
// machine with package party/node.
package member

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rs/zerolog"

	"riskprop/cmd/riskprop/internal/config"
	"riskprop/cmd/riskprop/internal/folders"
	"riskprop/cmd/riskprop/internal/passphrase"
	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/party"
	"riskprop/party/ledger"
	"riskprop/schema"
)

// Member is what a bank brings to a session, loaded and checked before it connects.
type Member struct {
	ui          *ui.UI
	logger      zerolog.Logger
	config      *config.Party
	consortium  *config.Consortium
	session     *config.Session
	secret      *config.Identity
	identity    *party.Identity
	partTimeout time.Duration // see node.Config
	patience    time.Duration // see setBackPatience, which is the default
}

// Load reads the configuration of a member and the file of a session. The caller calls Wipe in the end.
func Load(ctx context.Context, u *ui.UI, logger zerolog.Logger, configFile, sessionFile string) (*Member, error) {
	m, err := loadSession(u, logger, configFile, sessionFile)
	if err != nil {
		return nil, err
	}
	return m, m.loadIdentity(ctx)
}

// loadSession is Load without the identity.
func loadSession(u *ui.UI, logger zerolog.Logger, configFile, sessionFile string) (*Member, error) {
	p, err := config.Load(configFile, config.ParseParty)
	if err != nil {
		return nil, err
	}
	m, err := loadConsortium(u, logger, p)
	if err != nil {
		return nil, err
	}
	m.session, err = config.LoadSession(sessionFile)
	return m, err
}

// LoadConfig reads the files that the configuration of a member names, for a purpose that needs no
// session's file. The caller calls Wipe in the end.
func LoadConfig(ctx context.Context, u *ui.UI, logger zerolog.Logger, p *config.Party) (*Member, error) {
	m, err := loadConsortium(u, logger, p)
	if err != nil {
		return nil, err
	}
	return m, m.loadIdentity(ctx)
}

// loadConsortium returns a member that has read what is not secret.
func loadConsortium(u *ui.UI, logger zerolog.Logger, p *config.Party) (*Member, error) {
	known, err := config.Load(p.Consortium, config.ParseConsortium)
	return &Member{ui: u, config: p, logger: logger, consortium: known}, err
}

// loadIdentity reads the member's identity.
func (m *Member) loadIdentity(ctx context.Context) error {
	var err error
	if m.secret, err = passphrase.ReadIdentity(ctx, m.ui, m.config); err != nil {
		return err
	}
	if m.identity, err = m.checkIdentity(); err != nil {
		m.Wipe()
	}
	return err
}

// Wipe overwrites the secrets of the member's identity.
func (m *Member) Wipe() { m.secret.Wipe() }

// Config returns the member's configuration.
func (m *Member) Config() *config.Party { return m.config }

// Identity returns the member's identity.
func (m *Member) Identity() *party.Identity { return m.identity }

func (m *Member) roster() *schema.Roster { return m.consortium.Roster() }

// checkIdentity returns the identity if it is that of a member, with the keys that the consortium
// lists.
func (m *Member) checkIdentity() (*party.Identity, error) {
	id, err := m.secret.Party()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", m.config.Identity, err)
	}
	known, ok := m.roster().Index(m.secret.Name)
	switch {
	case m.secret.Name != m.config.Name:
		return nil, errOtherIdentity(m.config, m.secret)
	case !ok:
		return nil, fmt.Errorf("%s is not a member of the consortium in %s (%v)", m.secret.Name, m.config.Consortium, m.roster().Names())
	case m.roster().Member(known) != id.Public():
		return nil, fmt.Errorf("%s lists other keys for %s than %s has: one of the two files is out of date",
			m.config.Consortium, m.secret.Name, m.config.Identity)
	}
	return id, nil
}

// readLedger reads the member's data with the rules of a session, and warns of what is odd in them.
func (m *Member) readLedger(rules ledger.Rules) (*ledger.Ledger, error) {
	l, err := m.loadLedger(rules)
	if err == nil && len(l.Warnings) > 0 { // they name accounts
		m.ui.Warn("%d warnings about the data in %s: run riskprop check with --config and --session to see them (they name accounts)", len(l.Warnings), m.config.Data)
	}
	if err == nil && len(l.Edges) == 0 {
		m.ui.Warn("there is no transaction in %s that counts: is the file complete?", m.config.Data)
	}
	return l, err
}

// loadLedger reads the member's data with the rules of a session.
func (m *Member) loadLedger(rules ledger.Rules) (*ledger.Ledger, error) {
	if m.config.Data == "" || m.config.Scores == "" {
		return nil, fmt.Errorf("the configuration of %s lacks data or scores: a member that propagates needs both", m.config.Name)
	}
	input, err := folders.ReadBank(m.config.Data)
	if err != nil {
		return nil, err
	}
	l, err := input.Read(rules, m.config.Name, m.roster().Names())
	var value *ledger.ValueError
	if errors.As(err, &value) { // the full text names accounts and scores, and this output may go to a log
		return nil, fmt.Errorf("%s: this value cannot be used: run riskprop doctor to see it, and what is wrong with it", value.Where)
	}
	return l, err
}
