package setup

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"riskprop/bus/certificate"
	"riskprop/bus/disk"
	"riskprop/bus/serverconf"
	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/human"
)

// ServerOptions holds the options of the server-config command.
type ServerOptions struct {
	Publics     []string     `arg:"" optional:"" name:"file" help:"Public files of all parties that may connect."`
	Consortium  string       `placeholder:"FILE" help:"An invitation or consortium file, instead of the public files."`
	Out         flags.Folder `required:"" placeholder:"DIR" help:"Folder for the files; created if missing. If it contains viewer.pub, that key gets a read-only login."`
	Servers     int          `default:"1" help:"Number of servers: 1, or 3, of which one may fail."`
	Host        []string     `default:"127.0.0.1" placeholder:"HOST" help:"Host name or address of each server, or one host for all, on consecutive ports (default: ${default})."`
	Listen      string       `placeholder:"ADDRESS" help:"Address that the servers listen on (default: --host if it is an IP address, otherwise all interfaces)."`
	Port        int          `default:"4222" help:"Port for the parties."`
	RoutePort   int          `default:"6222" help:"Port for the other servers."`
	MonitorPort int          `default:"8222" help:"Port for monitoring, on the loopback interface; 0 disables it."`
	WSSPort     int          `name:"websocket-port" placeholder:"PORT" help:"Additional port for parties that use wss://, such as 443."`
	MaxStore    byteSize     `placeholder:"SIZE" help:"Storage limit of each server, such as 90GB (default: 75% of the free space)."`
	Home        string       `placeholder:"DIR" help:"Folder on the servers for these files and the store (default: --out)."`
	DevCA       bool         `name:"dev-ca" help:"Generate a CA and one-year certificates, for development only."`
	TLSCert     string       `name:"tls-cert" placeholder:"FILE" help:"Path of the TLS certificate on each server, relative to --home. It must allow serverAuth, match the host name and include any intermediate certificates."`
	TLSKey      string       `name:"tls-key" placeholder:"FILE" help:"Path of the certificate's key on each server."`
	CA          string       `name:"ca" placeholder:"FILE" help:"Path of the issuing CA on each server; not needed for a public CA."`
	Accounts    string       `enum:",conf,nsc" default:"" placeholder:"conf|nsc" help:"For servers that others operate: write only the accounts, as a file to include (conf) or an nsc script (nsc)."`
	ui.Format
}

// accountsFile holds the parties' NATS accounts. It is the only server file that changes when the
// membership does.
const accountsFile = "accounts.conf"

// Validate requires either public files or --consortium, but not both.
func (c ServerOptions) Validate() error {
	if (c.Consortium == "") == (c.Publics == nil) {
		return errors.New("expected either the public files or --consortium")
	}
	return nil
}

func (c ServerOptions) consortium() (*config.Consortium, error) {
	if c.Consortium == "" {
		return combinePublicFiles(c.Publics, 0)
	}
	return config.Load(c.Consortium, config.ParseConsortium)
}

// Run writes the servers' configuration files and any generated certificates. If a write fails, it
// removes the files already written.
func (c ServerOptions) Run(ctx context.Context, u *ui.UI) error {
	consortium, err := c.consortium()
	if err != nil {
		return err
	}
	warnOfLeavers(u, consortium.Invitation)
	if c.Accounts != "" {
		return c.writeAccounts(u, consortium)
	}
	list, addresses, err := c.files(consortium)
	if err != nil {
		return err
	}
	if err := c.checkCertificate(u); err != nil {
		return err
	}
	if err := context.Cause(ctx); err != nil {
		return err
	}
	for _, f := range list {
		if path := filepath.Join(string(c.Out), f.Path); disk.CheckNew(path) != nil {
			return c.errExists(path)
		}
	}
	_, statErr := os.Stat(c.inHome(list[0].Path))
	isUpdate := statErr == nil
	if err := disk.CreateAll(string(c.Out), list); err != nil {
		return err
	}
	u.Say("Configuration of %s:", human.Count(c.Servers, "server"))
	var paths []string
	for _, f := range list {
		path := filepath.Join(string(c.Out), f.Path)
		paths = append(paths, path)
		note := "public"
		if f.Mode == disk.Secret {
			note = "secret, for this server only"
		}
		u.Say("  %-30s %s", path, note)
	}
	another := ""
	if c.Home == "" {
		another = " Use --home to change this folder."
	}
	u.Say("Each server looks for its files in %s, and keeps its store there.%s", c.home(), another)
	u.Say("Next, start each with riskprop server -c FILE or nats-server -c FILE, and give riskprop invite " +
		"these as --server and --ca:")
	u.Say("  servers: [%s]", strings.Join(addresses, ", "))
	c.sayNext(u)
	if isUpdate {
		u.Warn("%s already has servers: to change their settings, skip the steps above, copy only the new "+
			"nats-*.conf there, and restart all servers together", c.home())
	}
	if store := c.inHome("store-1"); c.Servers > 1 {
		if _, err := os.Stat(store); err == nil {
			u.Warn("%s exists: if it is a single server's store, back up the log and move the store away first, "+
				"or a stock nats-server deletes it", store)
		}
	}
	return u.Report(map[string]any{"fingerprint": consortium.Fingerprint(), "files": paths, "servers": addresses})
}

// errExists returns the error for an output file that exists. It says how to update the servers
// without moving their stores or replacing their certificates.
func (c *ServerOptions) errExists(path string) error {
	home := "--home " + human.ShellWord(c.home())
	if c.Home == "" && !c.DevCA { // --home changes the meaning of a relative path
		home += " and absolute certificate paths"
	}
	return fmt.Errorf("%s already exists: to update only the parties and their keys, "+
		"replace the server and certificate flags with --accounts conf\n"+
		"To change a setting such as --max-store and keep the store, run this command with a new --out, with %s. "+
		"Then copy only the new nats-*.conf over the old ones, and restart all servers together", path, home)
}

// sayNext prints any CA file, WebSocket addresses and monitoring address for the parties to
// configure. It also gives advice on certificate renewal.
func (c *ServerOptions) sayNext(u *ui.UI) {
	switch {
	case c.DevCA:
		u.Say("  ca: %s", filepath.Join(string(c.Out), "ca.pem"))
	case c.CA != "":
		u.Say("  ca: %s", c.CA)
	}
	if c.WSSPort != 0 {
		u.Say("Parties behind a firewall that allows only HTTPS use these servers instead:")
		u.Say("  servers: [%s]", strings.Join(c.websockets(), ", "))
	}
	if c.MonitorPort != 0 && u.Verbose() {
		u.Say("On a server's own machine, this line in config.yaml lets riskprop doctor check its disk:")
		u.Say("  monitor: [http://127.0.0.1:%d]", c.MonitorPort)
	}
	if c.DevCA {
		u.Warn("certificates made with --dev-ca are for development: they expire in a year and cannot be renewed")
	} else {
		u.Say("To renew a certificate, replace its file and send SIGHUP to the server.")
	}
}

// checkCertificate validates the certificate given by --tls-cert, if it is readable on this
// machine.
func (c *ServerOptions) checkCertificate(u *ui.UI) error {
	if c.DevCA {
		return nil
	}
	cert, key := c.serverPath(c.TLSCert), c.serverPath(c.TLSKey)
	if err := cmp.Or(disk.CheckRegular(cert), disk.CheckRegular(key)); err != nil {
		return err
	}
	pair, err := tls.LoadX509KeyPair(cert, key)
	use := certificate.Use{Hosts: c.Host}
	if err == nil && c.CA != "" {
		var roots []byte
		roots, err = client.ReadRoots(c.serverPath(c.CA))
		use.Roots = x509.NewCertPool()
		use.Roots.AppendCertsFromPEM(roots)
	}
	switch {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, fs.ErrPermission):
		u.Say("The certificate cannot be read here (%v): each server checks its own when it starts.", err)
		return nil
	case err != nil:
		return fmt.Errorf("%s with the key %s: %w", c.TLSCert, c.TLSKey, err)
	}
	warnings, err := use.Check(pair, time.Now())
	if err != nil {
		return fmt.Errorf("%s: %w", c.TLSCert, err)
	}
	for _, warning := range warnings {
		u.Warn("%s: %s", c.TLSCert, warning)
	}
	return nil
}

// writeAccounts writes only the NATS accounts, for servers run by a third party, and prints
// instructions for their administrator.
func (c *ServerOptions) writeAccounts(u *ui.UI, consortium *config.Consortium) error {
	if c.DevCA || c.TLSCert != "" || c.TLSKey != "" || c.CA != "" {
		return errors.New("--accounts writes only accounts: omit the certificate flags")
	}
	if c.WSSPort != 0 {
		return errors.New("--accounts writes only accounts: omit --websocket-port")
	}
	if c.MaxStore != 0 {
		return errors.New("--accounts writes only accounts: omit --max-store")
	}
	users, err := usersOf(consortium, string(c.Out))
	if err != nil {
		return err
	}
	name := accountsFile
	guide := serverconf.AccountsInstructions()
	render := users.RenderAccounts
	if c.Accounts == "nsc" {
		name = "accounts.sh"
		guide = serverconf.ScriptInstructions()
		render = users.RenderScript
	}
	text, err := render()
	if err != nil {
		return err
	}
	out := disk.Output{Dir: string(c.Out)}
	if err := out.Write(disk.File{Path: name, Data: []byte(text), Mode: disk.Public}); err != nil {
		return err
	}
	path := filepath.Join(string(c.Out), name)
	u.Say("Wrote the accounts to %s. Give it to the servers' administrator.", path)
	u.Text(guide + "\n")
	return u.Report(map[string]any{"fingerprint": consortium.Fingerprint(), "files": []string{path}})
}

// files returns the servers' configuration files and any generated certificates and keys, without
// writing them. It also returns the servers' addresses.
func (c *ServerOptions) files(consortium *config.Consortium) (list []disk.File, addresses []string, err error) {
	servers, err := c.config(consortium)
	if err != nil {
		return nil, nil, err
	}
	add := func(path string, data []byte, mode fs.FileMode) {
		list = append(list, disk.File{Path: path, Data: data, Mode: mode})
	}
	var hosts []string
	for i, s := range servers.Servers {
		hosts = append(hosts, s.Host)
		text, err := servers.Render(i)
		if err != nil {
			return nil, nil, err
		}
		add(serverconf.ServerName(i)+".conf", []byte(text), disk.Secret)
		addresses = append(addresses, "tls://"+net.JoinHostPort(s.Host, strconv.Itoa(s.Port)))
	}
	accounts, err := servers.RenderAccounts()
	if err != nil {
		return nil, nil, err
	}
	add(accountsFile, []byte(accounts), disk.Public)
	if len(hosts) > 1 {
		routes, err := certificate.Routes(hosts, time.Now())
		if err != nil {
			return nil, nil, err
		}
		for i, data := range routes {
			add(routeFile(i), data, disk.Secret)
		}
	}
	if !c.DevCA {
		return list, addresses, nil
	}
	ca, certificates, err := certificate.Development(hosts, time.Now())
	if err != nil {
		return nil, nil, err
	}
	add("ca.pem", ca, disk.Public)
	for i, certificate := range certificates {
		add(serverconf.ServerName(i)+".pem", certificate.Cert, disk.Public)
		add(serverconf.ServerName(i)+"-key.pem", certificate.Key, disk.Secret)
	}
	return list, addresses, nil
}

// home returns the folder in which the servers look for their files.
func (c *ServerOptions) home() string { return flags.ServerPath(cmp.Or(c.Home, string(c.Out))) }

// inHome returns the path under which the servers find the named file or folder.
func (c *ServerOptions) inHome(name string) string { return flags.ServerPath(c.home(), name) }

// serverPath makes file absolute, so that a server finds it from any working directory. A relative
// path is resolved against --home if set, or else the current directory.
func (c *ServerOptions) serverPath(file string) string {
	if file == "" {
		return ""
	}
	if filepath.IsAbs(file) || os.IsPathSeparator(file[0]) {
		return flags.ServerPath(file)
	}
	return flags.ServerPath(c.Home, file)
}

// config returns the servers' configuration for a consortium.
func (c *ServerOptions) config(consortium *config.Consortium) (serverconf.Config, error) {
	given := c.TLSCert != "" && c.TLSKey != ""
	switch {
	case c.DevCA && (c.TLSCert != "" || c.TLSKey != "" || c.CA != ""):
		return serverconf.Config{},
			errors.New("--dev-ca cannot be combined with --tls-cert, --tls-key or --ca")
	case !c.DevCA && !given:
		return serverconf.Config{},
			errors.New("the servers need certificates: give --tls-cert and --tls-key, or --dev-ca for development")
	case len(c.Host) != 1 && len(c.Host) != c.Servers:
		return serverconf.Config{}, fmt.Errorf("%d hosts for %s: give --host once for each, or once for all",
			len(c.Host), human.Count(c.Servers, "server"))
	case c.Port == 0:
		return serverconf.Config{}, errors.New("--port must not be 0: the parties need a fixed port")
	}
	servers, err := usersOf(consortium, string(c.Out))
	if err != nil {
		return serverconf.Config{}, err
	}
	servers.CA, servers.Accounts = c.serverPath(c.CA), accountsFile
	if c.Servers > 1 {
		secret := make([]byte, 32)
		rand.Read(secret) // never fails
		servers.RouteSecret = hex.EncodeToString(secret)
	}
	if c.DevCA {
		servers.CA = c.inHome("ca.pem")
	}
	servers.Servers = c.servers()
	return servers, nil
}

// servers returns the configuration of each server.
func (c *ServerOptions) servers() (list []serverconf.Server) {
	onHost := make(map[string]int)
	for i := range c.Servers {
		host := c.Host[i%len(c.Host)]
		list = append(list, c.server(i, host, onHost[host]))
		onHost[host]++
	}
	return list
}

// websockets returns the wss:// addresses of the servers.
func (c *ServerOptions) websockets() (addresses []string) {
	for _, s := range c.servers() {
		addresses = append(addresses, "wss://"+net.JoinHostPort(s.Host, strconv.Itoa(s.WebsocketPort)))
	}
	return addresses
}

// server returns the configuration of server i. portOffset is the number of servers already
// assigned to host.
func (c *ServerOptions) server(i int, host string, portOffset int) serverconf.Server {
	s := serverconf.Server{
		Host: host, Listen: c.Listen, Port: c.Port + portOffset,
		StoreDir: c.inHome("store-" + strconv.Itoa(i+1)), Cert: c.serverPath(c.TLSCert),
		Key: c.serverPath(c.TLSKey), MaxStore: int64(c.MaxStore),
	}
	if c.Servers > 1 {
		s.RoutePort, s.RouteCert = c.RoutePort+portOffset, c.inHome(routeFile(i))
	}
	if c.WSSPort != 0 {
		s.WebsocketPort = c.WSSPort + portOffset
	}
	if c.MonitorPort != 0 {
		s.MonitorPort = c.MonitorPort + portOffset
	}
	if c.DevCA {
		s.Cert = c.inHome(serverconf.ServerName(i) + ".pem")
		s.Key = c.inHome(serverconf.ServerName(i) + "-key.pem")
	}
	return s
}

// routeFile returns the name of a server's PEM file for mutual TLS within the cluster.
func routeFile(server int) string { return serverconf.ServerName(server) + "-routes.pem" }
