package testbed

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/bus/certificate"
	"riskprop/bus/jet"
	"riskprop/bus/natsserver"
	"riskprop/bus/serverconf"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/schema"
)

// Site is a test consortium with a directory of files and a NATS server.
type Site struct {
	T          *testing.T
	IDs        map[string]*config.Identity
	Consortium *config.Consortium
	Hub        serverconf.Config
	// Edit, if not nil, rewrites the server's configuration file. The test fails if it returns the
	// text unchanged.
	Edit   func(string) string
	Plain  bool      // run the server without TLS
	Host   string    // host name in the server's certificate
	Born   time.Time // time at which the certificate is issued
	Server *natsserver.Server
	URL    string
	Log    bytes.Buffer // server log output; read it only after the server has stopped

	dir string // directory of the site's files; empty means the working directory
}

// NewSite creates a site in a temporary directory and makes that the working directory. It does not
// start the server.
func NewSite(t *testing.T) *Site {
	t.Helper()
	t.Chdir(t.TempDir())
	return NewSiteIn(t, "")
}

// NewSiteIn creates a site in dir without changing the working directory, so that the test can run
// in parallel.
func NewSiteIn(t *testing.T, dir string) *Site {
	t.Helper()
	ids, consortium := KnownIdentities(t)
	c := &Site{T: t, IDs: make(map[string]*config.Identity), Consortium: consortium, Host: "127.0.0.1",
		Born: time.Now(), dir: dir}
	c.Hub = serverconf.Config{Servers: []serverconf.Server{{Host: "127.0.0.1", StoreDir: c.Path("store")}}}
	c.Hub.Servers[0].MaxStore = 100e9 // nominal size, so that stream quotas are accepted on any disk
	for _, id := range ids {
		c.IDs[id.Name] = id
		key := serverconf.User{Name: id.Name, NKey: id.Public().NKey}
		switch id.Role {
		case config.Member:
			c.Hub.Members = append(c.Hub.Members, key)
		case config.Auditor:
			c.Hub.Auditor = &key
		case config.Operator:
			c.Hub.Operator = key
		}
		c.Mkdir(id.Name)
		must(t, WriteIdentity(c.Path(id.Name+"/identity.yaml"), id, nil))
	}
	c.Write("consortium.yaml", string(consortium.Marshal()))
	const header = "id_source,bank_source,id_destination,bank_destination,amount\n"
	for name, data := range map[string][2]string{
		"alice":   {"a,0.9\n", "a,alice,b,bob,10\n"},
		"bob":     {"b,0.1\n", "a,alice,b,bob,10\nb,bob,c,charlie,10\n"},
		"charlie": {"c,0\n", "b,bob,c,charlie,10\n"},
	} {
		c.Mkdir(name + "/data")
		c.Write(name+"/data/accounts.csv", "id,risk_score\n"+data[0])
		c.Write(name+"/data/transactions.csv", header+data[1])
	}
	return c
}

// Path returns the path of name within the site's directory.
func (c *Site) Path(name string) string { return filepath.Join(c.dir, name) }

func (c *Site) Mkdir(path string) {
	c.T.Helper()
	must(c.T, os.MkdirAll(c.Path(path), 0o700))
}

func (c *Site) Write(path, text string) {
	c.T.Helper()
	must(c.T, os.WriteFile(c.Path(path), []byte(text), 0o600))
}

// Configure writes the named party's configuration file. Each entry in fields is a "key: value"
// line that overrides or extends the defaults. A key without a value removes that field.
func (c *Site) Configure(name string, fields ...string) {
	c.T.Helper()
	lines := []string{"version: 1", "name: " + name, "identity: " + name + "/identity.yaml",
		"consortium: consortium.yaml", "servers: [" + c.URL + "]", "ca: ca.pem"}
	if c.IDs[name].Role == config.Member {
		lines = append(lines, "data: "+name+"/data", "scores: scores/"+name, "keys: keys/"+name)
	}
	for _, field := range fields {
		key, value, _ := strings.Cut(field, ":")
		lines = slices.DeleteFunc(lines, func(line string) bool { return strings.HasPrefix(line, key+":") })
		if value != "" {
			lines = append(lines, field)
		}
	}
	c.Write(name+".yaml", strings.Join(lines, "\n")+"\n")
}

// Start starts the server. If log is true, it also creates the log's streams.
func (c *Site) Start(log bool) *Site {
	c.T.Helper()
	ca, certificates, err := certificate.Development([]string{c.Host}, c.Born)
	must(c.T, err)
	c.Write("ca.pem", string(ca))
	c.Write("cert.pem", string(certificates[0].Cert))
	c.Write("key.pem", string(certificates[0].Key))
	if !c.Plain {
		c.Hub.Servers[0].Cert, c.Hub.Servers[0].Key = c.Path("cert.pem"), c.Path("key.pem")
	}
	text, err := c.Hub.Render(0)
	must(c.T, err)
	if c.Edit != nil {
		edited := c.Edit(text)
		if edited == text {
			c.T.Fatal("Edit changes nothing in the configuration")
		}
		text = edited
	}
	c.Write("nats-1.conf", text)
	logger := zerolog.New(zerolog.SyncWriter(&c.Log)).Level(zerolog.InfoLevel) // trace level would log every message
	c.Server, err = natsserver.StartFile(c.Path("nats-1.conf"), logger)
	must(c.T, err)
	c.T.Cleanup(c.Server.Shutdown)
	c.URL = c.Server.URL()
	if log {
		c.AsOperator(func(nc *jet.Conn, log jet.LogConfig) error { return jet.Prepare(c.T.Context(), nc, log) })
	}
	return c
}

// Records returns the number of records on the log.
func (c *Site) Records() (count uint64) {
	c.T.Helper()
	c.AsOperator(func(nc *jet.Conn, log jet.LogConfig) error {
		states, err := jet.Check(c.T.Context(), nc, log)
		for _, s := range states {
			if s.Member != "" { // skip the common stream, which duplicates the members' heads
				count += s.Messages
			}
		}
		return err
	})
	return count
}

// Publish copies sessions.Log to the server, writing each record over its sender's connection.
// After writing a head, it waits until readers can see that head, which preserves the order of the
// heads.
func (c *Site) Publish(sessions *Sessions) {
	c.T.Helper()
	logs := make(map[string]bus.Log)
	for _, name := range c.Consortium.Roster().Names() {
		p := &config.Party{Name: name, Servers: []string{c.URL}, Log: config.DefaultLog, CA: c.Path("ca.pem")}
		log, done, err := client.Dial(c.T.Context(), p, c.IDs[name], zerolog.Nop())
		must(c.T, err)
		defer done()
		logs[name] = log
	}
	for _, subject := range sessions.Log.Order {
		slot, err := schema.ParseSubject(subject)
		must(c.T, err)
		must(c.T, logs[slot.From].Append(c.T.Context(), subject, sessions.Log.Records[subject]))
		if slot.Part == schema.HeadPart {
			c.Settle()
		}
	}
}

// Settle waits until the server has copied all heads written so far from the members' streams to
// the common stream.
func (c *Site) Settle() {
	c.T.Helper()
	c.AsOperator(func(nc *jet.Conn, log jet.LogConfig) error { return jet.Settle(c.T.Context(), nc, log) })
}

// AsOperator connects as the operator and calls do with the connection and the log's configuration.
func (c *Site) AsOperator(do func(*jet.Conn, jet.LogConfig) error) {
	c.T.Helper()
	p := &config.Party{Name: "oscar", Servers: []string{c.URL}, Log: config.DefaultLog, CA: c.Path("ca.pem")}
	credentials, err := client.Credentials(p, c.IDs["oscar"])
	must(c.T, err)
	nc, err := jet.Dial(c.T.Context(), p.Servers, credentials)
	must(c.T, err)
	defer nc.Close()
	log := jet.LogConfig{Name: p.Log, Members: c.Consortium.Roster().Names(), Auditors: []string{"audrey"}}
	must(c.T, do(nc, log))
}
