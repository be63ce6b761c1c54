// Package worker has the commands with which a bank adds machines to its party: worker and
// worker-config.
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

// Options are those of the command worker.
type Options struct {
	Server      []string `required:"" placeholder:"tls://HOST:PORT" help:"The workers' server inside the bank; repeat it for a cluster."`
	CA          string   `name:"ca" placeholder:"FILE" help:"CA certificate for the server (default: the system roots)."`
	Credentials string   `required:"" placeholder:"FILE" help:"The workers' key for that server: worker.nk from worker-config."`
	ui.LogOptions
}

// Run computes jobs until ctx ends, which is not an error.
func (o Options) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	if os.Getenv("GOGC") == "" { // with so small a heap, every job would start a collection
		defer debug.SetGCPercent(debug.SetGCPercent(400))
	}
	server := config.Workers{Servers: o.Server, CA: o.CA, Credentials: o.Credentials}
	return riskprop.Work(ctx, server, u.Hooks(u.LogWith(logger, o.LogOptions)))
}
