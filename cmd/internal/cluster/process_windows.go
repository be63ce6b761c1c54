package cluster

import "syscall"

// attributes gives the child its own process group, so Ctrl-C reaches only the parent, which then
// stops the child.
func attributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
}

// Windows has no signals to suspend a process. Sending these placeholders fails, so Freeze returns
// false.
const (
	freeze = syscall.SIGTRAP
	thaw   = syscall.SIGTRAP
)
