package main

import (
	"bufio"
	"bytes"
	"context"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"riskprop/bus/linktest"
	"riskprop/cmd/internal/cluster"
	"riskprop/cmd/riskprop/internal/cli/clitest"
)

var oldBinary = flag.String("old", "", "path of a released riskprop binary, which enables TestCompat")

// TestCompat runs this version together with a released binary, which .ci/compat builds. Scripts
// run that binary as $OLD, or with the prefix "old:" in take and serve. It is the only file in
// $OLDBIN. $SAME is the command that compares the two versions' scores.csv files.
func TestCompat(t *testing.T) {
	if *oldBinary == "" {
		t.Skip("needs a released binary: run .ci/compat, or pass -old")
	}
	binary, err := filepath.Abs(*oldBinary)
	if err != nil {
		t.Fatal(err)
	}
	link := filepath.Join(t.TempDir(), "riskprop")
	if err := os.Symlink(binary, link); err != nil {
		t.Fatal(err)
	}
	help, err := exec.Command(link, "plain", "--help").Output()
	if err != nil {
		t.Fatal(err)
	}
	// Releases with the neighbourhood method also have protocol 5 and more columns in scores.csv.
	five := bytes.Contains(help, []byte("neighbourhood"))
	scripts := testscript.Params{Files: []string{"testdata/compat/release.txtar"}}
	// Releases with the forget command also record month events. Release 0.3.0 has neither.
	events := exec.Command(link, "forget", "--help").Run() == nil
	// Releases with the replay command (0.5.0 onwards) also support shared accounts and trials.
	shared := exec.Command(link, "replay", "--help").Run() == nil
	if shared {
		scripts.Files = append(scripts.Files, "testdata/compat/trial.txtar")
	}
	// Releases with inbox prefixes (0.6.0 onwards) also record the owner of a log.
	demoHelp, _ := exec.Command(link, "demo", "--help").Output() // empty if the command fails
	if bytes.Contains(demoHelp, []byte("--inbox-prefix")) {
		scripts.Files = append(scripts.Files, "testdata/compat/owners.txtar")
		// Of these, only 0.6.0 has no session version 4.
		benchHelp, _ := exec.Command(link, "bench", "--help").Output() // empty if the command fails
		if bytes.Contains(benchHelp, []byte("Measure version 3")) {
			scripts.Files = append(scripts.Files, "testdata/compat/upgrade.txtar")
		} else {
			scripts.Files = append(scripts.Files, "testdata/compat/protocol7.txtar")
		}
	}
	scripts.Condition = clitest.Conditions(map[string]bool{"protocol5": five, "events": events, "shared": shared})
	same := "extends"
	if five {
		scripts.Files = append(scripts.Files, "testdata/compat/protocol5.txtar")
		same = "cmp"
	}
	// Releases with --alert-share also have protocol 6, invitations and the monthly command.
	if bytes.Contains(help, []byte("--alert-share")) {
		scripts.Files = append(scripts.Files, "testdata/compat/protocol6.txtar")
	}
	runScripts(t, scripts, func(env *testscript.Env) error {
		port, err := linktest.FreePorts(1)
		if err != nil {
			return err
		}
		env.Setenv("PORT", strconv.Itoa(port))
		env.Setenv("SAME", same)
		env.Setenv("OLD", link)
		env.Setenv("OLDBIN", filepath.Dir(link))
		return nil
	})
}

// extends implements the script command "extends NEW OLD". It checks that each line of the CSV file
// NEW is the corresponding line of OLD with columns appended.
func extends(ts *testscript.TestScript, _ bool, args []string) {
	now, then := slices.Collect(strings.Lines(ts.ReadFile(args[0]))), slices.Collect(strings.Lines(ts.ReadFile(args[1])))
	longer := func(a, b string) bool { return strings.HasPrefix(a, strings.TrimSuffix(b, "\n")+",") }
	if len(then) == 0 || !slices.EqualFunc(now, then, longer) {
		ts.Fatalf("%q does not extend %q", now, then)
	}
}

// crashOld implements the script command "crash-old ROUNDS ARGS...". It runs the released binary
// with ARGS and kills it after ROUNDS rounds.
func crashOld(ts *testscript.TestScript, _ bool, args []string) {
	rounds, err := strconv.Atoi(args[0])
	if err != nil || rounds < 1 {
		ts.Fatalf("%q is not a positive number of rounds", args[0])
	}
	ctx, kill := context.WithTimeout(context.Background(), clitest.Timeout)
	defer kill()
	cmd := exec.CommandContext(ctx, ts.Getenv("OLD"), append([]string{"--verbose"}, args[1:]...)...)
	cmd.Dir = ts.MkAbs(".")
	cmd.Env = cmd.Environ()
	for _, name := range []string{"NATS_USER", "NATS_PASSWORD"} { // the login of a shared account
		cmd.Env = append(cmd.Env, name+"="+ts.Getenv(name))
	}
	stderr, err := cmd.StderrPipe()
	ts.Check(err)
	ts.Check(cmd.Start())
	for lines := bufio.NewScanner(stderr); rounds > 0 && lines.Scan(); {
		ts.Logf("%s", lines.Text())
		if _, ok := cluster.ParseRound(lines.Bytes()); ok {
			rounds--
		}
	}
	kill()
	if err := cmd.Wait(); rounds > 0 || cmd.ProcessState.Exited() {
		ts.Fatalf("%s ended before the kill, with %d rounds to go: %v", args[1:], rounds, err)
	}
}
