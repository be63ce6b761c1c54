// Package serverconf generates the configuration of the NATS servers on which the members of a
// consortium, who do not trust each other, share their logs. Any nats-server from 2.14 on accepts
// the files. [Config.RenderAccounts] and [Config.RenderScript] return only the accounts, for
// servers that others operate.
//
// # Accounts
//
// The streams of all logs (see bus/jet) belong to the account [Owner], whose only user is the
// operator. Every member has an account of its own, and so has the auditor. Owner exports
// individual subjects, and each account imports those that are meant for it. They do not depend on
// the names of the logs or on the number of members.
//
// So a member's client can only publish under the member's own name. Subjects of other members do
// not need to be denied in its account, because there they lead nowhere. This is also true for
// reply subjects. The server itself publishes to them, and no permission applies. If all members
// were in one account, a member could name an empty slot of another member as the reply subject,
// and the server would fill that slot for good.
//
// In addition, every user has a list of the subjects to which it may publish or subscribe.
//
// # Permissions
//
// A member m and the auditor can
//
//   - listen to the deliveries of their own consumer on the common stream, which has the heads of
//     all, and make it begin again;
//   - read, by subject, heads and records for all;
//   - ask the server about their own user, which also returns the server's time.
//
// Only the member can
//
//   - write records from m, of any session, round and recipient;
//   - read, by subject, records to m and from m.
//
// Members have no access to the rest of the JetStream API. In particular, they cannot create a
// consumer. A consumer delivers to a subject that its creator chooses, with the authority of the
// server. If that is a subject of the API, each delivery is a request.
//
// The operator can create, change and delete the streams, back them up and restore them. Whoever
// runs the servers can do that anyway. Signatures, transcripts and the auditor's copy reveal such
// changes.
//
// The optional viewer has an account of its own, too. It can list and describe the streams, their
// subjects and their consumers. It cannot read a record, or change anything.
//
// # Limits
//
// Each member writes to streams of its own, which have a quota. Who fills them stops itself. Each
// stream also has a queue of its own, so a flood of messages delays the other members by seconds at
// most. It does load the servers: look at who sends so much, and remove the account from the
// configuration. The connections, subscriptions and message sizes of each account are limited.
//
// The only request in which a member chooses how much the server sends is the one that makes its
// own consumer begin again. The answer has at most the heads of all, and waits until the member has
// received it.
//
// The following is not limited:
//
//   - nats-server 2.15 overlooks some forged headers of messages that members write. With several
//     servers, a member can use that to fill another's slot or to keep heads from all readers. With one
//     server, it can make the common stream take heads again at every restart, or stop taking another's.
//     jet.Watch mends the latter. The forged message stays on the log, with the name of its writer.
//   - Pings and refused subscriptions are not counted.
//   - Many large reads at the same time take memory, in the worst case 64 MB for each connection.
//   - Anybody who can reach a server's port, member or not, can use up its connections before any
//     of them is admitted. Let only the members' addresses reach the port.
//
// # Encryption and storage
//
// Users authenticate with nkeys. They connect as ordinary or WebSocket clients only: servers that
// others operate may also offer leaf nodes or MQTT. Clients and routes use TLS 1.3. Only a server
// that listens on the loopback interface can do without it. For clients, a server has a certificate
// of any CA that they trust. For routes, the connections between the servers, it has another one,
// of a CA that has certified these servers and nobody else. Both sides verify it, and need a shared
// secret as well. The servers sync every write to disk before they acknowledge it. Monitoring
// listens only on the loopback interface.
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

// User may connect to the servers. It is a member of the consortium, the auditor or the operator.
type User struct {
	Name string // one token
	NKey string // public user key, U...
}

// Server describes one of the servers.
type Server struct {
	Host        string // name or address at which clients and other servers reach it
	Listen      string // address to listen on; if empty, Host if that is an address, and otherwise all
	Port        int    // for clients; 0 lets the system choose a port, for tests
	RoutePort   int    // for the other servers, if there are any
	MonitorPort int    // on the loopback interface; 0 disables monitoring
	StoreDir    string // directory for the streams; no other server may use it
	Cert, Key   string // PEM files, for clients; if both are empty: no TLS, which requires the loopback interface
	RouteCert   string // PEM file of certificate.Routes; required for TLS with several servers

	WebsocketPort int   // for clients that use wss://, with the same certificate; 0 disables it
	MaxStore      int64 // bytes that the streams may take; if 0, the server takes 75 % of the free disk space
}

// Config describes a consortium and its servers. Paths are those on the servers. Relative paths are
// relative to the directory in which the server is started.
type Config struct {
	Members  []User // 1 to twice MaxMembers, since those that leave overlap with those that join
	Auditor  *User  // nil if there is none
	Operator User
	Viewer   string   // public user key for a tool such as the nats CLI; may be empty
	Servers  []Server // 1 or 3

	// CA is the PEM file with the CA of the certificates for clients. If it is empty, the server
	// cannot check them against it.
	CA string
	// RouteSecret has at least 32 letters and digits. It is required if there are several servers.
	RouteSecret string
	// Accounts is a file beside the servers' own, with what RenderAccounts returns. If it is empty,
	// each server's file has the accounts.
	Accounts string
}

// Validate returns an error that lists everything that is wrong. It wraps bus.ErrInvalid.
func (c Config) Validate() error {
	return errors.Join(append(c.checkUsers(), c.checkServers()...)...)
}

// problems collects errors that wrap bus.ErrInvalid.
type problems []error

func (p *problems) add(format string, args ...any) {
	*p = append(*p, fmt.Errorf("%w: "+format, append([]any{bus.ErrInvalid}, args...)...))
}

// checkUsers returns an error for everything that is wrong with the users.
func (c Config) checkUsers() (wrong problems) {
	if len(c.Members) == 0 || len(c.Members) > 2*MaxMembers {
		wrong.add("%d members, want 1 to %d", len(c.Members), 2*MaxMembers)
	}
	names, keys := map[string]bool{}, map[string]bool{}
	for _, m := range append(c.readers(), c.Operator) {
		switch {
		case !token(m.Name) || m.Name == "all":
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

// checkServers returns an error for everything that is wrong with the servers.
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
	if !plain(c.CA) {
		wrong.add("CA file %q, want a path without control characters", c.CA)
	}
	if len(c.Servers) > 1 {
		if !regexp.MustCompile(`^[A-Za-z0-9]{32,}$`).MatchString(c.RouteSecret) {
			wrong.add("the route secret must consist of at least 32 letters and digits")
		}
	}
	return wrong
}

// check returns an error if a field of the server is invalid. routes says whether there are other
// servers.
func (s Server) check(routes bool) error {
	_, noAddress := netip.ParseAddr(s.Host)
	_, err := netip.ParseAddr(s.Listen)
	switch {
	case s.Host == "" || !plain(s.Host) || strings.ContainsAny(s.Host, " /@[]"):
		return fmt.Errorf("host %q, want a name or an address", s.Host)
	case noAddress != nil && strings.Contains(s.Host, ":"):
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
	case routes && s.RoutePort == 0:
		return errors.New("no port for routes")
	case s.StoreDir == "" || !plain(s.StoreDir):
		return fmt.Errorf("store folder %q, want a path", s.StoreDir)
	case (s.Cert == "") != (s.Key == "") || !plain(s.Cert) || !plain(s.Key):
		return fmt.Errorf("certificate %q and key %q, want two files or none", s.Cert, s.Key)
	case (routes && (s.Cert == "") != (s.RouteCert == "")) || !plain(s.RouteCert):
		return fmt.Errorf("certificate %q for clients and %q for routes, want both or none", s.Cert, s.RouteCert)
	case s.Cert == "" && !loopback(s.listen()):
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

// readers returns the users with an account of their own: the members, the auditor and the viewer.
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

// token reports whether s can be one token of a subject.
func token(s string) bool { return bus.CheckSubject(s) == nil && bus.Match("*", s) }

// plain reports whether s has no control characters, so that it can be quoted.
func plain(s string) bool { return !strings.ContainsFunc(s, unicode.IsControl) }

// loopback reports whether address is a loopback address.
func loopback(address string) bool {
	a, err := netip.ParseAddr(address)
	return err == nil && a.IsLoopback()
}
