// Package nodetest has the helpers that the tests of package node share with those in blackbox.
package nodetest

import (
	"context"
	"sync"

	"riskprop/bus"
	"riskprop/party/node"
)

// RunAll runs the nodes until all have returned.
func RunAll(ctx context.Context, configs []node.Config) ([]node.Stats, []error) {
	stats, errs := make([]node.Stats, len(configs)), make([]error, len(configs))
	var wait sync.WaitGroup
	for i := range configs {
		wait.Go(func() { stats[i], errs[i] = node.Run(ctx, configs[i]) })
	}
	wait.Wait()
	return stats, errs
}

// WithoutRecord returns a log whose Get reports subject as missing.
func WithoutRecord(log bus.Log, subject string) bus.Log { return missingRecordLog{log, subject} }

type missingRecordLog struct {
	bus.Log
	missing string
}

func (l missingRecordLog) Get(ctx context.Context, subject string) ([]byte, error) {
	if subject == l.missing {
		return nil, bus.ErrNone
	}
	return l.Log.Get(ctx, subject)
}
