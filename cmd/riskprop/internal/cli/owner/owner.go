// Package owner finds the user who owns a party's folders, and whose service therefore cannot read
// the files that root creates there.
package owner

import (
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"riskprop/party/config"
	"riskprop/party/human"
)

// Owner is a user other than root, with some of that user's folders.
type Owner struct {
	UID, GID int
	Name     string   // login name, or the UID if the user has none, as in a container
	Groups   []int    // supplementary groups; nil if the user has no name
	Folders  []string // absolute paths without symbolic links; none lies within an earlier one
}

// Paths returns the folders in which the party with the configuration file writes. If the file
// cannot be loaded, p is nil.
func Paths(file string, p *config.Party) []string {
	if p == nil {
		return []string{filepath.Dir(file)}
	}
	return []string{filepath.Dir(file), p.State, p.Scores, p.Data, p.Keys}
}

// Of returns the owner of the first of paths that does not belong to root. A path that is not a
// folder represents the nearest folder above it. Empty paths and shared folders such as /tmp are
// skipped. Of returns nil if there is no such owner, and always on Windows.
func Of(paths ...string) *Owner {
	var o *Owner
	for _, path := range paths {
		folder, info := nearestFolder(path)
		if path == "" || info == nil || info.Mode()&fs.ModeSticky != 0 {
			continue
		}
		uid, _ := IDs(info)
		if o == nil && uid != 0 {
			o = lookUp(uid)
		}
		if o != nil && o.UID == uid && !o.Contains(folder) {
			o.Folders = append(o.Folders, folder)
		}
	}
	return o
}

// nearestFolder returns the real path of the last existing folder in path, or a nil FileInfo.
func nearestFolder(path string) (string, fs.FileInfo) {
	path, err := filepath.Abs(path)
	for ; err == nil && path != filepath.Dir(path); path = filepath.Dir(path) {
		folder, _ := filepath.EvalSymlinks(path) // empty after an error, so Stat fails too
		if info, err := os.Stat(folder); err == nil && info.IsDir() {
			return folder, info
		}
	}
	return "", nil
}

func lookUp(uid int) *Owner {
	o := &Owner{UID: uid, GID: uid, Name: strconv.Itoa(uid)}
	account, err := user.LookupId(o.Name)
	if err != nil {
		return o
	}
	o.Name = account.Username
	o.GID, _ = strconv.Atoi(account.Gid) // always a number on Unix
	groups, _ := account.GroupIds()      // after an error, the groups are unknown
	for _, group := range groups {
		gid, _ := strconv.Atoi(group)
		o.Groups = append(o.Groups, gid)
	}
	return o
}

// Contains reports whether the real, absolute path lies within one of o.Folders.
func (o *Owner) Contains(path string) bool {
	return slices.ContainsFunc(o.Folders, func(folder string) bool { return strings.HasPrefix(path+"/", folder+"/") })
}

// RunAs returns the words with which root runs a command as o.
func (o *Owner) RunAs() string {
	if o.Name == strconv.Itoa(o.UID) { // runuser needs a name
		return fmt.Sprintf("setpriv --reuid %d --regid %d --clear-groups", o.UID, o.GID)
	}
	return "runuser -u " + human.ShellWord(o.Name) + " --"
}

// Repair returns a command that gives o the files in o.Folders that belong to root and the group
// gid. It keeps their groups and modes, and thus the staff's access. It does not match a secret
// that root shares with o's own group, which would be refused if o owned it.
func (o *Owner) Repair(gid int) string {
	command := fmt.Sprintf("chown -R --from=0:%d %s", gid, human.ShellWord(o.Name))
	for _, folder := range o.Folders {
		command += " " + human.ShellWord(folder)
	}
	return command
}
