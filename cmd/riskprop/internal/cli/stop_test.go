package cli_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/partytest/long"
	"riskprop/party/partytest/testbed"
)

// If demo is interrupted or its standard output fails, in any phase, it reports the cause and
// leaves no files.
func TestInterruptedDemoLeavesNoFiles(t *testing.T) {
	long.Gate(t)
	cause := errors.New("the operator has had enough")
	for name, at := range map[string]string{
		"at the start": "3 banks", "while the key is made": "  setup",
		"while scores travel": "  keygen", "while scores are opened": "  packing",
	} {
		args := []string{"demo", "--key-bits=256", "--iterations=1"}
		if at == "  setup" { // enable alerts so that a setup phase precedes key generation
			args = append(args, "--alert-share=0.1")
		}
		t.Run(name, func(t *testing.T) {
			clitest.ChdirTemp(t)
			ctx, cancel := context.WithCancelCause(t.Context())
			var stderr bytes.Buffer
			stdout := &testbed.Trigger{Text: at, Do: func() error { cancel(cause); return nil }}
			if status := cli.Run(ctx, args, stdout, &stderr); status != cli.StatusFailed {
				t.Errorf("status %d", status)
			}
			if !strings.HasSuffix(stderr.String(), "riskprop: error: stopped: "+cause.Error()+"\n") {
				t.Error(stderr.String())
			}
			clitest.NothingLeft(t)
		})
		t.Run("standard output fails "+name, func(t *testing.T) {
			clitest.ChdirTemp(t)
			var stderr bytes.Buffer
			stdout := &testbed.Trigger{Text: at, Do: func() error { return cause }}
			if status := cli.Run(t.Context(), args, stdout, &stderr); status != cli.StatusFailed {
				t.Errorf("status %d", status)
			}
			want := "riskprop: error: stopped: write to standard output: " + cause.Error() + "\n"
			if !strings.HasSuffix(stderr.String(), want) {
				t.Error(stderr.String())
			}
			clitest.NothingLeft(t)
		})
	}
}

// The gen and plain commands check for cancellation before writing files.
func TestCancelledBeforeStart(t *testing.T) {
	clitest.ChdirTemp(t)
	if got := clitest.Run(t, "gen", "--out=data"); got.Status != cli.StatusOK {
		t.Fatal(got)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for _, args := range [][]string{{"gen", "--out=new"}, {"plain", "--data=data", "--out=new"}} {
		var stdout, stderr bytes.Buffer
		if status := cli.Run(ctx, args, &stdout, &stderr); status != cli.StatusFailed ||
			!strings.Contains(stderr.String(), "error: stopped: ") {
			t.Errorf("%v: status %d: %s", args, status, stderr.String())
		}
	}
	if err := os.RemoveAll("data"); err != nil {
		t.Fatal(err)
	}
	clitest.NothingLeft(t)
}

// A command fails if its final write to standard output fails.
func TestOutputFailsAtTheEnd(t *testing.T) {
	clitest.ChdirTemp(t)
	var stderr bytes.Buffer
	stdout := &testbed.Trigger{Text: "riskprop", Do: func() error { return io.ErrShortWrite }}
	if status := cli.Run(t.Context(), []string{"version"}, stdout, &stderr); status != cli.StatusFailed || !strings.Contains(stderr.String(), "write to standard output: short write") {
		t.Errorf("status %d: %s", status, stderr.String())
	}
}

// TestSignal signals a real process during key generation. The process must ignore SIGHUP and stop
// cleanly on SIGINT.
func TestSignal(t *testing.T) {
	clitest.ChdirTemp(t)
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	var stderr bytes.Buffer
	c := exec.CommandContext(t.Context(), program, "demo")
	c.Args[0] = "riskprop" // makes the test binary run as riskprop; see TestMain
	c.Stderr = &stderr
	pipe, err := c.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	stdout := &testbed.Trigger{Text: "3 banks", Do: func() error {
		return errors.Join(c.Process.Signal(syscall.SIGHUP), c.Process.Signal(os.Interrupt))
	}}
	if _, err := io.Copy(stdout, pipe); err != nil {
		t.Fatal(err)
	}
	exit, ok := errors.AsType[*exec.ExitError](c.Wait())
	if !ok || exit.ExitCode() != cli.StatusFailed ||
		!strings.Contains(stderr.String(), "error: stopped: interrupt signal") {
		t.Errorf("%v: %s", exit, stderr.String())
	}
	clitest.NothingLeft(t)
}

// A closed output pipe is reported only if it prevents files from being written. The exit status is
// still non-zero, so that an incomplete replay is not mistaken for a successful verification.
func TestClosedPipe(t *testing.T) {
	clitest.ChdirTemp(t)
	const demo = "demo --key-bits=256 --iterations=1"
	if got := clitest.Run(t, strings.Fields(demo+" --evidence=demo.rplog")...); got.Status != cli.StatusOK {
		t.Fatal(got)
	}
	for _, line := range []string{
		"replay demo.rplog", "replay demo.rplog --all", "replay demo.rplog --json", "audit demo.rplog",
		"explain NL-BOB-0008 --scores=scores/bob", "version", "--help", demo,
	} {
		reader, writer := io.Pipe()
		reader.CloseWithError(syscall.EPIPE)
		var stderr bytes.Buffer
		status := cli.Run(t.Context(), strings.Fields(line), writer, &stderr)
		if status == cli.StatusOK || strings.Contains(stderr.String(), "error:") != (line == demo) {
			t.Errorf("%s: status %d: %s", line, status, &stderr)
		}
	}
}

// forget --yes reports a closed pipe, since its list of deletions is lost.
func TestClosedPipeWhileDeleting(t *testing.T) {
	clitest.ChdirTemp(t)
	var output string
	for _, line := range []string{
		"init a", "init b", "init c", "init op --role=operator",
		"consortium a/a.pub.yaml b/b.pub.yaml c/c.pub.yaml op/op.pub.yaml",
	} {
		got := clitest.Run(t, strings.Fields(line)...)
		if got.Status != cli.StatusOK {
			t.Fatal(got)
		}
		output = got.Stdout
	}
	if err := os.WriteFile("op/consortium.yaml", []byte(output), 0o600); err != nil {
		t.Fatal(err)
	}
	reader, writer := io.Pipe()
	reader.CloseWithError(syscall.EPIPE)
	var stderr bytes.Buffer
	status := cli.Run(t.Context(), strings.Fields("forget -c op --hold=2026-01 --yes"), writer, &stderr)
	if status != cli.StatusFailed || !strings.Contains(stderr.String(), "write to standard output") {
		t.Errorf("status %d: %s", status, &stderr)
	}
}
