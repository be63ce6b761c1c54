package riskprop

import (
	"cmp"
	"context"
	"errors"
	"sync"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/internal/store"
	"riskprop/party/riskprop/internal/sent"
)

// gatedLog is the log of a session's node. It writes only the records that the gate and the
// watermark admit.
type gatedLog struct {
	bus.Log
	watermark *sent.Watermark
	mu        sync.Mutex // serializes the checks of concurrent appends
	gate      scoreGate
	refused   error // why the party does not go on
}

func (r *run) newGatedLog(log bus.Log, machine *party.Machine) (*gatedLog, error) {
	watermark, err := sent.OpenWatermark(r.Client, r.session, log, r.patience)
	if err != nil {
		return nil, err
	}
	return &gatedLog{Log: log, watermark: watermark, gate: scoreGate{member: r, log: log, machine: machine}}, nil
}

// Tail waits for a log that seems rolled back.
func (l *gatedLog) Tail(ctx context.Context, after uint64, filter string,
	record func(bus.Record) error, caughtUp func() error) error {
	return l.watermark.Tail(ctx, after, filter, record, caughtUp)
}

// Window implements bus.Remote.
func (l *gatedLog) Window() (reads, writes int) { return bus.Window(l.Log) }

// Append writes a record, unless the session has been rolled back or the gate refuses. The node
// does not change its machine while it writes.
func (l *gatedLog) Append(ctx context.Context, subject string, data []byte) error {
	if err := l.admit(ctx, subject, data); err != nil {
		return err
	}
	return l.Log.Append(ctx, subject, data)
}

// admit returns an error if a record must not be written. After a refusal, none may.
func (l *gatedLog) admit(ctx context.Context, subject string, data []byte) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := cmp.Or(l.refused, ctx.Err()); err != nil {
		return err
	}
	err := l.gate.pass(ctx, subject, data, l.watermark)
	if !errors.Is(err, ctx.Err()) { // an interruption is no refusal
		l.refused = err
	}
	return err
}

// watermarkFile returns where the file of the member's session is.
func (r *run) watermarkFile() store.Watermark {
	return r.Config.Store().Watermark(r.session.Kind, r.session.ID)
}

// limit returns the session's limit of runs.
func (r *run) limit() sent.Limit {
	return sent.Limit{Config: r.Config, Consortium: r.Consortium, Session: r.session, HasPassed: r.member.hasPassed}
}
