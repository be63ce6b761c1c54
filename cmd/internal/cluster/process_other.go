//go:build unix && !linux

package cluster

import "syscall"

// attributes gives the child its own process group, so Ctrl-C reaches only the parent, which then
// stops the child. Unlike on Linux, the child survives if the parent is killed.
func attributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }
