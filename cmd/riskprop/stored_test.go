package main

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"riskprop/bus/linktest"
	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/partytest/long"
	"riskprop/party/partytest/testbed"
)

// TestStoredKeys tests the commands for a separate key generation and the sessions that share its
// key. Neither can be started, so each script runs on a copy of the files of release 0.2.0.
func TestStoredKeys(t *testing.T) {
	long.NoRace(t)
	t.Parallel()
	runScripts(t, testscript.Params{Dir: "testdata/stored"}, func(env *testscript.Env) error {
		port, err := linktest.FreePorts(1)
		if err != nil {
			return err
		}
		env.Setenv("PORT", strconv.Itoa(port))
		return copyRelease(env.WorkDir, os.DirFS(releases+"/v0.2.0"), port)
	})
}

// If a propagation's key was generated on another log, only a member that has imported its share
// can see the status. An audit reads the key generation from an export of that other log.
func TestKeyFromAnotherLog(t *testing.T) {
	long.Test(t)
	current := testbed.NewSite(t).Start(true)
	former := testbed.NewSiteIn(t, t.TempDir()).Start(true)
	sessions := testbed.NewSessions(t)
	sessions.BeginKeys()
	sessions.Play(nil)
	former.Publish(sessions)
	keyRecords := len(sessions.Log.Order)
	sessions.BeginRun()
	sessions.Play(nil)
	sessions.Log.Order = slices.Delete(sessions.Log.Order, 0, keyRecords)
	current.Publish(sessions)

	current.Write("passphrase", "correct horse\n")
	for _, name := range []string{"alice", "audrey"} {
		former.Configure(name)
		current.Configure(name, "passphrase_file: passphrase")
	}
	for _, step := range []struct {
		command string
		status  int
		want    string
	}{
		{"key export -c FORMER/alice.yaml --session keys-2026 --out alice.age --passphrase-file passphrase",
			cli.StatusOK, "alice.age"},
		{"key import -c alice.yaml --in alice.age --passphrase-file passphrase", cli.StatusOK, "keys-2026.age"},
		{"status -c alice.yaml --session run-2026 --json", cli.StatusOK, `"state":"ended"`},
		{"status -c audrey.yaml --session run-2026", cli.StatusFailed, "keys-2026 is not on the log"},
		{"audit export -c audrey.yaml --session run-2026 --file run.rplog", cli.StatusFailed, "--alone"},
		{"audit export -c audrey.yaml --session run-2026 --file run.rplog --alone", cli.StatusOK, "run.rplog"},
		{"audit export -c FORMER/audrey.yaml --session keys-2026 --file keys.rplog", cli.StatusOK, "keys.rplog"},
		{"audit --file keys.rplog --file run.rplog --consortium consortium.yaml --json", cli.StatusOK, `"holds":true`},
	} {
		args := strings.Fields(step.command)
		for i := range args {
			args[i] = strings.Replace(args[i], "FORMER", former.Path(""), 1)
		}
		got := clitest.Run(t, args...)
		if got.Status != step.status || !strings.Contains(got.Stdout+got.Stderr, step.want) {
			t.Fatalf("%s: %+v, want status %d and %q", step.command, got, step.status, step.want)
		}
	}
}
