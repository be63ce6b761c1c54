package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"riskprop/bus/linktest"
	"riskprop/party/partytest/long"
)

// TestHandbook runs the commands of the operator's pages in order, as a reader would.
func TestHandbook(t *testing.T) {
	long.Test(t)
	root := runPages(t, "docs/deployment.md", "docs/audit.md", "docs/operations.md")
	for _, file := range []string{"scores/alice/run-2026-q4/scores.csv", "alice.grant", "nats/store-3"} {
		if _, err := os.Stat(filepath.Join(root, "trial", file)); err != nil {
			t.Error(err)
		}
	}
}

// runPages runs the code blocks marked "sh test" of some pages as one script, on free ports and
// with a small key. Every command must succeed. It returns the directory in which the script
// began, which stands in for a release archive.
func runPages(t *testing.T, pages ...string) string {
	t.Helper()
	// A reader waits for a server to reload before typing the next command.
	script := `set -euxo pipefail
trap 'builtin kill $(jobs -p) || true; wait' EXIT
kill() {
	builtin kill "$@"
	[ "$1" != -HUP ] || until grep -q 'Read .* again' "$SERVER_LOG"; do sleep 0.1; done
}
`
	for _, page := range pages {
		blocks := codeBlocks(readPage(t, page), "sh test")
		if len(blocks) == 0 {
			t.Fatalf("%s has no block to run", page)
		}
		script += strings.Join(blocks, "")
	}
	port, err := linktest.FreePorts(9)
	if err != nil {
		t.Fatal(err)
	}
	wrapper := fmt.Sprintf(`#!/bin/bash
case "$*" in
*--accounts*) ;;
server-config*--servers*) set -- "$@" --port %[2]d --monitor-port %[5]d --route-port %[6]d ;;
server-config*) set -- "$@" --port %[2]d --monitor-port %[3]d --route-port %[4]d ;;
server*) exec %[1]q "$@" >"$SERVER_LOG" ;;
esac
exec %[1]q "$@"
`, build(t), port, port+1, port+2, port+3, port+6)
	root := t.TempDir()
	if err := errors.Join(
		os.Rename(copyConfigs(t, port), filepath.Join(root, "configs")),
		os.CopyFS(filepath.Join(root, "exampledata"), os.DirFS("../../exampledata")),
		os.WriteFile(filepath.Join(root, "riskprop"), []byte(wrapper), 0o700),
	); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-c", script)
	cmd.Dir, cmd.WaitDelay = root, 20*time.Second
	cmd.Env = append(os.Environ(), "PATH="+root+":"+os.Getenv("PATH"), "SERVER_LOG="+filepath.Join(root, "server.log"))
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return root
}

// readPage returns a file by its path in the module.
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

// TestDocumentedCommands checks that the program understands every command that a document has
// within its text, or in a code block that no test runs.
func TestDocumentedCommands(t *testing.T) {
	for file := range documents(t, moduleRoot(t)) {
		commands := captures("`riskprop ([^`]+)`", readPage(t, file))
		for _, block := range codeBlocks(readPage(t, file), "sh") {
			commands = append(commands, captures(`(?m)^(?:\./)?riskprop ([^#>|&\n]+)`, block)...)
		}
		for _, command := range commands {
			if err := understood(strings.Fields(command)); err != nil {
				t.Errorf("%s: riskprop %s: %v", file, command, err)
			}
		}
	}
}

// understood returns an error for a command with a word or a flag that does not exist. Flags that
// are required may be missing, since a text names only those that it is about.
func understood(args []string) error {
	parser, err := newParser(new(commandLine))
	if err != nil {
		return err
	}
	_, err = parser.Parse(args)
	if err != nil && regexp.MustCompile(`^(missing flags|expected|audit replay: name a file)`).MatchString(err.Error()) {
		return nil
	}
	return err
}
