//go:build linux || darwin || freebsd

package disk

import "golang.org/x/sys/unix"

// Free returns the number of bytes available to the current user on the disk containing path.
func Free(path string) (int64, error) {
	var disk unix.Statfs_t
	err := unix.Statfs(path, &disk)
	return int64(uint64(disk.Bavail) * uint64(disk.Bsize)), err
}
