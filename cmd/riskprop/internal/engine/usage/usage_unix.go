//go:build unix

package usage

import (
	"os"
	"runtime"
	"syscall"
	"time"
)

// self returns the CPU time of this process, and its largest resident set in bytes.
func self() (cpu time.Duration, peak int64) {
	r := new(syscall.Rusage)
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, r) // fails for other arguments only
	return time.Duration(r.Utime.Nano() + r.Stime.Nano()), inBytes(r.Maxrss)
}

// largest returns the largest resident set of a child in bytes.
func largest(child *os.ProcessState) int64 {
	if r, ok := child.SysUsage().(*syscall.Rusage); ok {
		return inBytes(r.Maxrss)
	}
	return 0
}

// inBytes returns the size of a resident set in bytes. Systems disagree about the unit.
func inBytes[T int32 | int64](size T) int64 {
	if runtime.GOOS == "darwin" || runtime.GOOS == "ios" {
		return int64(size)
	}
	return int64(size) << 10
}
