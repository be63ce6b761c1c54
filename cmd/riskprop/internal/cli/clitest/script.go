package clitest

import (
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"riskprop/exampledata"
	"riskprop/party/ledger"
	"riskprop/party/partytest/long"
)

// Scripts runs test scripts, calling setup, if non-nil, before each. $EXAMPLE is set to a copy of
// the example data. By default, scripts can use [Commands] and the conditions "long" (slow tests
// are enabled) and "race" (the race detector is on).
func Scripts(t *testing.T, scripts testscript.Params, setup func(*testscript.Env) error) {
	t.Helper()
	testscript.Run(t, withDefaults(t, scripts, setup))
}

// withDefaults returns scripts with the environment, commands and conditions that [Scripts]
// describes.
func withDefaults(t *testing.T, scripts testscript.Params, setup func(*testscript.Env) error) testscript.Params {
	t.Helper()
	example := copyExample(t)
	scripts.RequireExplicitExec = true
	if scripts.Condition == nil {
		scripts.Condition = conditions(map[string]bool{"long": long.Enabled(), "race": long.Race})
	}
	if scripts.Cmds == nil {
		scripts.Cmds = Commands()
	}
	scripts.Setup = func(env *testscript.Env) error {
		env.Setenv("TMPDIR", env.WorkDir+"/tmp")
		env.Setenv("HOME", env.WorkDir+"/home")
		env.Setenv("GOGC", os.Getenv("GOGC"))
		env.Setenv("EXAMPLE", example)
		if err := os.Mkdir(env.WorkDir+"/tmp", 0o700); err != nil || setup == nil {
			return err
		}
		return setup(env)
	}
	return scripts
}

// WriteExample writes the accounts and transactions of each example bank to a folder in dir.
func WriteExample(t *testing.T, dir string) {
	t.Helper()
	for _, f := range exampledata.Folders() {
		bank := filepath.Join(dir, f.Bank)
		Check(t, os.MkdirAll(bank, 0o777))
		Check(t, os.WriteFile(filepath.Join(bank, "accounts.csv"), f.Accounts, 0o666))
		Check(t, os.WriteFile(filepath.Join(bank, "transactions.csv"), f.Transactions, 0o666))
	}
}

// copyExample returns a temporary folder with the example banks, payments and suspects. The folder
// exampledata itself may also hold a user's files, which commands would take for further banks.
func copyExample(t *testing.T) string {
	t.Helper()
	dir, err := os.Getwd()
	Check(t, err)
	root := dir[:strings.LastIndex(dir, filepath.Join("cmd", "riskprop"))]
	example := filepath.Join(t.TempDir(), "exampledata")
	WriteExample(t, example)
	names := []string{"payments.csv", "suspects.csv", "alice/expected.csv", "bob/expected.csv", "charlie/expected.csv"}
	for _, name := range names {
		text, err := os.ReadFile(filepath.Join(root, "exampledata", name))
		Check(t, err)
		Check(t, os.WriteFile(filepath.Join(example, name), text, 0o600))
	}
	return example
}

// conditions returns a testscript condition function that looks names up in known.
func conditions(known map[string]bool) func(string) (bool, error) {
	return func(name string) (bool, error) {
		holds, ok := known[name]
		if !ok {
			return false, fmt.Errorf("unknown condition %q", name)
		}
		return holds, nil
	}
}

// Command implements a script command. neg is true if the line begins with "!".
type Command = func(ts *testscript.TestScript, neg bool, args []string)

// Commands returns the default script commands.
func Commands() map[string]Command {
	return map[string]Command{
		"status":  Strict(statusIs, 1, math.MaxInt),
		"write":   Strict(writeText, 2, 2),
		"near":    Strict(near, 2, 2),
		"empty":   Strict(empty, 1, math.MaxInt),
		"mode":    Strict(mode, 2, math.MaxInt),
		"replace": Strict(replace, 3, 3),
		"cut":     Strict(cut, 3, 3),
	}
}

// Strict wraps command to reject negation and argument counts outside [minArgs, maxArgs].
func Strict(command Command, minArgs, maxArgs int) Command {
	return func(ts *testscript.TestScript, neg bool, args []string) {
		if neg {
			ts.Fatalf("this command cannot be negated")
		}
		if len(args) < minArgs || len(args) > maxArgs {
			ts.Fatalf("wrong number of arguments: %q", args)
		}
		command(ts, false, args)
	}
}

// statusIs implements "status N ARGS...", which runs riskprop with ARGS and expects exit status N.
func statusIs(ts *testscript.TestScript, _ bool, args []string) {
	want, err := strconv.Atoi(args[0])
	ts.Check(err)
	err = ts.Exec("riskprop", args[1:]...)
	ts.Check(Exited(err, ts.ReadFile("stderr"), want))
}

// stackTrace matches what the Go runtime prints when a program crashes.
var stackTrace = regexp.MustCompile(`(?m)^goroutine \d+ .*\]:$`)

// Exited checks that err, the result of running a process, indicates exit status want. It also
// rejects a stack trace in stderr, since a panic can exit with the same status as a usage error.
func Exited(err error, stderr string, want int) error {
	got := 0
	if err != nil {
		exit, ok := errors.AsType[*exec.ExitError](err)
		if !ok || !exit.Exited() {
			return fmt.Errorf("no exit status, want %d: %w", want, err)
		}
		got = exit.ExitCode()
	}
	return checkStatus(got, stderr, want)
}

// checkStatus checks that got equals want, and that stderr has no stack trace.
func checkStatus(got int, stderr string, want int) error {
	if stackTrace.MatchString(stderr) {
		return fmt.Errorf("a crash, want status %d", want)
	}
	if got != want {
		return fmt.Errorf("status %d, want %d", got, want)
	}
	return nil
}

// writeText implements "write FILE 'TEXT'". TEXT may contain Go string escapes.
func writeText(ts *testscript.TestScript, _ bool, args []string) {
	ts.Check(os.WriteFile(ts.MkAbs(args[0]), []byte(unquoted(ts, args[1])), 0o666))
}

// unquoted returns text with its Go string escapes expanded.
func unquoted(ts *testscript.TestScript, text string) string {
	text, err := strconv.Unquote(`"` + strings.ReplaceAll(text, `"`, `\"`) + `"`)
	ts.Check(err)
	return text
}

// near implements "near FILE FILE", which checks that two score files agree to within 1e-9.
func near(ts *testscript.TestScript, _ bool, args []string) {
	var scores [2][]ledger.Score
	for i := range scores {
		var err error
		scores[i], err = ledger.ParseScores(ledger.File{Name: args[i], Data: []byte(ts.ReadFile(args[i]))})
		ts.Check(err)
	}
	ts.Check(SameScores(scores[0], scores[1], 1e-9))
}

// SameScores checks that a and b are non-empty and have the same ids and initial scores, and that
// their final scores differ by at most limit.
func SameScores(a, b []ledger.Score, limit float64) error {
	if len(a) != len(b) || len(a) == 0 {
		return fmt.Errorf("%d scores and %d", len(a), len(b))
	}
	for i := range a {
		if a[i].ID != b[i].ID || a[i].Initial != b[i].Initial || !(math.Abs(a[i].Final-b[i].Final) <= limit) {
			return fmt.Errorf("%v and %v", a[i], b[i])
		}
	}
	return nil
}

// empty implements "empty FOLDER...", which checks that the folders are empty.
func empty(ts *testscript.TestScript, _ bool, args []string) {
	for _, folder := range args {
		entries, err := os.ReadDir(ts.MkAbs(folder))
		ts.Check(err)
		if len(entries) > 0 {
			ts.Fatalf("%s holds %v", folder, entries)
		}
	}
}

// replace implements "replace FILE OLD 'NEW'", which replaces every occurrence of OLD in FILE. NEW
// may contain Go string escapes.
func replace(ts *testscript.TestScript, _ bool, args []string) {
	text := ts.ReadFile(args[0])
	changed := strings.ReplaceAll(text, args[1], unquoted(ts, args[2]))
	if args[1] == "" || changed == text {
		ts.Fatalf("%s has no %q to change", args[0], args[1])
	}
	ts.Check(os.WriteFile(ts.MkAbs(args[0]), []byte(changed), 0o600))
}

// cut implements "cut N FILE NEW", which copies the first N bytes of FILE to NEW. FILE must be
// longer than that.
func cut(ts *testscript.TestScript, _ bool, args []string) {
	n, err := strconv.Atoi(args[0])
	ts.Check(err)
	text := ts.ReadFile(args[1])
	if len(text) <= n {
		ts.Fatalf("%s has %d bytes", args[1], len(text))
	}
	ts.Check(os.WriteFile(ts.MkAbs(args[2]), []byte(text[:n]), 0o600))
}

// mode implements "mode MODE PATH...", which checks that each PATH has the octal permissions MODE.
func mode(ts *testscript.TestScript, _ bool, args []string) {
	want, err := strconv.ParseUint(args[0], 8, 32)
	ts.Check(err)
	for _, path := range args[1:] {
		info, err := os.Stat(ts.MkAbs(path))
		ts.Check(err)
		if got := info.Mode().Perm(); got != os.FileMode(want) {
			ts.Fatalf("%s has mode %#o, want %#o", path, got, want)
		}
	}
}
