// Package server runs a NATS server for the log or for a bank's workers.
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

// Options holds the flags of the "server" command.
type Options struct {
	ui.LogOptions
	Config configFile `xor:"port" placeholder:"FILE" help:"Server configuration from server-config or worker-config. SIGHUP reloads it and the certificates. Without it, a trial server listens on 127.0.0.1 and needs no login."`
	Port   uint16     `xor:"port" help:"Port of a server without --config (default: 4222)."`
}

// configFile is a flag that rejects an empty path, so that an unset shell variable cannot start a
// server without authentication.
type configFile string

func (f *configFile) UnmarshalText(text []byte) error {
	if len(text) == 0 {
		return errors.New("the path is empty")
	}
	*f = configFile(text)
	return nil
}

// Run runs a server until ctx is done, then returns nil. With --config, SIGHUP reloads the
// configuration and certificates. If that fails, the previous ones stay in effect.
func (o Options) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	logger = u.LogWith(logger, o.LogOptions)
	if o.Config == "" {
		return serveTrials(ctx, u, logger, int(cmp.Or(o.Port, defaultPort)))
	}
	return serve(ctx, u, logger, string(o.Config))
}

const defaultPort = 4222

// serveTrials runs a server without a configuration. It stores data in the user's cache directory,
// so a trial can resume from any working directory.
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
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1)) // restore the current limit on return
	if server.HasStore() {
		limitMemory(server.Accounts())
	} else if os.Getenv("GOGC") == "" { // without a store the heap is small, so the GC would run too often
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

// limitMemory sets a soft memory limit in proportion to the number of NATS accounts, unless
// GOMEMLIMIT is set. The server uses most of its memory for recently used log blocks. Without a
// limit, the garbage collector would let them accumulate as the log grows.
func limitMemory(accounts int) {
	if os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(cost.Server(accounts))
	}
}

// check validates the certificates named in the configuration file, and verifies that other users
// cannot read its secrets.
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
