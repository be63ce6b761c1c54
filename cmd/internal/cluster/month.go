package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
)

// Home returns a path inside the named party's identity folder, where "riskprop monthly" also keeps
// its files.
func (c *Cluster) Home(name string, parts ...string) string {
	return c.Path(append([]string{"identities", name}, parts...)...)
}

// Invite creates an invitation and runs "riskprop join" for every bank. session is the text of the
// session file, and codes is the text of the file of bank codes.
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

// Command returns an unstarted process that runs a subcommand for the given bank, using the
// configuration written by Invite.
func (c *Cluster) Command(bank string, args ...string) *Process {
	p := c.process(c.Home(bank, args[0]), args...)
	p.Env = []string{"RISKPROP_CONFIG=" + c.Home(bank, "config.yaml")}
	return p
}

// RunAll starts processes, which must not have run before, and waits for all to succeed. It kills
// them if one fails, a server exits unexpectedly, or ctx is done.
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
