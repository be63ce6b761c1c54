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

// Party is the configuration of one party. Paths are absolute, or relative to the working
// directory. A literal needs Name, Identity and Consortium, and Servers unless the program supplies
// the connection. Only the commands use Monitor, Metrics and MetricsFolder.
type Party struct {
	File          string // from which it was read
	Name          string
	Identity      string     // file
	Passphrase    Passphrase // of the identity and of key shares, where these are encrypted
	Consortium    string     // file, or that of Invitation
	Servers       []string
	Log           string   // its name; by default RISK, or the current month's in a file with an invitation
	JWT           string   // file with the party's JWT, for servers that want one; empty: none
	Creds         string   // a provider's file with a JWT and its seed, in place of JWT
	Proxy         Proxy    // through which the servers are reached
	CA            string   // file with the certificate of the servers' authority; empty: the system's roots
	Monitor       []string // addresses of the servers' monitoring, without a slash at the end
	Data          string   // folder with accounts.csv and transactions.csv, see DataDir; members only
	Scores        string   // folder for the results; members only
	Keys          string   // folder for imported key shares; empty: none
	State         string   // folder for the party's watermarks; by default that of the identity
	Metrics       string   // host:port to serve metrics at; empty: none
	MetricsFolder string   // folder for files that node_exporter reads; empty: none
	Workers       *Workers // nil: the party computes everything itself

	Session       string // file of the session that commands use unless they are given one; may be empty
	SharedAccount bool   // all parties use one NATS account, and not one each
	AllowNonTLS   bool   // Servers may have nats:// on other machines

	// Other logins than JWT and Creds. At most one is set.
	User, PasswordFile string
	TokenFile          string
	NKeyFile           string // with a user's seed

	CertFile, KeyFile string // a TLS client certificate and its key; empty: none
	InboxPrefix       string // of the subjects on which replies arrive; empty: _INBOX_ and Name

	Invitation *Invitation // nil unless the party has joined with one
	Monthly    *Monthly    // nil: the bank prepares its data itself

	// HubLimit lowers the scores of the bank's accounts that have more counterparties, in the sessions
	// of the neighbourhood method that it begins from now on. 0: none.
	HubLimit uint32

	literalMonths int // how often MONTH is in the part of Data that is the file's own folder
}

// ShareFile returns the path of the member's backup of its share of a session's key, or "" if the
// configuration names no folder for backups.
func (p *Party) ShareFile(session string) string {
	if p.Keys == "" {
		return ""
	}
	return filepath.Join(p.Keys, session+".age")
}

// Watermark returns the name of the file in State that records how far the member got in a session.
func (p *Party) Watermark(kind, session string) string {
	return filepath.Base(p.Store().Watermark(kind, session).Path)
}

// DefaultLog is the name of the log if a configuration names none.
const DefaultLog = "RISK"

// The largest numbers of entries in lists.
const (
	maxServers   = 16
	maxArguments = 64
)

// ParseParty parses the configuration of a party. Relative paths in the file start from its folder.
// It reads the invitation that the configuration names.
func ParseParty(file string, data []byte) (*Party, error) {
	m := parse(file, data, "name", "identity", "passphrase_file", "passphrase_command", "consortium", "servers",
		"ca", "monitor", "data", "scores", "keys", "state", "log", "jwt", "metrics", "metrics_folder",
		"creds", "proxy", "proxy_user", "proxy_password_file", "proxy_ca", "workers", "invitation", "monthly",
		"session", "shared_account", "allow_non_tls", "user", "password_file", "token_file", "nkey_file", "hub_limit",
		"cert_file", "key_file", "inbox_prefix")
	p := &Party{
		File: file, Name: m.name("name"), Identity: m.path("identity"), Passphrase: m.passphrase(),
		Log: DefaultLog, CA: m.pathOr("ca"), Session: m.pathOr("session"),
		Data: m.pathOr("data"), Scores: m.pathOr("scores"), Keys: m.pathOr("keys"),
		Metrics: m.textOr("metrics", ""), MetricsFolder: m.pathOr("metrics_folder"),
		Proxy: m.proxy(),
	}
	m.login(p)
	if m.has("inbox_prefix") {
		p.InboxPrefix = m.text("inbox_prefix")
		m.check("inbox_prefix", checkInboxPrefix(p.InboxPrefix))
	}
	if m.has("invitation") {
		m.invited(p)
	} else {
		p.Consortium = m.path("consortium")
		p.SharedAccount = m.flag("shared_account")
	}
	if p.Servers == nil || m.has("servers") {
		p.Servers, p.AllowNonTLS = m.servers()
	} else {
		m.exclude("applies only to servers listed in this file: add servers, or remove the line", "allow_non_tls")
	}
	p.Log = m.textOr("log", p.Log)
	if m.has("monthly") {
		p.Monthly = m.mapping("monthly",
			"exports", "mapping", "labels", "learn", "reports", "train_on", "experience", "alerts").monthly()
	}
	if p.Data != "" && !filepath.IsAbs(m.text("data")) {
		p.literalMonths = strings.Count(p.Data, monthly) - strings.Count(filepath.Clean(m.text("data")), monthly)
	}
	if m.has("hub_limit") {
		p.HubLimit = uint32(m.count("hub_limit", math.MaxUint32))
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

// servers is the field with the addresses of the servers, and whether they may do without TLS.
func (m *mapping) servers() (servers []string, allowNonTLS bool) {
	allowNonTLS = m.flag("allow_non_tls")
	servers = m.texts("servers", maxServers, func(text string) error { return CheckServer(text, allowNonTLS) })
	if slices.ContainsFunc(servers, func(s string) bool { return websocket(s) != websocket(servers[0]) }) {
		m.refuse("servers", "use wss:// for all servers or for none")
	}
	return servers, allowNonTLS
}

// CheckServer returns an error if a party cannot have a server's address in its configuration.
// It is exported for riskprop's own commands.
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

// passphrase is the fields that say where the passphrase comes from. Both may be missing.
func (m *mapping) passphrase() Passphrase {
	p := Passphrase{File: m.pathOr("passphrase_file")}
	if m.has("passphrase_command") {
		p.Command = m.texts("passphrase_command", maxArguments, func(string) error { return nil })
		if p.File != "" {
			m.refuse("passphrase_command", "conflicts with passphrase_file: remove one")
		}
	}
	return p
}

// path is a field with a path. A relative one starts from the folder of the file.
func (m *mapping) path(key string) string {
	path := m.text(key)
	if seedPattern.MatchString(path) { // errors would quote it
		m.refuse(key, "this is a secret seed: write the path of its file")
	}
	if path == "" || filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(filepath.Dir(m.doc.file), path)
}

// pathOr is a field with a path that may be missing. Then the path is empty.
func (m *mapping) pathOr(key string) string {
	if !m.has(key) {
		return ""
	}
	return m.path(key)
}

// checkLog returns an error for a name that a log cannot have.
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

// checkServer returns an error if a text is not the address of a NATS server. Only a server on this
// machine may do without TLS.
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
	case address.Scheme == "tls", address.Scheme == "nats" && loopback(address.Hostname()):
		return nil
	case address.Scheme == "nats":
		return errNeedsTLS
	}
	return errors.New(form)
}

// websocket reports whether a server's address has the scheme wss.
func websocket(server string) bool { return strings.HasPrefix(strings.ToLower(server), "wss:") }

// hostAndOptionalPort reports whether a URL has a host, and a valid port or none.
func hostAndOptionalPort(u *url.URL) bool {
	return checkAddress(u.Host) == nil || checkAddress(u.Host+":443") == nil
}

// checkMonitor returns an error if a text is not the address of a server's monitoring.
func checkMonitor(text string) error {
	address, err := bareURL(text)
	if err != nil || address.Path != "" || (address.Scheme != "http" && address.Scheme != "https") {
		return errors.New("this must be a server's monitoring address such as http://127.0.0.1:8222")
	}
	return nil
}

// bareURL parses scheme://host:port, perhaps with a path. Anything else in a URL could be a secret,
// or would be ignored.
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

// loopback reports whether a host is this machine.
func loopback(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host == "localhost" || (err == nil && ip.IsLoopback())
}

// checkAddress returns an error if a text is not host:port.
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
