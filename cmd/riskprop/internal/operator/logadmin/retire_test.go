package logadmin_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/party/config"
)

// "log retire" deletes a log only if its heads are saved, or with --force.
func TestRetireKeepsALogWithUnsavedHeads(t *testing.T) {
	t.Parallel()
	p := newMonthlyLogs(t)
	p.announceDone("alice")
	operator, _ := p.loadParty("oscar")
	forced, incomplete := "RISK", operator.Log
	p.amend(config.Amendment{From: "2020-01", Log: "NEXT"})
	p.runLogCommand(cli.StatusOK, "create")
	retire := func(status int, log string, flags ...string) {
		t.Helper()
		p.runLogCommand(status, append([]string{"retire", log}, flags...)...)
		if kept := p.stored()[log].Streams != nil; kept != (status != cli.StatusOK) {
			t.Fatalf("status %d, and %s is kept: %v", status, log, kept)
		}
	}
	for _, log := range []string{p.log, forced, incomplete} {
		for _, name := range []string{"alice", "bob", "charlie"} {
			p.mustRun("log", "retire", log, "--config="+name+".yaml")
		}
	}

	archive := filepath.Dir(operator.HeadsFile(p.log))
	p.write(archive, "a file in the way")
	retire(cli.StatusFailed, p.log)
	retire(cli.StatusOK, forced, "--force")
	p.must(os.Remove(archive))
	retire(cli.StatusOK, p.log)
	heads, err := os.ReadFile(operator.HeadsFile(p.log))
	p.must(err)

	// A missing common stream is either lost, or was deleted after the heads were saved.
	p.site.AsOperator(func(nc *jet.Conn, _ jet.LogConfig) error {
		js, err := jetstream.New(nc)
		p.must(err)
		return js.DeleteStream(t.Context(), incomplete)
	})
	retire(cli.StatusFailed, incomplete)
	p.write(operator.HeadsFile(incomplete), "")
	retire(cli.StatusFailed, incomplete)
	p.write(operator.HeadsFile(incomplete), string(heads))
	retire(cli.StatusOK, incomplete)
}
