package main

import (
	"runtime"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"riskprop/party/partytest/long"
)

// TestScriptCommands checks that the custom testscript commands fail when they should.
func TestScriptCommands(t *testing.T) {
	long.NoRace(t)
	t.Parallel()
	scripts := testscript.Params{Dir: "testdata/commands", ContinueOnError: true, Cmds: scriptCommands()}
	scripts.Cmds["fails"] = fails
	runScripts(t, scripts, func(*testscript.Env) error { return nil })
}

// fails implements the script command "fails [!] COMMAND ARGS...". It runs one of scriptCommands
// and requires it to fail.
func fails(ts *testscript.TestScript, _ bool, args []string) {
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
	scriptCommands()[args[0]](ts, neg, args[1:])
}
