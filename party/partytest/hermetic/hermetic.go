// Package hermetic isolates riskprop's tests from the environment of the user who runs them.
//
// Importing it clears the NATS_*, RISKPROP_*, XDG_* and proxy variables, and points HOME at a path
// below which nothing can be created. A test that needs a home directory sets HOME itself. Child
// processes inherit the result, along with any variables that their test sets.
//
// The variables RISKPROP_TEST_* are kept. RISKPROP_TEST_MODULAR selects the arithmetic backend
// under test; benchmarks also accept RISKPROP_MODULAR.
//
// The package has no effect in other modules. Programs should use [riskprop/party/riskprop].
package hermetic

import (
	"os"
	"os/exec"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
)

// userEnv is the environment before init changes it.
var userEnv = os.Environ()

// Go returns a command that runs the go tool in the user's original environment, so that the tool
// finds its settings, caches and download proxy.
func Go(args ...string) *exec.Cmd {
	cmd := exec.Command("go", args...)
	cmd.Env = slices.Clone(userEnv)
	return cmd
}

func init() {
	// Tests also start their own binary as the riskprop command. That process has no test flags,
	// and must keep the variables that its test has set.
	build, ok := debug.ReadBuildInfo()
	if !ok || build.Main.Path != "riskprop" || !hasFlag("-test.") {
		return
	}
	backend := os.Getenv("RISKPROP_TEST_MODULAR")
	if backend == "" && hasFlag("-test.bench") {
		backend = os.Getenv("RISKPROP_MODULAR")
	}
	cleared := regexp.MustCompile(`^(NATS|RISKPROP|XDG)_|(?i:_proxy)$`)
	for _, entry := range userEnv {
		name, _, _ := strings.Cut(entry, "=")
		if cleared.MatchString(name) && !strings.HasPrefix(name, "RISKPROP_TEST_") {
			must(os.Unsetenv(name))
		}
	}
	must(os.Setenv("RISKPROP_MODULAR", backend))
	must(os.Setenv("HOME", os.DevNull))
}

// hasFlag reports whether a command-line argument starts with prefix.
func hasFlag(prefix string) bool {
	return slices.ContainsFunc(os.Args[1:], func(arg string) bool { return strings.HasPrefix(arg, prefix) })
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}
