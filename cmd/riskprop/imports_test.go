package main

import (
	"errors"
	"fmt"
	"go/parser"
	"go/token"
	"path"
	"slices"
	"strings"
	"testing"

	"riskprop/bus/serverconf"
	"riskprop/party/partytest/hermetic"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// layers returns the layers of docs/architecture.md, lowest first. Each lists the roots of its
// packages. The longest matching root decides, so a new package belongs to its parent's layer, and
// one directly below party is a service.
func layers() []struct{ name, roots string } {
	return []struct{ name, roots string }{
		{"log", "bus"},
		{"base", `schema crypto exampledata party/ledger/tabular party/ledger/internal party/ledger/warning
			party/dates party/human party/parallel party/internal/snapshot
			party/partytest/long party/partytest/hermetic`},
		{"core", `party/. party/keygen party/propagate party/month party/ledger party/partytest
			party/internal/job party/internal/mangled`},
		{"driver", "party/node"},
		{"services", "party"},
		{"results", "party/analysis party/internal/page"},
		{"audit", "party/audit"},
		{"month", "party/riskprop/internal"},
		{"library", "party/riskprop party/internal/replaytest party/partytest/testbed"},
		{"command", "cmd"},
	}
}

// layerOf returns the index in layers of the package in folder.
func layerOf(folder string) (index int) {
	longest := 0
	for i, layer := range layers() {
		for root := range strings.FieldsSeq(layer.roots) {
			if isWithin(folder+"/.", root) && len(root) > longest { // "x/." matches only x itself
				index = i
				longest = len(root)
			}
		}
	}
	return index
}

// backendChoice reads an environment variable. It is the only impure package that pure ones import.
const backendChoice = "crypto/modular/internal/choice"

// isPure reports whether the package in folder must work without files, network, clock, logging and
// system randomness, so that its results can be replayed.
func isPure(folder string) bool {
	const others = `schema crypto party/ledger party/parallel party/internal/snapshot
		party/analysis/internal/cases party/analysis/internal/htmlreport/layered`
	isListed := isWithinAny(folder, strings.Fields(others)) && folder != backendChoice
	return isListed || layers()[layerOf(folder)].name == "core"
}

// impurePackages returns the standard packages that provide I/O or nondeterminism. Pure packages
// may not import them or their subpackages.
func impurePackages() []string {
	return []string{"C", "crypto/rand", "log", "math/rand", "net", "os", "plugin", "syscall", "time"}
}

// allowedImporters maps each restricted third-party module to the only folders that may import it.
func allowedImporters() map[string]string {
	return map[string]string{
		"github.com/nats-io/nats.go":        "bus/jet party/riskprop/internal/workers party/riskprop cmd/example",
		"github.com/nats-io/nats-server/v2": "bus/natsserver bus/jet",
		"github.com/vmihailenco/msgpack/v5": "schema",
		"github.com/goccy/go-yaml":          "party/config",
		"github.com/google/differential-privacy": "cmd/riskprop/internal/bank/learn " +
			"cmd/riskprop/internal/evaluator/evaluate",
		"filippo.io/age":                     "party/config",
		"github.com/klauspost/compress/s2":   "bus/jet",
		"github.com/parquet-go/parquet-go":   "cmd/riskprop/internal/convert/tables",
		"github.com/klauspost/compress/zstd": "cmd/riskprop/internal/convert/tables party/bank/store",
		"github.com/xuri/excelize/v2":        "cmd/riskprop/internal/convert/tables",
	}
}

const module = "riskprop"

// isWithin reports whether path is root or a descendant of it.
func isWithin(path, root string) bool { return path == root || strings.HasPrefix(path, root+"/") }

// isWithinAny reports whether path is within one of roots.
func isWithinAny(path string, roots []string) bool {
	return slices.ContainsFunc(roots, func(root string) bool { return isWithin(path, root) })
}

var errImpure = errors.New("the core must stay pure")

// checkImport returns an error if the non-test files in folder may not import path.
func checkImport(folder, path string) error {
	first, target, _ := strings.Cut(path, "/")
	if first == module {
		return checkLayers(folder, target)
	}
	for dependency, owners := range allowedImporters() {
		if !isWithin(path, dependency) {
			continue
		}
		if !slices.Contains(strings.Fields(owners), folder) {
			return fmt.Errorf("only %s may import it", owners)
		}
		return nil
	}
	isThirdParty := strings.Contains(first, ".") && !isWithin(path, "golang.org/x")
	if isPure(folder) && (isThirdParty || isWithinAny(path, impurePackages())) {
		return errImpure
	}
	return nil
}

// checkLayers returns an error if folder may not import target, another folder of this module.
func checkLayers(folder, target string) error {
	const cli = "cmd/riskprop/internal/cli"
	isEngine := func(folder string) bool {
		return isWithinAny(folder, []string{"cmd/riskprop/internal/engine", "cmd/riskprop/internal/convert"})
	}
	top, _, _ := strings.Cut(folder, "/")
	from, to := layerOf(folder), layerOf(target)
	isCommand := isWithin(target, "cmd/riskprop") && !isWithin(target, cli) && !isEngine(target)
	switch {
	case to > from:
		return fmt.Errorf("the layer %q is below %q", layers()[from].name, layers()[to].name)
	case isPure(folder) && !isPure(target) && target != backendChoice:
		return errImpure
	case top != "party" && top != "cmd" && !isWithin(target, top):
		return fmt.Errorf("%s must not depend on the rest of the module", top)
	case folder == "party/node" && !slices.Contains([]string{"party", "schema", "bus", "bus/disk"}, target):
		return errors.New("the driver must work with any log and protocol")
	case isCommand && folder != cli && !isWithin(target, folder):
		return errors.New("only the command line may import a command")
	case isEngine(folder) && isWithin(target, cli):
		return errors.New("engines must not use flags or the terminal")
	}
	return nil
}

// imports maps each package folder to the imports of its non-test files, ignoring build
// constraints.
func imports(t *testing.T) map[string][]string {
	t.Helper()
	found := map[string][]string{}
	for _, name := range goFiles(t) {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, readPage(t, name), parser.ImportsOnly)
		if err != nil {
			t.Fatal(err)
		}
		folder := path.Dir(name)
		found[folder] = append(found[folder], []string{}...) // record the folder even if it imports nothing
		for _, spec := range file.Imports {
			found[folder] = append(found[folder], strings.Trim(spec.Path.Value, `"`))
		}
	}
	return found
}

func TestImportsFollowRules(t *testing.T) {
	t.Parallel()
	for folder, paths := range imports(t) {
		slices.Sort(paths)
		for _, path := range slices.Compact(paths) {
			if err := checkImport(folder, path); err != nil {
				t.Errorf("%s imports %s: %v", folder, path, err)
			}
		}
	}
}

// TestForbiddenImports checks that each rule rejects an import, also in a package that is new.
func TestForbiddenImports(t *testing.T) {
	const internal = "cmd/riskprop/internal/"
	for _, test := range []struct{ folder, path string }{
		{"party/config", "riskprop/party/analysis"},
		{"party/new", "riskprop/party/audit"},
		{"party/ledger/tabular", "riskprop/party/ledger"},
		{"party/riskprop", "riskprop/cmd/internal/cluster"},
		{"crypto/sample", "crypto/rand"},
		{"crypto/modular", "os/exec"},
		{"schema", "time"},
		{"party", "riskprop/bus"},
		{"party/keygen/internal/new", "math/rand/v2"},
		{"party/keygen", "github.com/rs/zerolog"},
		{"party/propagate", "riskprop/party/human"},
		{"crypto/seal", "riskprop/schema"},
		{"bus/jet", "riskprop/schema"},
		{"party/node", "riskprop/bus/jet"},
		{"party/audit", "github.com/nats-io/nats.go/jetstream"},
		{internal + "cli", "github.com/vmihailenco/msgpack/v5"},
		{internal + "bank/check", "riskprop/" + internal + "bank/doctor"},
		{internal + "cli/ui", "riskprop/" + internal + "bank/participate"},
		{internal + "engine/monitor", "riskprop/" + internal + "cli/ui"},
		{internal + "convert/cell", "riskprop/" + internal + "cli/ui"},
	} {
		if checkImport(test.folder, test.path) == nil {
			t.Errorf("%s may import %s, want an error", test.folder, test.path)
		}
	}
}

// TestMaxMembersAgree checks that the server configuration and the roster have the same member
// limit. The constant is duplicated because the bus packages may not import schema.
func TestMaxMembersAgree(t *testing.T) {
	long.NoRace(t)
	if serverconf.MaxMembers != schema.MaxMembers {
		t.Errorf("%d members on the servers, %d in a roster", serverconf.MaxMembers, schema.MaxMembers)
	}
}

// TestLibraryRegistersNoHandlers checks that no public package adds a handler to
// http.DefaultServeMux, except those whose purpose is to run nats-server.
func TestLibraryRegistersNoHandlers(t *testing.T) {
	t.Parallel()
	servers := []string{"bus/natsserver", "bus/serverconf/servertest", "party/partytest/testbed"}
	registering := []string{"expvar", "net/http/pprof", "golang.org/x/net/trace"}
	args := append([]string{"list", "-f", `{{.ImportPath}} {{join .Deps " "}}`}, publicPackages(t)...)
	out, err := hermetic.Go(args...).Output()
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(out)) {
		linked := strings.Fields(line)
		folder := strings.TrimPrefix(linked[0], module+"/")
		got := slices.DeleteFunc(linked, func(path string) bool { return !slices.Contains(registering, path) })
		if want := slices.Contains(servers, folder); (len(got) > 0) != want {
			t.Errorf("%s links %q; want handlers: %v", folder, got, want)
		}
	}
}
