package riskprop

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"riskprop/bus/disk"
	"riskprop/party/riskprop/internal/sent"
)

// checkConfig validates a configuration that a program may have built directly, bypassing the
// parser's checks.
func (p *Party) checkConfig() error {
	c := p.Config
	switch {
	case c == nil || p.Session == nil:
		return errors.New("a party needs a configuration and a session: set Config and Session, or use LoadParty")
	case c.Name == "" || c.Identity == "" || c.Consortium == "":
		return errors.New("the configuration is incomplete: set Name, Identity and Consortium")
	}
	storesLog := func(server string) bool {
		return slices.Contains(c.Servers, server) || (p.Conn != nil && slices.Contains(p.Conn.Servers(), server))
	}
	if c.Workers != nil && slices.ContainsFunc(c.Workers.Servers, storesLog) {
		p.Hooks.Notify(Warning, "the workers use one of the consortium's servers, "+
			"but their jobs reveal the bank's data: see riskprop worker-config")
	}
	return nil
}

// setDefaultState sets Config.State if it is empty. It prefers the identity file's folder, and
// falls back to the working directory if that folder cannot store files.
//
// Releases up to 0.5.0 defaulted to the working directory, so either folder may hold state files
// for the rollback and max_runs checks. These files are copied into the chosen folder.
func (r *run) setDefaultState() error {
	c := r.Config // the member's own copy, so it is safe to modify
	if c.State != "" {
		return nil
	}
	c.State = filepath.Dir(c.Identity)
	other := "."
	if !canStoreBeside(c.Identity) {
		r.Notify(Warning, "cannot write beside %s, so the rollback and max_runs guards are in the working directory: "+
			"set Config.State to a permanent folder", c.Identity)
		c.State, other = other, c.State
	}
	if err := sent.Adopt(c, r.session, other); err != nil {
		return fmt.Errorf("cannot copy the state files of %s from %q to %q: %w", c.Name, other, c.State, err)
	}
	return nil
}

// canStoreBeside reports whether path is a regular file in a writable folder. It returns true after
// a possibly temporary error, such as a full disk, so that such errors do not change where state
// files are kept.
func canStoreBeside(path string) bool {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return false
	}
	err := disk.Output{Dir: filepath.Dir(path), Private: true, Shared: true}.Check("probe.watermark")
	return !errors.Is(err, fs.ErrPermission) && !errors.Is(err, syscall.EROFS)
}
