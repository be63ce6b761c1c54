package main

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"riskprop/bus/linktest"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/partytest/long"
)

// TestNetwork runs a consortium on a stock nats-server, behind tinyproxy.
func TestNetwork(t *testing.T) {
	t.Parallel()
	long.Test(t)
	if _, err := exec.LookPath("tinyproxy"); err != nil {
		t.Fatal("tinyproxy is not installed: apt-get install tinyproxy-bin")
	}
	server := clitest.Build(t, clitest.StockServer)
	runScripts(t, testscript.Params{Dir: "testdata/network"}, func(env *testscript.Env) error {
		env.Setenv("NATS_SERVER", server)
		for _, name := range []string{"TLS", "WSS", "PROXY", "DEAD"} {
			port, err := linktest.FreePorts(1)
			if err != nil {
				return err
			}
			env.Setenv(name, strconv.Itoa(port))
		}
		return nil
	})
}

// daemon implements the script command "daemon LOG READY PROGRAM ARGS...". It starts PROGRAM, sends
// its output to the file LOG and waits until it prints READY. The process is killed when the script
// ends.
func daemon(ts *testscript.TestScript, _ bool, args []string) {
	if args[1] == "" {
		ts.Fatalf("no text to wait for")
	}
	log, err := os.Create(ts.MkAbs(args[0]))
	ts.Check(err)
	cmd := exec.Command(args[2], args[3:]...)
	out, err := cmd.StdoutPipe()
	ts.Check(err)
	cmd.Dir, cmd.Stderr = ts.MkAbs("."), cmd.Stdout
	ts.Check(cmd.Start())
	ts.Defer(func() { _, _, _ = cmd.Process.Kill(), cmd.Wait(), log.Close() })
	for lines := bufio.NewScanner(io.TeeReader(out, log)); lines.Scan(); {
		if strings.Contains(lines.Text(), args[1]) {
			go io.Copy(log, out)
			return
		}
	}
	ts.Check(fmt.Errorf("%s has ended: %s", args[2], ts.ReadFile(args[0])))
}
