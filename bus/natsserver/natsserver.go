// Package natsserver runs a NATS server with JetStream in this process.
//
// [Start] runs a server for tests, or for a party that hosts a session's log itself. Clients
// connect through [Server.InProcessConn], which jet.ConnectInProcess uses. For trials, the server
// can also listen on the loopback interface, without authentication.
//
// [StartFile] runs one server of a consortium from a configuration file. Package bus/serverconf
// writes these files.
//
// A server with JetStream must sync every write to disk before acknowledging it, which is not the
// NATS default. Start and StartFile fail if it does not. They also lock the store directory,
// because a second NATS server would otherwise open the same directory and corrupt it. The server
// does not handle signals.
//
// nats-server skips any stream that it fails to open, so the log would appear to be incomplete.
// Start and StartFile return an error instead.
//
// No other package runs nats-server. Importing it registers /debug/pprof/ and /debug/vars on
// http.DefaultServeMux. These publish the command line and profiles of the process, so a program
// that imports this package must serve HTTP from a mux of its own.
//
// A program needs [Start], [Config] and [Server] to embed a server for a demo or a test. The rest
// is exported for riskprop's own commands. Programs should start at [riskprop/party/riskprop].
package natsserver

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats-server/v2/conf"
	"github.com/nats-io/nats-server/v2/server"
	"github.com/rs/zerolog"

	"riskprop/bus/certificate"
	"riskprop/bus/disk"
)

const (
	// maxPayload is the maximum size of a client's message in bytes. It is large enough for any log
	// record plus its NATS headers.
	maxPayload = 8 << 20
	// startTimeout limits the wait for the server to become ready. startPoll is the polling
	// interval during that wait.
	startTimeout = 60 * time.Second
	startPoll    = 50 * time.Millisecond
	lockName     = "riskprop.lock"
)

// Errors that callers can test for with [errors.Is].
var (
	// ErrLocked means that another server, in this or another process, uses the store directory.
	ErrLocked = errors.New("store folder is in use: stop the other server, or choose another folder")
	// ErrConfig means that the configuration file cannot be used.
	ErrConfig = errors.New("server configuration")
	// ErrStart means that the server did not start. The error also wraps the cause.
	ErrStart = errors.New("NATS server did not start")
)

// Config configures a server.
type Config struct {
	StoreDir string         // directory for the streams; created if it does not exist
	Name     string         // name of the server, which appears in its log
	Logger   zerolog.Logger // receives the server's log; the zero value discards it
	Port     int            // port to listen on at 127.0.0.1; 0 disables listening
}

// Validate returns an error if StoreDir or Name is missing.
func (c Config) Validate() error {
	if c.StoreDir == "" {
		return errors.New("natsserver: no store folder: set StoreDir")
	}
	if c.Name == "" {
		return errors.New("natsserver: no server name: set Name")
	}
	return nil
}

// Server is a running server. It is safe for concurrent use.
type Server struct {
	nats *server.Server
	lock *os.File
	stop sync.Once

	reloads atomic.Int64
}

// Start runs a server and returns when it is ready. The server loads any existing streams from
// cfg.StoreDir. The error wraps ErrLocked if another server is using the directory, and ErrStart if
// the server did not start.
func Start(cfg Config) (*Server, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	return start(options(cfg), cfg.Logger)
}

// StartFile runs a server from the configuration file at path and returns when it accepts
// connections. In a cluster, JetStream is unavailable until a majority of the servers is running;
// StartFile logs a notice about this.
//
// The file must enable JetStream, name a store directory, and set sync_interval to "always". The
// exception is a server that relays jobs to a bank's workers: it may omit JetStream if its
// server_name begins with "riskprop-workers". The file must also require authentication for all
// clients and TLS for remote ones. Its logging settings are ignored in favour of logger.
//
// StartFile returns the same errors as Start. If the file is unusable, the error wraps ErrConfig
// and gives the reason.
func StartFile(path string, logger zerolog.Logger) (*Server, error) {
	opts, err := readFile(path)
	if err != nil {
		return nil, err
	}
	s, err := start(opts, logger)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if opts.Cluster.Port != 0 && !isWorkerServer(opts) {
		logger.Info().Str("component", "nats-server").Int("routes", len(opts.Routes)).
			Msg("accepting connections; the log will be available once a majority of the servers is up")
	}
	return s, nil
}

// Reload rereads the configuration file at path and the certificates it names, and applies them to
// the running server. Clients that are still authorized stay connected. If the file is unusable,
// the error wraps ErrConfig and the server keeps its current configuration.
func (s *Server) Reload(path string) error {
	for range 2 { // nats-server 2.15 activates a new account's imports only on the second reload
		opts, err := readFile(path)
		if err != nil {
			return err
		}
		// Avoid a data race in nats-server 2.15. On reload, it deep-compares the old and new nkey
		// users, and reads their accounts without a lock. The Issued field is compared first, so
		// giving it a new value stops the comparison before it reaches the account. Issued
		// otherwise matters only for JWT users.
		stamp := s.reloads.Add(1)
		for _, user := range opts.Nkeys {
			user.Issued = stamp
		}
		if err := s.nats.ReloadOptions(opts); err != nil {
			return fmt.Errorf("%w: %s: %w: restart the server to apply this change", ErrConfig, path, err)
		}
	}
	return nil
}

// reconnectReports is the number of failed reconnection attempts per logged error. While another
// server of the cluster is down, there are several attempts a second.
const reconnectReports = 600

// readFile reads and checks a configuration file.
func readFile(path string) (*server.Options, error) {
	// nats-server would read a device or pipe without limit.
	if err := disk.CheckRegular(path); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrConfig, err)
	}
	fields, _ := conf.ParseFile(path) // ProcessConfigFile reports the error
	for _, file := range namedFiles(fields, "cert_file", "key_file", "ca_file") {
		if err := disk.CheckRegular(file); err != nil {
			return nil, fmt.Errorf("%w: %s: %w", ErrConfig, path, err)
		}
	}
	opts, err := server.ProcessConfigFile(path)
	if err != nil { // redact the cluster's password, which the error may quote as part of a server URL
		return nil, fmt.Errorf("%w: %s", ErrConfig,
			regexp.MustCompile(`//[^"]*@`).ReplaceAllString(strings.TrimSpace(err.Error()), "//…@"))
	}
	opts.NoSigs = true
	opts.DisableJetStreamBanner = true
	opts.ReconnectErrorReports = reconnectReports
	var problem string
	switch {
	case !isWorkerServer(opts) && !opts.JetStream:
		problem = "no jetstream block; a server for workers needs none if its server_name begins " +
			"with riskprop-workers"
	case opts.JetStream && opts.StoreDir == "":
		problem = "set store_dir in the jetstream block: the default is a temporary folder"
	case opts.JetStream && !opts.SyncAlways:
		problem = "set sync_interval to always in the jetstream block: " +
			"otherwise acknowledged records can be lost"
	case allowsAnonymous(opts):
		problem = "it admits clients without a key: check that the accounts file is complete"
	case (opts.TLSConfig == nil || opts.AllowNonTLS) && !isLoopback(opts.Host):
		problem = "remote clients need TLS: set tls, and remove any allow_non_tls"
	case opts.Websocket.Port != 0 && opts.Websocket.TLSConfig == nil && !isLoopback(opts.Websocket.Host):
		problem = "remote clients need TLS: set tls in the websocket block"
	default:
		return opts, nil
	}
	return nil, fmt.Errorf("%w: %s: %s", ErrConfig, path, problem)
}

// isWorkerServer reports whether opts describes a server that relays jobs between a bank's party
// and its workers.
func isWorkerServer(opts *server.Options) bool {
	return !opts.JetStream && strings.HasPrefix(opts.ServerName, "riskprop-workers")
}

// allowsAnonymous reports whether opts lets clients connect without authenticating.
func allowsAnonymous(opts *server.Options) bool {
	users := len(opts.Nkeys) + len(opts.Users) + len(opts.TrustedOperators) + len(opts.TrustedKeys)
	hasDefaultUser := opts.NoAuthUser != "" || opts.Websocket.NoAuthUser != ""
	noCredentials := users == 0 && opts.Username == "" && opts.Authorization == ""
	return hasDefaultUser || noCredentials
}

// isLoopback reports whether host is "localhost" or a loopback address.
func isLoopback(host string) bool {
	address, err := netip.ParseAddr(host)
	return host == "localhost" || (err == nil && address.IsLoopback())
}

// CheckCertificates checks the certificates named in the configuration file at path. The error
// wraps certificate.ErrUseless for an unusable certificate, and ErrConfig for an unusable
// configuration. The warnings describe non-fatal problems and their remedies.
func CheckCertificates(path string, now time.Time) (warnings []string, err error) {
	opts, err := readFile(path)
	if err != nil {
		return nil, err
	}
	clients := func(advertised string) (use certificate.Use) {
		if host, _, err := net.SplitHostPort(advertised); err == nil {
			use.Hosts = []string{host}
		}
		return use
	}
	for _, c := range []struct {
		name string
		use  certificate.Use
		tls  *tls.Config
	}{
		{"the certificate for clients", clients(opts.ClientAdvertise), opts.TLSConfig},
		{"the certificate for websocket clients", clients(opts.Websocket.Advertise), opts.Websocket.TLSConfig},
		{"the certificate for the other servers", certificate.Use{Route: true}, opts.Cluster.TLSConfig},
	} {
		if c.tls == nil || len(c.tls.Certificates) == 0 {
			continue
		}
		c.use.Roots = c.tls.ClientCAs
		soon, err := c.use.Check(c.tls.Certificates[0], now)
		if err != nil {
			return nil, fmt.Errorf("%s: %s: %w", path, c.name, err)
		}
		for _, warning := range soon {
			warnings = append(warnings, c.name+": "+warning)
		}
	}
	return warnings, nil
}

// Secrets returns the files that only the server should be able to read: the configuration file at
// path, which may contain the cluster's password, and the private key files it names. The error
// wraps ErrConfig if the configuration cannot be read or parsed.
func Secrets(path string) ([]string, error) {
	fields, err := conf.ParseFile(path)
	if err != nil {
		return nil, fmt.Errorf("%w: %s", ErrConfig, path) // omit err, which may quote secrets from the file
	}
	return append(namedFiles(fields, "key_file"), path), nil
}

// namedFiles recursively collects the paths under keys in a section of a parsed configuration.
func namedFiles(part any, keys ...string) (files []string) {
	switch part := part.(type) {
	case map[string]any:
		for name, value := range part {
			if file, ok := value.(string); ok && slices.Contains(keys, strings.ToLower(name)) {
				files = append(files, file)
			}
			files = append(files, namedFiles(value, keys...)...)
		}
	case []any:
		for _, value := range part {
			files = append(files, namedFiles(value, keys...)...)
		}
	}
	return files
}

// options returns the server options that Start uses. See the package comment for the rationale.
func options(cfg Config) *server.Options {
	return &server.Options{
		ServerName:             cfg.Name,
		StoreDir:               cfg.StoreDir,
		JetStream:              true,
		SyncAlways:             true,
		Host:                   "127.0.0.1",
		Port:                   cfg.Port,
		DontListen:             cfg.Port == 0,
		NoSigs:                 true, // otherwise the server takes over this process's signals
		DisableJetStreamBanner: true,
		MaxPayload:             maxPayload,
	}
}

// start runs a server. If the server has a store, start first creates and locks the store
// directory, and unlocks it again if startup fails.
func start(opts *server.Options, logger zerolog.Logger) (*Server, error) {
	if isWorkerServer(opts) {
		return run(opts, logger)
	}
	if err := os.MkdirAll(opts.StoreDir, 0o700); err != nil {
		return nil, fmt.Errorf("natsserver: create store folder: %w", err)
	}
	lock, err := lockFile(filepath.Join(opts.StoreDir, lockName))
	if err != nil {
		return nil, fmt.Errorf("natsserver: lock %s: %w", opts.StoreDir, err)
	}
	s, err := runOnStore(opts, logger)
	if err != nil {
		return nil, errors.Join(err, disk.UnlockAndClose(lock))
	}
	s.lock = lock
	return s, nil
}

// runOnStore runs a server on a store directory that the caller has locked.
func runOnStore(opts *server.Options, logger zerolog.Logger) (*Server, error) {
	if err := checkStore(opts); err != nil {
		return nil, err
	}
	root := filepath.Join(opts.StoreDir, server.JetStreamStoreDir)
	err := checkAllWritable(root)
	if err == nil {
		err = restoreKept(root, logger)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w: %s", ErrStart, err, storeRemedy)
	}
	return run(opts, logger)
}

// run starts a server and waits until it is ready. If waitReady fails, run shuts the server down.
func run(opts *server.Options, logger zerolog.Logger) (*Server, error) {
	ns, err := server.NewServer(opts)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrStart, err)
	}
	s := &Server{nats: ns}
	log := newLogger(logger)
	ns.SetLoggerV2(log, logger.GetLevel() <= zerolog.DebugLevel, logger.GetLevel() <= zerolog.TraceLevel, false)
	ns.Start()
	if err := waitReady(ns, log, !isWorkerServer(opts)); err != nil {
		s.Shutdown()
		return nil, fmt.Errorf("%w: %w", ErrStart, err)
	}
	return s, nil
}

// waitReady waits until ns accepts connections. If hasStore is set, it also checks that JetStream
// is enabled and syncs every write.
func waitReady(ns *server.Server, log *logger, hasStore bool) error {
	for deadline := time.Now().Add(startTimeout); !ns.ReadyForConnections(startPoll); {
		if err := log.fatal(); err != nil {
			return err
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("not ready after %v", startTimeout)
		}
	}
	if err := log.fatal(); err != nil || !hasStore {
		return err
	}
	if !ns.JetStreamEnabled() {
		return errors.New("JetStream is not enabled")
	}
	info, err := ns.Jsz(nil)
	if err != nil {
		return fmt.Errorf("get the JetStream configuration: %w", err)
	}
	if !info.Config.SyncAlways {
		return errors.New("the server does not sync every write: set sync_interval to always")
	}
	return nil
}

// InProcessConn opens an in-memory connection to the server and returns the client's end.
func (s *Server) InProcessConn() (net.Conn, error) {
	return s.nats.InProcessConn()
}

// URL returns the client URL of a listening server: tls://host:port, or nats://host:port without
// TLS.
func (s *Server) URL() string { return s.nats.ClientURL() }

// HasStore reports whether the server runs JetStream. Only a server that relays jobs to a bank's
// workers can run without it.
func (s *Server) HasStore() bool { return s.lock != nil }

// Accounts returns the number of loaded NATS accounts, including the server's built-in ones.
func (s *Server) Accounts() int { return s.nats.NumLoadedAccounts() }

// Shutdown stops the server, waits until it has stopped, and unlocks the store directory. Further
// calls do nothing.
func (s *Server) Shutdown() {
	s.stop.Do(func() {
		s.nats.Shutdown()
		s.nats.WaitForShutdown()
		s.nats.SetLogger(nil, false, false) // some server goroutines keep logging after shutdown
		if s.lock != nil {
			_ = disk.UnlockAndClose(s.lock) // nothing was written, so the error does not matter
		}
	})
}
