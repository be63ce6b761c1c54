package riskprop

import (
	"cmp"
	"context"
	"errors"
	"sync"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/riskprop/internal/sent"
	"riskprop/party/store"
)

// gatedLog wraps a session's log so that each append must pass the score gate and the watermark
// check.
type gatedLog struct {
	bus.Log
	watermark *sent.Watermark
	mu        sync.Mutex // serializes the checks of concurrent appends
	gate      scoreGate
	refused   error // first refusal; returned for all later appends
}

func (r *run) newGatedLog(log bus.Log, machine *party.Machine) (*gatedLog, error) {
	watermark, err := sent.OpenWatermark(r.Client, r.session, log, r.rollbackTimeout)
	if err != nil {
		return nil, err
	}
	return &gatedLog{Log: log, watermark: watermark, gate: scoreGate{run: r, log: log, machine: machine}}, nil
}

// Tail reads the log, first giving it time to catch up if it appears to have been rolled back.
func (l *gatedLog) Tail(ctx context.Context, after uint64, filter string,
	record func(bus.Record) error, caughtUp func() error) error {
	return l.watermark.Tail(ctx, after, filter, record, caughtUp)
}

// Window implements bus.Remote.
func (l *gatedLog) Window() (reads, writes int) { return bus.Window(l.Log) }

// Append writes a record, unless the session has been rolled back or the gate refuses. If another
// copy of the party has completed the round, it drops the record, and the node reads that copy's
// records from the log. The checks can safely read the state machine, which the node does not
// modify during a write.
func (l *gatedLog) Append(ctx context.Context, subject string, data []byte) error {
	err := l.admit(ctx, subject, data)
	if errors.Is(err, sent.ErrBehind) {
		return nil
	}
	if err != nil {
		return err
	}
	return l.Log.Append(ctx, subject, data)
}

// admit returns an error if a record must not be written. After one refusal, it rejects all further
// records.
func (l *gatedLog) admit(ctx context.Context, subject string, data []byte) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := cmp.Or(l.refused, ctx.Err()); err != nil {
		return err
	}
	err := l.gate.admit(ctx, subject, data, l.watermark)
	if !errors.Is(err, ctx.Err()) && !errors.Is(err, sent.ErrBehind) { // neither is a refusal
		l.refused = err
	}
	return err
}

// watermarkFile returns the location of the session's watermark file.
func (r *run) watermarkFile() store.Watermark {
	return r.Config.Store().Watermark(r.session.Kind, r.session.ID)
}

// limit returns the max_runs checker for the session.
func (r *run) limit() sent.Limit {
	return sent.Limit{Config: r.Config, Consortium: r.Consortium, Session: r.session, HasPassed: r.member.hasPassed}
}
