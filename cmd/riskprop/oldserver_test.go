package main

import (
	"fmt"
	"path/filepath"
	"testing"

	"riskprop/cmd/riskprop/internal/cli/clitest"
)

// TestOldServerMonth runs a monthly cycle, from invitation to deletion, on the server given by
// -nats-server. One bank is absent.
func TestOldServerMonth(t *testing.T) {
	if *serverBinary == "" {
		t.Skip("needs -nats-server: see the stage nats_versions of .ci/run")
	}
	t.Parallel()
	script, err := filepath.Abs("testdata/oldserver.sh")
	clitest.Check(t, err)
	port := clitest.FreePorts(t, 1)
	s := newTerminal(t, fmt.Sprint("SERVER=nats://127.0.0.1:", port), "SCRIPT="+script)
	s.start(fmt.Sprint("nats-server -js -a 127.0.0.1 -p ", port))
	s.run(`bash "$SCRIPT"`)
}
