//go:build unix

package cli

import (
	"golang.org/x/sys/unix"
)

// harden keeps the secrets of this process out of core dumps. If the system refuses, the program
// runs without this protection.
func harden() {
	_ = unix.Setrlimit(unix.RLIMIT_CORE, &unix.Rlimit{})
	undumpable()
}
