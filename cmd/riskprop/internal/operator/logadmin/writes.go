package logadmin

import (
	"context"
	"time"

	"riskprop/cmd/riskprop/internal/engine/monitor"
)

// writesEvery is the time between two looks at a server's monitoring, and the limit for one.
const writesEvery = 5 * time.Second

// watchWrites reports until ctx ends whether the server with this monitoring refuses writes.
func (w *watcher) watchWrites(ctx context.Context, address string) {
	refuses := w.refuses.WithLabelValues(address)
	var blind, refused bool // as last reported
	for ticks := time.Tick(writesEvery); ; {
		limited, cancel := context.WithTimeout(ctx, writesEvery)
		s, err := monitor.Read(limited, address)
		cancel()
		if err != nil && !blind && ctx.Err() == nil {
			w.ui.Warn("cannot check whether a server refuses writes: %v", err)
		}
		blind = err != nil
		switch {
		case s.Refusal != "" && !refused:
			refused = true
			refuses.Set(1)
			w.ui.Warn("the server at %s refuses writes (%s): %s", address, s.Refusal, monitor.Remedy)
		case s.Refusal == "" && refused && !blind:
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
