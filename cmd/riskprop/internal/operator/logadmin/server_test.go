package logadmin_test

import (
	"fmt"
	"math"
	"os"
	"runtime/debug"
	"strings"
	"sync"
	"testing"

	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/client"
	"riskprop/party/partytest/long"
)

// TestServerAndLogSetup sets up a server and a log through the CLI, and uses the log as a member.
// It is not parallel because it checks the process's memory limit.
func TestServerAndLogSetup(t *testing.T) {
	s := newConsortium(t, 1)
	if got := s.run("log", "create", "--config=operator.yaml", "--patience=1s"); got.Status != cli.StatusFailed || !strings.Contains(got.Stderr, "cannot reach the server") {
		t.Errorf("stream without a server: %+v", got)
	}
	t.Setenv("GOMEMLIMIT", "")
	const unlimited = math.MaxInt64
	debug.SetMemoryLimit(unlimited) // overlapping servers of earlier tests can leave a limit behind
	stop := clitest.Serve(t, s.path("servers/nats-1.conf"))
	if limit := debug.SetMemoryLimit(-1); limit >= unlimited {
		t.Errorf("the server may use %d bytes of memory", limit)
	}
	if got := s.run("server", "--config=servers/nats-1.conf"); got.Status != cli.StatusFailed || !strings.Contains(got.Stderr, "in use") {
		t.Errorf("a second server: %+v", got)
	}
	if got := s.mustRun("log", "create", "-v", "--config=operator.yaml"); !strings.Contains(got, "RISK         replicas: 1, led by nats-1\n") ||
		!strings.Contains(got, "charlie      heads: 0, 0 B of 67.1 MB; parts: 0, 0 B of 1.00 GB\n") || !strings.Contains(got, "Created the log RISK; its settings are correct.") {
		t.Error(got)
	}
	if got := s.run("log", "create", "--config=alice.yaml"); got.Status != cli.StatusFailed || !strings.Contains(got.Stderr, "only the operator can do this") {
		t.Errorf("stream of a member: %+v", got)
	}
	const subject = "risk.s.keygen.0.all.alice.head"
	if err := s.openAs("alice").Append(t.Context(), subject, []byte("x")); err != nil {
		t.Fatal(err)
	}
	stop()
	clitest.Serve(t, s.path("servers/nats-1.conf"))
	if data, err := s.openAs("alice").Get(t.Context(), subject); err != nil || string(data) != "x" {
		t.Errorf("Get = %q, %v", data, err)
	}
	if got := s.mustRun("log", "create", "--config=operator.yaml"); strings.Count(got, "\n") != 1 {
		t.Errorf("an unchanged log takes more than a line: %s", got)
	}
	if got := s.mustRun("log", "create", "-v", "--config=operator.yaml"); !strings.Contains(got, "heads: 1, ") || !strings.Contains(got, "Found the log RISK") {
		t.Error(got)
	}
	if err := os.Remove(s.path("operator/identity.yaml")); err != nil {
		t.Fatal(err)
	}
	if got := s.run("log", "create", "--config=operator.yaml"); got.Status != cli.StatusFailed || !strings.Contains(got.Stderr, "operator/identity.yaml") {
		t.Errorf("stream without identity: %+v", got)
	}
}

// A three-server cluster set up through the CLI survives the loss of one server. "log create" can
// be started first, and waits for the cluster.
func TestThreeServers(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	s := newConsortium(t, 3)
	var created clitest.Outcome
	var early sync.WaitGroup
	early.Go(func() { created = s.run("log", "create", "--config=operator.yaml", "--patience=2m") })
	stopFirst := clitest.Serve(t, s.path("servers/nats-1.conf"))
	for i := 2; i <= 3; i++ {
		clitest.Serve(t, s.path(fmt.Sprintf("servers/nats-%d.conf", i)))
	}
	early.Wait()
	if created.Status != cli.StatusOK || !strings.Contains(created.Stdout, "on 3 servers") {
		t.Errorf("%+v", created)
	}
	s.dropConsumerReplicas("alice")
	const single = "the log is on a single server of the cluster"
	if got := s.run("doctor", "--config=alice.yaml"); !strings.Contains(got.Stdout, single) {
		t.Errorf("doctor of a log without replicas: %+v", got)
	}
	if got := s.mustRun("log", "create", "--config=operator.yaml"); !strings.Contains(got, "Corrected the log RISK") {
		t.Error(got)
	}
	// Wait for the replicas to catch up.
	for strings.Contains(s.run("log", "create", "--config=operator.yaml").Stderr, "replicas are missing or behind") {
	}
	if got := s.run("doctor", "--config=alice.yaml"); strings.Contains(got.Stdout, single) {
		t.Errorf("doctor of a log with replicas: %+v", got)
	}
	log := s.openAs("alice")
	stopFirst()
	if err := log.Append(t.Context(), "risk.s.keygen.0.all.alice.head", []byte("x")); err != nil {
		t.Error(err)
	}
}

// dropConsumerReplicas recreates the named member's consumer with a single replica.
func (s folder) dropConsumerReplicas(name string) {
	t := s.t
	t.Helper()
	p, id := s.loadParty("operator")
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
