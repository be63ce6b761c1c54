// Package flags defines flags shared by several commands.
package flags

import (
	"cmp"
	"errors"
	"path/filepath"
	"strings"

	"riskprop/bus/disk"
)

// Folder is a folder path given on the command line.
type Folder string

// UnmarshalText sets f. It rejects an empty path, which indicates a mistake such as an unset shell
// variable.
func (f *Folder) UnmarshalText(text []byte) error {
	if len(text) == 0 {
		return errors.New("folder path must not be empty")
	}
	path := string(text)
	// filepath.Join resolves ".." lexically, whereas the OS follows symlinks first. Clean the path
	// now, or a command could check one folder and then write to another.
	if strings.Contains(path, "..") {
		path = filepath.Clean(path)
	}
	*f = Folder(path)
	return nil
}

// Results returns the destination for result files. If f is set, they go there and nothing is
// overwritten. Otherwise they go to defaultDir, replacing earlier results.
func (f Folder) Results(defaultDir string) disk.Output {
	return disk.Output{Dir: cmp.Or(string(f), defaultDir), New: f != "", Private: true}
}

// ServerPath joins elements into an absolute path for a server's configuration. It uses slashes,
// which all systems accept. A path that starts with a slash gets no drive letter on Windows, so
// that a Windows desktop can configure a Linux server.
func ServerPath(elements ...string) string {
	path := filepath.Join(elements...)
	absolute, err := filepath.Abs(path)
	if err == nil && !strings.HasPrefix(filepath.ToSlash(path), "/") {
		path = absolute
	}
	return filepath.ToSlash(path)
}
