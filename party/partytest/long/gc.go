package long

import (
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
)

// Tests have small heaps and spend about a sixth of their time on garbage collection, so init
// raises GOGC, as .ci/run does, for binaries started by go test and their children. It does nothing
// for benchmarks, under the race detector, or if GOGC is already set.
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
