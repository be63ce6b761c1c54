package main

import (
	"runtime"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/partytest/long"
)

// TestScriptCommands checks that the custom testscript commands fail when they should.
func TestScriptCommands(t *testing.T) {
	long.NoRace(t)
	t.Parallel()
	scripts := testscript.Params{Dir: "testdata/commands", ContinueOnError: true, Cmds: scriptCommands()}
	scripts.Cmds["fails"] = fails(scripts.Cmds)
	runScripts(t, scripts, func(*testscript.Env) error { return nil })
}

// TestCall does the same for [clitest.Call], which cannot run beside other tests.
func TestCall(t *testing.T) {
	script := testscript.Params{Dir: "testdata/commands/call", Cmds: clitest.Commands()}
	script.Cmds["status"] = clitest.Call
	script.Cmds["fails"] = fails(script.Cmds)
	clitest.Scripts(t, script, nil)
}

// fails returns the script command "fails [!] COMMAND ARGS...". It runs one of commands and
// requires it to fail.
func fails(commands map[string]clitest.Command) clitest.Command {
	return func(ts *testscript.TestScript, _ bool, args []string) {
		neg := args[0] == "!"
		if neg {
			args = args[1:]
		}
		defer func() {
			switch cause := recover().(type) { // ts.Fatalf panics
			case nil:
				ts.Fatalf("%s has passed", args[0])
			case runtime.Error:
				ts.Fatalf("%s has crashed: %v", args[0], cause)
			}
		}()
		commands[args[0]](ts, neg, args[1:])
	}
}
