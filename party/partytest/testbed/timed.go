package testbed

import (
	"context"
	"time"

	"riskprop/bus"
)

// Epoch is when a log begins that Timed returns.
func Epoch() time.Time { return time.Date(2026, time.December, 30, 12, 0, 0, 0, time.UTC) }

// Timed returns a log on which each record was stored a second after the one before.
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
