package main

import (
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	"riskprop/party/partytest/hermetic"
)

// TestEveryFuzzHasSeeds checks that every Fuzz function of the module has seeds in its testdata, so
// that a lost corpus is noticed.
func TestEveryFuzzHasSeeds(t *testing.T) {
	t.Parallel()
	count := 0
	for _, file := range goFiles(t) {
		for _, name := range captures(`(?m)^func (Fuzz\w*)\(\w+ \*testing\.F\)`, readPage(t, file)) {
			count++
			corpus := path.Join(path.Dir(file), "testdata/fuzz", name)
			if !slices.ContainsFunc(projectFiles(t), func(seed string) bool { return path.Dir(seed) == corpus }) {
				t.Errorf("%s: %s has no seeds in %s", file, name, corpus)
			}
		}
	}
	if count == 0 {
		t.Error("found no Fuzz functions")
	}
}

// Every test binary that links code which reads the environment must also link package hermetic.
// The client and the commands, which read further variables, all import party/config.
func TestHermeticIsImportedWhereNeeded(t *testing.T) {
	t.Parallel()
	const isolation = "riskprop/party/partytest/hermetic"
	packages := make(map[string]bool)
	for _, file := range goFiles(t) {
		packages[path.Join(module, path.Dir(file))] = true
	}
	// With -e, a package whose files are all excluded by build constraints is not an error.
	args := []string{"list", "-e", "-test", "-f", `{{.ImportPath}} {{join .Deps " "}}`}
	list := hermetic.Go(slices.AppendSeq(args, maps.Keys(packages))...)
	list.Stderr = t.Output()
	out, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	readsEnv := func(path string) bool {
		return slices.Contains([]string{"riskprop/party/config", "riskprop/crypto/modular", "net/http"}, path)
	}
	checked := 0
	for line := range strings.Lines(string(out)) {
		paths := strings.Fields(line)
		name, isTest := strings.CutSuffix(paths[0], ".test")
		if !isTest || !slices.ContainsFunc(paths, readsEnv) {
			continue
		}
		checked++
		if !slices.Contains(paths, isolation) {
			t.Errorf("add import _ %q to a test file of %s", isolation, name)
		}
	}
	if checked == 0 {
		t.Error("go list found no tests")
	}
}
