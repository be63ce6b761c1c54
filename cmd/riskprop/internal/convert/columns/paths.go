package columns

import (
	"cmp"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"riskprop/party/config"
)

// LastElements returns the last count elements of a file's absolute path, joined by slashes.
func LastElements(file string, count int) string {
	full, _ := filepath.Abs(file) // on error, full is empty and file is used as given
	elements := strings.Split(filepath.ToSlash(cmp.Or(full, file)), "/")
	return strings.Join(elements[max(0, len(elements)-count):], "/")
}

// MatchesPath reports whether the trailing path elements of file match any of patterns, ignoring
// case.
func MatchesPath(patterns []string, file string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		end := LastElements(file, 1+strings.Count(pattern, "/"))
		ok, _ := path.Match(config.FoldValue(pattern), config.FoldValue(end))
		return ok
	})
}
