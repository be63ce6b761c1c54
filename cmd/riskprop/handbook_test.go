package main

import (
	"context"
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

// TestHandbook runs all commands in the boxes of the operators' guide, one after the other, as
// somebody would who tries them. Those in the table of audits follow the first run.
func TestHandbook(t *testing.T) {
	long.Test(t)
	text, err := os.ReadFile(filepath.Join(configsFolder, "README.md"))
	if err != nil {
		t.Fatal(err)
	}
	script := strings.Join(regexp.MustCompile(`(?m)^    .*$`).FindAllString(string(text), -1), "\n")
	const firstRun = "ls scores/alice/run-2026-q4"
	_, table, _ := strings.Cut(string(text), "| question | command |")
	audits := regexp.MustCompile("riskprop audit [^`]+").FindAllString(table, -1)
	if len(audits) == 0 || !strings.Contains(script, firstRun) {
		t.Fatalf("the guide has no table of audits, or does not say %s", firstRun)
	}
	script = strings.Replace(script, firstRun, firstRun+"\n"+strings.Join(audits, "\n"), 1)
	port, err := linktest.FreePorts(9)
	if err != nil {
		t.Fatal(err)
	}
	root := t.TempDir()
	write := func(name, text string) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(root, name), []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Rename(copyConfigs(t, port), filepath.Join(root, "configs")); err != nil {
		t.Fatal(err)
	}
	write("go", "#!/bin/sh\n") // the program is built already
	write("riskprop", fmt.Sprintf(`#!/bin/bash
case "$*" in
*--accounts*) ;;
audit*grant*) set -- "$@" --passphrase-file passphrase ;;
server-config*--servers*) set -- "$@" --port %[1]d --monitor-port %[6]d --route-port %[7]d ;;
server-config*) set -- "$@" --port %[1]d --monitor-port %d --route-port %d ;;
server*) exec %s "$@" >"%s/server.log" ;;
esac
exec %[4]s "$@"
`, port, port+1, port+2, build(t), root, port+3, port+6))
	const hangup, again = "kill -HUP $server", "until grep -q 'Read .* again' ../server.log; do sleep 0.1; done"
	if !strings.Contains(script, hangup) {
		t.Errorf("the guide does not say %s", hangup)
	}
	write("script", "set -euxo pipefail\ntrap 'kill $(jobs -p); wait' EXIT\n"+strings.ReplaceAll(script, hangup, hangup+"; "+again)+"\n")
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "script")
	cmd.Dir, cmd.Env = root, append(os.Environ(), "PATH="+root+":"+os.Getenv("PATH"))
	cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(syscall.SIGTERM) }, 20*time.Second
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}

// TestDocumentedCommands checks that the program understands every command that a document has within
// its text.
func TestDocumentedCommands(t *testing.T) {
	const root = "../.."
	for file := range documents(t, root) {
		text, err := os.ReadFile(filepath.Join(root, file))
		if err != nil {
			t.Fatal(err)
		}
		for _, found := range regexp.MustCompile("`riskprop ([^`]+)`").FindAllStringSubmatch(string(text), -1) {
			if err := understood(strings.Fields(found[1])); err != nil {
				t.Errorf("%s: riskprop %s: %v", file, found[1], err)
			}
		}
	}
}

// understood returns an error for a command with a word or a flag that does not exist. Flags that are
// required may be missing, since a text names only those that it is about.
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
