package cluster

import "syscall"

// attributes returns settings that make a child process die with its parent, even if the parent is
// killed. The child gets its own process group, so Ctrl-C reaches only the parent, which then stops
// the child.
func attributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL, Setpgid: true}
}
