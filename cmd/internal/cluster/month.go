package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
)

// Home returns a path in the folder of a party's identity, where monthly has all its files.
func (c *Cluster) Home(name string, parts ...string) string {
	return c.Path(append([]string{"identities", name}, parts...)...)
}

// Invite makes an invitation from the texts of a session and of the bank codes, and all banks join.
func (c *Cluster) Invite(ctx context.Context, session, codes string) error {
	sessionFile, codesFile := c.Home(operator, "session.yaml"), c.Home(operator, "codes.yaml")
	err := errors.Join(os.WriteFile(sessionFile, []byte(session), 0o600), os.WriteFile(codesFile, []byte(codes), 0o600))
	if err != nil {
		return err
	}
	args := []string{"invite", "--json", "--config", c.Home(operator, "config.yaml"), "--session", sessionFile,
		"--codes", codesFile, "--server", strings.Join(c.Addresses, ","), "--ca", c.Path("nats", "ca.pem")}
	for _, name := range append([]string{operator}, c.Banks...) {
		args = append(args, c.Home(name, name+".pub.yaml"))
	}
	text, err := c.Run(ctx, args...)
	if err != nil {
		return err
	}
	var invitation struct{ Fingerprint string }
	if err := json.Unmarshal([]byte(text), &invitation); err != nil {
		return err
	}
	for _, bank := range c.Banks {
		_, err := c.Run(ctx, "join", c.Home(operator, "invitation.txt"),
			"--fingerprint", invitation.Fingerprint, "--config", c.Home(bank, "config.yaml"))
		if err != nil {
			return err
		}
	}
	return nil
}

// Command returns a process for a subcommand with the configuration that a bank has from Invite.
func (c *Cluster) Command(bank string, args ...string) *Process {
	p := c.process(c.Home(bank, args[0]), args...)
	p.Env = []string{"RISKPROP_CONFIG=" + c.Home(bank, "config.yaml")}
	return p
}

// RunAll runs new processes until all have ended well. It ends them all when one has failed, when a
// server has ended by itself, or when ctx is done.
func (c *Cluster) RunAll(ctx context.Context, processes ...*Process) error {
	ends := make(chan error, len(processes))
	for _, p := range processes {
		p.Ended = func(err error) {
			if err != nil {
				err = fmt.Errorf("%s: %w", strings.Join(p.Args, " "), err)
			}
			ends <- err
		}
		defer p.Stop()
		p.Start()
	}
	for range processes {
		select {
		case err := <-ends:
			if err != nil {
				return err
			}
		case <-c.alive.Done():
			return context.Cause(c.alive)
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}
