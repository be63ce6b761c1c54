package doctor

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"
	"github.com/rs/zerolog"

	"riskprop/bus/certificate"
	"riskprop/bus/jet"
	"riskprop/bus/linktest"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/config"
	"riskprop/party/partytest/long"
	"riskprop/party/partytest/testbed"
	"riskprop/schema"
)

// site is a test consortium on which to run doctor.
type site struct {
	*testbed.Site
	now     func() time.Time
	timeout time.Duration
	free    int64 // free bytes reported for every disk
}

func newSite(t *testing.T) *site {
	t.Helper()
	return &site{Site: testbed.NewSite(t), now: time.Now, timeout: 30 * time.Second, free: 1 << 40}
}

// start starts the server and, if log is true, creates the log.
func (s *site) start(log bool) *site {
	s.T.Helper()
	s.Site.Start(log)
	return s
}

// check runs doctor for the named party and returns the checker and its output.
func (s *site) check(name string) (*checker, string) {
	s.T.Helper()
	stdout := new(bytes.Buffer)
	u := ui.New(stdout, io.Discard, nil)
	c := &checker{ui: u, logger: zerolog.Nop(), now: s.now, config: name + ".yaml", timeout: s.timeout, free: func(path string) (int64, error) {
		_, err := os.Stat(path)
		return s.free, err
	}}
	c.checkAll(s.T.Context())
	return c, stdout.String()
}

// expect runs doctor for the named party and checks its findings. Each entry in want has a check
// name, a verdict and a substring of the detail, as in "tls FAILED has expired". All other findings
// must be ok or unknown.
func (s *site) expect(name string, want ...string) {
	s.T.Helper()
	c, text := s.check(name)
	for _, line := range want {
		check, rest, _ := strings.Cut(line, " ")
		verdict, detail, _ := strings.Cut(rest, " ")
		found := false
		for i, f := range c.Findings {
			if f.Check == check && string(f.Verdict) == verdict && strings.Contains(f.Detail, detail) {
				found = true
				c.Findings[i].Verdict = verdictOK
				if (f.Remedy == "") != (verdict == "ok" || verdict == "unknown") {
					s.T.Errorf("%s has the remedy %q", line, f.Remedy)
				}
			}
		}
		if !found {
			s.T.Errorf("no %q in\n%s", line, text)
		}
	}
	for _, f := range c.Findings {
		if f.Verdict == verdictFailed || f.Verdict == verdictWarning {
			s.T.Errorf("%s: %s: %s", f.Check, f.Verdict, f.Detail)
		}
	}
}

// TestHealthy checks that doctor passes for every role, that members see one another, and that each
// invocation by a member writes two records.
func TestHealthy(t *testing.T) {
	s := newSite(t).start(true)
	for name := range s.IDs {
		s.Configure(name)
	}
	s.expect("oscar", "identity ok operator oscar", "account ok",
		"log ok RISK is configured correctly (records: 0", "log ok RISK-HEADS-alice is configured correctly (records: 0",
		"log ok the common stream has the heads of all members")
	s.expect("audrey", "identity ok auditor audrey", "rights ok", "log ok",
		"peers warning no other member")
	s.expect("alice", "config ok", "consortium ok "+s.Consortium.Fingerprint(), "identity ok member alice",
		"data ok is valid (accounts: 1, transactions: 1)", "scores ok does not exist yet", "keys ok does not exist yet",
		"clock ok", "name ok 127.0.0.1", "tcp ok", "tls ok TLS 1.3", "account ok", "log ok",
		"rights ok", "publish ok risk.note-", "read ok", "skew ok",
		"peers warning no other member", "sync unknown no monitor")
	if n := s.Records(); n != 2 {
		t.Errorf("%d records", n)
	}
	s.expect("bob", "peers ok last seen: alice ", "rights ok")
	s.expect("charlie", "peers ok bob ")
	s.expect("audrey", "peers ok last seen: alice ")
	if n := s.Records(); n != 6 {
		t.Errorf("%d records", n)
	}
	if s.Server.Shutdown(); strings.Contains(s.Log.String(), `"level":"error"`) {
		t.Errorf("the checks have left errors in the server's log:\n%s", &s.Log)
	}
	if entries, err := os.ReadDir("scores"); err == nil {
		t.Errorf("the checks left %v in scores", entries)
	}
}

// TestConsortiumMismatch checks that members detect from the log that a peer uses a different
// consortium file.
func TestConsortiumMismatch(t *testing.T) {
	s := newSite(t).start(true)
	next, err := config.NewIdentity("bob", config.Member, strings.NewReader(strings.Repeat("another seed", 3)))
	if err != nil {
		t.Fatal(err)
	}
	var publics []config.Public
	for name, id := range s.IDs {
		if name == "bob" {
			id = next
		}
		publics = append(publics, id.Public())
	}
	other, err := config.NewConsortium(publics, s.Consortium.Threshold)
	if err != nil {
		t.Fatal(err)
	}
	s.Write("other.yaml", string(other.Marshal()))
	s.Configure("alice")
	s.Configure("bob")
	s.Configure("charlie", "consortium: other.yaml")
	s.expect("alice", "peers warning no other member")
	s.expect("charlie", "peers warning alice has different members or keys")
	s.expect("bob", "peers warning charlie has different members or keys")
	s.expect("charlie", "peers warning alice has different members or keys", "peers warning bob wrote to the log with consortium members or keys that differ from other.yaml")
}

// TestAuditorAddedLater checks that doctor suggests "log create" to an auditor who joined after the
// log was created and cannot read it yet.
func TestAuditorAddedLater(t *testing.T) {
	long.Gate(t)
	s := newSite(t).start(true)
	s.timeout = 2 * time.Second
	s.AsOperator(func(nc *jet.Conn, log jet.LogConfig) error {
		log.Name, log.Auditors = "OTHER", nil
		return jet.Prepare(t.Context(), nc, log)
	})
	s.Configure("audrey", "log: OTHER")
	const remedy = "to run riskprop log create"
	if _, text := s.check("audrey"); !strings.Contains(text, "FAILED   read") || !strings.Contains(text, remedy) {
		t.Errorf("no %q in\n%s", remedy, text)
	}
}

// TestProbeRecord checks that doctor's probe is a validly signed note with a fresh session ID.
func TestProbeRecord(t *testing.T) {
	ids, consortium := testbed.KnownIdentities(t)
	c := &checker{consortium: consortium, roster: consortium.Roster(), id: ids[0]}
	seen := make(map[string]bool)
	for range 3 {
		l, err := newLogCheck(c, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		event, err := schema.Open(l.slot.Subject(), l.data, c.roster)
		probe := schema.Note{Topic: schema.NoteProbe, Digest: consortium.Fingerprint()}
		if err != nil || event.Head.Kind != schema.Noted || *event.Head.Note != probe {
			t.Errorf("%+v %v", event.Head, err)
		}
		slot := l.slot
		if len(slot.Session) != len("note-")+12 || slot.Round != 0 || slot.Proto != schema.Keygen || seen[slot.Session] {
			t.Errorf("%+v", slot)
		}
		seen[slot.Session] = true
	}
}

// TestFiles checks the findings about the party's own files, folders and addresses.
func TestFiles(t *testing.T) {
	s := newSite(t).start(true)
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	other, err := config.NewIdentity("alice", config.Member, strings.NewReader(strings.Repeat("another seed", 3)))
	check(err)
	check(testbed.WriteIdentity("other.yaml", other, nil))
	identity, err := os.ReadFile("alice/identity.yaml")
	check(err)
	busy, err := net.Listen("tcp", "127.0.0.1:0")
	check(err)
	defer busy.Close()
	for _, folder := range []string{"private", "junk", "locked", "writable", "open", "bad", "group"} {
		s.Mkdir(folder)
	}
	for path, text := range map[string]string{
		"junk/key.age": "no share", "locked/key.age": "-----BEGIN AGE ENCRYPTED FILE-----\n",
		"writable/identity.yaml": string(identity), "broken.yaml": "nothing: here\n", "file": "text",
		"passphrase": "a long passphrase\n", "bad/accounts.csv": "id,risk_score\na,2\n", "bad/transactions.csv": "",
	} {
		s.Write(path, text)
	}
	check(os.Chmod("writable", 0o777))
	check(os.Chmod("open", 0o755))
	check(os.Chown("group", -1, os.Getgid())) // on macOS, a new folder inherits its parent's group
	check(os.Chmod("group", os.ModeSetgid|0o750))
	s.Write("group/.riskprop-group-readable", "")
	check(os.Chmod("file", 0o644))
	const peers = "peers warning"
	for field, want := range map[string][]string{
		"identity: bob/identity.yaml":      {"identity FAILED is the identity of bob"},
		"identity: other.yaml":             {"identity FAILED does not list the member alice with the keys of other.yaml"},
		"identity: missing.yaml":           {"identity FAILED missing.yaml"},
		"identity: broken.yaml":            {"identity FAILED broken.yaml"},
		"passphrase_file: file":            {"passphrase FAILED file: mode 0644"},
		"passphrase_file: passphrase":      {"passphrase ok", "identity ok", peers},
		"consortium: broken.yaml":          {"consortium FAILED broken.yaml", "identity unknown", "data unknown"},
		"metrics_folder: open\n  x":        {"config FAILED lines 10 to 11", peers},
		"data:":                            {"data FAILED no folder", peers},
		"data: missing":                    {"data FAILED accounts.csv is missing", peers},
		"data: bad":                        {"data FAILED accounts.csv", peers},
		"scores:":                          {"scores FAILED no folder", peers},
		"scores: file":                     {"scores FAILED not a folder", peers},
		"scores: open":                     {"scores warning mode 0755", peers},
		"scores: private":                  {"scores ok only its owner can open private", peers},
		"scores: group":                    {"scores ok", peers},
		"keys: group":                      {"keys warning mode 0750", peers},
		"state: file":                      {"state FAILED file", peers},
		"keys:":                            {peers},
		"keys: file":                       {"keys FAILED not a folder", peers},
		"keys: open":                       {"keys warning mode 0755", peers},
		"keys: junk":                       {"keys ok (files: 1)", "keys FAILED not an encrypted file", peers},
		"keys: locked":                     {"keys ok (files: 1)", "keys warning the party asks for the passphrase", peers},
		"identity: writable/identity.yaml": {"identity warning can write to writable and could replace", peers},
		"metrics: " + busy.Addr().String(): {"metrics warning in use", peers},
		"metrics: 127.0.0.1:0":             {"metrics ok", peers},
		"ca: missing.pem":                  {"ca FAILED missing.pem"},
		"ca: broken.yaml":                  {"ca FAILED contains no PEM certificate"},
		"ca: alice":                        {"ca FAILED not a regular file"},
		"servers: [tls://127.0.0.1:1]":     {"tcp FAILED refused"},
		"servers: [tls://no..invalid:42]":  {"name FAILED no..invalid"}, // fails without a DNS query
	} {
		t.Run(field, func(t *testing.T) {
			s.T = t
			s.Configure("alice", field)
			s.expect("alice", want...)
		})
	}
	s.T = t
	s.Configure("alice", "keys: locked", "passphrase_file: passphrase")
	s.expect("alice", "passphrase ok", "keys ok (files: 1)", "keys FAILED the encrypted file is damaged", peers)
	s.Configure("alice")
	check(os.Chmod("alice/identity.yaml", 0o644))
	s.expect("alice", "identity FAILED mode 0644")
	s.Write("alice.yaml", "version: 2\n")
	s.expect("alice", "config FAILED alice.yaml")
	s.now = func() time.Time { return time.Unix(0, 0) }
	s.expect("alice", "clock FAILED 1970", "config FAILED alice.yaml")
}

// TestServer checks the findings for problems connecting to a server. Unrelated checks must still
// pass.
func TestServer(t *testing.T) {
	const day, year = 24 * time.Hour, 365 * 24 * time.Hour
	valid := func(valid time.Duration, log bool) func(*site) { // issues the certificate at this offset from now
		return func(s *site) {
			s.Born = time.Now().Add(valid)
			s.start(log).Configure("alice")
		}
	}
	for name, c := range map[string]struct {
		prepare func(*site)
		want    []string
	}{
		"another authority": {func(s *site) {
			ca, _, err := certificate.Development(nil, time.Now())
			if err != nil {
				s.T.Fatal(err)
			}
			s.start(true).Write("other.pem", string(ca))
			s.Configure("alice", "ca: other.pem")
		}, []string{"tls FAILED cannot be verified against a trusted CA"}},
		"the system's roots": {func(s *site) {
			s.start(true).Configure("alice", "ca:")
		}, []string{"tls FAILED cannot be verified against a trusted CA"}},
		"an expired certificate":      {valid(-2*year, false), []string{"tls FAILED expired at"}},
		"a certificate that expires":  {valid(20*day-year, true), []string{"tls warning expires at", "peers warning"}},
		"a certificate from tomorrow": {valid(day, false), []string{"tls FAILED is not valid before"}},
		"another host's certificate": {func(s *site) {
			s.Host = "nats.example.com"
			s.start(false).Configure("alice")
		}, []string{"tls FAILED 127.0.0.1"}},
		"an unknown key": {func(s *site) {
			s.Hub.Members = s.Hub.Members[1:]
			s.start(true).Configure("alice")
		}, []string{"account FAILED rejected the key of alice"}},
		"no log": {func(s *site) {
			s.timeout = 500 * time.Millisecond
			s.start(false).Configure("alice")
		}, []string{"log FAILED ): the server is up, but the stream is missing or unavailable"}},
		"two servers, one of which is down": {func(s *site) {
			s.start(true).Configure("alice", "servers: [tls://127.0.0.1:1, "+s.URL+"]")
		}, []string{"tcp FAILED", "account ok", "publish ok", "peers warning"}},
		"no TLS": {func(s *site) {
			s.Plain = true
			s.start(false).Configure("alice", "servers: [tls"+strings.TrimPrefix(s.URL, "nats")+"]")
		}, []string{"tls FAILED does not require TLS"}},
		"no TLS, as configured": {func(s *site) {
			s.Plain = true
			s.start(true).Configure("alice", "ca:")
		}, []string{"tls warning does not use TLS", "publish ok", "peers warning"}},
		"not a NATS server": {func(s *site) {
			server := httptest.NewServer(http.NotFoundHandler())
			s.T.Cleanup(server.Close)
			s.timeout = 500 * time.Millisecond
			s.start(false).Configure("alice", "servers: [tls"+strings.TrimPrefix(server.URL, "http")+"]")
		}, []string{"tls FAILED"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			c.prepare(s)
			s.expect("alice", c.want...)
		})
	}
}

// The CA must be valid now, whether or not it was valid when the server's certificate was issued.
func TestCAValidity(t *testing.T) {
	now := time.Now()
	ca, pairs, err := certificate.Development([]string{"localhost"}, now.AddDate(0, -1, 0))
	if err != nil {
		t.Fatal(err)
	}
	parse := func(text []byte) *x509.Certificate {
		block, _ := pem.Decode(text)
		parsed, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			t.Fatal(err)
		}
		return parsed
	}
	expired, renewed, chain := parse(ca), parse(ca), []*x509.Certificate{parse(pairs[0].Cert)}
	expired.NotAfter, renewed.NotBefore = now.Add(-time.Hour), now.Add(-time.Hour)
	for root, want := range map[*x509.Certificate]bool{expired: false, renewed: true} {
		roots := x509.NewCertPool()
		roots.AddCert(root)
		c := &checker{ui: ui.New(io.Discard, io.Discard, nil), now: time.Now}
		if got := c.checkCertificate(chain, "localhost", roots, "server"); got != want {
			t.Errorf("CA valid from %v to %v: %+v", root.NotBefore, root.NotAfter, c.Findings)
		}
	}
}

// TestGreetings checks the findings for a server with an invalid greeting or an outdated TLS
// version.
func TestGreetings(t *testing.T) {
	s := newSite(t).start(false)
	certificate, err := tls.LoadX509KeyPair("cert.pem", "key.pem")
	if err != nil {
		t.Fatal(err)
	}
	for greeting, want := range map[string]string{
		`INFO {"version":"2.15.2","tls_required":true}` + "\r\n": "tls FAILED the server uses TLS 1.2",
		"220 mail.example.com\r\n":                               "tls FAILED not a NATS server",
		"INFO {}\r\n":                                            "tls FAILED does not require TLS",
		"INFO not JSON\r\n":                                      "tls FAILED not a NATS server",
		strings.Repeat("x", 64<<10+1):                            "tls FAILED not a NATS server",
		"":                                                       "tls FAILED EOF",
	} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		go func() {
			connection, err := listener.Accept()
			if err != nil {
				return
			}
			defer connection.Close()
			if _, err := io.WriteString(connection, greeting); err != nil || greeting == "" {
				return
			}
			// Handshake errors are ignored here because the client sees them too.
			c := &tls.Config{Certificates: []tls.Certificate{certificate}, MaxVersion: tls.VersionTLS12}
			_ = tls.Server(connection, c).Handshake()
			_, _ = bufio.NewReader(connection).ReadByte()
		}()
		s.Configure("alice", fmt.Sprintf("servers: [tls://%s]", listener.Addr()))
		s.expect("alice", want)
		if err := listener.Close(); err != nil {
			t.Error(err)
		}
	}
}

// TestPermissions checks the findings for a server that lets a member write and read other members'
// subjects.
func TestPermissions(t *testing.T) {
	s := newSite(t)
	s.Edit = func(text string) string {
		for _, narrow := range []string{
			"heads.*.risk.*.*.*.all.alice.head", "$JS.API.DIRECT.GET.*.parts.*.risk.*.*.*.alice.*.*",
			"RISK.API.DIRECT.GET.*.parts.*.risk.*.*.*.alice.*.*",
		} {
			wide := strings.Replace(narrow, "alice", "*", 1)
			text = strings.ReplaceAll(text, `"`+narrow+`"`, `"`+wide+`"`)
		}
		text = strings.ReplaceAll(text, "all.alice.head", "all.$5.head")
		const inbox = "parts.$2.risk.$3.$4.$5."
		return strings.ReplaceAll(text, inbox+"alice.$6.$7", inbox+"$6.$7.$8")
	}
	s.start(true)
	s.Configure("alice")
	s.Configure("bob")
	s.expect("alice", "rights FAILED lets alice write under the name of bob", "publish ok", "peers warning")
	s.expect("bob", "rights ok", "publish ok", "peers ok alice")
}

// TestSkew checks the findings about a local clock that differs from the log's.
func TestSkew(t *testing.T) {
	s := newSite(t).start(true)
	s.Configure("alice")
	for skew, want := range map[time.Duration]string{
		0: "skew ok agree", 20 * time.Second: "skew warning ahead of", -20 * time.Second: "skew warning behind",
		2 * time.Minute: "skew FAILED ahead of", -2 * time.Minute: "skew FAILED behind",
	} {
		s.now = func() time.Time { return time.Now().Add(skew) }
		s.expect("alice", want, "peers warning")
	}
}

// TestOperator checks that doctor reports missing and misconfigured streams to the operator.
func TestOperator(t *testing.T) {
	s := newSite(t).start(false)
	s.Configure("oscar")
	s.timeout = 2 * time.Second
	s.expect("oscar", "log FAILED RISK")
	s.AsOperator(func(nc *jet.Conn, log jet.LogConfig) error {
		if err := jet.Prepare(t.Context(), nc, log); err != nil {
			return err
		}
		js, err := jetstream.New(nc)
		if err != nil {
			return err
		}
		common, err := js.Stream(t.Context(), log.Name)
		if err != nil {
			return err
		}
		wrong := common.CachedInfo().Config
		wrong.MaxAge = time.Hour
		_, err = js.UpdateStream(t.Context(), wrong)
		return err
	})
	s.expect("oscar", "log FAILED MaxAge is 3600000000000, want 0")
}

// startMonitored starts the server with a monitoring port and adds it to the operator's
// configuration.
func (s *site) startMonitored() *site {
	s.T.Helper()
	port, err := linktest.FreePorts(1)
	if err != nil {
		s.T.Fatal(err)
	}
	s.Hub.Servers[0].MonitorPort = port
	s.start(true)
	s.Configure("oscar", fmt.Sprintf("monitor: [http://127.0.0.1:%d]", s.Hub.Servers[0].MonitorPort))
	return s
}

// TestMonitors checks the findings for a real server's monitoring endpoint and for mocked
// responses.
func TestMonitors(t *testing.T) {
	s := newSite(t).startMonitored()
	s.expect("oscar", "sync ok acknowledges writes only after syncing them to disk", "room ok 0 B of")
	for page, want := range map[string]string{
		`{"config":{"sync_always":false}}`:                                        "sync FAILED does not sync",
		`{"storage":799000,"config":{"sync_always":true,"max_storage":1000000}}`:  "room ok of",
		`{"storage":800000,"config":{"sync_always":true,"max_storage":1000000}}`:  "room warning are used",
		`{"config":{"sync_always":true}}`:                                         "room unknown storage limit",
		`{"disabled":true,"config":{}}`:                                           "writes FAILED JetStream",
		`{"storage":1000001,"config":{"sync_always":true,"max_storage":1000000}}`: "writes FAILED limit",
		`{}`:     "sync warning not the monitoring",
		`<html>`: "sync warning not the monitoring",
		"":       "sync warning 404",
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if page == "" || r.URL.Path != "/jsz" {
				http.NotFound(w, r)
				return
			}
			_, _ = io.WriteString(w, page)
		}))
		s.Configure("oscar", "monitor: ["+server.URL+"]")
		s.expect("oscar", want)
		server.Close()
	}
	s.Configure("oscar", "monitor: [http://127.0.0.1:1]")
	s.expect("oscar", "sync warning refused")
}

// TestDiskSpace checks that doctor warns if free disk space is too low for a run's results or the
// log's quotas.
func TestDiskSpace(t *testing.T) {
	s := newSite(t).startMonitored()
	s.Configure("alice")
	s.AsOperator(func(nc *jet.Conn, log jet.LogConfig) error {
		log.Quota = 1e9
		return jet.Prepare(t.Context(), nc, log)
	})
	s.free = 100_000
	s.expect("alice", "room warning the results of a run need", "peers warning")
	s.expect("oscar", "room warning the log's quotas total 3.")
	s.free = 4e9
	s.expect("alice", "peers warning")
	s.expect("oscar", "room ok are used")
}
