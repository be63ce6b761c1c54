package cluster

import "syscall"

// attributes makes the child die with its parent, even if the parent is killed. The child gets its
// own process group, so Ctrl-C reaches only the parent, which then stops it.
func attributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL, Setpgid: true}
}
