// Package server runs one of the servers that hold the log, or that of a bank's workers.
package server

import (
	"context"
	"os"
	"os/signal"
	"runtime/debug"
	"syscall"
	"time"

	"riskprop/cmd/riskprop/internal/cost"

	"github.com/rs/zerolog"

	"riskprop/bus/natsserver"
	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/party/config"
)

// Options are those of the command server.
type Options struct {
	ui.LogOptions
	Config string `required:"" placeholder:"FILE" help:"Configuration of this server, as server-config or worker-config writes it. At SIGHUP the server reads it again, with the certificates."`
}

// Run runs a server until ctx ends, which is not an error. At SIGHUP the server reads its
// configuration and its certificates again. If they will not do, it goes on with those that it has.
func (o Options) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	logger = u.LogWith(logger, o.LogOptions)
	if err := check(u, o.Config); err != nil {
		return err
	}
	server, err := natsserver.StartFile(o.Config, logger)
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
			err := check(u, o.Config)
			if err == nil {
				err = server.Reload(o.Config)
			}
			if err != nil {
				u.Warn("the server goes on as before: %v", err)
				continue
			}
			if server.HasStore() {
				limitMemory(server.Accounts())
			}
			u.Say("Read %s and the certificates again.", o.Config)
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
