package config

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"net"
	"net/netip"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"riskprop/schema"
)

// Party is the configuration of one party. Paths are absolute or relative to the working directory.
// A Party built in code must set Name, Identity and Consortium, and also Servers unless the program
// supplies the connection. Only riskprop's commands use Monitor, Metrics and MetricsFolder.
type Party struct {
	File          string // path of the configuration file
	Name          string
	Identity      string     // path of the identity file
	Passphrase    Passphrase // source of the passphrase for an encrypted identity and key shares
	Consortium    string     // path of the consortium file or invitation
	Servers       []string
	Log           string   // log name; defaults to the invitation's log for the current month, or else RISK
	JWT           string   // path of the party's JWT, if the servers require one
	Creds         string   // path of a NATS provider's credentials (JWT and seed); replaces JWT
	Proxy         Proxy    // proxy for connections to the servers
	CA            string   // path of the servers' CA certificate; empty for the system roots
	Monitor       []string // monitoring URLs of the servers, without a trailing slash
	Data          string   // folder with accounts.csv and transactions.csv, see DataDir; members only
	Scores        string   // folder for the results; members only
	Keys          string   // optional folder for imported key shares
	State         string   // folder for progress files, locks and other state; defaults to Identity's folder
	Metrics       string   // optional host:port on which to serve metrics
	MetricsFolder string   // optional folder for node_exporter metrics files
	Workers       *Workers // connection to worker processes; nil if the party computes everything itself

	Session       string // path of the default session file for commands; may be empty
	SharedAccount bool   // all parties share one NATS account
	AllowNonTLS   bool   // permits unencrypted nats:// connections to remote servers

	// Alternatives to JWT and Creds. A party may configure at most one login method.
	User, PasswordFile string
	TokenFile          string
	NKeyFile           string // file holding a NATS user seed

	CertFile, KeyFile string // optional TLS client certificate and key
	InboxPrefix       string // prefix of reply subjects; defaults to "_INBOX_" + Name

	Invitation *Invitation // accepted invitation; nil unless the party joined by invitation
	Monthly    *Monthly    // settings for converting exports; nil if the bank prepares its own data

	// HubLimit, if non-zero, lowers the scores of the bank's accounts with more than this many
	// counterparties. It applies to newly started sessions that use the neighbourhood method.
	HubLimit uint32

	// AllowDifferentAmounts lists the banks with which nearly all amounts may differ, for example
	// because of another exchange rate. Each of them must list this bank too.
	AllowDifferentAmounts []string

	// literalMonths counts the occurrences of "MONTH" in Data that come from the path of the
	// configuration file's folder. They are not placeholders.
	literalMonths int
	lines
}

// ShareFile returns the path of the member's key share backup for session, or "" if p.Keys is
// empty.
func (p *Party) ShareFile(session string) string {
	if p.Keys == "" {
		return ""
	}
	return filepath.Join(p.Keys, session+".age")
}

// DefaultLog is the log name used when the configuration does not set one.
const DefaultLog = "RISK"

// Maximum lengths of server lists and of passphrase_command.
const (
	maxServers   = 16
	maxArguments = 64
)

// ParseParty parses a party's configuration and loads the invitation it refers to, if any. Relative
// paths are resolved against the folder containing file.
func ParseParty(file string, data []byte) (*Party, error) {
	m := parse(file, data, "name", "identity", "passphrase_file", "passphrase_command", "consortium", "servers",
		"ca", "monitor", "data", "scores", "keys", "state", "log", "jwt", "metrics", "metrics_folder",
		"creds", "proxy", "proxy_user", "proxy_password_file", "proxy_ca", "workers", "invitation", "monthly",
		"session", "shared_account", "allow_non_tls", "user", "password_file", "token_file", "nkey_file", "hub_limit",
		"cert_file", "key_file", "inbox_prefix", "allow_different_amounts")
	p := &Party{
		File: file, Name: m.name("name"), Identity: m.path("identity"), Passphrase: m.passphrase(),
		Log: DefaultLog, CA: m.pathOr("ca"), Session: m.pathOr("session"),
		Data: m.pathOr("data"), Scores: m.pathOr("scores"), Keys: m.pathOr("keys"),
		Metrics: m.textOr("metrics", ""), MetricsFolder: m.pathOr("metrics_folder"),
		Proxy: m.proxy(), lines: m.doc.lines,
	}
	m.login(p)
	if m.has("inbox_prefix") {
		p.InboxPrefix = m.text("inbox_prefix")
		m.check("inbox_prefix", checkInboxPrefix(p.InboxPrefix))
	}
	if m.has("invitation") {
		m.loadInvitation(p)
	} else {
		p.Consortium = m.path("consortium")
		p.SharedAccount = m.flag("shared_account")
	}
	if p.Servers == nil || m.has("servers") {
		p.Servers, p.AllowNonTLS = m.servers()
	} else {
		m.forbid("applies only to servers listed in this file: add servers, or remove the line", "allow_non_tls")
	}
	p.Log = m.textOr("log", p.Log)
	if m.has("monthly") {
		p.Monthly = m.mapping("monthly",
			"exports", "mapping", "labels", "learn", "reports", "train_on", "experience", "alerts").monthly()
	}
	if p.Data != "" && !filepath.IsAbs(m.text("data")) {
		p.literalMonths = strings.Count(p.Data, monthPlaceholder) -
			strings.Count(filepath.Clean(m.text("data")), monthPlaceholder)
	}
	if m.has("hub_limit") {
		p.HubLimit = uint32(m.count("hub_limit", math.MaxUint32))
	}
	if m.has("allow_different_amounts") {
		p.AllowDifferentAmounts = m.texts("allow_different_amounts", schema.MaxMembers, schema.ValidateName)
	}
	if m.has("monitor") {
		p.Monitor = m.texts("monitor", maxServers, checkMonitor)
	}
	if m.has("workers") {
		p.Workers = m.mapping("workers", "servers", "ca", "credentials", "jobs").workers(p.Servers)
	}
	p.State = cmp.Or(m.pathOr("state"), filepath.Dir(p.Identity))
	m.check("log", checkLog(p.Log))
	if m.has("metrics") {
		m.check("metrics", checkAddress(p.Metrics))
	}
	if err := m.verdict(nil); err != nil {
		return nil, err
	}
	return p, nil
}

// servers reads the "servers" and "allow_non_tls" fields.
func (m *yamlMap) servers() (servers []string, allowNonTLS bool) {
	allowNonTLS = m.flag("allow_non_tls")
	servers = m.texts("servers", maxServers, func(text string) error { return CheckServer(text, allowNonTLS) })
	if slices.ContainsFunc(servers, func(s string) bool { return isWebSocket(s) != isWebSocket(servers[0]) }) {
		m.refuse("servers", "use wss:// for all servers or for none")
	}
	return servers, allowNonTLS
}

// CheckServer returns an error if address is not a valid server address for a party. Remote servers
// must use TLS unless allowNonTLS is set.
func CheckServer(address string, allowNonTLS bool) error {
	err := checkServer(address)
	switch {
	case err != errNeedsTLS:
		return err
	case allowNonTLS:
		return nil
	}
	return fmt.Errorf("%w, or on a private network set allow_non_tls: true (--allow-non-tls)", err)
}

// passphrase reads the optional, mutually exclusive fields passphrase_file and passphrase_command.
func (m *yamlMap) passphrase() Passphrase {
	p := Passphrase{File: m.pathOr("passphrase_file")}
	if m.has("passphrase_command") {
		p.Command = m.texts("passphrase_command", maxArguments, func(string) error { return nil })
		if p.File != "" {
			m.refuse("passphrase_command", "conflicts with passphrase_file: remove one")
		}
	}
	return p
}

// path reads a path field, resolving a relative path against the configuration file's folder.
func (m *yamlMap) path(key string) string {
	path := m.text(key)
	if seedPattern.MatchString(path) { // a seed used as a path would leak into error messages
		m.refuse(key, "this is a secret seed: write the path of its file")
	}
	if path == "" || filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(filepath.Dir(m.doc.file), path)
}

// pathOr is like path but returns "" if the field is missing.
func (m *yamlMap) pathOr(key string) string {
	if !m.has(key) {
		return ""
	}
	return m.path(key)
}

// checkLog returns an error if name is not a valid log name.
func checkLog(name string) error {
	if len(name) > schema.MaxName || schema.ValidateSession(name) != nil {
		return fmt.Errorf("the name of a log must have 1 to %d letters, digits, \"-\" or \"_\", such as %s",
			schema.MaxName, DefaultLog)
	}
	return nil
}

// literalSubject matches a NATS subject without wildcards.
var literalSubject = regexp.MustCompile(`^[\w$/:=@+-]+(\.[\w$/:=@+-]+)*$`)

func checkInboxPrefix(prefix string) error {
	if len(prefix) > 200 || !literalSubject.MatchString(prefix) {
		return fmt.Errorf("invalid inbox prefix %.40q: write a subject without wildcards or a final dot, "+
			"such as _INBOX or team.inbox", prefix)
	}
	return nil
}

var errNeedsTLS = errors.New("a connection to another machine needs TLS: write tls:// instead of nats://")

// checkServer returns an error if text is not a valid NATS server address. TLS is required except
// for loopback addresses.
func checkServer(text string) error {
	const form = "this must be a server's address such as tls://nats-1.example.com:4222 or wss://nats-1.example.com"
	address, err := bareURL(text)
	switch {
	case err == nil && address.Scheme == "wss":
		return nil
	case strings.Contains(text, "@"):
		return errors.New("the address must not contain a login, since it is not kept secret: " +
			"see docs/nats.md for logins")
	case strings.HasPrefix(text, "ws://"):
		return errors.New("WebSockets need TLS: use wss://, or the address of the server's NATS port")
	case err != nil || address.Path != "":
		return errors.New(form)
	case address.Scheme == "tls", address.Scheme == "nats" && isLoopback(address.Hostname()):
		return nil
	case address.Scheme == "nats":
		return errNeedsTLS
	}
	return errors.New(form)
}

// isWebSocket reports whether a server address has the wss scheme.
func isWebSocket(server string) bool { return strings.HasPrefix(strings.ToLower(server), "wss:") }

// hostAndOptionalPort reports whether u.Host has the form host or host:port.
func hostAndOptionalPort(u *url.URL) bool {
	return checkAddress(u.Host) == nil || checkAddress(u.Host+":443") == nil
}

// checkMonitor returns an error if text is not a valid server monitoring URL.
func checkMonitor(text string) error {
	address, err := bareURL(text)
	if err != nil || address.Path != "" || (address.Scheme != "http" && address.Scheme != "https") {
		return errors.New("this must be a server's monitoring address such as http://127.0.0.1:8222")
	}
	return nil
}

// bareURL parses scheme://host:port with an optional path; wss URLs may omit the port. Other URL
// components are rejected because they could hold a secret or would be ignored.
func bareURL(text string) (*url.URL, error) {
	address, err := url.Parse(text)
	if err != nil {
		return nil, err
	}
	if address.User != nil || address.RawQuery != "" || address.ForceQuery || address.Fragment != "" {
		return nil, errors.New("more than scheme, host and port")
	}
	if address.Scheme == "wss" && hostAndOptionalPort(address) {
		return address, nil
	}
	return address, checkAddress(address.Host)
}

// isLoopback reports whether host is localhost or a loopback IP address.
func isLoopback(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host == "localhost" || (err == nil && ip.IsLoopback())
}

// checkAddress returns an error if text is not of the form host:port.
func checkAddress(text string) error {
	host, port, err := net.SplitHostPort(text)
	if err != nil || host == "" {
		return errors.New("this must be host:port such as 127.0.0.1:9101")
	}
	if number, err := strconv.ParseUint(port, 10, 16); err != nil || strconv.FormatUint(number, 10) != port {
		return fmt.Errorf("the port %.10q must be a number up to 65535", port)
	}
	return nil
}
