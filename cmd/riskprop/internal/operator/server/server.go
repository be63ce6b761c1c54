// Package server runs one of the servers that hold the log, or that of a bank's workers.
package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"runtime/debug"
	"syscall"
	"time"

	"riskprop/cmd/riskprop/internal/engine/cost"

	"github.com/rs/zerolog"

	"riskprop/bus/natsserver"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/config"
)

// Options are those of the command server.
type Options struct {
	ui.LogOptions
	Config configFile `xor:"port" placeholder:"FILE" help:"Server configuration from server-config or worker-config. SIGHUP reloads it and the certificates. Without it, a trial server listens on 127.0.0.1 and needs no login."`
	Port   uint16     `xor:"port" help:"Port of a server without --config (default: 4222)."`
}

// configFile is a flag that refuses an empty path: a variable that is not set must not start a
// server without a login.
type configFile string

func (f *configFile) UnmarshalText(text []byte) error {
	if len(text) == 0 {
		return errors.New("the path is empty")
	}
	*f = configFile(text)
	return nil
}

// Run runs a server until ctx ends, which is not an error. At SIGHUP the server reads its
// configuration and its certificates again. If they will not do, it goes on with those that it has.
func (o Options) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	logger = u.LogWith(logger, o.LogOptions)
	if o.Config == "" {
		return serveTrials(ctx, u, logger, int(cmp.Or(o.Port, defaultPort)))
	}
	return serve(ctx, u, logger, string(o.Config))
}

const defaultPort = 4222

// serveTrials runs a server without a configuration. Its store is in the user's cache, so that a
// trial goes on after a restart in any folder.
func serveTrials(ctx context.Context, u *ui.UI, logger zerolog.Logger, port int) error {
	cache, err := os.UserCacheDir()
	if err != nil {
		return fmt.Errorf("cannot find a cache folder for the store (%w): set HOME, or use --config", err)
	}
	store := filepath.Join(cache, "riskprop", fmt.Sprint("nats-", port))
	server, err := natsserver.Start(natsserver.Config{StoreDir: store, Name: "riskprop", Logger: logger, Port: port})
	if errors.Is(err, natsserver.ErrLocked) {
		return fmt.Errorf("riskprop server is already running on port %d: use that one, or choose another --port", port)
	}
	if errors.Is(err, natsserver.ErrStart) {
		return fmt.Errorf("%w; if another server is listening on port %d, use that one, or choose another --port",
			err, port)
	}
	if err != nil {
		return err
	}
	defer server.Shutdown()
	u.Say("This server is for trials: anyone on this machine can use it without a login. Its store is %s.", store)
	u.Say("Ready on %s. Interrupt the server to stop it.", server.URL())
	<-ctx.Done()
	server.Shutdown()
	u.Say("Stopped.")
	return nil
}

// serve runs a server from a configuration file.
func serve(ctx context.Context, u *ui.UI, logger zerolog.Logger, file string) error {
	if err := check(u, file); err != nil {
		return err
	}
	server, err := natsserver.StartFile(file, logger)
	if err != nil {
		return err
	}
	defer server.Shutdown()
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1)) // as it was before
	if server.HasStore() {
		limitMemory(server.Accounts())
	} else if os.Getenv("GOGC") == "" { // with so small a heap, every few jobs would start a collection
		defer debug.SetGCPercent(debug.SetGCPercent(400))
	}
	reload := make(chan os.Signal, 1)
	signal.Notify(reload, syscall.SIGHUP)
	defer signal.Stop(reload)
	u.Say("Ready on %s. Interrupt the server to stop it.", server.URL())
	for {
		select {
		case <-reload:
			err := check(u, file)
			if err == nil {
				err = server.Reload(file)
			}
			if err != nil {
				u.Warn("reload failed, keeping the previous configuration: %v", err)
				continue
			}
			if server.HasStore() {
				limitMemory(server.Accounts())
			}
			u.Say("Reloaded %s and the certificates.", file)
		case <-ctx.Done():
			server.Shutdown()
			u.Say("Stopped.")
			return nil
		}
	}
}

// limitMemory makes the garbage collector keep this process below a size that grows with the
// consortium, unless GOMEMLIMIT is set. Most of the memory is blocks of the log that were in use a
// short time ago. Without a limit, the collector would let them pile up as the log grows.
func limitMemory(accounts int) {
	if os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(cost.Server(accounts))
	}
}

// check checks the certificates that a server's configuration names, and that nobody else can read its
// secrets.
func check(u *ui.UI, file string) error {
	warnings, err := natsserver.CheckCertificates(file, time.Now())
	u.WarnEach(warnings)
	if err != nil {
		return err
	}
	secrets, err := natsserver.Secrets(file)
	for _, secret := range secrets {
		if err := config.CheckPrivate(secret); err != nil {
			return err
		}
	}
	return err
}
