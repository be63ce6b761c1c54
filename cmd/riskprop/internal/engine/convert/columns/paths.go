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
	full, _ := filepath.Abs(file) // empty without a working directory
	elements := strings.Split(filepath.ToSlash(cmp.Or(full, file)), "/")
	return strings.Join(elements[max(0, len(elements)-count):], "/")
}

// MatchesPath reports whether the last elements of a file's path match a pattern, in any case.
func MatchesPath(patterns []string, file string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		end := LastElements(file, 1+strings.Count(pattern, "/"))
		ok, _ := path.Match(config.FoldValue(pattern), config.FoldValue(end))
		return ok
	})
}
