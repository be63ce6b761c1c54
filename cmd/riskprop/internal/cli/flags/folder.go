// Package flags has the flags that several commands share.
package flags

import (
	"cmp"
	"errors"
	"path/filepath"
	"strings"

	"riskprop/bus/disk"
)

// Folder is the path of a folder, as a user gives it on the command line.
type Folder string

// UnmarshalText refuses the empty path, which is a mistake such as a variable that is not set.
func (f *Folder) UnmarshalText(text []byte) error {
	if len(text) == 0 {
		return errors.New("folder path must not be empty")
	}
	path := string(text)
	// filepath.Join resolves ".." lexically, while the system follows links first. Without this, a
	// command could check one folder and then write into another.
	if strings.Contains(path, "..") {
		path = filepath.Clean(path)
	}
	*f = Folder(path)
	return nil
}

// Results returns where results go. In a folder that the user has named, nothing is overwritten.
// Without one, they go to the folder usual, and replace earlier results.
func (f Folder) Results(usual string) disk.Output {
	return disk.Output{Dir: cmp.Or(string(f), usual), New: f != "", Private: true}
}
