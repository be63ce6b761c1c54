// Package cluster runs a consortium on this machine: the servers of the log and the parties of the
// banks, each as a process of the riskprop binary.
//
// It uses the binary as people do: it calls subcommands, writes the files that they read, and gets
// the lines that they print and their exit statuses. A cluster keeps everything in one folder:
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
	ServerCount int      // 1, or 3, of which one may fail
	Quota       float64  // GB that each member may write; 0: the default of a new log
	Network     Network  // nil: all connections are direct
}

// Network carries the connections of the banks and the routes between the servers.
type Network interface {
	// Via returns the host:port by which from, a bank or a server such as nats-1, reaches an
	// address of the server to.
	Via(from, to, address string) (string, error)
	// Blackhole returns a host:port that never answers.
	Blackhole() string
}

// Cluster is a consortium whose servers run on this machine.
type Cluster struct {
	Config
	Servers   []*Process
	Addresses []string            // URLs of the servers
	via       map[string][]string // by bank: the URLs of the servers over Network
	watch     *Process            // watches the log, if there are several servers

	alive context.Context
	fail  context.CancelCauseFunc // ends alive, with the error of a server
}

// New writes the files of a cluster, starts its servers and creates the log. The caller stops it.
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

// ServerName returns the name of a server, counted from 0.
func ServerName(i int) string { return fmt.Sprintf("nats-%d", i+1) }

// startWatch watches the log, as an operator does, until the cluster stops.
func (c *Cluster) startWatch() {
	c.watch = c.process(c.Path("nats", "watch"), "log", "watch", "--config", c.Path("nats", operator+".yaml"))
	c.watch.Ended = func(err error) {
		if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == 2 { // a panic
			c.fail(fmt.Errorf("riskprop log watch crashed: %w", err))
			return
		}
		time.AfterFunc(time.Second, c.watch.Start) // no server could be reached
	}
	c.watch.Start()
}

// process returns a process of the binary. Its working directory and its log are beside each other.
func (c *Cluster) process(path string, args ...string) *Process {
	return &Process{
		Path: c.Binary,
		Args: append([]string{"riskprop"}, args...),
		Dir:  path + ".work",
		Log:  path + ".log",
	}
}

// Path returns a path below the folder of the cluster.
func (c *Cluster) Path(parts ...string) string {
	return filepath.Join(append([]string{c.Dir}, parts...)...)
}

// Run runs a subcommand to its end and returns what it printed to standard output.
func (c *Cluster) Run(ctx context.Context, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, c.Binary, args...)
	cmd.Args[0] = "riskprop" // whatever the file is called
	out, err := cmd.Output()
	if err != nil && ctx.Err() != nil {
		return "", context.Cause(ctx)
	}
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("riskprop %s: %w: %s", strings.Join(args, " "), err, exit.Stderr)
	}
	return string(out), err
}

// Stream runs the subcommand stream, which creates the log or describes it, and returns what it
// printed.
func (c *Cluster) Stream(ctx context.Context) (string, error) {
	return c.Run(ctx, "log", "create", "--verbose", "--config", c.Path("nats", operator+".yaml"),
		"--quota", fmt.Sprint(c.Quota))
}

// CreateLog creates the log, for which the servers must have elected their leaders.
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

// Stop ends all servers for good, and who watches them.
func (c *Cluster) Stop() {
	if c.watch != nil {
		c.watch.Stop()
	}
	for _, server := range c.Servers {
		server.Stop()
	}
}
