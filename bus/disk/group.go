package disk

import (
	"io/fs"
	"os"
	"path/filepath"
)

const (
	// GroupMarker is the file that access.sh creates in a bank's folder. Its content is ignored.
	GroupMarker = ".riskprop-group-readable"

	// groupFolder is the required mode of a group-readable folder. With this mode, new entries
	// inherit the folder's group, and only the folder's owner can create the GroupMarker file.
	groupFolder = fs.ModeDir | fs.ModeSetgid | 0o750
)

// GroupReadable reports whether the owner of dir has opted in to group access: dir has mode 2750,
// and either contains a file named .riskprop-group-readable or has a GroupReadable parent.
//
// In such a folder, the otherwise private files and folders created by [Output], [Stage] and
// [MakeFolder] are readable by the group, subject to the umask. [Create], which is used for
// secrets, is not affected.
func GroupReadable(dir string) bool {
	dir, err := filepath.Abs(dir)
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir)
	}
	if err != nil {
		return false
	}
	if info, err := os.Stat(dir); err != nil || info.Mode() != groupFolder {
		return false
	}
	if _, err := os.Lstat(filepath.Join(dir, GroupMarker)); err == nil {
		return true
	}
	parent := filepath.Dir(dir)
	return parent != dir && GroupReadable(parent)
}

// privateMode returns the widest permissions that a private file or folder at path may have.
func privateMode(path string) fs.FileMode {
	if GroupReadable(filepath.Dir(path)) {
		return 0o750
	}
	return 0o700
}
