package human

import (
	"path/filepath"
	"regexp"
	"strings"
)

var plainWord = regexp.MustCompile(`^[\w./:-]+$`)

// ShellWord quotes a path for a POSIX shell, if necessary.
func ShellWord(path string) string {
	path = filepath.ToSlash(filepath.Clean(path))
	if plainWord.MatchString(path) {
		return path
	}
	return "'" + strings.ReplaceAll(path, "'", `'\''`) + "'"
}
