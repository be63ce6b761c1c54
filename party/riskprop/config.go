package riskprop

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"riskprop/bus/disk"
	"riskprop/party/config"
	"riskprop/party/human"
)

// checkConfig makes the checks that a configuration has missed if a program has built it without
// the parser.
func (p *Party) checkConfig() error {
	c := p.Config
	switch {
	case c == nil || p.Session == nil:
		return errors.New("a party needs a configuration and a session: set Config and Session, or use LoadParty")
	case c.Name == "" || c.Identity == "" || c.Consortium == "":
		return errors.New("the configuration is incomplete: set Name, Identity and Consortium")
	case c.Workers == nil:
		return nil
	}
	servers := c.Servers
	if p.Conn != nil {
		servers = p.Conn.Servers()
	}
	for _, server := range c.Workers.Servers {
		if slices.ContainsFunc(servers, func(s string) bool { return strings.EqualFold(s, server) }) {
			return errors.New("the workers use a server of the consortium, and jobs reveal the bank's data: " +
				"see riskprop worker-config")
		}
	}
	return nil
}

// withState returns c, or if its State is empty, a copy with the default: the identity's folder.
//
// Releases up to 0.5.0 used the working directory in that case. The guards in it are adopted, and
// it remains in use if the identity's folder is read-only.
func withState(c *config.Party, hooks Hooks) (*config.Party, error) {
	if c.State != "" {
		return c, nil
	}
	c = new(*c)
	c.State = filepath.Dir(c.Identity)
	other := "."
	probe := disk.Output{Dir: c.State, Private: true, Shared: true}
	if err := probe.Check(c.Name + ".state"); err != nil {
		hooks.Notify(Warning, "using the working directory for the rollback and max_runs guards (%v): "+
			"set Config.State to a permanent folder", err)
		c.State, other = other, c.State
	}
	copied, err := c.Store().AdoptState(other)
	if err != nil {
		return nil, fmt.Errorf("cannot copy the state files of %s from %q: %w: set Config.State", c.Name, other, err)
	}
	if copied > 0 {
		hooks.Notify(Info, "Copied %s from %q to %q.", human.Count(copied, "state file"), other, c.State)
	}
	return c, nil
}
