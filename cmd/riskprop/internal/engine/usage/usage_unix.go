//go:build unix

package usage

import (
	"os"
	"runtime"
	"syscall"
	"time"
)

// self returns this process's CPU time and peak resident set size in bytes.
func self() (cpu time.Duration, peak int64) {
	r := new(syscall.Rusage)
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, r) // cannot fail with these arguments
	return time.Duration(r.Utime.Nano() + r.Stime.Nano()), inBytes(r.Maxrss)
}

// largest returns child's peak resident set size in bytes.
func largest(child *os.ProcessState) int64 {
	if r, ok := child.SysUsage().(*syscall.Rusage); ok {
		return inBytes(r.Maxrss)
	}
	return 0
}

// inBytes converts a Maxrss value to bytes. Apple systems report bytes; others report kilobytes.
func inBytes[T int32 | int64](size T) int64 {
	if runtime.GOOS == "darwin" || runtime.GOOS == "ios" {
		return int64(size)
	}
	return int64(size) << 10
}
