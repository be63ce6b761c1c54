//go:build !windows

package config

import (
	"fmt"
	"io/fs"
	"os"
	"syscall"
)

// checkPrivate returns an error if other users than the owner have access to a file.
func checkPrivate(info os.FileInfo) error {
	owner, known := info.Sys().(*syscall.Stat_t)
	// macOS reports mode 0660 for an anonymous pipe, although no other user can open it. Unlike a
	// named pipe, it is on no device.
	if known && info.Mode().Type() == fs.ModeNamedPipe && owner.Dev == 0 {
		return nil
	}
	return checkMode(info.Mode().Perm(), known && owner.Uid == 0 && os.Geteuid() != 0)
}

// checkMode returns an error if a file's mode gives other users access to it. If the file belongs to
// root, and this process does not, its group may read it: so systemd and Kubernetes hand secrets to a
// service.
func checkMode(mode fs.FileMode, handed bool) error {
	if (handed && mode&0o037 == 0) || mode&0o077 == 0 {
		return nil
	}
	return fmt.Errorf("mode %04o gives other users access to this secret: chmod 600 the file (for a Kubernetes "+
		"secret, set defaultMode: 0400), and replace the secret if somebody may have read it", mode)
}
