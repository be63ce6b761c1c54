package jet

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/nats-io/nats.go"

	"riskprop/bus"
)

// errDisconnected means that the client library is trying to reconnect.
var errDisconnected = error(disconnectedError{errors.New("not connected to any server")})

// disconnectedError wraps a cause and nats.ErrDisconnected, but prints only the cause.
type disconnectedError struct{ error }

func (e disconnectedError) Unwrap() []error { return []error{nats.ErrDisconnected, e.error} }

// errClosed means that the connection is closed, or is being drained.
var errClosed = fmt.Errorf("%w: %w", bus.ErrClosed, nats.ErrConnectionClosed)

// Outage is a period in which the log is unavailable, for example because no server can be reached,
// the streams have no leader, or the servers are overloaded. Calls in progress keep retrying; see
// [Config].RetryFor.
type Outage struct {
	Err   error     // the error of the last attempt
	Since time.Time // when the first attempt failed
}

// Outages tracks whether there is an outage. The zero value is ready to use. It is safe for
// concurrent use.
type Outages struct {
	mu      sync.Mutex
	present Outage
}

// Met records an attempt that failed with err, starting an outage if none is in progress.
func (o *Outages) Met(err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.present.Err == nil {
		o.present.Since = time.Now()
	}
	o.present.Err = err
}

// over ends the current outage. Call it when the log responds, even with an error.
func (o *Outages) over() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.present = Outage{}
}

// Present returns the current outage, and whether there is one.
func (o *Outages) Present() (Outage, bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.present, o.present.Err != nil
}

// ErrBehind means that one of this member's heads is stored but is taking too long to reach the
// common stream, so the other parties cannot see it yet.
var ErrBehind = errors.New("this member's head is stored, but has not reached the common stream: " +
	"ask the operator to run riskprop log watch")

// maxBehind is how long a head may take to reach the common stream before an outage is reported.
const maxBehind = 10 * time.Second

// pendingHeads tracks the heads that a Log has written but may not have read back yet. It is safe
// for concurrent use.
type pendingHeads struct {
	mu    sync.Mutex
	heads map[string]time.Time // write time of each head, keyed by subject
}

// add records that a head was just written to subject. It ignores other kinds of record.
func (u *pendingHeads) add(subject string) {
	if !bus.Match(bus.Heads, subject) {
		return
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.heads == nil {
		u.heads = make(map[string]time.Time)
	}
	u.heads[subject] = time.Now()
}

// oldest stops tracking the heads for which seen[subject] is true. It then returns the write time
// of the oldest head that matches filter, or the zero time.
func (u *pendingHeads) oldest(filter string, seen map[string]bool) (first time.Time) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for subject, at := range u.heads {
		switch {
		case seen[subject]:
			delete(u.heads, subject)
		case bus.Match(filter, subject) && (first.IsZero() || at.Before(first)):
			first = at
		}
	}
	return first
}

// Outage returns the current outage of the log, and whether there is one.
func (l *Log) Outage() (Outage, bool) {
	connected := l.nc.IsConnected()
	present, out := l.outages.Present()
	if d := l.damage.Load(); !out && connected && d != nil {
		return d.Outage, true
	}
	if since := l.behind.Load(); !out && connected && since != nil {
		return Outage{Err: ErrBehind, Since: *since}, true
	}
	if !out && !connected { // disconnected, but no request has failed yet
		present, out = Outage{Err: errDisconnected, Since: time.Now()}, true
	}
	if err := reconnectError(l.nc); !connected && err != nil {
		present.Err = disconnectedError{err}
	} else if !connected && errors.Is(l.nc.LastError(), nats.ErrAuthorization) {
		present.Err = ErrNotAdmitted
	}
	if err := connectionLimitError(l.nc.LastError()); !connected && err != nil {
		present.Err = err
	}
	// An outdated server may be causing the outage. The client may have switched servers since New
	// checked the version.
	if version := l.nc.ConnectedServerVersion(); out && version != "" {
		if old := connectedVersionProblem(l.nc, version, l.cfg.APIPrefix == MemberAPIPrefix); old != nil {
			present.Err = fmt.Errorf("%w (%w)", old, present.Err)
		}
	}
	return present, out
}

// Connected reports whether the log is available, meaning that [Log.Outage] reports no outage.
// During an outage, previously read data may be stale.
func (l *Log) Connected() bool {
	_, out := l.Outage()
	return !out
}

// Current reports whether Tail is waiting at the end of the log. Unlike [Log.Connected], it is
// false while Tail runs a callback or resumes after an outage. It is also false while old heads are
// being replayed for another process of the same party.
func (l *Log) Current() bool { return l.idleOn.Load() == l.reconnects()+1 && l.Connected() }
