package main

import (
	"errors"
	"go/parser"
	"go/token"
	"io"
	"io/fs"
	"log"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"

	"riskprop/bus/linktest"
	"riskprop/bus/natsserver"
	_ "riskprop/party/partytest/hermetic"
	"riskprop/party/riskprop"
)

func TestMain(m *testing.M) {
	parameters.KeyBits = 256 // a slow test in cmd/riskprop uses a full-size key and separate processes
	m.Run()
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// plaintext returns the expected output of the named players, computed without encryption.
func plaintext(t *testing.T, names ...string) string {
	run := riskprop.Local{Banks: make(map[string]riskprop.Data), Parameters: parameters, Plaintext: true}
	for name, data := range records {
		run.Banks[name] = data
	}
	outcome, err := run.Run(t.Context())
	check(t, err)
	var out strings.Builder
	for _, name := range names {
		printScores(&out, name, outcome.Results[name])
	}
	return out.String()
}

// captureLog collects the standard logger's output until the test ends.
func captureLog(t *testing.T) *strings.Builder {
	var logged strings.Builder
	log.SetOutput(&logged)
	t.Cleanup(func() { log.SetOutput(os.Stderr) })
	return &logged
}

func TestAllPlayers(t *testing.T) {
	var out strings.Builder
	logged := captureLog(t)
	check(t, runEmbedded(t.Context(), &out, options{session: "run"}))
	if want := plaintext(t, players...); out.String() != want {
		t.Errorf("got\n%swant\n%s", &out, want)
	}
	if !strings.HasSuffix(logged.String(), "State: ended.\n") {
		t.Errorf("the run was not verified:\n%s", logged)
	}
}

func TestSeparatePlayers(t *testing.T) {
	port, err := linktest.FreePorts(1)
	check(t, err)
	dir := t.TempDir()
	server, err := natsserver.Start(natsserver.Config{Name: "test", StoreDir: filepath.Join(dir, "store"), Port: port})
	check(t, err)
	defer server.Shutdown()
	as := func(player string) options {
		return options{player: player, setup: player == "", server: server.URL(), dir: dir, session: "run"}
	}
	if err := runOnServer(t.Context(), io.Discard, as("alice")); !errors.Is(err, fs.ErrNotExist) {
		t.Fatalf("before the setup: %v", err)
	}
	for repeats := range 2 { // both the setup and the run must be repeatable
		logged := captureLog(t)
		check(t, runOnServer(t.Context(), io.Discard, as("")))
		outputs := make([]strings.Builder, len(players))
		group, ctx := errgroup.WithContext(t.Context())
		for i, name := range players {
			group.Go(func() error { return runOnServer(ctx, &outputs[i], as(name)) })
		}
		check(t, group.Wait())
		if got := strings.Count(logged.String(), "stored result"); got != repeats*len(players) {
			t.Errorf("after %d runs, %d players report a stored result", repeats, got)
		}
		for i, name := range players {
			if want := plaintext(t, name); outputs[i].String() != want {
				t.Errorf("got\n%swant\n%s", &outputs[i], want)
			}
		}
	}
}

func read(t *testing.T, path string) string {
	text, err := os.ReadFile(path)
	check(t, err)
	return string(text)
}

func TestManualShowsThePlayerAndItsOutput(t *testing.T) {
	_, player, _ := strings.Cut(read(t, "player.go"), "\n)\n\n")
	_, verify, _ := strings.Cut(read(t, "verify.go"), "\n)\n\n")
	for _, block := range []string{"```go\n" + player + "```", "```go\n" + verify + "```",
		"```text\n" + plaintext(t, players...) + "```"} {
		if !strings.Contains(read(t, "../../docs/library.md"), block) {
			t.Errorf("docs/library.md is missing\n%s", block)
		}
	}
}

// TestOnlySupportedAPI checks that the example uses only identifiers that the package comments list
// as supported for programs.
func TestOnlySupportedAPI(t *testing.T) {
	source := read(t, "main.go") + read(t, "player.go") + read(t, "setup.go") + read(t, "verify.go")
	for _, folder := range []string{"party/config", "party/analysis", "bus/natsserver"} {
		name := filepath.Base(folder)
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join("../..", folder, name+".go"), nil,
			parser.PackageClauseOnly|parser.ParseComments)
		check(t, err)
		_, supported, _ := strings.Cut(file.Doc.Text(), "A program needs")
		for _, used := range regexp.MustCompile(name+`\.([A-Z]\w*)`).FindAllStringSubmatch(source, -1) {
			if !strings.Contains(supported, "["+used[1]+"]") {
				t.Errorf("%s is not meant for programs", used[0])
			}
		}
	}
}
