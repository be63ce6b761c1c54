//go:build !windows

package owner

import (
	"io/fs"
	"syscall"
)

// IDs returns the user and the group that own a file. info must come from the os package.
func IDs(info fs.FileInfo) (uid, gid int) {
	stat := info.Sys().(*syscall.Stat_t)
	return int(stat.Uid), int(stat.Gid)
}
