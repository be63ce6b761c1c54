package cluster

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"riskprop/party/partytest/hermetic"
	"riskprop/party/partytest/long"
)

func banks() []string { return []string{"alice", "bob", "charlie"} }

// TestRun checks that a session ends when all parties succeed, or when one fails and is not
// retried. A shell script simulates the parties.
func TestRun(t *testing.T) {
	c := &Cluster{Config: Config{Binary: filepath.Join(t.TempDir(), "party"), Dir: t.TempDir(), Banks: banks()}}
	c.alive, c.fail = context.WithCancelCause(t.Context())
	// $4 is the configuration file. Bob fails unless its folder contains a file named "ready".
	const script = "#!/bin/sh\ncase $4 in */bob.yaml) test -e ${4%/*}/ready || exit 1;; esac\n"
	if err := os.WriteFile(c.Binary, []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	start := func(id string, retry func(bank string, err error) bool) error {
		s, err := c.NewSession(SessionConfig{ID: id, KeyBits: 512, Line: func(string, string) {}, Retry: retry})
		if err != nil {
			t.Fatal(err)
		}
		return s.Run(t.Context())
	}
	if err := start("never", nil); err == nil || err.Error() != "session never: bob: exit status 1" {
		t.Errorf("without a retry: %v", err)
	}
	retries := 0
	err := start("once", func(bank string, err error) bool {
		retries++
		if exit, ok := errors.AsType[*exec.ExitError](err); !ok || exit.ExitCode() != 1 || bank != "bob" {
			t.Errorf("%s: %v", bank, err)
		}
		return retries == 1
	})
	if err == nil || retries != 2 {
		t.Errorf("%v after %d retries", err, retries)
	}
	err = start("ready", func(string, error) bool { return os.WriteFile(c.Path("ready", "ready"), nil, 0o600) == nil })
	if err != nil {
		t.Error(err)
	}
}

// TestCluster runs a complete session, then checks that a party failure or an unexpected
// server exit ends a session with an error that gives the cause.
func TestCluster(t *testing.T) {
	long.Test(t)
	binary := filepath.Join(t.TempDir(), "riskprop")
	if out, err := hermetic.Go("build", "-o", binary, "../../riskprop").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	config := Config{Binary: binary, Dir: t.TempDir(), Banks: banks(), ServerCount: 1, Quota: 0.1}
	c, err := New(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Stop)
	if _, err := New(t.Context(), config); err == nil {
		t.Error("two clusters in one folder")
	}
	if _, err := c.Run(t.Context(), "gen", "--out", c.Path("data"), "--accounts=6", "--transactions=6"); err != nil {
		t.Fatal(err)
	}
	var rounds atomic.Int64
	count := func(_, line string) {
		if round, ok := ParseRound([]byte(line)); ok && round.Session == "run-1" &&
			round.Phase == "keygen" && round.CPU > 0 {
			rounds.Add(1)
		}
	}
	run := func(ctx context.Context, id string) error {
		s, err := c.NewSession(SessionConfig{ID: id, Data: "../data", KeyBits: 256,
			Periods: 1, Iterations: 1, Delta: "0.5", Grace: time.Hour, Line: count})
		if err != nil {
			t.Fatal(err)
		}
		return s.Run(ctx)
	}
	if err := run(t.Context(), "run-1"); err != nil || rounds.Load() < 10 {
		t.Errorf("%v after %d rounds", err, rounds.Load())
	}
	err = run(t.Context(), "run 2")
	if err == nil || !strings.HasPrefix(err.Error(), "session run 2: ") ||
		!strings.HasSuffix(err.Error(), " (exit status 1)") {
		t.Errorf("a session without a proper name: %v", err)
	}
	if _, err := c.NewSession(SessionConfig{ID: "run-1", KeyBits: 256}); err == nil {
		t.Error("two sessions of one name")
	}
	ctx, cancel := context.WithCancelCause(t.Context())
	enough := errors.New("enough")
	cancel(enough)
	if err := run(ctx, "run-3"); err != enough {
		t.Errorf("interrupted: %v", err)
	}
	if err := c.Servers[0].run.cmd.Process.Signal(syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	err = run(t.Context(), "run-4")
	if err == nil || err.Error() != "session run-4: nats-1 exited unexpectedly: signal: killed" {
		t.Errorf("without a server: %v", err)
	}
}

// The cluster restarts "riskprop log watch" after an ordinary error, such as an unreachable server,
// but fails if it panics (exit status 2).
func TestWatchCrashes(t *testing.T) {
	c := &Cluster{Config: Config{Binary: filepath.Join(t.TempDir(), "watch"), Dir: t.TempDir()}}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	c.alive, c.fail = context.WithCancelCause(ctx)
	const script = "#!/bin/sh\ntest -e $0.again && exit 2\ntouch $0.again\nexit 1\n"
	if err := os.WriteFile(c.Binary, []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	c.startWatch()
	defer c.Stop()
	<-c.alive.Done()
	exit, ok := errors.AsType[*exec.ExitError](context.Cause(c.alive))
	if !ok || exit.ExitCode() != 2 {
		t.Error(context.Cause(c.alive))
	}
}
