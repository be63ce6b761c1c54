package jet

import (
	"context"
	"errors"

	"riskprop/bus"
)

// Sibling returns the party's handle on another log, over the same connection.
func (l *Log) Sibling(name string) *Log {
	other := newLog(l.nc, l.js, l.cfg, l.guard)
	other.cfg.Stream = name
	return other
}

// Answers reports whether the stream of any of some members answers. A party cannot list streams,
// and a missing one stays silent. So this takes some seconds for a log that was retired, lost or
// never created, and cannot tell such a log from one that no server can read at the moment.
func (l *Log) Answers(ctx context.Context, members []string) (bool, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan error, len(members))
	for _, member := range members {
		go func() {
			_, _, err := l.LastHead(ctx, member, "*")
			results <- err
		}()
	}
	for range members {
		switch err := <-results; {
		case err == nil || errors.Is(err, bus.ErrNone):
			return true, nil
		case !transient(err):
			return false, err
		}
	}
	return false, translate(l.nc.FlushTimeout(tryTimeout)) // silence means nothing without a connection
}
