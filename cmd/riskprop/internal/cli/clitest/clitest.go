// Package clitest runs riskprop commands in tests, directly or from scripts, and in this process or
// in separate ones.
package clitest

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"riskprop/bus/linktest"
	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/party/partytest/testbed"
)

// Main implements TestMain for packages that execute riskprop. It puts the test binary on the PATH
// as "riskprop". It also weakens passphrase encryption for speed, unless $RELEASE is set, as it is
// when generating release fixtures.
func Main(m *testing.M) {
	if os.Getenv("RELEASE") == "" {
		testbed.UseWeakEncryption()
	}
	// A command that is called in this process may start its own executable, which is the test
	// binary. That child must act as riskprop, and not run the tests again.
	isTestFlag := func(arg string) bool { return strings.HasPrefix(arg, "-test.") }
	if len(os.Args) > 1 && !slices.ContainsFunc(os.Args, isTestFlag) {
		cli.Main()
	}
	testscript.Main(m, map[string]func(){"riskprop": cli.Main})
}

// MaxStore is the storage limit for test servers. Streams reserve gigabytes that no test uses, so
// the default limit, which depends on free space, would make tests fail on a small disk.
const MaxStore = "100GB"

// Timeout is how long a test waits for a process or a script before treating it as hung. It must
// not limit speed: the longest script can take over four minutes when it shares two slow cores with
// other tests. It is below go test's default timeout, whose panic discards the process's output.
const Timeout = 9 * time.Minute

// Outcome is a command's exit status and output.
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

// Serve starts an in-process server configured by file, and waits until it is ready. The test fails
// unless the server shuts down cleanly when stop is called or the test ends.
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
		t.FailNow() // stop reports the reason during cleanup
	}
	return stop
}

// Check fails the test if err is not nil.
func Check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// FreePorts returns the first of n consecutive ports that are currently unused.
func FreePorts(t testing.TB, n int) int {
	t.Helper()
	first, err := linktest.FreePorts(n)
	Check(t, err)
	return first
}

// ChdirTemp changes to a new temporary folder and points TMPDIR at a subfolder of it.
func ChdirTemp(t testing.TB) {
	t.Chdir(t.TempDir())
	Check(t, os.Mkdir("tmp", 0o700))
	t.Setenv("TMPDIR", "tmp")
}

// NothingLeft checks that no files remain in the folders created by [ChdirTemp].
func NothingLeft(t testing.TB) {
	t.Helper()
	for pattern, want := range map[string][]string{"*": {"tmp"}, "tmp/*": nil} {
		if left, _ := filepath.Glob(pattern); !slices.Equal(left, want) {
			t.Errorf("%q is left", left)
		}
	}
}
