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

// Peak returns this process's peak resident set size in bytes since the last successful ResetPeak,
// or else since startup.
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

// ResetPeak releases unused memory to the OS and resets the value reported by Peak. The reset works
// only on Linux, and requires root if the process is not dumpable (see PR_SET_DUMPABLE).
func ResetPeak() {
	debug.FreeOSMemory()
	_ = os.WriteFile("/proc/self/clear_refs", []byte("5"), 0)
}

// Of returns an exited child's CPU time in seconds and peak resident set size in bytes. On Linux,
// peak is at least the parent's peak at the time the child was started. On Windows, peak is 0.
func Of(child *os.ProcessState) (cpu float64, peak int64) {
	return (child.UserTime() + child.SystemTime()).Seconds(), largest(child)
}
