package testbed

import (
	"context"
	"time"

	"riskprop/bus"
)

// Epoch returns the start time of logs returned by [Timed].
func Epoch() time.Time { return time.Date(2026, time.December, 30, 12, 0, 0, 0, time.UTC) }

// Timed wraps log so that Tail reports deterministic timestamps: [Epoch] plus one second per
// sequence number.
func Timed(log bus.Log) bus.Log { return timedLog{log} }

type timedLog struct{ bus.Log }

func (l timedLog) Tail(
	ctx context.Context, after uint64, filter string, record func(bus.Record) error, caughtUp func() error,
) error {
	return l.Log.Tail(ctx, after, filter, func(r bus.Record) error {
		r.Time = Epoch().Add(time.Duration(r.Seq) * time.Second)
		return record(r)
	}, caughtUp)
}
