package jet_test

import (
	"context"
	"fmt"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"riskprop/bus"
	"riskprop/bus/bustest"
	"riskprop/bus/jet"
	"riskprop/bus/natsserver"
)

const stream = "RISK"

// testLogConfig is the log configuration shared by these tests.
var testLogConfig = jet.LogConfig{Name: stream, Members: bustest.Members,
	Auditors: []string{"party0", "party1", "party2", "party3", "twin"}}

// site is an in-process server that hosts a log. Its clients reconnect after a restart.
type site struct {
	dir    string
	opened int

	mu     sync.Mutex
	server *natsserver.Server
}

// newSite starts a server on an empty directory and creates the log.
func newSite(t testing.TB) *site {
	s := &site{dir: t.TempDir()}
	s.start(t)
	t.Cleanup(func() { s.server.Shutdown() })
	if err := jet.Prepare(t.Context(), s.connect(t, "operator"), testLogConfig); err != nil {
		t.Fatal(err)
	}
	return s
}

func (s *site) start(t testing.TB) {
	t.Helper()
	server, err := natsserver.Start(natsserver.Config{StoreDir: s.dir, Name: "test"})
	if err != nil {
		t.Fatal(err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.server = server
}

func (s *site) stop() { s.server.Shutdown() }

// InProcessConn connects to the current server.
func (s *site) InProcessConn() (net.Conn, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.server.InProcessConn()
}

// connect returns a connection that is closed when the test ends.
func (s *site) connect(t testing.TB, name string) *nats.Conn {
	t.Helper()
	nc, err := jet.ConnectInProcess(s, name)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(nc.Close)
	return nc
}

// open returns a new log handle, cycling through four auditor identities.
func (s *site) open(t testing.TB) *jet.Log {
	t.Helper()
	s.opened++
	party := fmt.Sprint("party", s.opened%4)
	return s.handle(t, s.connect(t, party), jet.Config{Stream: stream, Party: party, Auditor: true, ReplicaLag: 50 * time.Millisecond})
}

// handle returns a log handle that uses the connection nc.
func (s *site) handle(t testing.TB, nc *nats.Conn, cfg jet.Config) *jet.Log {
	t.Helper()
	log, err := jet.New(context.Background(), nc, cfg)
	if err != nil {
		t.Fatal(err)
	}
	return log
}

func TestConformance(t *testing.T) {
	bustest.Run(t, func(t *testing.T) bustest.Factory {
		s := newSite(t)
		return bustest.Factory{
			Open: func(t *testing.T) bus.Log { return s.open(t) },
			Restart: func(t *testing.T) {
				s.stop()
				s.start(t)
			},
		}
	})
}
