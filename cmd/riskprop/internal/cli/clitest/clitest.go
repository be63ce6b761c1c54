// Package clitest runs the command line for the tests of the commands: in the test's process, or in
// scripts, where each call is a process of its own.
package clitest

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"riskprop/bus/linktest"
	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/party/partytest/testbed"
)

// Main is the TestMain of a package that starts the program. It puts the test binary on the PATH as
// riskprop, and makes passphrases cheap, except for the fixtures of a release.
func Main(m *testing.M) {
	if os.Getenv("RELEASE") == "" {
		testbed.UseWeakEncryption()
	}
	testscript.Main(m, map[string]func(){"riskprop": cli.Main})
}

// MaxStore is the storage limit of the tests' servers. Streams reserve gigabytes that no test writes,
// so the default limit, which follows the free space, would make tests fail on a small disk.
const MaxStore = "100GB"

// Outcome is what a command leaves.
type Outcome struct {
	Status         int
	Stdout, Stderr string
}

// Run runs a command line in this process.
func Run(t testing.TB, args ...string) Outcome {
	var stdout, stderr strings.Builder
	status := cli.Run(t.Context(), args, &stdout, &stderr)
	return Outcome{status, stdout.String(), stderr.String()}
}

// MustRun runs a command line that must succeed, and returns its standard output.
func MustRun(t testing.TB, args ...string) string {
	t.Helper()
	got := Run(t, args...)
	if got.Status != cli.StatusOK {
		t.Fatalf("%v: %+v", args, got)
	}
	return got.Stdout
}

// Serve runs a server in this process, and returns when it is ready. It must stop in order, at the
// end of the test at the latest.
func Serve(t testing.TB, file string) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	ready := make(chan bool, 1)
	stdout := &testbed.Trigger{Text: "Ready on tls://127.0.0.1:", Do: func() error { ready <- true; return nil }}
	var stderr strings.Builder
	var status int
	go func() {
		defer close(ready)
		status = cli.Run(ctx, []string{"server", "--config=" + file}, stdout, &stderr)
	}()
	stop = sync.OnceFunc(func() {
		cancel()
		<-ready
		if status != cli.StatusOK || !strings.HasSuffix(stdout.Seen.String(), "Stopped.\n") {
			t.Errorf("server: status %d: %s%s", status, &stdout.Seen, &stderr)
		}
	})
	t.Cleanup(stop)
	if !<-ready {
		t.FailNow() // stop tells why
	}
	return stop
}

// Check fails the test on an error.
func Check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// FreePorts returns the first of n ports in a row that nobody uses at the moment.
func FreePorts(t testing.TB, n int) int {
	t.Helper()
	first, err := linktest.FreePorts(n)
	Check(t, err)
	return first
}

// ChdirTemp makes a new folder current, with another one inside for temporary files.
func ChdirTemp(t testing.TB) {
	t.Chdir(t.TempDir())
	Check(t, os.Mkdir("tmp", 0o700))
	t.Setenv("TMPDIR", "tmp")
}

// NothingLeft checks that the current folder is as [ChdirTemp] made it.
func NothingLeft(t testing.TB) {
	t.Helper()
	for pattern, want := range map[string][]string{"*": {"tmp"}, "tmp/*": nil} {
		if left, _ := filepath.Glob(pattern); !slices.Equal(left, want) {
			t.Errorf("%q is left", left)
		}
	}
}
