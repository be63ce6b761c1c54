// Package cluster runs a consortium on the local machine. Each NATS server and each bank's party is
// a separate riskprop process.
//
// The package drives the binary as a user would: it writes input files, runs subcommands, and reads
// their output and exit statuses. A cluster keeps all its files in one folder:
//
//	identities/NAME/   identities of the banks and of the operator
//	consortium.yaml    their public keys
//	nats/              configurations, stores and logs of the servers; configuration of the operator
//	SESSION/           files of a session: see Session
package cluster

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// Config describes a cluster.
type Config struct {
	Binary      string   // path of the riskprop binary
	Dir         string   // folder for all files; it must exist
	Banks       []string // names of the members, at least three
	ServerCount int      // 1 or 3; three servers tolerate one failure
	Quota       float64  // GB that each member may write; 0 selects the default
	Network     Network  // optional proxy; if nil, all connections are direct
}

// Network proxies the connections from banks to servers, and between servers.
type Network interface {
	// Via returns the host:port of a proxy for address. The from argument is the name of the
	// dialling bank or server, such as nats-1, and the to argument is the name of the target
	// server.
	Via(from, to, address string) (string, error)
	// Blackhole returns a host:port that never answers.
	Blackhole() string
}

// Cluster is a consortium whose servers run on this machine.
type Cluster struct {
	Config
	Servers   []*Process
	Addresses []string            // URLs of the servers
	via       map[string][]string // proxied server URLs for each bank; nil if Network is nil
	watch     *Process            // runs "riskprop log watch"; nil with a single server

	alive context.Context
	fail  context.CancelCauseFunc // cancels alive if a server exits unexpectedly or the watch process crashes
}

// New writes a cluster's files, starts its servers and creates the log. The caller must call Stop.
func New(ctx context.Context, config Config) (*Cluster, error) {
	c := &Cluster{Config: config}
	c.alive, c.fail = context.WithCancelCause(context.Background())
	var err error
	if c.Binary, err = filepath.Abs(config.Binary); err != nil {
		return nil, err
	}
	if c.Dir, err = filepath.Abs(config.Dir); err != nil {
		return nil, err
	}
	if err := c.writeFiles(ctx); err != nil {
		return nil, err
	}
	for i := range c.ServerCount {
		name := ServerName(i)
		server := c.process(c.Path("nats", name), "server", "--config", c.Path("nats", name+".conf"))
		server.Ended = func(err error) { c.fail(fmt.Errorf("%s exited unexpectedly: %w", name, err)) }
		c.Servers = append(c.Servers, server)
		server.Start()
	}
	if err := c.CreateLog(ctx); err != nil {
		c.Stop()
		return nil, err
	}
	if c.ServerCount > 1 {
		c.startWatch()
	}
	return c, nil
}

// ServerName returns the name of the server with zero-based index i.
func ServerName(i int) string { return fmt.Sprintf("nats-%d", i+1) }

// startWatch runs "riskprop log watch" as the operator until the cluster stops.
func (c *Cluster) startWatch() {
	c.watch = c.process(c.Path("nats", "watch"), "log", "watch", "--config", c.Path("nats", operator+".yaml"))
	c.watch.Ended = func(err error) {
		if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == 2 { // Go panics exit with status 2
			c.fail(fmt.Errorf("riskprop log watch crashed: %w", err))
			return
		}
		time.AfterFunc(time.Second, c.watch.Start) // retry, since the servers may have been unreachable
	}
	c.watch.Start()
}

// process returns an unstarted riskprop process with working directory path+".work" and log file
// path+".log".
func (c *Cluster) process(path string, args ...string) *Process {
	return &Process{
		Path: c.Binary,
		Args: append([]string{"riskprop"}, args...),
		Dir:  path + ".work",
		Log:  path + ".log",
	}
}

// Path joins parts into a path inside the cluster's folder.
func (c *Cluster) Path(parts ...string) string {
	return filepath.Join(append([]string{c.Dir}, parts...)...)
}

// Run runs a subcommand to completion and returns its standard output.
func (c *Cluster) Run(ctx context.Context, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, c.Binary, args...)
	cmd.Args[0] = "riskprop" // regardless of the binary's file name
	out, err := cmd.Output()
	if err != nil && ctx.Err() != nil {
		return "", context.Cause(ctx)
	}
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("riskprop %s: %w: %s", strings.Join(args, " "), err, exit.Stderr)
	}
	return string(out), err
}

// Stream runs "riskprop log create", which creates the log or describes the existing one, and
// returns its output.
func (c *Cluster) Stream(ctx context.Context) (string, error) {
	return c.Run(ctx, "log", "create", "--verbose", "--config", c.Path("nats", operator+".yaml"),
		"--quota", fmt.Sprint(c.Quota))
}

// CreateLog creates the log. It retries for up to 90 seconds, because newly started servers must
// first elect their leaders.
func (c *Cluster) CreateLog(ctx context.Context) error {
	for deadline := time.Now().Add(90 * time.Second); ; {
		_, err := c.Stream(ctx)
		if err == nil || ctx.Err() != nil || time.Now().After(deadline) {
			return err
		}
		select {
		case <-time.After(200 * time.Millisecond):
		case <-c.alive.Done():
			return context.Cause(c.alive)
		}
	}
}

// Stop permanently stops the log watcher and all servers.
func (c *Cluster) Stop() {
	if c.watch != nil {
		c.watch.Stop()
	}
	for _, server := range c.Servers {
		server.Stop()
	}
}
