package long

import (
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
)

// init raises GOGC, as .ci/run does, because tests have small heaps and spend about a sixth of
// their time collecting garbage. It affects binaries started by go test, and their child processes.
// It does nothing for benchmarks, under the race detector, or if GOGC is already set.
func init() {
	const percent = 400
	byGoTest := slices.Contains(os.Args, "-test.paniconexit0")
	benchmarks := slices.ContainsFunc(os.Args, func(arg string) bool { return strings.HasPrefix(arg, "-test.bench") })
	if !byGoTest || benchmarks || Race || os.Getenv("GOGC") != "" {
		return
	}
	debug.SetGCPercent(percent)
	_ = os.Setenv("GOGC", strconv.Itoa(percent)) // the name and the value are both valid
}
