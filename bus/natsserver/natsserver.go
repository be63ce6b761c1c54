// Package natsserver runs a NATS server with JetStream in this process.
//
// [Start] runs a server for a party that hosts the log of a session itself, and for tests. Clients
// reach it through [Server.InProcessConn], which jet.ConnectInProcess uses. For a trial it can also
// listen on the loopback interface, without any login.
//
// [StartFile] runs one server of a consortium from a configuration file. Package bus/serverconf
// writes these files.
//
// A server syncs every write to disk before it acknowledges it. This is not NATS's default, and
// both functions fail if the server does not do it. They also lock the store directory, because a
// NATS server would open a directory that is already in use, and corrupt it. The server does not
// handle signals.
//
// nats-server deletes a stream that it fails to open. Both functions fail instead, and keep the
// stream's files.
//
// It is the only package that runs nats-server.
//
// A program needs [Start], [Config] and [Server] to embed a server for a demo or a test. The rest is
// exported for riskprop's own commands. Programs should start at
// [riskprop/party/riskprop].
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
	// maxPayload is the maximum size of a client's message in bytes. It is larger than a record
	// with its headers.
	maxPayload = 8 << 20
	// startTimeout is the maximum time until the server is ready. startPoll is how often it is
	// checked.
	startTimeout = 60 * time.Second
	startPoll    = 50 * time.Millisecond
	lockName     = "riskprop.lock"
	// releaseEvery is how often a server looks whether a stream that it has skipped was repaired.
	releaseEvery = time.Second
)

// Errors that callers distinguish.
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
	Port     int            // on 127.0.0.1; 0: the server does not listen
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

	releasing sync.WaitGroup // ends soon after the server

	reloads atomic.Int64
}

// Start runs a server and returns when it is ready. If cfg.StoreDir was used before, the server
// continues with the streams in it. The error wraps ErrLocked if another server uses the directory,
// and ErrStart if the server did not start.
func Start(cfg Config) (*Server, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	return start(options(cfg), cfg.Logger)
}

// StartFile runs a server from a configuration file and returns when it accepts connections. A
// server of a cluster can use JetStream only once most of the cluster's servers are running, and
// logs that.
//
// The file must enable JetStream, name a store directory, and set sync_interval to always, unless
// its server_name begins with riskprop-workers: the server of a bank's workers has no JetStream.
// It must not admit clients without authentication, nor those of other machines without TLS. Its
// settings for logging are ignored in favour of logger.
//
// The errors are those of Start. If the file cannot be used, the error wraps ErrConfig and says
// why.
func StartFile(path string, logger zerolog.Logger) (*Server, error) {
	opts, err := readFile(path)
	if err != nil {
		return nil, err
	}
	s, err := start(opts, logger)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if opts.Cluster.Port != 0 && !forWorkers(opts) {
		logger.Info().Str("component", "nats-server").Int("routes", len(opts.Routes)).
			Msg("accepting connections; the log will be available once a majority of the servers is up")
	}
	return s, nil
}

// Reload makes a running server follow its configuration file as it is now, and the certificates
// that it names. Clients stay connected if they are still admitted. The error wraps ErrConfig if the
// file cannot be used; then the server goes on as before.
func (s *Server) Reload(path string) error {
	for range 2 { // nats-server 2.15 opens the imports of a new account only when it reads the account again
		opts, err := readFile(path)
		if err != nil {
			return err
		}
		// nats-server 2.15 compares old and new nkey users deeply, and so reads their live accounts
		// without a lock. Issued comes first and ends the comparison; only users with a JWT need it.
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

// reconnectReports is how many attempts to reach another server follow on one that is logged. There
// are several each second, for as long as that server is away.
const reconnectReports = 600

// readFile reads and checks a configuration file.
func readFile(path string) (*server.Options, error) {
	opts, err := server.ProcessConfigFile(path)
	if err != nil { // it can quote the address of another server, which has the secret of the routes
		return nil, fmt.Errorf("%w: %s", ErrConfig,
			regexp.MustCompile(`//[^"]*@`).ReplaceAllString(strings.TrimSpace(err.Error()), "//…@"))
	}
	opts.NoSigs = true
	opts.DisableJetStreamBanner = true
	opts.ReconnectErrorReports = reconnectReports
	var problem string
	switch {
	case !forWorkers(opts) && !opts.JetStream:
		problem = "no jetstream block; a server for workers needs none if its server_name begins " +
			"with riskprop-workers"
	case opts.JetStream && opts.StoreDir == "":
		problem = "set store_dir in the jetstream block: the default is a temporary folder"
	case opts.JetStream && !opts.SyncAlways:
		problem = "set sync_interval to always in the jetstream block: " +
			"otherwise acknowledged records can be lost"
	case admitsAnybody(opts):
		problem = "it admits clients without a key: check that the accounts file is complete"
	case (opts.TLSConfig == nil || opts.AllowNonTLS) && !loopback(opts.Host):
		problem = "remote clients need TLS: set tls, and remove any allow_non_tls"
	case opts.Websocket.Port != 0 && opts.Websocket.TLSConfig == nil && !loopback(opts.Websocket.Host):
		problem = "remote clients need TLS: set tls in the websocket block"
	default:
		return opts, nil
	}
	return nil, fmt.Errorf("%w: %s: %s", ErrConfig, path, problem)
}

// forWorkers reports whether a server passes jobs between a bank's party and its workers.
func forWorkers(opts *server.Options) bool {
	return !opts.JetStream && strings.HasPrefix(opts.ServerName, "riskprop-workers")
}

// admitsAnybody reports whether a server lets clients in that do not authenticate.
func admitsAnybody(opts *server.Options) bool {
	users := len(opts.Nkeys) + len(opts.Users) + len(opts.TrustedOperators) + len(opts.TrustedKeys)
	return opts.NoAuthUser != "" || opts.Websocket.NoAuthUser != "" ||
		(users == 0 && opts.Username == "" && opts.Authorization == "")
}

// loopback reports whether a server that listens on host can be reached from this machine alone.
func loopback(host string) bool {
	address, err := netip.ParseAddr(host)
	return host == "localhost" || (err == nil && address.IsLoopback())
}

// CheckCertificates checks the certificates that a configuration file names. The error wraps
// certificate.ErrUseless if one will not do, and ErrConfig if the file cannot be used. The warnings
// say what will have to be done.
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

// Secrets returns the files that only the server may read: its configuration, which can have the secret
// of the routes, and the private keys that this names. The error wraps ErrConfig if the file cannot be
// used.
func Secrets(path string) ([]string, error) {
	fields, err := conf.ParseFile(path)
	if err != nil {
		return nil, fmt.Errorf("%w: %s", ErrConfig, path) // the error can quote the file
	}
	return append(keyFiles(fields), path), nil
}

// keyFiles returns the files with private keys that a part of a configuration names.
func keyFiles(part any) (files []string) {
	switch part := part.(type) {
	case map[string]any:
		for name, value := range part {
			if file, ok := value.(string); ok && strings.EqualFold(name, "key_file") {
				files = append(files, file)
			}
			files = append(files, keyFiles(value)...)
		}
	case []any:
		for _, value := range part {
			files = append(files, keyFiles(value)...)
		}
	}
	return files
}

// options returns the options of a server for Start. The package comment explains them.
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

// start locks the store directory and runs a server on it. If the server fails, start unlocks the
// directory.
func start(opts *server.Options, logger zerolog.Logger) (*Server, error) {
	if forWorkers(opts) {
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

// runOnStore runs a server on a locked store, and protects the streams in it.
func runOnStore(opts *server.Options, logger zerolog.Logger) (*Server, error) {
	if err := checkStore(opts); err != nil {
		return nil, err
	}
	k := keeper{root: filepath.Join(opts.StoreDir, server.JetStreamStoreDir), logger: logger}
	if err := k.keep(); err != nil {
		return nil, fmt.Errorf("%w: %w: %s", ErrStart, err, storeRemedy)
	}
	s, err := run(opts, logger)
	if err != nil {
		return nil, errors.Join(err, k.putBack())
	}
	if k.release(s.nats) {
		s.releasing.Go(func() {
			for s.nats.Running() && k.release(s.nats) {
				time.Sleep(releaseEvery)
			}
		})
	}
	return s, nil
}

// run runs a server. If the server does not pass the checks of ready, run shuts it down again.
func run(opts *server.Options, logger zerolog.Logger) (*Server, error) {
	ns, err := server.NewServer(opts)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrStart, err)
	}
	s := &Server{nats: ns}
	log := newLogger(logger)
	ns.SetLoggerV2(log, logger.GetLevel() <= zerolog.DebugLevel, logger.GetLevel() <= zerolog.TraceLevel, false)
	ns.Start()
	if err := ready(ns, log, !forWorkers(opts)); err != nil {
		s.Shutdown()
		return nil, fmt.Errorf("%w: %w", ErrStart, err)
	}
	return s, nil
}

// ready waits until the server accepts connections, and checks that one that stores syncs
// every write.
func ready(ns *server.Server, log *logger, stores bool) error {
	for deadline := time.Now().Add(startTimeout); !ns.ReadyForConnections(startPoll); {
		if err := log.fatal(); err != nil {
			return err
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("not ready after %v", startTimeout)
		}
	}
	if err := log.fatal(); err != nil || !stores {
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

// InProcessConn returns the client's end of a new connection.
func (s *Server) InProcessConn() (net.Conn, error) {
	return s.nats.InProcessConn()
}

// URL returns the address for clients of a server that listens: tls://host:port, or
// nats://host:port without TLS.
func (s *Server) URL() string { return s.nats.ClientURL() }

// HasStore reports whether the server has JetStream, as all have but that of a bank's workers.
func (s *Server) HasStore() bool { return s.lock != nil }

// Accounts returns the number of accounts that the server knows, with its own.
func (s *Server) Accounts() int { return s.nats.NumLoadedAccounts() }

// Shutdown stops the server, waits until it has stopped, and unlocks the store directory. Further
// calls do nothing.
func (s *Server) Shutdown() {
	s.stop.Do(func() {
		s.nats.Shutdown()
		s.nats.WaitForShutdown()
		s.releasing.Wait()
		s.nats.SetLogger(nil, false, false) // some of its goroutines log after the shutdown
		if s.lock != nil {
			_ = disk.UnlockAndClose(s.lock) // nothing was written, so the error does not matter
		}
	})
}
