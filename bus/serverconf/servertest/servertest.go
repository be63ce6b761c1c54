// Package servertest runs the servers of a consortium in a test. It uses the configuration files of
// package serverconf, new keys and certificates, and ports of the loopback interface.
//
// This package is exported for riskprop's own tests. Programs should use [riskprop/party/riskprop].
package servertest

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/nats-io/nkeys"
	"github.com/rs/zerolog"

	"riskprop/bus/certificate"
	"riskprop/bus/jet"
	"riskprop/bus/linktest"
	"riskprop/bus/natsserver"
	"riskprop/bus/serverconf"
)

// Names that are the same in every Site.
const (
	Stream   = "RISK"
	Operator = "operator"
	Auditor  = "auditor"
)

// Site is a consortium and its servers.
type Site struct {
	Config  serverconf.Config
	CA      []byte                   // PEM; nil without TLS
	Servers []*natsserver.Server     // one for each server; nil until it is started
	Edit    func(text string) string // must change each configuration file; may be nil
	JWTs    map[string]string        // of the parties, for servers that know them by it

	dir  string
	keys map[string]jet.Credentials
}

// New creates keys for the members, the auditor and the operator, and a configuration for the given
// number of servers. Without TLS, tests are faster. If there is only one, the system chooses its
// port.
func New(t testing.TB, servers int, tls bool, members ...string) *Site {
	t.Helper()
	s := &Site{
		dir:     t.TempDir(),
		keys:    make(map[string]jet.Credentials),
		Servers: make([]*natsserver.Server, servers),
	}
	auditor := s.member(Auditor)
	s.Config = serverconf.Config{
		Operator:    s.member(Operator),
		Auditor:     &auditor,
		RouteSecret: "0123456789abcdef0123456789abcdef",
	}
	for _, name := range members {
		s.Join(t, name)
	}
	const host = "127.0.0.1"
	port, err := linktest.FreePorts(2 * servers) // the servers of a cluster must know each other's ports
	must(t, err)
	for i := range servers {
		n := serverconf.Server{Host: host, StoreDir: s.path("store-" + strconv.Itoa(i))}
		n.MaxStore = 100e9 // nominal, so that quotas fit on any disk
		if servers > 1 {
			n.Port, n.RoutePort = port+2*i, port+2*i+1
		}
		s.Config.Servers = append(s.Config.Servers, n)
	}
	if tls {
		s.Certify(t)
	}
	return s
}

// Certify gives every server new certificates, in the same files. They are of a new CA, whose file
// is the same as well.
func (s *Site) Certify(t testing.TB) {
	t.Helper()
	var hosts []string
	for _, server := range s.Config.Servers {
		hosts = append(hosts, server.Host)
	}
	ca, certificates, err := certificate.Development(hosts, time.Now())
	must(t, err)
	routes, err := certificate.Routes(hosts, time.Now())
	must(t, err)
	s.CA, s.Config.CA = ca, s.write(t, "ca.pem", ca)
	for i, c := range certificates {
		s.Config.Servers[i].Cert = s.write(t, fmt.Sprintf("cert-%d.pem", i), c.Cert)
		s.Config.Servers[i].Key = s.write(t, fmt.Sprintf("key-%d.pem", i), c.Key)
		s.Config.Servers[i].RouteCert = s.write(t, fmt.Sprintf("routes-%d.pem", i), routes[i])
	}
}

// Start writes the configuration file of a server and starts it, which stops with the test. A
// server that was stopped before continues with its streams.
func (s *Site) Start(t testing.TB, server int) *natsserver.Server {
	t.Helper()
	started, err := natsserver.StartFile(s.Write(t, server), zerolog.Nop())
	must(t, err)
	t.Cleanup(started.Shutdown)
	s.Servers[server] = started
	return started
}

// Write writes the configuration file of a server, and returns its path.
func (s *Site) Write(t testing.TB, server int) string {
	t.Helper()
	text, err := s.Config.Render(server)
	must(t, err)
	if s.Edit != nil {
		edited := s.Edit(text)
		if edited == text {
			t.Fatal("Edit changes nothing in the configuration")
		}
		text = edited
	}
	return s.write(t, serverconf.ServerName(server)+".conf", []byte(text))
}

// Join adds a member to the configuration.
func (s *Site) Join(t testing.TB, name string) {
	t.Helper()
	s.Config.Members = append(s.Config.Members, s.member(name))
}

// StartAll starts all servers and creates the log.
func (s *Site) StartAll(t testing.TB) {
	t.Helper()
	for i := range s.Servers {
		s.Start(t, i)
	}
	nc := s.dial(t, Operator)
	defer nc.Close()
	must(t, jet.Prepare(t.Context(), nc, s.Log()))
}

// Log describes the log that StartAll creates.
func (s *Site) Log() jet.LogConfig {
	log := jet.LogConfig{Name: Stream, Auditors: []string{Auditor}}
	for _, m := range s.Config.Members {
		log.Members = append(log.Members, m.Name)
	}
	return log
}

// Settle waits until the common stream has all heads.
func (s *Site) Settle(t testing.TB) {
	t.Helper()
	nc := s.dial(t, Operator)
	defer nc.Close()
	must(t, jet.Settle(t.Context(), nc, s.Log()))
}

// URLs returns the client addresses of the servers that were started.
func (s *Site) URLs() []string {
	var out []string
	for _, server := range s.Servers {
		if server != nil {
			out = append(out, server.URL())
		}
	}
	return out
}

// Credentials returns the credentials of a member, the auditor or the operator. For any other name
// it returns new credentials, which no server knows.
func (s *Site) Credentials(name string) jet.Credentials {
	c, ok := s.keys[name]
	if !ok {
		c = newKey(name)
	}
	if s.CA != nil {
		c.CA = func() ([]byte, error) { return os.ReadFile(s.Config.CA) }
	}
	if jwt := s.JWTs[name]; jwt != "" {
		c.JWT = func() (string, error) { return jwt, nil }
	}
	return c
}

// Open returns a handle of a member or the auditor, with a connection of its own. The connection is
// closed with the test.
func (s *Site) Open(t testing.TB, name string) *jet.Log {
	t.Helper()
	nc := s.dial(t, name)
	t.Cleanup(nc.Close)
	cfg := jet.Config{Stream: Stream, Party: name, Auditor: name == Auditor, APIPrefix: jet.MemberAPIPrefix}
	log, err := jet.New(t.Context(), nc, cfg)
	must(t, err)
	return log
}

// dial connects to the servers that were started.
func (s *Site) dial(t testing.TB, name string) *jet.Conn {
	t.Helper()
	nc, err := jet.Dial(t.Context(), s.URLs(), s.Credentials(name))
	must(t, err)
	return nc
}

// member creates a key for name.
func (s *Site) member(name string) serverconf.User {
	s.keys[name] = newKey(name)
	return serverconf.User{Name: name, NKey: s.keys[name].NKey}
}

func newKey(name string) jet.Credentials {
	key, err := nkeys.CreateUser()
	if err != nil {
		panic("servertest: create a key: " + err.Error())
	}
	public, err := key.PublicKey()
	if err != nil {
		panic("servertest: public key: " + err.Error())
	}
	return jet.Credentials{Name: name, NKey: public, Sign: key.Sign}
}

func (s *Site) path(name string) string { return filepath.Join(s.dir, name) }

// write writes a file that only its owner can read.
func (s *Site) write(t testing.TB, name string, data []byte) string {
	t.Helper()
	must(t, os.WriteFile(s.path(name), data, 0o600))
	return s.path(name)
}

// must fails the test on an error.
func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
