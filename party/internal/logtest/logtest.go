// Package logtest has logs that withhold some heads from their readers, for tests.
package logtest

import (
	"context"

	"riskprop/bus"
	"riskprop/schema"
)

// WithoutVotes returns a log whose Tail drops all votes.
func WithoutVotes(log bus.Log, roster *schema.Roster) bus.Log {
	return filteredLog{log, func(r bus.Record) bool {
		event, err := schema.Open(r.Subject, r.Data, roster)
		return err == nil && event.Head.Kind == schema.Vote
	}}
}

// WithoutAborts returns a log whose Tail drops aborts. Get still returns them.
func WithoutAborts(log bus.Log) bus.Log {
	return filteredLog{log, func(r bus.Record) bool {
		head, err := schema.DecodeHead(r.Data)
		return err == nil && head.Abort != nil
	}}
}

// filteredLog is a log whose Tail omits the records for which drop returns true.
type filteredLog struct {
	bus.Log
	drop func(bus.Record) bool
}

func (l filteredLog) Tail(ctx context.Context, after uint64, filter string,
	record func(bus.Record) error, caughtUp func() error) error {
	return l.Log.Tail(ctx, after, filter, func(r bus.Record) error {
		if l.drop(r) {
			return nil
		}
		return record(r)
	}, caughtUp)
}
