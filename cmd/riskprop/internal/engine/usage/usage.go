// Package usage measures the CPU time and the memory of processes.
package usage

import (
	"fmt"
	"os"
	"runtime/debug"
	"strings"
)

// CPU returns the user and system time that this process has used so far, in seconds.
func CPU() float64 {
	cpu, _ := self()
	return cpu.Seconds()
}

// Peak returns the largest resident set of this process in bytes: since ResetPeak, if the system
// can reset it, and since the start otherwise.
func Peak() int64 {
	status, _ := os.ReadFile("/proc/self/status") // Linux only
	for line := range strings.Lines(string(status)) {
		var kilobytes int64
		if n, _ := fmt.Sscanf(line, "VmHWM: %d kB", &kilobytes); n == 1 {
			return kilobytes << 10
		}
	}
	_, peak := self()
	return peak
}

// ResetPeak gives unused memory back to the system, and lets Peak begin anew. That takes Linux, and
// the superuser if the process may not dump its memory.
func ResetPeak() {
	debug.FreeOSMemory()
	_ = os.WriteFile("/proc/self/clear_refs", []byte("5"), 0)
}

// Of returns the CPU time in seconds and the largest resident set in bytes of a child that has
// ended. On Linux the latter is at least that of this process when it started the child.
func Of(child *os.ProcessState) (cpu float64, peak int64) {
	return (child.UserTime() + child.SystemTime()).Seconds(), largest(child)
}
