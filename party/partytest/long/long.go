// Package long controls whether slow tests run: soak tests, exhaustive sweeps, and scenarios with
// real processes. They run in full if the environment variable RISKPROP_TEST_LONG is set to 1.
// Importing the package also makes go test collect garbage less often, except in benchmarks.
//
// This package is exported for riskprop's own tests. Programs should use [riskprop/party/riskprop].
package long

import (
	"os"
	"testing"

	_ "riskprop/party/partytest/hermetic" // isolates importing tests from the user's environment
)

// Enabled reports whether slow tests run in full.
func Enabled() bool { return os.Getenv("RISKPROP_TEST_LONG") == "1" }

// Test skips t unless slow tests are enabled.
func Test(t testing.TB) {
	t.Helper()
	if !Enabled() {
		t.Skip("slow: set RISKPROP_TEST_LONG=1 to run it")
	}
}

// NoRace skips t under the race detector unless slow tests are enabled. Use it only if the test
// runs nothing concurrently, or if a test that is not skipped covers the same concurrent code.
func NoRace(t testing.TB) {
	t.Helper()
	if Race {
		Test(t)
	}
}

// Count returns the number of random cases to try: n if slow tests are enabled, otherwise n/10,
// rounded up.
func Count(n int) int {
	if Enabled() {
		return n
	}
	return (n + 9) / 10
}

// Sampled reports whether tests should try just a sample of their cases. This is the default;
// enabling slow tests or the race detector turns it off.
func Sampled() bool { return !Enabled() && !Race }

// Gate skips t unless slow tests or the race detector are enabled. Use it for slow tests that must
// be checked for races.
func Gate(t testing.TB) {
	t.Helper()
	if !Race {
		Test(t)
	}
}
