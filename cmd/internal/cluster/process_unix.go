//go:build unix

package cluster

import "syscall"

// Signals that suspend and resume a process.
const (
	freeze = syscall.SIGSTOP
	thaw   = syscall.SIGCONT
)
