package logadmin_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/partytest/long"
	"riskprop/party/partytest/testbed"
)

const storedStreams = "store/jetstream/RISKPROP/streams/"

// restart stops the server, calls whileStopped, and starts the server again.
func (s *logSite) restart(whileStopped func()) {
	s.Server.Shutdown()
	whileStopped()
	s.Start(false)
	s.Configure("oscar")
	s.Configure("alice")
}

// edit applies change to the contents of file, whose path is relative to storedStreams.
func (s *logSite) edit(file string, change func(string) string) {
	text, err := os.ReadFile(s.path(storedStreams + file))
	s.must(err)
	changed := change(string(text))
	if changed == string(text) {
		s.t.Fatalf("%s is unchanged", file)
	}
	s.must(os.WriteFile(s.path(storedStreams+file), []byte(changed), 0o600))
}

func TestRepairSurvivesRestart(t *testing.T) {
	long.Test(t)
	t.Parallel()
	s := newBackedUpSite(t)
	s.mustRun("doctor", "--config=alice.yaml") // makes the server store state for alice's consumer
	flip := strings.NewReplacer(`"Created":"2`, `"Created":"3`).Replace
	zero := func(string) string { return strings.Repeat("\x00", 40) }
	for _, c := range []struct {
		file   string
		change func(string) string
	}{
		{"RISK-PARTS-bob/meta.inf", flip}, {"RISK-HEADS-bob/meta.sum", zero}, {"RISK/meta.inf", zero},
		{"RISK/obs/alice/o.dat", zero}, {"RISK/obs/alice/meta.inf", zero},
	} {
		t.Log(c.file)
		s.restart(func() { s.edit(c.file, c.change) })
		if got := s.run("doctor", "--config=oscar.yaml"); got.Status != cli.StatusFailed {
			t.Errorf("the damage has no effect: %+v", got)
		}
		s.log(cli.StatusOK, "create")
		s.restart(func() {})
		s.log(cli.StatusOK, "check")
		s.mustRun("doctor", "--config=oscar.yaml")
		s.mustRun("doctor", "--config=alice.yaml")
	}

	t.Log("damage under a running server, and a restore")
	s.edit("RISK-PARTS-bob/meta.inf", flip)
	s.log(cli.StatusOK, "create")
	s.restart(func() {})
	s.log(cli.StatusOK, "check")
	s.lose("store")
	s.log(cli.StatusOK, "restore", "--from=backups")
	s.restart(func() {})
	s.log(cli.StatusOK, "check")
	s.mustRun("doctor", "--config=oscar.yaml")
}

// "log create" must not recreate a stream while the server cannot write, because a failed creation
// deletes the stream's files.
func TestRepairOnAFullDisk(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	s := newBackedUpSite(t)
	s.lose(storedStreams + "RISK-PARTS-alice/meta.inf")
	full := []string{storedStreams + "RISK-PARTS-alice/meta.inf.tmp", storedStreams + "RISK/meta.inf.tmp"}
	for _, file := range full {
		s.must(os.Mkdir(s.path(file), 0o700))
	}
	s.log(cli.StatusFailed, "create")
	for _, file := range full {
		s.must(os.RemoveAll(s.path(file)))
	}
	s.log(cli.StatusOK, "create")
	s.log(cli.StatusOK, "check")
}

// If a server accepts a member's heads but cannot write its parts, the party, doctor and "log
// watch" all report the failure.
func TestServerRefusesWrites(t *testing.T) {
	t.Parallel()
	if _, err := os.Stat("/dev/full"); err != nil {
		t.Skip(err)
	}
	s := newSite(t)
	port := clitest.FreePorts(t, 2)
	s.Hub.Servers[0].MonitorPort = port
	s.Start(true)
	s.restart(func() {}) // closes the server's message block files
	monitor := fmt.Sprint("http://127.0.0.1:", port)
	s.Configure("oscar", "monitor: ["+monitor+"]", fmt.Sprint("metrics: 127.0.0.1:", port+1))
	watch := s.startCommand("log", "watch", "--config=oscar.yaml")
	watch.waitFor("Watching")
	s.mustRun("doctor", "--config=oscar.yaml")

	block := s.path(storedStreams + "RISK-PARTS-alice/msgs/1.blk")
	s.must(os.Remove(block))
	s.must(os.Symlink("/dev/full", block))
	s.Write("run.yaml", "version: 4\nkind: propagate\nsession: run\nkey_bits: 256\nperiods: 1\ndelta: [0.5]\n")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	party := &testbed.Trigger{Text: "no answer", Do: func() error { cancel(); return nil }}
	cli.Run(ctx, s.resolveArgs("party", "--config=alice.yaml", "--session=run.yaml"), party, io.Discard)
	wantInOrder(t, party.Seen.String(), "nats-1", "disk")

	for name, check := range map[string]string{"oscar": "writes", "alice": "publish"} {
		got := s.run("doctor", "--json", "--config="+name+".yaml")
		var report struct {
			Findings []struct{ Check, Verdict, Detail string }
		}
		s.must(json.Unmarshal([]byte(got.Stdout), &report))
		named := false
		for _, f := range report.Findings {
			named = named || (f.Check == check && f.Verdict == "FAILED" && strings.Contains(f.Detail, "writes"))
		}
		if got.Status != cli.StatusFailed || !named {
			t.Errorf("%s: %+v", name, got)
		}
	}

	watch.waitFor("no space left on device")
	answer, err := http.Get(fmt.Sprintf("http://127.0.0.1:%d/metrics", port+1))
	s.must(err)
	defer answer.Body.Close()
	metrics, err := io.ReadAll(answer.Body)
	s.must(err)
	wantInOrder(t, string(metrics), `riskprop_server_refuses_writes\{monitor="`+monitor+`"\} 1\n`)
}
