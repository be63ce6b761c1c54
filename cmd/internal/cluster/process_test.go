package cluster

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestProcess checks that a process's exit is reported after its last line of output, and not at
// all after Kill. Its working directory must be removed afterwards.
func TestProcess(t *testing.T) {
	dir := t.TempDir()
	var lines []string
	ended := make(chan error, 1)
	p := &Process{Path: "/bin/sh", Dir: filepath.Join(dir, "work"), Log: filepath.Join(dir, "log"),
		Line: func(line string) { lines = append(lines, line) }, Ended: func(err error) { ended <- err }}
	script := func(text string) { p.Args = []string{"sh", "-c", text} }
	script("echo one; echo riskprop: error: first >&2; echo riskprop: error: two >&2; printf rest; exit 1")
	p.Start()
	const output = "one\nriskprop: error: first\nriskprop: error: two\nrest\n"
	err := <-ended
	exit, ok := errors.AsType[*exec.ExitError](err)
	if !ok || exit.ExitCode() != 1 || !strings.HasPrefix(err.Error(), "two (") || strings.Join(lines, "\n")+"\n" != output {
		t.Errorf("%v after %q", err, lines)
	}
	if p.Kill() {
		t.Error("killed a program that had ended")
	}
	const entries = `{"level":"error","message":"three"}` + "\n" + `{"level":"info","message":"four"}` + "\n"
	script("printf '" + strings.ReplaceAll(entries, "\n", `\n`) + "'; exit 1")
	p.Start()
	if err := <-ended; err == nil || !strings.HasPrefix(err.Error(), "three (") {
		t.Errorf("with JSON lines: %v", err)
	}
	script("exec sleep 1000")
	p.Start()
	p.Start() // no effect, since the process is already running
	if !p.Kill() || p.Kill() || len(ended) != 0 {
		t.Error("not killed once, or reported")
	}
	script("exit 0")
	p.Start()
	if err := <-ended; err != nil {
		t.Error(err)
	}
	script("exec sleep 1000")
	if p.Start(); p.Kill() {
		t.Error("started after it had ended well")
	}
	if left, err := filepath.Glob(p.Dir); err != nil || left != nil {
		t.Errorf("left is %v, %v", left, err)
	}
	if log, err := os.ReadFile(p.Log); err != nil || string(log) != output+entries {
		t.Errorf("the log is %q, %v", log, err)
	}
	stopped := &Process{Path: p.Path, Args: p.Args, Dir: p.Dir, Log: p.Log, Ended: p.Ended}
	stopped.Start()
	stopped.Stop()
	if stopped.Start(); stopped.Kill() {
		t.Error("started after it was stopped for good")
	}
	missing := &Process{Path: filepath.Join(dir, "none"), Dir: p.Dir, Log: p.Log, Ended: p.Ended}
	missing.Start()
	if err := <-ended; err == nil {
		t.Error("started a program that does not exist")
	}
}
