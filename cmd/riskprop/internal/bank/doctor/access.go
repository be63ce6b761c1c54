package doctor

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"riskprop/bus/disk"
	"riskprop/cmd/riskprop/internal/cli/owner"
	"riskprop/party/human"
)

const maxEntries = 100_000 // entries examined in each subfolder; a configuration may lie in a large home folder

// checkAccess warns of files that the owner of the party's folders cannot read. That user runs the
// service, which may not need these files, so they are not a failure.
func (c *checker) checkAccess() {
	o := owner.Of(owner.Paths(c.config, c.party)...)
	if o == nil {
		return
	}
	if os.Geteuid() != 0 && os.Geteuid() != o.UID {
		c.unknown("access", "only root and the user %s can check which files that user can read", o.Name)
		return
	}
	c.owner = o
	var exports, passphrase string // both can lie outside the folders
	if c.party != nil && c.party.Monthly != nil {
		exports = realPath(c.party.Monthly.Exports)
	}
	if c.party != nil && o.Contains(realPath(c.config)) { // otherwise, systemd may pass a copy of root's file
		passphrase = realPath(c.party.Passphrase.File)
	}
	roots := append([]string{exports, passphrase}, o.Folders...)
	var paths, unchecked []string
	if err := runAs(o, func() { paths, unchecked = unreadable(roots, maxEntries) }); err != nil {
		c.unknown("access", "root cannot check which files the user %s can read: %v", o.Name, err)
		return
	}
	byRemedy := make(map[string][]string)
	for _, path := range paths {
		if remedy := c.accessRemedy(path, exports, passphrase); remedy != "" {
			byRemedy[remedy] = append(byRemedy[remedy], path)
		} else {
			unchecked = append(unchecked, path)
		}
	}
	for _, remedy := range slices.Sorted(maps.Keys(byRemedy)) {
		c.warn("access", remedy, "the user %s cannot read %s", o.Name, human.Shorten(byRemedy[remedy]))
	}
	if unchecked != nil {
		c.unknown("access", "cannot tell whether the user %s can read all of %s", o.Name, human.Shorten(unchecked))
	}
}

// accessRemedy says how to make path readable without taking it away from a member of staff. It
// returns "" if path may be readable after all. exports and passphrase are real paths, or empty.
func (c *checker) accessRemedy(path, exports, passphrase string) string {
	info, err := os.Lstat(path)
	if err != nil {
		return "let that user open the folders above it"
	}
	o := c.owner
	uid, gid := owner.IDs(info)
	shared, err := os.Stat(exports)
	isSharedExport := err == nil && shared.Mode()&fs.ModeSetgid != 0 && strings.HasPrefix(path, exports+"/")
	mayUseGroup := os.Geteuid() == 0 && o.Groups == nil && info.Mode()&0o040 != 0 // root cannot look up the groups
	switch {
	case mayUseGroup && (uid != 0 || isSharedExport):
		return ""
	case isSharedExport:
		_, engineers := owner.IDs(shared)
		return fmt.Sprintf("check that %s is in the group %d, and as root, run chgrp -R %[2]d %[3]s && "+
			"chmod -R g+rwX %[3]s", o.Name, engineers, human.ShellWord(exports))
	case uid == 0 && path == passphrase:
		return fmt.Sprintf("as root, run chgrp %d %s && chmod 640 %[2]s", o.GID, human.ShellWord(path))
	case uid == 0 && o.Contains(path):
		return "as root, run " + o.Repair(gid)
	}
	return "if riskprop needs these files, ask their owner to let " + o.Name + " read them"
}

// unreadable returns the sorted paths of the files and folders at or below roots that the calling
// thread may not read. It skips symbolic links, [disk.GroupMarker] and a file system's lost+found.
//
// It examines at most limit entries in each direct subfolder of a root. unchecked lists the
// subfolders that have more, and the paths that could not be opened for another reason.
func unreadable(roots []string, limit int) (paths, unchecked []string) {
	for _, root := range roots {
		subfolder, entries := root, 0
		_ = filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error { // never fails
			if err == nil && entry.IsDir() && path != root && slices.Contains(roots, path) {
				return fs.SkipDir // it has its own walk
			}
			if filepath.Dir(path) == root {
				subfolder, entries = path, 0
			}
			if entries > limit {
				unchecked = append(unchecked, subfolder)
				return fs.SkipDir
			}
			entries++
			if err == nil && entry.Type().IsRegular() {
				var file *os.File
				if file, err = os.Open(path); err == nil {
					_ = file.Close() // read-only, so a close error loses no data
				}
			}
			name := filepath.Base(path)
			switch {
			case err == nil, errors.Is(err, fs.ErrNotExist), name == "lost+found", name == disk.GroupMarker:
			case errors.Is(err, fs.ErrPermission):
				paths = append(paths, path)
			default:
				unchecked = append(unchecked, path)
			}
			return nil
		})
	}
	slices.Sort(paths)
	return slices.Compact(paths), slices.Compact(unchecked)
}

// realPath makes path absolute and resolves its links. It returns "" if path is empty or missing.
func realPath(path string) string {
	if path == "" {
		return ""
	}
	path, _ = filepath.Abs(path) // like EvalSymlinks, it returns "" after an error
	path, _ = filepath.EvalSymlinks(path)
	return path
}

// rerunAdvice returns a suffix for a remedy about a secret, if root checks another user's folder.
// Which permissions a secret may have depends on the user who reads it.
func (c *checker) rerunAdvice() string {
	if c.owner == nil || os.Geteuid() != 0 {
		return ""
	}
	return fmt.Sprintf("; before you change anything, run %s riskprop doctor --config %s",
		c.owner.RunAs(), human.ShellWord(c.config))
}

// restrict returns a command that closes folder to other users, but not to the party's own user,
// nor to investigators whom access.sh has given access.
func restrict(folder string) string {
	word := human.ShellWord(folder)
	_, err := os.Lstat(filepath.Join(folder, disk.GroupMarker))
	if err == nil || disk.GroupReadable(filepath.Dir(realPath(folder))) {
		return "chmod 2750 " + word
	}
	// This user needs the group's access to root's folder, such as a volume on Kubernetes.
	info, err := os.Stat(folder)
	if err == nil && info.Mode()&0o002 == 0 && os.Geteuid() > 0 && owner.Of(folder) == nil {
		return fmt.Sprintf("as root, run chown %d %s && chmod 700 %[2]s", os.Geteuid(), word)
	}
	return "chmod 700 " + word
}
