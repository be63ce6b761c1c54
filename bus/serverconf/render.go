package serverconf

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"riskprop/bus/jet"
)

// Per-server and per-account limits.
const (
	maxPayload     = 8 << 20 // maximum size of any message in bytes
	maxConnections = 4096
	// Per-account limits. A member needs a few connections: for its party, possibly a second
	// instance of the party, and the doctor and status commands. Each connection needs a handful of
	// subscriptions. Higher limits would let one member slow down the servers, since each head is
	// delivered to every matching subscription.
	accountConnections   = 8
	accountSubscriptions = 16 // maximum subscriptions per connection
	// maxQueued is the maximum number of messages waiting to be written to one stream. While the
	// queue is full, the server rejects further messages to that stream.
	maxQueued = 2048
)

// Owner is the account that owns the streams. Its only user is the operator.
const Owner = "RISKPROP"

// systemAccount is the servers' internal account. It has no users.
const systemAccount = "SYS"

const clusterName = "riskprop"

// ServerName returns the name of the server with the given zero-based index. The server's files are
// named after it.
func ServerName(server int) string { return "nats-" + strconv.Itoa(server+1) }

// Render returns the configuration file for the server with the given zero-based index. In a
// cluster, the file contains c.RouteSecret. Render returns any error from [Config.Validate].
func (c Config) Render(server int) (string, error) {
	if err := c.Validate(); err != nil {
		return "", err
	}
	s := c.Servers[server]
	w := &writer{}
	w.line("# Server %d of %d. Made by riskprop from the consortium's file: do not edit it, but make it anew.",
		server+1, len(c.Servers))
	w.line("# It needs nats-server 2.14.4 or newer. Older ones do not know all of its fields.")
	if len(c.Servers) > 1 {
		w.line("# Keep it to yourself: it holds the servers' common secret.")
	}
	w.line("server_name: %s", quote(ServerName(server)))
	w.line("listen: %s", quote(address(s.listen(), s.Port)))
	w.line("client_advertise: %s # the name that the certificate must have", quote(address(s.Host, s.Port)))
	w.line("max_payload: %d", maxPayload)
	w.line("max_connections: %d", maxConnections)
	if s.MonitorPort != 0 {
		w.line("http: %s", quote(address("127.0.0.1", s.MonitorPort)))
	}
	if s.Cert != "" {
		w.block("tls", func() { w.tls(s.Cert, s.Key, c.CA) })
	}
	if s.WebsocketPort != 0 {
		w.block("websocket", func() {
			w.line("listen: %s", quote(address(s.listen(), s.WebsocketPort)))
			w.line("advertise: %s", quote(address(s.Host, s.WebsocketPort)))
			w.line(`handshake_timeout: "5s"`)
			w.block("tls", func() { w.tls(s.Cert, s.Key, c.CA) })
		})
	}
	w.block("jetstream", func() {
		w.line("store_dir: %s", quote(s.StoreDir))
		if s.MaxStore != 0 {
			w.line("max_file_store: %d", s.MaxStore)
		}
		w.line("sync_interval: always")
		w.line("max_buffered_msgs: %d", maxQueued)
	})
	if len(c.Servers) > 1 {
		w.block("cluster", func() { c.cluster(w, server) })
	}
	w.line("system_account: %s", quote(systemAccount))
	w.block("accounts", func() {
		if c.Accounts == "" {
			w.line("%s: {}", quote(systemAccount))
			c.accounts(w)
			return
		}
		w.line("# Nothing is exported there. But without accounts a server would admit everybody, " +
			"and so it refuses an empty file.")
		w.line("%s: {exports: [{stream: \"nothing\", accounts: [%s]}]}", quote(systemAccount), quote(Owner))
		w.line("include %s", quote(c.Accounts))
	})
	return w.String(), nil
}

// accounts writes the Owner account, followed by a separate account for each member and for the
// auditor and viewer, if any.
func (c Config) accounts(w *writer) {
	w.block(quote(Owner), func() { c.owner(w) })
	for _, u := range c.readers() {
		w.block(quote(AccountOf(u)), func() { c.account(w, u) })
	}
}

// AccountOf returns the account name for u, which is a member, the auditor or the viewer.
func AccountOf(u User) string { return Owner + "-" + u.Name }

// cluster writes the settings that a server uses to reach and authenticate the other servers.
func (c Config) cluster(w *writer, server int) {
	s := c.Servers[server]
	w.line("name: %s", quote(clusterName))
	w.line("listen: %s", quote(address(s.listen(), s.RoutePort)))
	w.line("advertise: %s # the name that its certificate for routes has", quote(address(s.Host, s.RoutePort)))
	w.line(`ping_interval: "5s" # a server that is cut off, or has lost its power, ` +
		"still gets requests until that is noticed")
	w.line("ping_max: 2")
	w.line("no_advertise: true")
	w.line("authorization: {user: route, password: %s, timeout: 5}", quote(c.RouteSecret))
	scheme := "nats"
	if s.Cert != "" {
		scheme = "tls"
		w.block("tls", func() {
			w.tls(s.RouteCert, s.RouteCert, s.RouteCert)
			w.line("verify: true")
		})
	}
	w.list("routes", func() {
		for i, other := range c.Servers {
			if i != server {
				host := address(other.Host, other.RoutePort)
				w.line("%s", quote(fmt.Sprintf("%s://route:%s@%s", scheme, c.RouteSecret, host)))
			}
		}
	})
}

// owner writes the account that owns the streams.
func (c Config) owner(w *writer) {
	w.line("jetstream: enabled")
	w.user(c.Operator, operatorSubjects(), []string{jet.InboxPrefix(c.Operator.Name) + ".>"})
	w.list("exports", func() {
		for _, u := range c.readers() {
			g := c.grants(u)
			for _, subject := range g.Services {
				w.line("{service: %s, accounts: [%s]}", quote(subject), quote(AccountOf(u)))
			}
			for _, subject := range g.Streams {
				w.line("{stream: %s, accounts: [%s]}", quote(subject), quote(AccountOf(u)))
			}
		}
	})
}

// account writes the account definition for u, which is a member, the auditor or the viewer.
func (c Config) account(w *writer, u User) {
	g := c.grants(u)
	w.user(u, g.publish(), g.subscribe(u))
	w.line("limits: {max_connections: %d, max_subscriptions: %d, max_payload: %d}",
		accountConnections, accountSubscriptions, jet.MaxPartMessage)
	if sent := getSent(u); slices.Contains(g.Services, sent) {
		w.line("mappings: {%s: %s}", quote(localSubject(sent)), quote(importSubject(u, sent)))
	}
	w.list("imports", func() {
		for _, subject := range g.Services {
			w.line("{service: {account: %s, subject: %s}, to: %s}",
				quote(Owner), quote(subject), quote(importSubject(u, subject)))
		}
		for _, subject := range g.Streams {
			w.line("{stream: {account: %s, subject: %s}}", quote(Owner), quote(subject))
		}
	})
}

// numberWildcards replaces the * wildcards in subject with $1, $2 and so on. In an import, these
// placeholders pass the matched tokens unchanged between the two accounts.
func numberWildcards(subject string) string {
	tokens := strings.Split(subject, ".")
	n := 0
	for i := range tokens {
		if tokens[i] == "*" {
			n++
			tokens[i] = "$" + strconv.Itoa(n)
		}
	}
	return strings.Join(tokens, ".")
}

// writer writes indented lines.
type writer struct {
	strings.Builder
	depth int
}

func (w *writer) line(format string, args ...any) {
	w.WriteString(strings.Repeat("\t", w.depth))
	fmt.Fprintf(w, format, args...)
	w.WriteByte('\n')
}

func (w *writer) block(name string, body func()) { w.nested(name+": {", body, "}") }
func (w *writer) list(name string, body func())  { w.nested(name+": [", body, "]") }

func (w *writer) nested(first string, body func(), last string) {
	w.line("%s", first)
	w.depth++
	body()
	w.depth--
	w.line("%s", last)
}

// tls writes the TLS settings common to client and server-to-server connections. ca may be empty.
func (w *writer) tls(cert, key, ca string) {
	w.line("cert_file: %s", quote(cert))
	w.line("key_file: %s", quote(key))
	if ca != "" {
		w.line("ca_file: %s", quote(ca))
	}
	w.line("min_version: %s", quote("1.3"))
	w.line("timeout: 5")
}

// user writes an account's user list, with u as its only entry.
func (w *writer) user(u User, publish, subscribe []string) {
	w.list("users", func() {
		w.line("{nkey: %s, permissions: {publish: [%s], subscribe: [%s]}, allowed_connection_types: "+
			"[STANDARD, WEBSOCKET]}",
			quote(u.NKey), quoteList(publish), quoteList(subscribe))
	})
}

// address joins host and port. Port 0 becomes -1, which tells nats-server to pick a free port.
func address(host string, port int) string {
	return net.JoinHostPort(host, strconv.Itoa(cmp.Or(port, -1)))
}

// quote quotes a string, which must not contain control characters.
func quote(s string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(s) + `"`
}

func quoteList(list []string) string {
	out := make([]string, len(list))
	for i, s := range list {
		out[i] = quote(s)
	}
	return strings.Join(out, ", ")
}
