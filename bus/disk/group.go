package disk

import (
	"io/fs"
	"os"
	"path/filepath"
)

const (
	groupMarker = ".riskprop-group-readable"

	// With this mode, new entries inherit the folder's group, and only its owner can add the marker.
	groupFolder = fs.ModeDir | fs.ModeSetgid | 0o750
)

// GroupReadable reports whether the owner of a folder has opened it to its group: it has mode 2750,
// and either contains a file .riskprop-group-readable or lies in a folder that is GroupReadable.
//
// In such a folder, the group can read what [Output], [Stage] and [MakeFolder] otherwise make for
// the user alone, if the umask allows it. [Create], which writes the secrets, is not affected.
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
	if _, err := os.Lstat(filepath.Join(dir, groupMarker)); err == nil {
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
