package serverconf_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"riskprop/bus"
	"riskprop/bus/serverconf"
	"riskprop/bus/serverconf/servertest"
)

func TestConfigIsChecked(t *testing.T) {
	t.Parallel()
	valid := func() serverconf.Config {
		c := servertest.New(t, 3, true, "alice", "bob").Config
		for i := range c.Servers {
			c.Servers[i].MonitorPort = 9000 + i // below the range of linktest.FreePorts
		}
		return c
	}
	if err := valid().Validate(); err != nil {
		t.Fatal(err)
	}
	for says, spoil := range map[string]func(*serverconf.Config){
		"0 members":                func(c *serverconf.Config) { c.Members = nil },
		"63 members":               func(c *serverconf.Config) { c.Members = make([]serverconf.User, 63) },
		`user name "all"`:          func(c *serverconf.Config) { c.Members[0].Name = "all" },
		`user name "al ice"`:       func(c *serverconf.Config) { c.Members[0].Name = "al ice" },
		`user name "*"`:            func(c *serverconf.Config) { c.Operator.Name = "*" },
		`nkey "UA"`:                func(c *serverconf.Config) { c.Auditor.NKey = "UA" },
		"nkey \"A":                 func(c *serverconf.Config) { c.Members[1].NKey = "A" + c.Members[1].NKey[1:] },
		"name or nkey of bob":      func(c *serverconf.Config) { c.Members[0].Name = "bob" },
		"name or nkey of operator": func(c *serverconf.Config) { c.Operator.NKey = c.Auditor.NKey },
		"name or nkey of auditor":  func(c *serverconf.Config) { c.Auditor.NKey = c.Members[0].NKey },
		"2 servers":                func(c *serverconf.Config) { c.Servers = c.Servers[:2] },
		"server 2: host":           func(c *serverconf.Config) { c.Servers[1].Host = "a b" },
		"server 1: host":           func(c *serverconf.Config) { c.Servers[0].Host = "" },
		"listen address \"x\"":     func(c *serverconf.Config) { c.Servers[0].Listen = "x" },
		"ports 70000":              func(c *serverconf.Config) { c.Servers[0].Port = 70000 },
		"no port for routes":       func(c *serverconf.Config) { c.Servers[2].RoutePort = 0 },
		"store folder \"\"":        func(c *serverconf.Config) { c.Servers[0].StoreDir = "" },
		"store folder \"a\\nb\"":   func(c *serverconf.Config) { c.Servers[0].StoreDir = "a\nb" },
		"want two files or none":   func(c *serverconf.Config) { c.Servers[0].Key = "" },
		"all servers or none":      func(c *serverconf.Config) { c.Servers[1].Cert, c.Servers[1].Key = "", "" },
		"127.0.0.1 is used twice":  func(c *serverconf.Config) { c.Servers[1].Port = c.Servers[0].RoutePort },
		"CA file \"\\x00\"":        func(c *serverconf.Config) { c.CA = "\x00" },
		"accounts file \"a\\nb\"":  func(c *serverconf.Config) { c.Accounts = "a\nb" },
		"want both or none":        func(c *serverconf.Config) { c.Servers[0].RouteCert = "" },
		"route secret":             func(c *serverconf.Config) { c.RouteSecret = "short" },
		"without TLS a server may listen on the loopback interface only, not on 0.0.0.0": func(c *serverconf.Config) {
			for i := range c.Servers {
				c.Servers[i].Cert, c.Servers[i].Key, c.Servers[i].RouteCert, c.Servers[i].Host = "", "", "", "nats.example.com"
			}
		},
	} {
		c := valid()
		spoil(&c)
		text, err := c.Render(0)
		if !errors.Is(err, bus.ErrInvalid) || !strings.Contains(err.Error(), says) || text != "" {
			t.Errorf("Render = %q, %v, want an error that says %q", text, err, says)
		}
	}
}

func TestWhereAServerListens(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ host, listen, want string }{
		{"nats.example.com", "", `listen: "0.0.0.0:4222"`},
		{"localhost", "", `listen: "127.0.0.1:4222"`},
		{"10.1.2.3", "", `listen: "10.1.2.3:4222"`},
		{"::1", "", `listen: "[::1]:4222"`},
		{"nats.example.com", "10.1.2.3", `listen: "10.1.2.3:4222"`},
	} {
		config := servertest.New(t, 1, true, "alice").Config
		server := &config.Servers[0]
		server.Host, server.Listen, server.Port, server.MonitorPort = c.host, c.listen, 4222, 8222
		text, err := config.Render(0)
		if err != nil || !strings.Contains(text, c.want) || !strings.Contains(text, `http: "127.0.0.1:8222"`) {
			t.Errorf("Render for %s and %s = %v, want %s in\n%s", c.host, c.listen, err, c.want, text)
		}
	}
}

// Servers must advertise their routes by host name. The route certificates do not list the IP
// address, so a server that learnt of a peer by address would keep failing to connect to it.
func TestRoutesAreAdvertisedByHostName(t *testing.T) {
	t.Parallel()
	s := servertest.New(t, 3, true, "alice")
	s.Config.Servers[1].Host = "nats-2.example.com"
	own, err := s.Config.Render(1)
	if err != nil {
		t.Fatal(err)
	}
	others, err := s.Config.Render(2)
	if err != nil {
		t.Fatal(err)
	}
	name := fmt.Sprintf("nats-2.example.com:%d", s.Config.Servers[1].RoutePort)
	if !strings.Contains(own, "\n\tadvertise: \""+name+"\"") || !strings.Contains(others, "@"+name+"\"") {
		t.Errorf("no %s in\n%s\n%s", name, own, others)
	}
}

// Every member gets its own account, even if its name matches another account or a subject token.
func TestNamesDoNotCollide(t *testing.T) {
	t.Parallel()
	s := servertest.New(t, 1, false, "RISKPROP", "SYS", "RISKPROP-SYS", "RISK", "risk", "heads", "parts", "head", "0", "-")
	s.StartAll(t)
	for _, m := range s.Config.Members {
		log := s.Open(t, m.Name)
		mustAppend(t, log, head(m.Name, 1))
		mustAppend(t, log, part(m.Name, "RISKPROP", 1))
		if _, err := log.Get(t.Context(), part(m.Name, "RISKPROP", 1)); err != nil {
			t.Errorf("%s: Get = %v", m.Name, err)
		}
	}
	if got := readAll(t, s, s.Open(t, "SYS")); len(got) != len(s.Config.Members) {
		t.Errorf("SYS reads %v", got)
	}
}

// Paths with special characters must reach the server unchanged.
func TestPathsAreQuoted(t *testing.T) {
	t.Parallel()
	s := servertest.New(t, 1, false, "alice")
	s.Config.Servers[0].StoreDir += `/with space, "quotes", $HOME, \back and # } ü`
	s.StartAll(t)
	mustAppend(t, s.Open(t, "alice"), head("alice", 1))
	server := s.Servers[0]
	server.Shutdown()
	s.Start(t, 0)
	if got := readAll(t, s, s.Open(t, "alice")); len(got) != 1 {
		t.Errorf("%d records are left", len(got))
	}
}

func TestServerName(t *testing.T) {
	if got := fmt.Sprint(serverconf.ServerName(0), serverconf.ServerName(2)); got != "nats-1nats-3" {
		t.Error(got)
	}
}
