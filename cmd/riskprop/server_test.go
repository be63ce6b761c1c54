package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math"
	"os"
	"regexp"
	"runtime/debug"
	"strings"
	"sync"
	"testing"

	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus/jet"
	"riskprop/bus/linktest"
	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/partytest/testbed"
)

// makeConsortium makes a consortium in the current folder, a configuration of n servers on free
// ports, and operator.yaml.
func makeConsortium(t *testing.T, n int) {
	t.Helper()
	mustRun(t, "init", "operator", "--dir=operator", "--role=operator")
	args := []string{"consortium", "operator/operator.pub.yaml"}
	for _, bank := range []string{"alice", "bob", "charlie"} {
		mustRun(t, "init", bank, "--dir="+bank)
		args = append(args, bank+"/"+bank+".pub.yaml")
	}
	writeTestFile(t, "consortium.yaml", mustRun(t, args...))
	port := freePortRange(t, 3*n)
	out := mustRun(t, "server-config", "--consortium=consortium.yaml", "--out=servers", "--dev-ca", fmt.Sprint("--servers=", n),
		fmt.Sprint("--port=", port), fmt.Sprint("--route-port=", port+n), fmt.Sprint("--monitor-port=", port+2*n))
	addresses := regexp.MustCompile(`servers: \[.*\]`).FindString(out)
	writeTestFile(t, "operator.yaml", fmt.Sprintf("version: 1\nname: operator\nidentity: operator/identity.yaml\nconsortium: consortium.yaml\n%s\nca: servers/ca.pem\n", addresses))
	writeTestFile(t, "alice.yaml", fmt.Sprintf("version: 1\nname: alice\nidentity: alice/identity.yaml\nconsortium: consortium.yaml\n%s\nca: servers/ca.pem\n", addresses))
}

// mustRun runs a command line that succeeds, and returns its standard output.
func mustRun(t *testing.T, args ...string) string {
	t.Helper()
	got := runHere(t, args...)
	if got.status != statusOK {
		t.Fatalf("%v: %+v", args, got)
	}
	return got.stdout
}

func writeTestFile(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// freePortRange returns the first of n ports in a row that nobody uses at the moment.
func freePortRange(t *testing.T, n int) int {
	t.Helper()
	first, err := linktest.FreePorts(n)
	if err != nil {
		t.Fatal(err)
	}
	return first
}

// serverRun is a server in this process.
type serverRun struct {
	stop   context.CancelFunc
	status chan int
	stdout *testbed.Trigger
	stderr bytes.Buffer
}

// startServer runs a server, and returns when it is ready.
func startServer(t *testing.T, file string) *serverRun {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	ready := make(chan struct{})
	s := &serverRun{stop: cancel, status: make(chan int, 1)}
	s.stdout = &testbed.Trigger{Text: "Ready on tls://127.0.0.1:", Do: func() error { close(ready); return nil }}
	go func() { s.status <- run(ctx, []string{"server", "--config=" + file}, s.stdout, &s.stderr) }()
	stopped := sync.OnceFunc(func() {
		cancel()
		if status := <-s.status; status != statusOK || !strings.HasSuffix(s.stdout.Seen.String(), "Stopped.\n") {
			t.Errorf("server: status %d: %s%s", status, s.stdout.Seen.String(), s.stderr.String())
		}
	})
	s.stop = stopped
	t.Cleanup(stopped)
	select {
	case <-ready:
	case status := <-s.status:
		s.status <- status
		t.Fatalf("server: status %d: %s", status, s.stderr.String())
	}
	return s
}

// TestServerAndStream: from nothing to a log that members use, as the commands make it.
func TestServerAndStream(t *testing.T) {
	chdirTemp(t)
	makeConsortium(t, 1)
	if got := runHere(t, "log", "create", "--config=operator.yaml", "--patience=1s"); got.status != statusFailed || !strings.Contains(got.stderr, "cannot reach the server") {
		t.Errorf("stream without a server: %+v", got)
	}
	t.Setenv("GOMEMLIMIT", "")
	const unlimited = math.MaxInt64
	debug.SetMemoryLimit(unlimited) // overlapping servers of earlier tests can leave a limit behind
	server := startServer(t, "servers/nats-1.conf")
	if limit := debug.SetMemoryLimit(-1); limit >= unlimited {
		t.Errorf("the server may use %d bytes of memory", limit)
	}
	if got := runHere(t, "server", "--config=servers/nats-1.conf"); got.status != statusFailed || !strings.Contains(got.stderr, "in use") {
		t.Errorf("a second server: %+v", got)
	}
	if got := mustRun(t, "log", "create", "--config=operator.yaml"); !strings.Contains(got, "RISK         replicas: 1, led by nats-1\n") ||
		!strings.Contains(got, "charlie      heads: 0, 0 B of 67.1 MB; parts: 0, 0 B of 1.00 GB\n") || !strings.Contains(got, "Created the log RISK; its settings are right.") {
		t.Error(got)
	}
	if got := runHere(t, "log", "create", "--config=alice.yaml"); got.status != statusFailed || !strings.Contains(got.stderr, "only the operator operator can do this") {
		t.Errorf("stream of a member: %+v", got)
	}
	const subject = "risk.s.keygen.0.all.alice.head"
	if err := openAs(t, "alice").Append(t.Context(), subject, []byte("x")); err != nil {
		t.Fatal(err)
	}
	server.stop()
	startServer(t, "servers/nats-1.conf")
	if data, err := openAs(t, "alice").Get(t.Context(), subject); err != nil || string(data) != "x" {
		t.Errorf("Get = %q, %v", data, err)
	}
	if got := mustRun(t, "log", "create", "--config=operator.yaml"); !strings.Contains(got, "heads: 1, ") || !strings.Contains(got, "Found the log RISK") {
		t.Error(got)
	}
	if err := os.Remove("operator/identity.yaml"); err != nil {
		t.Fatal(err)
	}
	if got := runHere(t, "log", "create", "--config=operator.yaml"); got.status != statusFailed || !strings.Contains(got.stderr, "operator/identity.yaml") {
		t.Errorf("stream without identity: %+v", got)
	}
}

// TestThreeServers: a cluster from the commands, of which one server may fail. The operator need not
// wait for it: stream does.
func TestThreeServers(t *testing.T) {
	chdirTemp(t)
	makeConsortium(t, 3)
	var created outcome
	var early sync.WaitGroup
	early.Go(func() { created = runHere(t, "log", "create", "--config=operator.yaml", "--patience=2m") })
	first := startServer(t, "servers/nats-1.conf")
	for i := 2; i <= 3; i++ {
		startServer(t, fmt.Sprintf("servers/nats-%d.conf", i))
	}
	early.Wait()
	if created.status != statusOK || !strings.Contains(created.stdout, "replicas: 3, led by nats-") {
		t.Errorf("%+v", created)
	}
	withoutReplicas(t, "alice")
	const single = "the log is on a single server of the cluster"
	if got := runHere(t, "doctor", "--config=alice.yaml"); !strings.Contains(got.stdout, single) {
		t.Errorf("doctor of a log without replicas: %+v", got)
	}
	if got := mustRun(t, "log", "create", "--config=operator.yaml"); !strings.Contains(got, "Corrected the log RISK") {
		t.Error(got)
	}
	for strings.Contains(runHere(t, "log", "create", "--config=operator.yaml").stderr, "are not on all servers") { // they are copying
	}
	if got := runHere(t, "doctor", "--config=alice.yaml"); strings.Contains(got.stdout, single) {
		t.Errorf("doctor of a log with replicas: %+v", got)
	}
	log := openAs(t, "alice")
	first.stop()
	if err := log.Append(t.Context(), "risk.s.keygen.0.all.alice.head", []byte("x")); err != nil {
		t.Error(err)
	}
}

// withoutReplicas leaves what the log delivers to a member on one server.
func withoutReplicas(t *testing.T, name string) {
	t.Helper()
	p, id := partyOf(t, "operator")
	credentials, err := client.Credentials(p, id)
	if err != nil {
		t.Fatal(err)
	}
	nc, err := jet.Dial(t.Context(), p.Servers, credentials)
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	js, err := jetstream.New(nc)
	if err != nil {
		t.Fatal(err)
	}
	consumer, err := js.PushConsumer(t.Context(), p.Log, name)
	if err != nil {
		t.Fatal(err)
	}
	c := consumer.CachedInfo().Config
	c.Replicas = 1
	if err := js.DeleteConsumer(t.Context(), p.Log, name); err != nil {
		t.Fatal(err)
	}
	if _, err := js.CreatePushConsumer(t.Context(), p.Log, c); err != nil {
		t.Fatal(err)
	}
}

// partyOf reads configuration and identity of a party in the current folder.
func partyOf(t *testing.T, name string) (*config.Party, *config.Identity) {
	t.Helper()
	p, err := config.Load(name+".yaml", config.ParseParty)
	if err != nil {
		t.Fatal(err)
	}
	id, err := config.ReadIdentity(p.Identity, nil)
	if err != nil {
		t.Fatal(err)
	}
	return p, id
}

// openAs opens the log for a party whose configuration is in the current folder.
func openAs(t *testing.T, name string) *jet.Log {
	t.Helper()
	p, id := partyOf(t, name)
	log, done, err := client.Dial(t.Context(), p, id, ui.NewLogger(io.Discard, false))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(done)
	return log
}
