package main

import (
	"fmt"
	"go/parser"
	"go/token"
	"path"
	"slices"
	"strings"
	"testing"

	"riskprop/bus/serverconf"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// An importRule lists the imports allowed in one folder's non-test files. Standard library imports
// are restricted only by kind.
type importRule struct {
	folder     string
	kind       kind
	local      string // allowed folders of this module; "x/*" matches all below x, "*" matches all
	thirdParty string // allowed third-party modules; "*" matches all, subject to allowedImporters
}

type kind string

const (
	pure  kind = "pure"  // no files, network, clock, logging or randomness; see impurePackages
	shell kind = "shell" // may perform I/O
)

// importRules returns the allowed imports of every package. The tests fail on an unlisted import, a
// package without a rule, or a rule without a package.
func importRules() []importRule {
	const std, x, zerolog, command = "", "golang.org/x", "github.com/rs/zerolog", "cmd/riskprop/internal"
	return slices.Concat(commandRules(), []importRule{
		// Arithmetic and cryptographic primitives.
		{"crypto/modular", pure, "crypto/modular/internal/*", x},
		{"crypto/modular/internal/avx2", pure, "", x},
		{"crypto/modular/internal/ifma", pure, "", x},
		{"crypto/modular/internal/scalar", pure, "", x},
		{"crypto/modular/internal/kerneltest", pure, "", std},
		{"crypto/modular/internal/choice", shell, "", std}, // reads the backend choice from the environment
		{"crypto/paillier", pure, "crypto/*", x},
		{"crypto/paillier/pailliertest", pure, "crypto/*", std},
		{"crypto/shamir", pure, "crypto/*", x},
		{"crypto/biprime", pure, "crypto/*", x},
		{"crypto/sample", pure, "crypto/*", x},
		{"crypto/fixed", pure, "crypto/*", x},
		{"crypto/seal", pure, "crypto/*", x},
		{"crypto/ladder", pure, "crypto/sample", std},

		// Parsing of user-supplied tables.
		{"party/ledger/tabular", pure, "", x},

		// Parallel loops and sorting.
		{"party/parallel", pure, "", std},

		// A hash table, and the encoding of cached values.
		{"party/ledger/internal/idtable", pure, "", std},
		{"party/internal/snapshot", pure, "party/parallel", std},

		// The format of log records.
		{"schema", pure, "", "github.com/vmihailenco/msgpack/v5"},

		// The protocol's state machine, rounds and input data.
		{"party", pure, "schema crypto/sample crypto/seal party/parallel", std},
		{"party/internal/job", pure, "crypto/*", std},
		{"party/keygen", pure, "party party/keygen/internal/verify schema crypto/*", std},
		{"party/keygen/internal/verify", pure, "crypto/*", std},
		{"party/propagate", pure, "party schema crypto/* party/internal/job party/keygen party/ledger party/plain " +
			"party/parallel", std},
		{"party/ledger", pure, "crypto/fixed party/ledger/internal/idtable party/internal/snapshot " +
			"party/ledger/tabular party/parallel", x},
		{"party/cases", pure, "party/ledger party/parallel", std},
		{"party/plain", pure, "party/parallel party/ledger schema crypto/fixed crypto/ladder crypto/sample",
			std},
		{"party/partytest", pure, "party schema crypto/seal", std},

		// The logic of the monthly workflow.
		{"party/month", pure, "schema", std},
		{"party/internal/alarm", pure, "", std},
		{"party/internal/step", pure, "schema party/month party/internal/alarm", std},

		// Test selection and environment isolation.
		{"party/partytest/long", shell, "party/partytest/hermetic", std},
		{"party/partytest/hermetic", shell, "", std},

		// The packages that connect a party to the log.
		{"party/node", shell, "party schema bus", zerolog},
		{"party/session", shell, "party party/keygen party/propagate party/node party/human schema bus", zerolog},

		// The library built on the core packages above, lowest layer first.
		{"party/dates", shell, "", std},
		{"party/export", shell, "party/config bus/disk", std},
		{"party/internal/store", shell, "bus/disk schema party/dates party/internal/step", std},
		{"party/human", shell, "", std},
		{"party/internal/behaviour", shell, "", std},
		{"party/internal/scrypt", shell, "", std},
		{"party/internal/page", shell, "party/parallel", std},
		{"party/analysis/internal/htmlreport/layered", pure, "", std},
		{"party/internal/page/pagetest", shell, "party/partytest/long", "github.com/chromedp"},
		{"party/internal/prose", shell, "party/human", "golang.org/x/text"},
		{"party/analysis/internal/htmlreport", shell, "party/cases party/human party/ledger party/internal/page " +
			"party/analysis/internal/htmlreport/layered party/internal/prose", "golang.org/x/net/html"},
		{"party/config", shell, "bus/disk schema crypto/* party party/keygen party/propagate party/ledger party/ledger/tabular " +
			"party/dates party/human party/internal/scrypt party/internal/store",
			"filippo.io/age github.com/goccy/go-yaml github.com/nats-io/nkeys " +
				"github.com/synadia-io/orbit.go/natscontext " + x},
		{"party/analysis", shell, "bus/disk schema crypto/fixed party/cache party/config party/dates party/human " +
			"party/internal/page party/internal/prose party/analysis/internal/htmlreport " +
			"party/parallel party/cases party/ledger " +
			"party/ledger/tabular party/plain party/internal/behaviour party/internal/store",
			"gonum.org/v1/gonum"},
		{"party/learn", shell, "schema party/internal/behaviour party/parallel party/ledger " +
			"party/ledger/tabular party/internal/snapshot", "gonum.org/v1/gonum"},
		{"party/cache", shell, "bus/disk party/config party/internal/snapshot party/internal/store " +
			"party/learn party/ledger party/parallel",
			"github.com/minio/highwayhash"},
		{"party/client", shell, "bus bus/jet schema party party/config party/human party/keygen party/month " +
			"party/node party/session", zerolog + " " + x},
		{"party/riskprop/internal/workers", shell, "crypto/modular party/client party/config party/human party/internal/job " +
			"party/parallel", "github.com/nats-io/nats.go"},
		{"party/internal/evidence", shell, "bus bus/archive schema party party/config party/session", std},
		{"party/audit/internal/heads", shell, "bus bus/archive schema crypto/ladder party party/client party/config " +
			"party/human party/propagate party/session party/internal/evidence", std},
		{"party/audit/internal/register", shell, "bus schema party party/client party/config party/dates party/human " +
			"party/month party/session party/internal/evidence party/audit/internal/heads party/internal/prose " +
			"party/internal/store", std},
		{"party/audit", shell, "bus bus/archive bus/disk bus/jet schema crypto/fixed crypto/seal party party/*",
			zerolog},
		{"party/local", shell, "bus bus/jet bus/natsserver schema party party/*", zerolog},
		{"party/riskprop/internal/sent", shell, "bus schema party party/client party/config party/internal/store " +
			"party/node party/session", std},
		{"party/riskprop/internal/notify", shell, "party/client party/human party/internal/store", std},
		{"party/riskprop/internal/datadir", shell, "party/cache party/client party/config party/riskprop/internal/notify " +
			"party/internal/step party/internal/store", std},
		{"party/riskprop/internal/outcomes", shell, "bus/disk party/client party/config party/human party/ledger " +
			"party/ledger/tabular party/internal/alarm party/riskprop/internal/datadir party/riskprop/internal/notify " +
			"party/internal/store", std},
		{"party/riskprop/internal/inputs", shell, "bus/disk schema party/client party/config party/export party/human " +
			"party/learn party/ledger party/propagate party/internal/alarm party/riskprop/internal/datadir " +
			"party/riskprop/internal/notify party/riskprop/internal/outcomes party/internal/step party/internal/store",
			"github.com/minio/highwayhash"},
		{"party/riskprop/internal/monthreport", shell, "bus/disk party/analysis party/client party/config party/ledger " +
			"party/propagate party/riskprop/internal/datadir party/riskprop/internal/notify party/riskprop/internal/outcomes " +
			"party/internal/step party/internal/store", std},
		{"party/riskprop", shell, "bus bus/disk bus/jet schema party party/*", "github.com/nats-io/nats.go"},
		{"party/internal/replaytest", shell, "bus bus/mem schema party party/*", zerolog},
		{"party/partytest/testbed", shell, "bus bus/* schema party party/*", zerolog},

		// Log storage and transport, which treat records as opaque bytes.
		{"bus", shell, "", x},
		{"bus/mem", shell, "bus", std},
		{"bus/archive", shell, "bus bus/disk", std},
		{"bus/certificate", shell, "", std},
		{"bus/disk", shell, "", x},
		{"bus/jet", shell, "bus", "github.com/nats-io/nats.go github.com/klauspost/compress/s2 " +
			"github.com/nats-io/nats-server/v2/server/archive"},
		{"bus/natsserver", shell, "bus bus/certificate bus/disk", "github.com/nats-io/nats-server/v2 " + x + " " + zerolog},
		{"bus/serverconf", shell, "bus bus/jet", std},
		{"bus/serverconf/servertest", shell, "bus/certificate bus/linktest bus/natsserver bus/serverconf bus/jet",
			"github.com/nats-io/nkeys " + zerolog},
		{"bus/linktest", shell, "", std},
		{"bus/bustest", shell, "bus", "pgregory.net/rapid"},

		// The riskprop command. See commandRules for its subcommands.
		{"cmd/riskprop", shell, command + "/cli", std},
		{command + "/cli", shell, command + "/* party party/* crypto/modular", "*"},
		{command + "/cli/clitest", shell, command + "/cli bus/linktest exampledata party/ledger party/partytest/*", "*"},

		// An example of library use, which must not need the lower-level packages.
		{"cmd/example", shell, "party/riskprop party/config party/analysis bus/natsserver",
			"github.com/nats-io/nats.go " + x},

		// Example data.
		{"exampledata", shell, "", std},

		// Tools that drive the binary as a black box, through files, output and exit statuses.
		{"cmd/internal/cluster", shell, "bus/linktest", std},
		{"cmd/soak", shell, "cmd/internal/cluster bus/linktest party/analysis party/ledger", "github.com/alecthomas/kong"},
	})
}

// commandRules returns the import rules for cmd/riskprop/internal. Engine packages may import the
// library and other engines, but not the flag and terminal helpers under cli. A command may also
// import those helpers and its own subpackages, but no other command.
func commandRules() (rows []importRule) {
	const (
		internal = "cmd/riskprop/internal/"
		engines  = `convert convert/cell convert/columns convert/preset convert/sniff
			cost headorder infer logspec monitor naive tables usage`
		helpers  = "flags folders metricstest service ui"
		commands = `auditor/audit auditor/audit/rounds
			bank/check bank/doctor bank/learn bank/participate bank/prepare bank/worker
			consortium/setup consortium/status consortium/status/watch
			evaluator/bench evaluator/demo evaluator/demo/trial evaluator/evaluate evaluator/gen
			investigator/results
			operator/logadmin operator/server`
	)
	ours := "bus bus/* crypto/* schema party party/* exampledata cmd/internal/cluster " + internal + "engine/*"
	for name := range strings.FieldsSeq(engines) {
		rows = append(rows, importRule{internal + "engine/" + name, shell, ours, "*"})
	}
	for name := range strings.FieldsSeq(helpers) {
		ours += " " + internal + "cli/" + name
	}
	for name := range strings.FieldsSeq(helpers) {
		rows = append(rows, importRule{internal + "cli/" + name, shell, ours, "*"})
	}
	for name := range strings.FieldsSeq(commands) {
		rows = append(rows, importRule{internal + name, shell, ours + " " + internal + name + "/*", "*"})
	}
	return rows
}

// impurePackages returns the standard packages that provide I/O or nondeterminism. Pure packages
// may not import them or their subpackages.
func impurePackages() []string {
	return []string{"C", "crypto/rand", "log", "math/rand", "net", "os", "plugin", "syscall", "time"}
}

// allowedImporters maps each restricted third-party module to the only folders that may import it.
// It overrides "*" in an importRule.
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
		"github.com/parquet-go/parquet-go":   "cmd/riskprop/internal/engine/tables",
		"github.com/klauspost/compress/zstd": "cmd/riskprop/internal/engine/tables",
		"github.com/xuri/excelize/v2":        "cmd/riskprop/internal/engine/tables",
	}
}

const module = "riskprop"

// isWithin reports whether path is root or a descendant of it.
func isWithin(path, root string) bool { return path == root || strings.HasPrefix(path, root+"/") }

// check returns an error if r.folder may not import path.
func (r importRule) check(path string) error {
	first, rest, _ := strings.Cut(path, "/")
	switch {
	case first == module:
		if !slices.ContainsFunc(strings.Fields(r.local), func(allowed string) bool { return matchesFolder(allowed, rest) }) {
			return fmt.Errorf("%s must not import %s, only %q of this module", r.folder, path, r.local)
		}
	case strings.Contains(first, "."):
		for owned, owner := range allowedImporters() {
			if isWithin(path, owned) && !slices.Contains(strings.Fields(owner), r.folder) {
				return fmt.Errorf("%s must not import %s: only %s does", r.folder, path, owner)
			}
		}
		if !slices.ContainsFunc(strings.Fields(r.thirdParty), func(allowed string) bool { return allowed == "*" || isWithin(path, allowed) }) {
			return fmt.Errorf("%s must not import %s, only %q of others", r.folder, path, r.thirdParty)
		}
	case r.kind == pure && slices.ContainsFunc(impurePackages(), func(root string) bool { return isWithin(path, root) }):
		return fmt.Errorf("%s is pure and must not import %s", r.folder, path)
	}
	return nil
}

// matchesFolder reports whether allowed, a pattern from importRule.local, matches folder.
func matchesFolder(allowed, folder string) bool {
	parent, all := strings.CutSuffix(allowed, "/*")
	return allowed == "*" || allowed == folder || (all && strings.HasPrefix(folder, parent+"/"))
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
	found := imports(t)
	rows := map[string]importRule{}
	for _, r := range importRules() {
		if _, twice := rows[r.folder]; twice {
			t.Errorf("%s has two rows", r.folder)
		}
		rows[r.folder] = r
		if _, there := found[r.folder]; !there {
			t.Errorf("%s has a row and no Go files", r.folder)
		}
	}
	for folder, paths := range found {
		r, there := rows[folder]
		if !there {
			t.Errorf("%s has Go files and no row in the table", folder)
			continue
		}
		slices.Sort(paths)
		for _, path := range slices.Compact(paths) {
			if err := r.check(path); err != nil {
				t.Error(err)
			}
		}
	}
}

// TestImportRuleCheck tests the import checker itself on known forbidden and allowed imports, and
// pins the set of pure packages.
func TestImportRuleCheck(t *testing.T) {
	rows := map[string]importRule{}
	for _, r := range importRules() {
		rows[r.folder] = r
	}
	for _, arrow := range []string{
		"crypto/seal -> riskprop/schema", "crypto/seal -> github.com/rs/zerolog", "crypto/sample -> crypto/rand",
		"crypto/modular -> os", "crypto/modular -> os/exec", "crypto/modular -> C", "crypto/modular -> golang.org/xyz",
		"crypto/shamir -> math/rand/v2", "crypto/shamir -> riskprop/cryptography",
		"schema -> riskprop/crypto/seal", "schema -> riskprop/party", "schema -> time", "schema -> net/netip", "schema -> log/slog",
		"party -> riskprop/crypto/paillier", "party -> riskprop/bus", "party -> riskprop/party/keygen", "party -> riskprop",
		"party/keygen -> riskprop/party/propagate", "party/propagate -> riskprop/party/node", "party/keygen -> github.com/rs/zerolog",
		"party/ledger -> riskprop/schema", "party/plain -> riskprop/party", "party/ledger -> os", "party/partytest -> riskprop/bus",
		"party/node -> riskprop/bus/jet", "party/node -> github.com/nats-io/nats.go", "party/node -> riskprop/crypto/seal",
		"bus -> riskprop/schema", "bus/mem -> riskprop/bus/jet", "bus/jet -> riskprop/schema",
		"bus/natsserver -> github.com/nats-io/nats.go", "bus/jet -> github.com/nats-io/nats-server/v2/server",
		"cmd/riskprop/internal/cli -> github.com/nats-io/nats.go/jetstream",
		"cmd/riskprop/internal/cli -> github.com/vmihailenco/msgpack/v5",
		"exampledata -> riskprop/party/ledger", "party/analysis -> riskprop/party/client",
		"cmd/riskprop/internal/auditor/audit -> riskprop/cmd/riskprop/internal/consortium/status",
		"cmd/riskprop/internal/cli/ui -> riskprop/cmd/riskprop/internal/bank/participate",
		"cmd/riskprop/internal/engine/tables -> riskprop/cmd/riskprop/internal/cli/ui",
	} {
		folder, path, _ := strings.Cut(arrow, " -> ")
		if r, there := rows[folder]; !there || r.check(path) == nil {
			t.Errorf("%s is allowed", arrow)
		}
	}
	for _, arrow := range []string{
		"crypto/seal -> crypto/ecdh", "crypto/modular -> golang.org/x/sys/cpu", "crypto/paillier -> riskprop/crypto/shamir",
		"schema -> github.com/vmihailenco/msgpack/v5", "party/node -> time", "bus/jet -> github.com/nats-io/nats.go/jetstream",
		"cmd/riskprop/internal/bank/participate -> riskprop/party/node",
		"cmd/riskprop/internal/cli -> github.com/alecthomas/kong",
		"exampledata -> math/rand/v2",
	} {
		folder, path, _ := strings.Cut(arrow, " -> ")
		if err := rows[folder].check(path); err != nil {
			t.Error(err)
		}
	}
	for folder, r := range rows {
		isPureCrypto := isWithin(folder, "crypto") && folder != "crypto/modular/internal/choice"
		core := isPureCrypto || slices.Contains(strings.Fields(
			"schema party party/keygen party/propagate party/ledger party/ledger/tabular party/plain party/partytest "+
				"party/cases party/internal/job party/analysis/internal/htmlreport/layered party/parallel "+
				"party/ledger/internal/idtable party/internal/snapshot party/month party/internal/step "+
				"party/internal/alarm party/keygen/internal/verify"), folder)
		if core != (r.kind == pure) {
			t.Errorf("%s is %s", folder, r.kind)
		}
	}
}

// TestPackagesLinkToEntryPoint checks that every other public package's comment links to
// party/riskprop, the library's entry point.
func TestPackagesLinkToEntryPoint(t *testing.T) {
	for folder := range imports(t) {
		if isWithin(folder, "cmd") || strings.Contains(folder, "/internal") || folder == "party/riskprop" {
			continue
		}
		leads := func(name string) bool {
			const mode = parser.PackageClauseOnly | parser.ParseComments
			file, err := parser.ParseFile(token.NewFileSet(), name, readPage(t, name), mode)
			return err == nil && strings.Contains(file.Doc.Text(), "[riskprop/party/riskprop]")
		}
		if !slices.ContainsFunc(globProject(t, folder+"/*.go"), leads) {
			t.Errorf("the package comment of %s does not link to [riskprop/party/riskprop]", folder)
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
