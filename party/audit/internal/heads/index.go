package heads

import (
	"bytes"
	"context"
	"fmt"
	"strings"

	"riskprop/bus"
	"riskprop/bus/archive"
	"riskprop/schema"
)

// maxCached limits the bytes of heads that an index caches from a live log. The rest are fetched on
// demand.
const maxCached = 512 << 20

// index is a snapshot of a log's heads. Message parts are read from the underlying log.
type index struct {
	bus.Log
	heads     []*bus.Record            // head records in log order; Data is nil unless cached
	bySession map[string][]*bus.Record // by session ID: the session's heads and the month events that name it
	bySubject map[string]*bus.Record
}

// Index returns a snapshot of log in which one session can be read without scanning the others. Use
// it when iterating over all sessions, since any member can create thousands. The caller must still
// close log.
func Index(ctx context.Context, log bus.Log) (bus.Log, error) {
	capacity := maxCached
	switch log.(type) {
	case *index:
		return log, nil
	case *archive.Log: // no cache is needed, since rereading a file is cheap
		capacity = 0
	}
	x := &index{Log: log, bySession: make(map[string][]*bus.Record), bySubject: make(map[string]*bus.Record)}
	err := bus.ReadAll(ctx, log, 0, bus.Heads, func(r bus.Record) error {
		x.add(&r)
		capacity -= len(r.Data)
		if capacity < 0 {
			r.Data, capacity = nil, 0
		}
		return nil
	})
	return x, err
}

func (x *index) add(r *bus.Record) {
	id := sessionIn(r.Subject)
	x.heads = append(x.heads, r)
	x.bySubject[r.Subject] = r
	x.bySession[id] = append(x.bySession[id], r)
	if !bus.Match(schema.FirstHeads, r.Subject) {
		return
	}
	if head, err := schema.DecodeHead(r.Data); err == nil && head.Month != nil && head.Month.Session != id {
		x.bySession[head.Month.Session] = append(x.bySession[head.Month.Session], r)
	}
}

// sessionIn returns the session ID token of a subject or filter.
func sessionIn(subject string) string {
	_, rest, _ := strings.Cut(subject, ".")
	id, _, _ := strings.Cut(rest, ".")
	return id
}

// Only returns a view restricted to the heads and events of session id. It is used by
// client.Starts.
func (x *index) Only(id string) bus.Log {
	view := *x
	view.heads = x.bySession[id]
	return &view
}

// Window implements bus.Remote.
func (x *index) Window() (reads, writes int) { return bus.Window(x.Log) }

// Get implements bus.Log.
func (x *index) Get(ctx context.Context, subject string) ([]byte, error) {
	switch r := x.bySubject[subject]; {
	case r == nil && bus.Match(bus.Heads, subject):
		return nil, fmt.Errorf("get %s: %w", subject, bus.ErrNone)
	case r != nil && r.Data != nil:
		return bytes.Clone(r.Data), ctx.Err()
	}
	return x.Log.Get(ctx, subject)
}

// Tail implements bus.Log.
func (x *index) Tail(ctx context.Context, after uint64, filter string,
	record func(bus.Record) error, caughtUp func() error,
) error {
	heads := x.heads
	if id := sessionIn(filter); id != "*" {
		heads = x.bySession[id]
	}
	for _, r := range heads {
		if r.Seq <= after || !bus.Match(filter, r.Subject) {
			continue
		}
		data, err := x.Get(ctx, r.Subject)
		if err != nil {
			return err
		}
		if err := record(bus.Record{Seq: r.Seq, Time: r.Time, Subject: r.Subject, Data: data}); err != nil {
			return err
		}
	}
	if err := caughtUp(); err != nil {
		return err
	}
	<-ctx.Done()
	return ctx.Err()
}
