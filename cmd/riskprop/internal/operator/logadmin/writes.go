package logadmin

import (
	"context"
	"time"

	"riskprop/cmd/riskprop/internal/engine/monitor"
)

// writesInterval is both the polling interval and the request timeout for a server's monitoring
// endpoint.
const writesInterval = 5 * time.Second

// watchWrites polls the monitoring endpoint at address until ctx is done, reporting when the server
// starts or stops refusing writes.
func (w *watcher) watchWrites(ctx context.Context, address string) {
	refuses := w.refuses.WithLabelValues(address)
	var unreachable, refused bool // last reported state, to avoid repeating warnings
	for ticks := time.Tick(writesInterval); ; {
		limited, cancel := context.WithTimeout(ctx, writesInterval)
		s, err := monitor.Read(limited, address)
		cancel()
		if err != nil && !unreachable && ctx.Err() == nil {
			w.ui.Warn("cannot check whether a server refuses writes: %v", err)
		}
		unreachable = err != nil
		switch {
		case s.Refusal != "" && !refused:
			refused = true
			refuses.Set(1)
			w.ui.Warn("the server at %s refuses writes (%s): %s", address, s.Refusal, monitor.Remedy)
		case s.Refusal == "" && refused && !unreachable:
			refused = false
			refuses.Set(0)
			w.ui.Say("The server at %s accepts writes again.", address)
		}
		select {
		case <-ticks:
		case <-ctx.Done():
			return
		}
	}
}
