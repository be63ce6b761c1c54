package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/partytest/long"
)

// TestTrialsFitTheAccount sets up two trials on three stock servers. With three replicas, each
// trial reserves 99 MB of the account's 230 MB.
func TestTrialsFitTheAccount(t *testing.T) {
	long.Test(t)
	t.Parallel()
	data, err := filepath.Abs("../../exampledata")
	clitest.Check(t, err)
	port := clitest.FreePorts(t, 6)
	s := newTerminal(t, fmt.Sprint("NATS_URL=127.0.0.1:", port), "DATA="+data)
	for i := range 3 {
		config := fmt.Sprintf(`server_name: n%d
			listen: 127.0.0.1:%d
			jetstream {store_dir: store%[1]d, max_file_store: 1GB}
			cluster {name: c, listen: 127.0.0.1:%[3]d, routes: [nats://127.0.0.1:%d, nats://127.0.0.1:%d]}
			accounts {A {jetstream {max_file: 230000000}, users: [{user: u, password: p}]}}
			no_auth_user: u`, i, port+i, port+3+i, port+3+(i+1)%3, port+3+(i+2)%3)
		clitest.Check(t, os.WriteFile(filepath.Join(s.dir, fmt.Sprint(i, ".conf")), []byte(config), 0o600))
		s.start(fmt.Sprintf("nats-server -c %d.conf", i))
	}
	for _, trial := range []string{"first", "second"} {
		s.run(`riskprop demo --data "$DATA" --key-bits 512 --setup ` + trial)
		if got := s.run("riskprop log create -v -c " + trial + "/operator"); !strings.Contains(got, "replicas: 3,") {
			t.Errorf("the %s trial is not replicated:\n%s", trial, got)
		}
		s.run("riskprop doctor -c " + trial + "/operator")
	}
}
