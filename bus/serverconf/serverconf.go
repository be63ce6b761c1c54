// Package serverconf generates the configuration of the NATS servers that host the logs of a
// consortium whose members do not trust each other. The files require nats-server 2.14.4 or newer.
// [Config.RenderAccounts] and [Config.RenderScript] generate only the accounts, for externally
// operated servers.
//
// # Accounts
//
// The streams of all logs (see bus/jet) belong to the [Owner] account, whose only user is the
// operator. The members and the auditor each have a separate account. Owner exports individual
// subjects, and each account imports the ones granted to it. The subjects do not depend on the log
// names or the number of members.
//
// A member's client can therefore publish only under that member's name. No deny rules are needed:
// a message published to another member's subject never leaves the sender's account. The same holds
// for reply subjects, to which the server itself publishes without a permission check. If all
// members shared one account, a member could name another member's empty slot (a write-once
// subject) as its reply subject, and the server's reply would fill that slot permanently.
//
// In addition, every user has a list of the subjects to which it may publish or subscribe.
//
// # Permissions
//
// Each member and the auditor can
//
//   - subscribe to and reset their own consumer on the common stream, which holds all members'
//     heads;
//   - read heads and broadcast records by subject;
//   - request their own user information, which also returns the server's time.
//
// A member m can also
//
//   - write records with sender m, for any session, round and recipient;
//   - read records sent to or by m, by subject.
//
// Members have no access to the rest of the JetStream API. In particular, they cannot create
// consumers. A consumer delivers, with the server's authority, to a subject that its creator
// chooses, so choosing an API subject would turn each delivery into an API request.
//
// The operator can create, change and delete the streams, back them up and restore them. Whoever
// runs the servers can do that anyway. Signatures, transcripts and the auditor's copy of the log
// reveal altered records, but a rollback can go unnoticed; see party/SECURITY.md.
//
// The optional viewer has an account of its own, too. It can list and describe the streams, their
// subjects and their consumers. It cannot read a record, or change anything.
//
// # Limits
//
// Each member writes to its own streams, which have a quota, so a member that fills them blocks
// only itself. Each stream also has its own queue, so a flood of messages delays the other members
// by seconds at most. A flood does still load the servers; to stop it, identify the sender and
// remove its account from the configuration. Each account has limits on connections, subscriptions
// and message size.
//
// The only request with which a member can choose how much data the server sends is a consumer
// reset. At worst, the server resends all members' heads, subject to flow control.
//
// The following risks remain:
//
//   - nats-server 2.15 fails to reject some forged headers in members' messages. A member can
//     exploit this to shut JetStream down on every server that holds the log, again at every
//     restart. In a cluster, it can also fill another member's slot or hide heads from all readers.
//     On a single server, it can make the common stream copy heads again at every restart, or stop
//     copying another member's heads; jet.Watch repairs the latter. The forged message stays in the
//     log under its writer's name.
//   - Pings and rejected subscriptions are not limited.
//   - Many concurrent large reads consume memory, up to 64 MB per connection.
//   - Anybody who can reach a server's port, member or not, can exhaust its connection limit
//     without authenticating. Restrict the port to the members' addresses.
//
// # Encryption and storage
//
// Users authenticate with nkeys. They are restricted to standard and WebSocket connections, because
// externally operated servers may also offer leaf nodes or MQTT. Clients and routes (connections
// between servers) use TLS 1.3, which is optional only for a server that listens on the loopback
// interface. A server's client-facing certificate may come from any CA that the clients trust.
// Routes use a separate certificate from a CA dedicated to these servers. Both ends of a route
// verify it and also require a shared secret. The servers sync every write to disk before
// acknowledging it. Monitoring listens only on the loopback interface.
//
// This package is exported for riskprop's own commands. Programs should use
// [riskprop/party/riskprop].
package serverconf

import (
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"strings"
	"unicode"

	"riskprop/bus"
)

// MaxMembers is the maximum number of members of a consortium.
const MaxMembers = 31

// User is a NATS user: a consortium member, the auditor, the operator or the viewer.
type User struct {
	Name string // user name, made of letters, digits, "_" and "-"; must not be "all"
	NKey string // public user nkey, starting with "U"
}

// Server describes one of the servers.
type Server struct {
	Host        string // host name or IP address that clients and other servers connect to
	Listen      string // listen address; defaults to Host if it is an IP address or localhost, else 0.0.0.0
	Port        int    // client port; 0 picks a free port, for tests
	RoutePort   int    // port for connections from other servers in a cluster
	MonitorPort int    // monitoring port on the loopback interface; 0 disables monitoring
	StoreDir    string // directory for the streams; no other server may use it
	Cert, Key   string // PEM files for client TLS; both may be empty to disable TLS on the loopback interface
	// RouteCert is the PEM file, created by certificate.Routes, that secures connections between
	// servers. It is required in a cluster with TLS.
	RouteCert string

	WebsocketPort int   // port for wss:// clients, using Cert; 0 disables WebSocket
	MaxStore      int64 // storage limit in bytes; 0 means 75 % of the free disk space
}

// Config describes a consortium and its servers. Paths refer to the servers' file systems, and
// relative paths are resolved against the server's working directory.
type Config struct {
	// Members has 1 to 2*MaxMembers entries. The limit is doubled because departing and joining
	// members both need accounts during a change of membership.
	Members  []User
	Auditor  *User // the auditor's user, or nil if there is no auditor
	Operator User
	Viewer   string   // optional public nkey that lets a tool such as the nats CLI read stream metadata
	Servers  []Server // either 1 or 3 servers

	// CA is the optional PEM file of the CA that issued the servers' client-facing certificates.
	// The servers use it to check their own certificates.
	CA string
	// RouteSecret is the password that the servers of a cluster use to authenticate each other. A
	// cluster requires one of at least 32 letters and digits.
	RouteSecret string
	// Accounts names a file, next to each server's configuration file, that holds the output of
	// RenderAccounts. If it is empty, the accounts are written inline.
	Accounts string
}

// Validate returns an error that lists the problems in c and wraps bus.ErrInvalid, or nil if c is
// valid.
func (c Config) Validate() error {
	return errors.Join(append(c.checkUsers(), c.checkServers()...)...)
}

// problems collects errors that wrap bus.ErrInvalid.
type problems []error

func (p *problems) add(format string, args ...any) {
	*p = append(*p, fmt.Errorf("%w: "+format, append([]any{bus.ErrInvalid}, args...)...))
}

// checkUsers validates the member count and the users' names and keys.
func (c Config) checkUsers() (wrong problems) {
	if len(c.Members) == 0 || len(c.Members) > 2*MaxMembers {
		wrong.add("%d members, want 1 to %d", len(c.Members), 2*MaxMembers)
	}
	names, keys := map[string]bool{}, map[string]bool{}
	for _, m := range append(c.readers(), c.Operator) {
		switch {
		case !isToken(m.Name) || m.Name == "all":
			wrong.add("user name %q, want letters, digits, _ and - only, and not \"all\"", m.Name)
		case !regexp.MustCompile(`^U[A-Z2-7]{55}$`).MatchString(m.NKey):
			wrong.add("nkey %q of %s, want a user's public key: U and 55 more letters and digits", m.NKey, m.Name)
		case names[m.Name] || keys[m.NKey]:
			wrong.add("name or nkey of %s is used twice", m.Name)
		}
		names[m.Name], keys[m.NKey] = true, true
	}
	return wrong
}

// checkServers validates the server settings and returns the problems it finds.
func (c Config) checkServers() (wrong problems) {
	if len(c.Servers) != 1 && len(c.Servers) != 3 {
		wrong.add("%d servers, want 1 or 3", len(c.Servers))
	}
	taken := map[string]bool{}
	for i, s := range c.Servers {
		if err := s.check(len(c.Servers) > 1); err != nil {
			wrong.add("server %d: %w", i+1, err)
		}
		for _, port := range []int{s.Port, s.RoutePort, s.MonitorPort, s.WebsocketPort} {
			address := fmt.Sprint(s.Host, " ", port)
			if port != 0 && taken[address] {
				wrong.add("server %d: port %d of %s is used twice", i+1, port, s.Host)
			}
			taken[address] = true
		}
		if (s.Cert == "") != (c.Servers[0].Cert == "") {
			wrong.add("server %d: either all servers or none must have a certificate", i+1)
		}
	}
	if !isQuotable(c.CA) {
		wrong.add("CA file %q, want a path without control characters", c.CA)
	}
	if !isQuotable(c.Accounts) {
		wrong.add("accounts file %q, want a path without control characters", c.Accounts)
	}
	if len(c.Servers) > 1 {
		if !regexp.MustCompile(`^[A-Za-z0-9]{32,}$`).MatchString(c.RouteSecret) {
			wrong.add("the route secret must consist of at least 32 letters and digits")
		}
	}
	return wrong
}

// check returns an error if a field of s is invalid. clustered indicates that s is one of several
// servers.
func (s Server) check(clustered bool) error {
	_, hostErr := netip.ParseAddr(s.Host)
	_, err := netip.ParseAddr(s.Listen)
	switch {
	case s.Host == "" || !isQuotable(s.Host) || strings.ContainsAny(s.Host, " /@[]"):
		return fmt.Errorf("host %q, want a name or an address", s.Host)
	case hostErr != nil && strings.Contains(s.Host, ":"):
		return fmt.Errorf("host %q, want a name or an address without a port", s.Host)
	case s.Listen != "" && err != nil:
		return fmt.Errorf("listen address %q is not an IP address", s.Listen)
	case min(s.Port, s.RoutePort, s.MonitorPort) < 0 || max(s.Port, s.RoutePort, s.MonitorPort) > 65535:
		return fmt.Errorf("ports %d, %d, %d, want 0 to 65535", s.Port, s.RoutePort, s.MonitorPort)
	case s.WebsocketPort < 0 || s.WebsocketPort > 65535:
		return fmt.Errorf("websocket port %d, want 0 to 65535", s.WebsocketPort)
	case s.WebsocketPort != 0 && s.Cert == "":
		return errors.New("no certificate for the websocket port")
	case s.MaxStore < 0:
		return fmt.Errorf("storage limit of %d bytes, want 0 or more", s.MaxStore)
	case clustered && s.RoutePort == 0:
		return errors.New("no port for routes")
	case s.StoreDir == "" || !isQuotable(s.StoreDir):
		return fmt.Errorf("store folder %q, want a path", s.StoreDir)
	case (s.Cert == "") != (s.Key == "") || !isQuotable(s.Cert) || !isQuotable(s.Key):
		return fmt.Errorf("certificate %q and key %q, want two files or none", s.Cert, s.Key)
	case (clustered && (s.Cert == "") != (s.RouteCert == "")) || !isQuotable(s.RouteCert):
		return fmt.Errorf("certificate %q for clients and %q for routes, want both or none", s.Cert, s.RouteCert)
	case s.Cert == "" && !isLoopback(s.listen()):
		return fmt.Errorf("no certificate: without TLS a server may listen on the loopback interface only, not on %s",
			s.listen())
	}
	return nil
}

// listen returns the address to listen on.
func (s Server) listen() string {
	if s.Listen != "" {
		return s.Listen
	}
	if _, err := netip.ParseAddr(s.Host); err == nil {
		return s.Host
	}
	if s.Host == "localhost" {
		return "127.0.0.1"
	}
	return "0.0.0.0"
}

// readers returns all users except the operator: the members, then the auditor and viewer, if any.
func (c Config) readers() []User {
	out := append([]User(nil), c.Members...)
	if c.Auditor != nil {
		out = append(out, *c.Auditor)
	}
	if c.Viewer != "" {
		out = append(out, c.viewer())
	}
	return out
}

// isToken reports whether s is a single subject token made of letters, digits, "_" and "-".
func isToken(s string) bool { return bus.CheckSubject(s) == nil && bus.Match("*", s) }

// isQuotable reports whether s is free of control characters, as quote requires.
func isQuotable(s string) bool { return !strings.ContainsFunc(s, unicode.IsControl) }

// isLoopback reports whether address is a loopback IP address.
func isLoopback(address string) bool {
	a, err := netip.ParseAddr(address)
	return err == nil && a.IsLoopback()
}
