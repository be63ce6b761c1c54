// Package long is the switch for slow tests: soaks, exhaustive sweeps, and drills with real
// processes. They run in full if the environment variable RISKPROP_TEST_LONG is set to 1.
// Importing the package also makes go test collect garbage less often, except in benchmarks.
//
// This package is exported for riskprop's own tests. Programs should use [riskprop/party/riskprop].
package long

import (
	"os"
	"testing"

	_ "riskprop/party/partytest/hermetic" // most tests get their isolation through this import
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

// NoRace is [Test] for a test that is slow only under the race detector. Use it only if the test
// runs nothing concurrently, or if an unmarked test runs the same concurrent code.
func NoRace(t testing.TB) {
	t.Helper()
	if Race {
		Test(t)
	}
}

// Count returns how many of n random cases to try: all if slow tests are enabled, else a tenth.
func Count(n int) int {
	if Enabled() {
		return n
	}
	return (n + 9) / 10
}

// Sampled reports whether this is the default run, with neither slow tests nor the race detector.
// A table or sweep that consults it still runs in full under the detector.
func Sampled() bool { return !Enabled() && !Race }

// Gate is [Test] for a slow test that the race detector must see: it skips only the default run.
func Gate(t testing.TB) {
	t.Helper()
	if !Race {
		Test(t)
	}
}
