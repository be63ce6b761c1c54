//go:build !windows

package config

import (
	"fmt"
	"io/fs"
	"os"
	"syscall"
)

// checkPrivate returns an error if the file's permissions are too open for a secret; see checkMode.
func checkPrivate(info os.FileInfo) error {
	owner, known := info.Sys().(*syscall.Stat_t)
	// macOS reports mode 0660 for anonymous pipes, although no other user can open them. Device
	// number 0 distinguishes them from named pipes.
	if known && info.Mode().Type() == fs.ModeNamedPipe && owner.Dev == 0 {
		return nil
	}
	mode, ownedByRoot, isRoot := info.Mode().Perm(), known && owner.Uid == 0, os.Geteuid() == 0
	err := checkMode(mode, ownedByRoot && !isRoot)
	if err == nil || !ownedByRoot || (isRoot && owner.Gid == 0) {
		return err
	}
	// A service reads this file through its group, so mode 0600 would lock it out.
	if isRoot && checkMode(mode, true) == nil {
		return fmt.Errorf("mode %04o shares this secret with the group %d, which is allowed only for a service: "+
			"run riskprop as the service's user, not as root", mode, owner.Gid)
	}
	group := int(owner.Gid)
	if !isRoot {
		group = os.Getegid()
	}
	return fmt.Errorf("mode %04o gives other users access to this secret: as root, chgrp %d and chmod 640 the file "+
		"(for a Kubernetes secret, set defaultMode: 0440), and replace the secret if somebody may have read it",
		mode, group)
}

// checkMode returns an error if mode gives other users access. Group read access is allowed if
// providedByRoot is set, meaning that root owns the file and this process is not root. That is how
// systemd and Kubernetes pass secrets to a service.
func checkMode(mode fs.FileMode, providedByRoot bool) error {
	if (providedByRoot && mode&0o037 == 0) || mode&0o077 == 0 {
		return nil
	}
	return fmt.Errorf("mode %04o gives other users access to this secret: chmod 600 the file (for a Kubernetes "+
		"secret, set defaultMode: 0400), and replace the secret if somebody may have read it", mode)
}
