package main

import (
	"regexp"
	"testing"
)

const (
	securityPage     = "party/SECURITY.md"
	architecturePage = "docs/architecture.md"
)

// TestSecurityCitesRealTests checks that every test cited in the security and architecture
// documents exists.
func TestSecurityCitesRealTests(t *testing.T) {
	t.Parallel()
	declared := map[string]bool{}
	for _, file := range goFiles(t) {
		for _, name := range captures(`(?m)^func (Test\w+)\(`, readPage(t, file)) {
			declared[name] = true
		}
	}
	for _, page := range []string{securityPage, architecturePage} {
		for _, name := range captures(`\b(Test[A-Z]\w*)`, readPage(t, page)) {
			if !declared[name] {
				t.Errorf("%s cites %s, which no test file declares", page, name)
			}
		}
	}
}

// TestSecurityLinksToDeclarations checks that a reference such as `Type.Method` (`file.go`) names
// the declaring file. These references are not hyperlinks because release archives contain no
// source.
func TestSecurityLinksToDeclarations(t *testing.T) {
	t.Parallel()
	link := regexp.MustCompile("`(?:(\\w+)\\.)?(\\w+)` \\(`([^`]+\\.go)`\\)")
	for _, page := range []string{securityPage, architecturePage} {
		links := link.FindAllStringSubmatch(readPage(t, page), -1)
		if len(links) == 0 {
			t.Errorf("%s links to no function", page)
		}
		for _, found := range links {
			receiver := ""
			if found[1] != "" {
				receiver = `\((\w+ )?\*?` + found[1] + `\) `
			}
			declaration := regexp.MustCompile(`(?m)^func ` + receiver + found[2] + `[(\[]`)
			if !declaration.MatchString(readPage(t, found[3])) {
				t.Errorf("%s: %s is not declared in that file", page, found[0])
			}
		}
	}
}
