// Package servertest runs the servers of a consortium in a test. It uses the configuration files of
// package serverconf, new keys and certificates, and ports of the loopback interface.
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
	keys map[string]nkeys.KeyPair
}

// New creates keys for the members, the auditor and the operator, and a configuration for the given
// number of servers. Without TLS, tests are faster. If there is only one, the system chooses its
// port.
func New(t testing.TB, servers int, tls bool, members ...string) *Site {
	t.Helper()
	s := &Site{
		dir:     t.TempDir(),
		keys:    make(map[string]nkeys.KeyPair),
		Servers: make([]*natsserver.Server, servers),
	}
	auditor := s.member(t, Auditor)
	s.Config = serverconf.Config{
		Operator:    s.member(t, Operator),
		Auditor:     &auditor,
		RouteSecret: "0123456789abcdef0123456789abcdef",
	}
	for _, name := range members {
		s.Join(t, name)
	}
	const host = "127.0.0.1"
	port, err := linktest.FreePorts(2 * servers) // the servers of a cluster must know each other's ports
	if err != nil {
		t.Fatal(err)
	}
	for i := range servers {
		n := serverconf.Server{Host: host, StoreDir: s.path("store-" + strconv.Itoa(i))}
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
	if err != nil {
		t.Fatal(err)
	}
	routes, err := certificate.Routes(hosts, time.Now())
	if err != nil {
		t.Fatal(err)
	}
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
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(started.Shutdown)
	s.Servers[server] = started
	return started
}

// Write writes the configuration file of a server, and returns its path.
func (s *Site) Write(t testing.TB, server int) string {
	t.Helper()
	text, err := s.Config.Render(server)
	if err != nil {
		t.Fatal(err)
	}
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
	s.Config.Members = append(s.Config.Members, s.member(t, name))
}

// StartAll starts all servers and creates the log.
func (s *Site) StartAll(t testing.TB) {
	t.Helper()
	for i := range s.Servers {
		s.Start(t, i)
	}
	nc, err := jet.Dial(t.Context(), s.URLs(), s.Credentials(Operator))
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	if err := jet.Prepare(t.Context(), nc, s.Log()); err != nil {
		t.Fatal(err)
	}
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
	nc, err := jet.Dial(t.Context(), s.URLs(), s.Credentials(Operator))
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	if err := jet.Settle(t.Context(), nc, s.Log()); err != nil {
		t.Fatal(err)
	}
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
	key, ok := s.keys[name]
	if !ok {
		key = newKey()
	}
	c := jet.Credentials{Name: name, NKey: publicKey(key), Sign: key.Sign}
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
	nc, err := jet.Dial(t.Context(), s.URLs(), s.Credentials(name))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(nc.Close)
	cfg := jet.Config{Stream: Stream, Party: name, Auditor: name == Auditor, APIPrefix: jet.MemberAPIPrefix}
	log, err := jet.New(t.Context(), nc, cfg)
	if err != nil {
		t.Fatal(err)
	}
	return log
}

// member creates a key for name.
func (s *Site) member(t testing.TB, name string) serverconf.User {
	t.Helper()
	key := newKey()
	s.keys[name] = key
	return serverconf.User{Name: name, NKey: publicKey(key)}
}

func newKey() nkeys.KeyPair {
	key, err := nkeys.CreateUser()
	if err != nil {
		panic("servertest: create a key: " + err.Error())
	}
	return key
}

func publicKey(key nkeys.KeyPair) string {
	public, err := key.PublicKey()
	if err != nil {
		panic("servertest: public key: " + err.Error())
	}
	return public
}

func (s *Site) path(name string) string { return filepath.Join(s.dir, name) }

// write writes a file that only its owner can read.
func (s *Site) write(t testing.TB, name string, data []byte) string {
	t.Helper()
	if err := os.WriteFile(s.path(name), data, 0o600); err != nil {
		t.Fatal(err)
	}
	return s.path(name)
}
