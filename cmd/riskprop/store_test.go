package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"

	"riskprop/party/partytest/testbed"
)

const storedStreams = "store/jetstream/RISKPROP/streams/"

// restart restarts the server, and calls meanwhile while it is stopped.
func (s *lossSite) restart(meanwhile func()) {
	s.Server.Shutdown()
	meanwhile()
	s.Start(false)
	s.Configure("oscar")
	s.Configure("alice")
}

// edit changes a file of a stream.
func (s *lossSite) edit(file string, change func(string) string) {
	text, err := os.ReadFile(storedStreams + file)
	s.must(err)
	changed := change(string(text))
	if changed == string(text) {
		s.t.Fatalf("%s is unchanged", file)
	}
	s.must(os.WriteFile(storedStreams+file, []byte(changed), 0o600))
}

func TestRepairSurvivesRestart(t *testing.T) {
	s := newLossSite(t)
	mustRun(t, "doctor", "--config=alice.yaml") // gives her consumer a state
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
		if got := runHere(t, "doctor", "--config=oscar.yaml"); got.status != statusFailed {
			t.Errorf("the damage has no effect: %+v", got)
		}
		s.log(statusOK, "create")
		s.restart(func() {})
		s.log(statusOK, "check")
		mustRun(t, "doctor", "--config=oscar.yaml")
		mustRun(t, "doctor", "--config=alice.yaml")
	}

	t.Log("damage under a running server, and a restore")
	s.edit("RISK-PARTS-bob/meta.inf", flip)
	s.log(statusOK, "create")
	s.restart(func() {})
	s.log(statusOK, "check")
	s.lose("store")
	s.log(statusOK, "restore", "--from=backups")
	s.restart(func() {})
	s.log(statusOK, "check")
	mustRun(t, "doctor", "--config=oscar.yaml")
}

// log create recreates no stream while the server cannot write, since a failure deletes its files.
func TestRepairOnAFullDisk(t *testing.T) {
	s := newLossSite(t)
	s.lose(storedStreams + "RISK-PARTS-alice/meta.inf")
	full := []string{storedStreams + "RISK-PARTS-alice/meta.inf.tmp", storedStreams + "RISK/meta.inf.tmp"}
	for _, file := range full {
		s.must(os.Mkdir(file, 0o700))
	}
	s.log(statusFailed, "create")
	for _, file := range full {
		s.must(os.RemoveAll(file))
	}
	s.log(statusOK, "create")
	s.log(statusOK, "check")
}

// Everybody who can see it names a server that refuses a member's parts, and takes its heads.
func TestServerRefusesWrites(t *testing.T) {
	if _, err := os.Stat("/dev/full"); err != nil {
		t.Skip(err)
	}
	s := &lossSite{Site: testbed.NewSite(t), t: t}
	port := freePortRange(t, 2)
	s.Hub.Servers[0].MonitorPort = port
	s.Start(true)
	s.restart(func() {}) // closes the blocks
	monitor := fmt.Sprint("http://127.0.0.1:", port)
	s.Configure("oscar", "monitor: ["+monitor+"]", fmt.Sprint("metrics: 127.0.0.1:", port+1))
	watch := speak(t, "log", "watch", "--config=oscar.yaml")
	watch.until("Watching")
	mustRun(t, "doctor", "--config=oscar.yaml")

	block := storedStreams + "RISK-PARTS-alice/msgs/1.blk"
	s.must(os.Remove(block))
	s.must(os.Symlink("/dev/full", block))
	s.Write("keys.yaml", "version: 1\nkind: keygen\nsession: keys-2026\nkey_bits: 256\n")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	party := &testbed.Trigger{Text: "no answer", Do: func() error { cancel(); return nil }}
	run(ctx, []string{"party", "--config=alice.yaml", "--session=keys.yaml"}, party, io.Discard)
	wantInOrder(t, party.Seen.String(), "nats-1", "disk")

	for name, check := range map[string]string{"oscar": "writes", "alice": "publish"} {
		got := runHere(t, "doctor", "--json", "--config="+name+".yaml")
		var report struct {
			Findings []struct{ Check, Verdict, Detail string }
		}
		s.must(json.Unmarshal([]byte(got.stdout), &report))
		named := false
		for _, f := range report.Findings {
			named = named || f.Check == check && f.Verdict == "FAILED" && strings.Contains(f.Detail, "writes")
		}
		if got.status != statusFailed || !named {
			t.Errorf("%s: %+v", name, got)
		}
	}

	watch.until("no space left on device")
	answer, err := http.Get(fmt.Sprintf("http://127.0.0.1:%d/metrics", port+1))
	s.must(err)
	defer answer.Body.Close()
	metrics, err := io.ReadAll(answer.Body)
	s.must(err)
	wantInOrder(t, string(metrics), `riskprop_server_refuses_writes\{monitor="`+monitor+`"\} 1\n`)
}
