package long

import (
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
)

// Tests have small heaps, and spend about a sixth of their time on garbage collection. So a test
// binary that go test has started collects less often, as under .ci/run, and its children inherit
// that. Benchmarks, the race detector and an explicit GOGC keep their settings.
func init() {
	const percent = 400
	byGoTest := slices.Contains(os.Args, "-test.paniconexit0")
	benchmarks := slices.ContainsFunc(os.Args, func(arg string) bool { return strings.HasPrefix(arg, "-test.bench") })
	if !byGoTest || benchmarks || Race || os.Getenv("GOGC") != "" {
		return
	}
	debug.SetGCPercent(percent)
	_ = os.Setenv("GOGC", strconv.Itoa(percent)) // fails only for an invalid name
}
