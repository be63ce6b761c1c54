package jet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus"
)

// These timeouts limit the wait for a leader election. nats-server starts an election after 4 to 9
// seconds. A running replica keeps serving direct gets meanwhile, but a restarted one serves none
// until its stream has a leader.
const (
	electionTime   = 12 * time.Second
	electionSpread = 3 * time.Second // shorter timeout, used if a sibling log is already responding
)

// Sibling returns the party's handle on another log, over the same connection.
func (l *Log) Sibling(name string) *Log {
	other := newLog(l.nc, l.js, l.cfg, l.guard)
	other.cfg.Stream = name
	other.origin = cmp.Or(l.origin, l)
	return other
}

// Answers reports whether the log exists, by probing the head streams of the given members.
//
// A failed probe is ambiguous: a missing stream and a cluster that is still starting both yield "no
// responders" or no reply. A party in the log's own account resolves this by looking up the common
// stream. Other parties cannot, so in a cluster or behind a leaf node they keep probing for several
// seconds. Answers then returns an error if neither this log nor a sibling has ever replied to a
// probe.
//
// In a shared account, an invitation may name a log that belongs to another consortium. Answers
// reports false for such a log.
func (l *Log) Answers(ctx context.Context, members []string) (bool, error) {
	found, err := l.answers(ctx, members)
	if !found || !l.cfg.Owner.isInvited() || !l.inSharedAccount() {
		return found, err
	}
	// Do not wait for an outage to end here; the caller's next request does that.
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	return !errors.Is(l.checkUsable(ctx), ErrOtherOwner), nil
}

func (l *Log) answers(ctx context.Context, members []string) (bool, error) {
	begun := time.Now()
	if found, err := l.probe(ctx, members); found || err != nil {
		return found, err
	}
	if l.cfg.Operator || l.inSharedAccount() {
		return l.exists(ctx)
	}
	if l.onOnlyServer() {
		return false, nil
	}
	origin, timeout := cmp.Or(l.origin, l), electionTime
	if up, _ := origin.probe(ctx, members); up { // ignore the error; if it persists, a later probe returns it
		timeout = electionSpread
	}
	for pauses := new(backoff); time.Since(begun) < timeout; {
		if !pauses.pause(ctx) {
			return false, ctx.Err()
		}
		if found, err := l.probe(ctx, members); found || err != nil {
			return found, err
		}
	}
	if up, err := origin.probe(ctx, members); up || err != nil || origin.answered.Load() {
		return false, err
	}
	return false, fmt.Errorf("neither %s nor any other log responds (servers are down, or the logs are missing): "+
		"ask the operator to run riskprop doctor", l.cfg.Stream)
}

// probe reports whether at least one of the given members' head streams currently responds.
func (l *Log) probe(ctx context.Context, members []string) (bool, error) {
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
			cmp.Or(l.origin, l).answered.Store(true)
			return true, nil
		case !transient(err):
			return false, err
		}
	}
	// A missing reply is inconclusive if ctx is done or the connection is down, so return an error
	// in those cases.
	return false, cmp.Or(ctx.Err(), translate(l.nc.FlushTimeout(tryTimeout)))
}

// exists reports whether the common stream exists. A result of false with a nil error is reliable,
// because a cluster replies "not found" only when it has a leader.
func (l *Log) exists(ctx context.Context) (bool, error) {
	err := l.persist(ctx, func(ctx context.Context) error {
		_, err := l.js.Stream(ctx, l.cfg.Stream)
		return err
	}, l.api("STREAM.INFO."+l.cfg.Stream))
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		return false, nil
	}
	return err == nil, err
}
