package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"riskprop/bus/linktest"
	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/partytest/long"
)

// TestHandbook runs the commands in the deployment, audit and operations guides, in order.
func TestHandbook(t *testing.T) {
	long.Test(t)
	t.Parallel()
	root := runPages(t, "", "docs/deployment.md", "docs/audit.md", "docs/operations.md")
	checkTutorialFiles(t, root, "alice.grant", "nats/store-3")
}

// TestHandbookOnStockServer runs the commands in docs/deployment.md against a stock nats-server.
func TestHandbookOnStockServer(t *testing.T) {
	long.Test(t)
	t.Parallel()
	root := runPages(t, clitest.Build(t, clitest.StockServer), "docs/deployment.md")
	checkTutorialFiles(t, root)
}

// checkTutorialFiles checks the files written by the tutorial in docs/deployment.md. The paths in
// files must also exist.
func checkTutorialFiles(t *testing.T, root string, files ...string) {
	t.Helper()
	for file, want := range map[string]string{
		"alice/scores/neighbourhood-2026-10/cases.csv": "reported", // regenerated to include the alerts' outcomes
		"alice/data/2026-11/alice/monthly.json":        `"2026-10": 5`,
		"alice/data/2026-11/alice/accounts.csv":        "id,risk_score\n", // October's reports add no private scores
		"bob/mapping.yaml":                             "[Storno]",        // this value occurs only in October's export
		"alice/config.yaml":                            "reports: hidden",
		"bob/scores/neighbourhood-2026-12/run.json":    `"dave"`,
		"dave/scores/neighbourhood-2026-12/scores.csv": "NL13DAVE0000000001",
	} {
		text, err := os.ReadFile(filepath.Join(root, "tutorial", file))
		if err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%s lacks %s: %v\n%s", file, want, err, text)
		}
	}
	for _, file := range files {
		if _, err := os.Stat(filepath.Join(root, "tutorial", file)); err != nil {
			t.Error(err)
		}
	}
}

// shellPrelude is prepended to scripts taken from the manual. It makes kill -HUP block until the
// server has reloaded, and makes wait fail if any process fails. The built-in wait reports only the
// last process's status.
const shellPrelude = `set -euxo pipefail
shopt -s inherit_errexit || set -o posix # macOS has bash 3.2, where POSIX mode has the same effect
trap 'builtin kill $(jobs -p) || true; builtin wait' EXIT
wait() {
	local pid
	for pid in "${@:?name the processes to wait for}"; do builtin wait "$pid" || return; done
}
kill() {
	[ "$1" = -HUP ] || { builtin kill "$@"; return; }
	for _ in $(seq "$SIGNALS"); do
		: >"$SERVER_LOG"
		builtin kill "$@"
		until grep -Eq 'Reloaded .* and the certificates|Reloaded server conf' "$SERVER_LOG"; do sleep 0.1; done
	done
}
`

func TestShellPrelude(t *testing.T) {
	t.Parallel()
	for script, passes := range map[string]bool{
		`true & a=$!; true & wait $a $!`:  true,
		`false & a=$!; true & wait $a $!`: false,
		`false & wait`:                    false,
		`false | true`:                    false,
		`a=$(false; true)`:                false,
	} {
		err := exec.CommandContext(t.Context(), "bash", "-c", shellPrelude+script).Run()
		if (err == nil) != passes {
			t.Errorf("%s: %v", script, err)
		}
	}
}

// runPages runs the "sh test" code blocks in pages as one script, on free ports and with a small
// key. Every command must succeed. It returns the script's initial directory, which mimics an
// unpacked release archive. If stock is not empty, it names a nats-server binary to use instead of
// riskprop server.
func runPages(t *testing.T, stock string, pages ...string) string {
	t.Helper()
	script := shellPrelude
	for _, page := range pages {
		blocks := codeBlocks(readPage(t, page), "sh test")
		if len(blocks) == 0 {
			t.Fatalf("%s has no block to run", page)
		}
		script += strings.Join(blocks, "")
	}
	port, err := linktest.FreePorts(10)
	if err != nil {
		t.Fatal(err)
	}
	script = strings.NewReplacer(":4222", fmt.Sprint(":", port), "4333", strconv.Itoa(port+9),
		"{4222,4223,4224}", fmt.Sprintf("{%d..%d}", port, port+2)).Replace(script)
	binary := build(t)
	server, signals := fmt.Sprintf("%q server", binary), "1"
	if stock != "" {
		server, signals = strconv.Quote(stock), "2"
	}
	wrapper := fmt.Sprintf(`#!/bin/bash
store=--max-store=1500MB # the default once backups and old stores have taken half of the tutorial's 4 GB
[[ $PWD != */pilot ]] || store=--max-store=7500MB # the default with the pilot's 10 GB
case "$*" in
*--accounts*) ;;
server-config*--servers*) set -- "$@" --port %[2]d --monitor-port %[5]d --route-port %[6]d $store ;;
server-config*) set -- "$@" --port %[2]d --monitor-port %[3]d --route-port %[4]d $store ;;
server) set -- server --port %[2]d ;;
demo*) set -- "$@" --key-bits 512 ;;
server*) exec %[7]s "${@:2}" >>"$SERVER_LOG" 2>&1 ;;
esac
exec %[1]q "$@"
`, binary, port, port+1, port+2, port+3, port+6, server)
	root := t.TempDir()
	copyProjectFolder(t, root, "exampledata")
	if err := errors.Join(
		os.Rename(copyConfigs(t, port), filepath.Join(root, "configs")),
		writeScript(filepath.Join(root, "riskprop"), wrapper),
	); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), clitest.Timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-c", script)
	cmd.Dir, cmd.WaitDelay = root, 20*time.Second
	cmd.Env = append(os.Environ(), "PATH="+root+":"+os.Getenv("PATH"), "SERVER_LOG="+filepath.Join(root, "server.log"),
		"SIGNALS="+signals, "HOME="+t.TempDir())
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	if out, err := cmd.CombinedOutput(); err != nil {
		// Show the failing command first, since CI systems truncate long output.
		tail := out[max(0, len(out)-2000):]
		t.Fatalf("%v\nend of the output:\n%s\nfull output:\n%s", errors.Join(err, ctx.Err()), tail, out)
	}
	return root
}

// writeScript writes an executable file while blocking forks by other tests. A forked child would
// keep the file open for writing until it execs, so running the file could fail with ETXTBSY.
func writeScript(path, text string) error {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	return os.WriteFile(path, []byte(text), 0o700)
}

// readPage returns the contents of the file at path, relative to the module root.
func readPage(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(moduleRoot(t), path))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// codeBlocks returns the contents of a page's fenced blocks with the given info string.
func codeBlocks(page, info string) []string {
	var blocks []string
	for _, found := range regexp.MustCompile("(?ms)^```"+info+"\n(.*?)^```$").FindAllStringSubmatch(page, -1) {
		blocks = append(blocks, found[1])
	}
	return blocks
}

// TestDocumentedCommands checks that the riskprop commands in the documentation parse. It covers
// inline code and "sh" blocks; other tests run the "sh test" blocks.
func TestDocumentedCommands(t *testing.T) {
	long.NoRace(t)
	t.Parallel()
	count := 0
	for file := range documents(t) {
		commands := captures("`riskprop ([^`]+)`", readPage(t, file))
		for _, block := range codeBlocks(readPage(t, file), "sh") {
			commands = append(commands, captures(`(?m)^(?:\./)?riskprop ([^#>|&\n]+)`, block)...)
		}
		count += len(commands)
		for _, command := range commands {
			if err := checkCommandLine(strings.Fields(command)); err != nil {
				t.Errorf("%s: riskprop %s: %v", file, command, err)
			}
		}
	}
	if count < 50 {
		t.Errorf("only %d commands were found", count)
	}
	for _, wrong := range []string{"bogus", "log bogus", "party --bogus", "party bogus", "demo --method bogus"} {
		if checkCommandLine(strings.Fields(wrong)) == nil {
			t.Errorf("riskprop %s is understood", wrong)
		}
	}
}

// TestDeployedCommands checks that the riskprop commands in the systemd units and Kubernetes
// manifests parse, which those systems' validators cannot do.
func TestDeployedCommands(t *testing.T) {
	t.Parallel()
	flat := strings.NewReplacer("\\\n", " ", ",", "", `"`, "")
	for files, pattern := range map[string]string{
		"systemd/*.service": `(?m)^Exec\w+=\S*/riskprop (.*)`,
		"kubernetes/*.yaml": `args: \[(.*)\]`,
	} {
		for _, path := range globConfigs(t, files) {
			text, err := os.ReadFile(path)
			commands := captures(pattern, flat.Replace(string(text)))
			if len(commands) == 0 && filepath.Base(path) != "access.yaml" { // its pods just sleep, for interactive use
				t.Errorf("%s has no command: %v", path, err)
			}
			for _, command := range commands {
				if err := checkCommandLine(strings.Fields(command)); err != nil {
					t.Errorf("%s: riskprop %s: %v", path, command, err)
				}
			}
		}
	}
}

// checkCommandLine returns an error if args does not parse. It tolerates missing required
// arguments, because the documentation often shows partial commands.
func checkCommandLine(args []string) error {
	err := cli.Parse(args)
	incomplete := regexp.MustCompile(`^(([a-z ]+: )?missing flags|(server-config: )?expected|` +
		`(audit )?replay: nothing to (replay|audit)|audit sessions: nothing to list|check: no data to check)`)
	if err != nil && incomplete.MatchString(err.Error()) {
		return nil
	}
	return err
}
