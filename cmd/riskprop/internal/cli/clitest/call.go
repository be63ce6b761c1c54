package clitest

import (
	"context"
	"io"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"riskprop/cmd/riskprop/internal/cli"
)

// needsProcesses matches a script that gives riskprop its own environment or input.
var needsProcesses = regexp.MustCompile(`(?m)^(\[.*\] )*(env|stdin|ttyin) `)

// CommandScripts runs the scripts in dir as [Scripts] does. Unless a script needs processes, its
// "status" lines call riskprop in this process, which is much faster. Such calls change the working
// directory and the environment, so t must not be parallel.
func CommandScripts(t *testing.T, dir string) {
	t.Helper()
	files, err := filepath.Glob(dir + "/*.txtar")
	if err != nil || len(files) == 0 {
		t.Fatalf("no scripts in %s: %v", dir, err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		Check(t, err)
		script := testscript.Params{Files: []string{file}}
		if needsProcesses.Match(text) {
			Scripts(t, script, nil)
			continue
		}
		script.Cmds = Commands()
		script.Cmds["status"] = Strict(Call, 1, math.MaxInt)
		testscript.RunT(serial{t}, withDefaults(t, script, func(env *testscript.Env) error {
			t := env.T().(serial)
			t.Setenv("HOME", env.Getenv("HOME"))
			t.Setenv("TMPDIR", env.Getenv("TMPDIR"))
			return nil
		}))
	}
}

// serial is a [testscript.T] whose scripts run one at a time.
type serial struct{ *testing.T }

func (serial) Parallel() {}

func (serial) Verbose() bool { return testing.Verbose() }

func (t serial) Run(name string, script func(testscript.T)) {
	t.T.Run(name, func(t *testing.T) { script(serial{t}) })
}

// Call implements "status N ARGS..." in this process. It changes the working directory while the
// command runs, so no other test may be running.
func Call(ts *testscript.TestScript, _ bool, args []string) {
	want, err := strconv.Atoi(args[0])
	ts.Check(err)
	previous, err := os.Getwd()
	ts.Check(err)
	ts.Check(os.Chdir(ts.MkAbs(".")))
	var stderr strings.Builder
	got := cli.Run(context.Background(), args[1:], ts.Stdout(), io.MultiWriter(ts.Stderr(), &stderr))
	ts.Check(os.Chdir(previous))
	ts.Check(checkStatus(got, stderr.String(), want))
}
