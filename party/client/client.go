// Package client connects a party to its consortium's log. It reads the party's identity, logs in
// to the servers, reports outages and recovers key shares.
//
// A program needs only [Hooks] and [Event]. The rest is exported for riskprop's own commands.
// Programs should start at [riskprop/party/riskprop].
package client

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"riskprop/bus/jet"
	"riskprop/party"
	"riskprop/party/config"
	"riskprop/schema"
)

// MaxSkew is the largest clock difference between a party and the log that deadlines tolerate.
const MaxSkew = 30 * time.Second

// Client holds the configuration, consortium and identity of a member or auditor.
type Client struct {
	Hooks
	Config     *config.Party
	Consortium *config.Consortium
	Identity   *config.Identity
	Conn       *jet.Conn // if not nil, Connect uses this connection instead of dialling

	// PartTimeout limits the wait for a missing part while a key share is recovered from the log.
	// See [node.Config].
	PartTimeout time.Duration
}

// Load is like [Open], but reads the configuration from configFile.
func Load(ctx context.Context, configFile string, hooks Hooks) (*Client, error) {
	p, err := config.Load(configFile, config.ParseParty)
	if err != nil {
		return nil, err
	}
	return Open(ctx, p, hooks)
}

// Open reads the consortium and identity files named in p. The caller must call [Client.Wipe] when
// done.
func Open(ctx context.Context, p *config.Party, hooks Hooks) (*Client, error) {
	consortium, err := config.Load(p.Consortium, config.ParseConsortium)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w: get this file from the operator, or join an invitation", err)
	}
	if err != nil {
		return nil, err
	}
	id, err := hooks.ReadIdentity(ctx, p)
	if err != nil {
		return nil, err
	}
	return &Client{Hooks: hooks, Config: p, Consortium: consortium, Identity: id}, nil
}

// Wipe overwrites the secrets of the identity.
func (c *Client) Wipe() { c.Identity.Wipe() }

func (c *Client) roster() *schema.Roster { return c.Consortium.Roster() }

// Member returns the client's identity, after checking that it belongs to the configured member and
// that its keys match the roster.
func (c *Client) Member() (*party.Identity, error) {
	id, err := c.Identity.Party()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", c.Config.Identity, err)
	}
	known, ok := c.roster().Index(c.Identity.Name)
	switch {
	case c.Identity.Name != c.Config.Name:
		return nil, errOtherIdentity(c.Config, c.Identity)
	case !ok:
		return nil, fmt.Errorf("%s is not a member of the consortium in %s (%v)",
			c.Identity.Name, c.Config.Consortium, c.roster().Names())
	case c.roster().Member(known) != id.Public():
		remedy := "one of the two files is out of date"
		if c.Config.Invitation != nil {
			remedy += "; if the identity is right, have the operator run riskprop invite --from MONTH with its " +
				"public file, where MONTH is the month to run, and then join again"
		}
		return nil, fmt.Errorf("the keys that %s lists for %s do not match %s: %s",
			c.Config.Consortium, c.Identity.Name, c.Config.Identity, remedy)
	}
	return id, nil
}
