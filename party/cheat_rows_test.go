package party_test

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// checkingFunctions lists, by directory, the functions that validate other parties' messages: the
// Verify and Next methods and related helpers.
func checkingFunctions() map[string][]string {
	return map[string][]string{
		".": {"applyHead", "checkHead", "checkVote", "errOutOfOrder", "errOtherTranscript", "checkRefs", "leave",
			"applyPart", "openPart", "proceed", "nextRound", "newInbox", "verified", "join", "count", "store"},
		"keygen":    {"Verify", "Next", "open", "values", "checkUnits"},
		"propagate": {"Verify", "Next", "match", "checkPolicies", "decrypt", "scoresOf", "Add", "checkedSources", "compare", "checkTags"},
		"../schema": {"Count", "Follows"},
	}
}

// errorsWithoutRow maps each error that has no row in the cheat tables to the reason: cheating
// cannot trigger it, it is passed up from a function with its own rows, or another test covers it.
func errorsWithoutRow() map[string]string {
	const (
		checked  = "Verify has refused it before"
		passedUp = "returned by a function that has rows"
		own      = "see TestChangedInput"
		stale    = "see TestStale"
		lies     = "see TestLiesInProtocol6 in package propagate"
	)
	return map[string]string{
		"keygen search.Verify 1":             passedUp,
		"keygen search.Verify 2":             passedUp,
		"keygen search.Next 1":               passedUp,
		"keygen search.Next 2":               passedUp,
		"keygen sieve.Next 1":                checked,
		"keygen reduce.Next 1":               checked,
		"keygen candidates.Next 1":           checked,
		"keygen moduli.Next 1":               checked,
		"keygen moduli.Next 2":               passedUp,
		"keygen biprimality.Next 1":          checked,
		"keygen biprimality.Next 2":          passedUp,
		"keygen share.Next 1":                checked,
		"keygen share.Next 2":                checked,
		"keygen rescale.Next 1":              checked,
		"keygen product.Next 1":              checked,
		"keygen theta.Next 1":                checked,
		"keygen theta.Next 3":                "a key of units is valid",
		"keygen prove.Next 1":                checked,
		"propagate agree.Next 1":             checked,
		"propagate agree.Next 2":             own,
		"propagate match.Verify 1":           passedUp,
		"propagate match.Next 1":             passedUp,
		"propagate match.Next 2":             passedUp,
		"propagate accept.Next 1":            "Config.Validate has checked the parameters of the key",
		"propagate ownKey.Next 1":            passedUp,
		"propagate mask.Verify 1":            lies,
		"propagate flags.Next 1":             lies,
		"propagate release.Next 1":           "see TestLostShareGivesNoResult in package replaytest",
		"propagate release.Next 2":           lies,
		"propagate agree.Verify 1":           passedUp,
		"propagate setup.match 1":            passedUp,
		"propagate comparison.compare 1":     passedUp,
		"propagate agree.Next 3":             "a refusal, see TestPaddingIsRefused in package riskprop",
		"propagate agree.Next 4":             passedUp,
		"propagate agreed.checkPolicies 2":   "see TestMaxUnmatched and TestLyingTags in package propagate",
		"propagate agreed.checkPolicies 3":   "the party's own data, see TestPolicies",
		"propagate scores.Next 1":            passedUp,
		"propagate final.Verify 1":           "the party's own message",
		"propagate final.Next 1":             checked,
		"propagate open.Verify 1":            "the party's own message",
		"propagate open.Next 1":              checked,
		"propagate open.Next 2":              checked,
		"propagate open.Next 3":              passedUp,
		"propagate open.decrypt 1":           "only in a replay without the share of the key",
		"propagate open.decrypt 2":           "see TestCopiedResiduesDoNotDecrypt in package propagate",
		"party Machine.applyHead 1":          stale,
		"party Machine.applyHead 2":          "see TestAborts",
		"party Machine.applyHead 3":          passedUp,
		"party Machine.applyHead 4":          passedUp,
		"party Machine.applyHead 5":          passedUp,
		"party Machine.applyHead 6":          passedUp,
		"party Machine.applyHead 7":          passedUp,
		"party Machine.checkHead 1":          passedUp,
		"party Machine.checkHead 2":          passedUp,
		"party Machine.checkHead 3":          passedUp,
		"party Machine.checkHead 4":          passedUp,
		"party Machine.checkHead 5":          passedUp,
		"party Machine.checkHead 6":          passedUp,
		"party Machine.checkVote 2":          passedUp,
		"party Machine.leave 1":              passedUp,
		"party Machine.proceed 1":            "see TestTooManyAbort",
		"party Machine.proceed 2":            passedUp,
		"party Machine.nextRound 1":          passedUp,
		"party Machine.nextRound 2":          passedUp,
		"party Machine.newInbox 1":           passedUp,
		"party Machine.newInbox 2":           "collects what Verify says about the manifests, see TestDisagreement in package keygen",
		"party Machine.newInbox 3":           "see TestTooManyFaults",
		"party Machine.verified 1":           passedUp,
		"party Machine.verified 2":           passedUp,
		"party Machine.verified 3":           passedUp,
		"party Machine.verified 4":           passedUp,
		"party Machine.count 1":              passedUp,
		"party Machine.errOutOfOrder 1":      "see TestChangedInput",
		"party Machine.checkRefs 2":          "see TestUnplannedRecipient",
		"party Machine.errOtherTranscript 1": "see TestRosterMismatch in package node",
		"party Machine.applyPart 1":          stale,
		"party Machine.applyPart 4":          passedUp,
		"party Machine.openPart 2":           passedUp,
		"party Machine.join 1":               passedUp,
		"party Machine.store 1":              passedUp,
		"party Machine.store 3":              passedUp,
	}
}

// TestEveryErrorHasARow checks that each error return in checkingFunctions is either covered by a
// cheat table row or listed in errorsWithoutRow. It also rejects labels that match no error return.
func TestEveryErrorHasARow(t *testing.T) {
	named, reasons := namedErrors(t), errorsWithoutRow()
	found := make(map[string]bool)
	for folder, functions := range checkingFunctions() {
		for _, name := range errorsOf(t, folder, functions) {
			found[name] = true
			if _, excused := reasons[name]; named[name] == excused {
				t.Errorf("%s: in a table: %t, excused: %t", name, named[name], excused)
			}
		}
	}
	for name := range reasons {
		named[name] = true
	}
	for name := range named {
		if !found[name] {
			t.Errorf("%s: there is no such error", name)
		}
	}
}

// errorsOf returns a label for each error return of the named functions in folder. For example,
// "keygen theta.Next 2" is that method's second error return.
func errorsOf(t *testing.T, folder string, functions []string) []string {
	t.Helper()
	var names []string
	for _, file := range parse(t, folder, func(path string) bool { return !strings.HasSuffix(path, "_test.go") }) {
		for _, decl := range file.Decls {
			f, ok := decl.(*ast.FuncDecl)
			if !ok || !slices.Contains(functions, f.Name.Name) {
				continue
			}
			label := strings.TrimSpace(file.Name.Name + " " + receiver(f) + f.Name.Name)
			for i := range countErrorReturns(f) {
				names = append(names, fmt.Sprintf("%s %d", label, i+1))
			}
		}
	}
	return names
}

// receiver returns f's receiver type followed by a dot, or "" if f is not a method.
func receiver(f *ast.FuncDecl) string {
	if f.Recv == nil {
		return ""
	}
	kind := f.Recv.List[0].Type
	if star, ok := kind.(*ast.StarExpr); ok {
		kind = star.X
	}
	return kind.(*ast.Ident).Name + "."
}

// countErrorReturns counts the return statements in f whose last result is not nil, ignoring
// function literals.
func countErrorReturns(f *ast.FuncDecl) int {
	count := 0
	ast.Inspect(f.Body, func(node ast.Node) bool {
		if _, inner := node.(*ast.FuncLit); inner {
			return false
		}
		if ret, ok := node.(*ast.ReturnStmt); ok && len(ret.Results) > 0 {
			last, ok := ret.Results[len(ret.Results)-1].(*ast.Ident)
			if !ok || last.Name != "nil" {
				count++
			}
		}
		return true
	})
	return count
}

// namedErrors returns the error labels, in the format of errorsOf, that appear in the other cheat
// test files.
func namedErrors(t *testing.T) map[string]bool {
	t.Helper()
	form := regexp.MustCompile(`^(party|keygen|propagate|schema) [A-Za-z.]+ [1-9]$`)
	named := make(map[string]bool)
	for _, file := range parse(t, ".", func(path string) bool {
		return strings.HasPrefix(path, "cheat") && path != "cheat_rows_test.go"
	}) {
		ast.Inspect(file, func(node ast.Node) bool {
			if lit, ok := node.(*ast.BasicLit); ok && lit.Kind == token.STRING {
				if text, err := strconv.Unquote(lit.Value); err == nil && form.MatchString(text) {
					named[text] = true
				}
			}
			return true
		})
	}
	return named
}

// parse parses the Go files in folder whose names satisfy wanted.
func parse(t *testing.T, folder string, wanted func(name string) bool) []*ast.File {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(folder, "*.go"))
	if err != nil {
		t.Fatal(err)
	}
	var files []*ast.File
	for _, path := range paths {
		if !wanted(filepath.Base(path)) {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	if len(files) == 0 {
		t.Fatalf("no Go files in %s", folder)
	}
	return files
}
