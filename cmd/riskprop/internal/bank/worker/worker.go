// Package worker implements the worker and worker-config commands, which spread a bank's
// computation over additional machines.
package worker

import (
	"context"
	"os"
	"runtime/debug"

	"github.com/rs/zerolog"

	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/config"
	"riskprop/party/riskprop"
)

// Options holds the flags of the worker command.
type Options struct {
	Server      []string `required:"" placeholder:"tls://HOST:PORT" help:"The workers' server inside the bank; repeat it for a cluster."`
	CA          string   `name:"ca" placeholder:"FILE" help:"CA certificate for the server (default: the system roots)."`
	Credentials string   `required:"" placeholder:"FILE" help:"The workers' key for that server: worker.nk from worker-config."`
	ui.LogOptions
}

// Run processes jobs until ctx is done. Cancellation is not an error.
func (o Options) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	if os.Getenv("GOGC") == "" { // the heap is so small that, by default, every job would trigger a GC
		defer debug.SetGCPercent(debug.SetGCPercent(400))
	}
	server := config.Workers{Servers: o.Server, CA: o.CA, Credentials: o.Credentials}
	return riskprop.Work(ctx, server, u.Hooks(u.LogWith(logger, o.LogOptions)))
}
