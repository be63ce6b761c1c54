package cli

import (
	"golang.org/x/sys/unix"
)

// undumpable disables core dumps and prevents the user's other processes from inspecting this one.
func undumpable() { _ = unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0) }
