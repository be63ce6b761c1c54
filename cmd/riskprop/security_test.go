package main

import (
	"math"
	"regexp"
	"strconv"
	"strings"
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

// TestSecurityReadingOrderSizes checks that the line counts under "Reading order" in
// party/SECURITY.md are accurate to within 15 %.
func TestSecurityReadingOrderSizes(t *testing.T) {
	t.Parallel()
	section := pageSection(t, securityPage, "## Reading order")
	rows := regexp.MustCompile("(?m)^\\| (`[^|]+) \\| ([^|]+) \\|").FindAllStringSubmatch(section, -1)
	if len(rows) == 0 {
		t.Fatal("the reading order lists no packages")
	}
	for _, row := range rows {
		stated, err := strconv.Atoi(strings.ReplaceAll(row[2], ",", ""))
		if err != nil {
			t.Fatal(err)
		}
		lines := 0
		for _, folder := range captures("`([^`]+)`", row[1]) {
			lines += sourceLines(t, folder)
		}
		if math.Abs(float64(stated-lines)) > 0.15*float64(lines) {
			t.Errorf("%s: %d lines, and %s says %d", row[1], lines, securityPage, stated)
		}
	}
}

// sourceLines counts the lines of the non-test Go files in the folders that match a pattern.
func sourceLines(t *testing.T, folders string) (lines int) {
	t.Helper()
	for _, file := range globProject(t, folders+"/*.go") {
		if !strings.HasSuffix(file, "_test.go") {
			lines += strings.Count(readPage(t, file), "\n")
		}
	}
	return lines
}
