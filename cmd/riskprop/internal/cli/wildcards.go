package cli

import (
	"path/filepath"
	"regexp"
	"strings"
)

var (
	// matchedPart matches the end of a path, from the first element that Glob treats as a pattern.
	matchedPart = regexp.MustCompile(`[^/\\]*[*?[].*`)
	letter      = regexp.MustCompile(`\pL`)
)

// expandWildcards replaces each argument that contains * or ? with the paths that it matches, if
// there are any. The shells of Windows leave this to the program. As elsewhere on Windows, case is
// ignored and brackets have no special meaning.
func expandWildcards(args []string) (expanded []string) {
	eitherCase := func(c string) string { return "[" + strings.ToLower(c) + strings.ToUpper(c) + "]" }
	ignoreCase := func(name string) string { return letter.ReplaceAllStringFunc(name, eitherCase) }
	for _, arg := range args {
		var paths []string
		if strings.ContainsAny(arg, "*?") {
			pattern := matchedPart.ReplaceAllStringFunc(strings.ReplaceAll(arg, "[", "[[]"), ignoreCase)
			paths, _ = filepath.Glob(pattern) // an invalid pattern matches nothing
		}
		if paths == nil {
			paths = []string{arg}
		}
		expanded = append(expanded, paths...)
	}
	return expanded
}
