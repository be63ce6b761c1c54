package cli

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"riskprop/party/partytest/long"
)

// Every section of help.txt must name a command. Every command except version and completion must
// have an example that parses as an invocation of it.
func TestExamples(t *testing.T) {
	long.NoRace(t)
	root := newParser(new(commandLine)).Model.Node
	for _, heading := range regexp.MustCompile(`(?m)^== riskprop(.*)$`).FindAllStringSubmatch(helpText, -1) {
		if _, rest := descend(root, strings.Fields(heading[1])); len(rest) > 0 {
			t.Errorf("%s names no command", heading[0])
		}
	}
	shown := map[string]bool{"version": true, "completion": true}
	for _, example := range regexp.MustCompile(`(?m)^  riskprop ([^>\n]*)`).FindAllStringSubmatch(helpText, -1) {
		args := strings.Fields(example[1])
		c, err := newParser(new(commandLine), skipOtherCommands(args)).Parse(args)
		if _, unread := errors.AsType[configError](err); unread { // the example needs a configuration file
			continue
		}
		if err != nil {
			t.Errorf("%s: %v", example[0], err)
		} else if command := c.Selected(); command.Name == "help" || strings.Contains(epilogue(command), example[0]) {
			shown[command.Path()] = true
		}
	}
	for _, command := range root.Leaves(true) {
		if !shown[command.Path()] {
			t.Errorf("%s has no example in help.txt", command.Path())
		}
		if command.ClosestGroup() == nil {
			t.Errorf("%s is in no group", command.Path())
		}
	}
}

func TestConfigVariable(t *testing.T) {
	t.Setenv(configVariable, "env.yaml")
	for line, want := range map[string]string{
		"party --session s":                   "env.yaml",
		"party --session s -c flag.yaml":      "flag.yaml",
		"log create":                          "env.yaml",
		"check":                               "env.yaml",
		"check --data d":                      "",
		"audit --session s":                   "env.yaml",
		"audit -c flag.yaml --session s":      "flag.yaml",
		"audit --file f":                      "",
		"audit replay --file f --compare g":   "",
		"audit --file f --grant g --data d":   "",
		"audit --file f --as alice":           "env.yaml",
		"audit export --session s --file f":   "env.yaml",
		"audit grant --session s --file f":    "env.yaml",
		"audit --file f --config flag.yaml":   "flag.yaml",
		"server":                              "",
		"server -c nats.conf":                 "nats.conf",
		"key import --in f --config flag.yml": "flag.yml",
	} {
		c, err := newParser(new(commandLine)).Parse(strings.Fields(line))
		if err != nil {
			t.Errorf("%s: %v", line, err)
		} else if got := c.Selected().Target.FieldByName("Config").String(); got != want {
			t.Errorf("%s: --config is %q, want %q", line, got, want)
		}
	}
	if got := Run(t.Context(), []string{"server", "--config="}, io.Discard, io.Discard); got != StatusUsage {
		t.Errorf("server takes an empty path for none: %+v", got)
	}
	t.Setenv(configVariable, "")
	if got := Run(t.Context(), []string{"doctor"}, io.Discard, io.Discard); got != StatusUsage {
		t.Errorf("an empty variable counts as set: %+v", got)
	}
	t.Chdir(t.TempDir())
	if got := Run(t.Context(), []string{"init", "alice", "--dir", "."}, io.Discard, t.Output()); got != StatusOK {
		t.Fatalf("init has status %d", got)
	}
	c, err := newParser(new(commandLine)).Parse([]string{"log", "create"})
	if err != nil || c.Selected().Target.FieldByName("Config").String() != "config.yaml" {
		t.Errorf("the configuration in the current folder is not used: %v", err)
	}
}

func TestComplete(t *testing.T) {
	root := newParser(new(commandLine)).Model.Node
	for line, want := range map[string]string{
		"":                              "",
		"riskprop se":                   "server server-config",
		"riskprop -q key ":              "show export import",
		"riskprop help log re":          "restore retire",
		"riskprop log backup --k":       "--keep",
		"riskprop party -c a --q":       "--quiet",
		"riskprop audit --fo":           "--follow",
		"riskprop audit export --fo":    "",
		"riskprop init a --role ":       "member auditor operator",
		"riskprop init a --role=a":      "--role=auditor",
		"riskprop server-config --acc":  "--accounts",
		"riskprop completion ":          "bash zsh fish",
		"riskprop completion bash --li": "",
		"riskprop audit -c ":            "", // the shell completes a file name
		"riskprop audit --file=s":       "",
		"riskprop consortium ":          "",
	} {
		if got := strings.Join(complete(root, line), " "); got != want {
			t.Errorf("%q: got %q, want %q", line, got, want)
		}
	}
}

// The completion script for each installed shell must get its candidates from riskprop. The test
// stubs compadd because zsh completion requires a terminal.
func TestCompletionScripts(t *testing.T) {
	long.NoRace(t)
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	bin := t.TempDir()
	// The test binary acts as riskprop when run under that name; see TestMain.
	if err := os.Symlink(program, filepath.Join(bin, "riskprop")); err != nil {
		t.Fatal(err)
	}
	for shell, script := range map[string]string{
		"bash": `eval "$(riskprop completion bash)"; COMP_LINE="riskprop init --role=au x" COMP_POINT=23 _riskprop; echo "--role=$COMPREPLY"`,
		"zsh": `compdef() {}; compadd() { echo $2 }; source <(riskprop completion zsh)
			words=(riskprop init --role=au); CURRENT=3; PREFIX=--role=au; _riskprop`,
		"fish": `riskprop completion fish | source; complete -C "riskprop init --role=au"`,
	} {
		t.Run(shell, func(t *testing.T) {
			if _, err := exec.LookPath(shell); err != nil && !long.Enabled() {
				t.Skip(err)
			}
			cmd := exec.CommandContext(t.Context(), shell, "-c", script)
			cmd.Env = []string{"PATH=" + bin + ":" + os.Getenv("PATH"), "HOME=" + t.TempDir()}
			cmd.Env = append(cmd.Env, "GOCOVERDIR="+t.TempDir()) // avoids a warning under go test -cover
			if out, err := cmd.CombinedOutput(); err != nil || !slices.Equal(strings.Fields(string(out)), []string{"--role=auditor"}) {
				t.Errorf("%v: %s", err, out)
			}
		})
	}
}

// --config accepts a folder containing config.yaml. That file supplies the default session unless
// the invocation selects another.
func TestConfigFolderAndDefaultSession(t *testing.T) {
	t.Chdir(t.TempDir())
	const text = "version: 1\nname: a\nidentity: i\nconsortium: c\nservers: [tls://h:1]\nsession: s.yaml\n"
	if err := errors.Join(os.Mkdir("a", 0o700), os.WriteFile("a/config.yaml", []byte(text), 0o600)); err != nil {
		t.Fatal(err)
	}
	t.Setenv(configVariable, "a")
	for line, want := range map[string]string{
		"party":                          "a/s.yaml",
		"party -c a":                     "a/s.yaml",
		"party -c a --session x":         "x",
		"status -c a/":                   "a/s.yaml",
		"status --month 2026-11":         "",
		"audit export --file f":          "a/s.yaml",
		"audit -c a --file f --as alice": "",
		"invite -c a":                    "",
	} {
		c, err := newParser(new(commandLine)).Parse(strings.Fields(line))
		if err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		flags := c.Selected().Target
		config, session := flags.FieldByName("Config").String(), flags.FieldByName("Session").String()
		if config != "a/config.yaml" || session != want {
			t.Errorf("%s: --config %q, --session %q", line, config, session)
		}
	}
	if got := Run(t.Context(), []string{"party", "-c", "missing"}, io.Discard, io.Discard); got != StatusUsage {
		t.Errorf("a missing folder has the status %d", got)
	}
}
