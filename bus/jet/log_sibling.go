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

// Timeouts for leader elections, which nats-server starts after 4 to 9 seconds. A running replica
// keeps serving direct gets during an election, but a restarted one serves none until its stream
// has a leader.
const (
	electionTime   = 12 * time.Second
	electionSpread = 3 * time.Second // allowed delay between two logs electing their first leaders
)

// Sibling returns the party's handle on another log, over the same connection.
func (l *Log) Sibling(name string) *Log {
	other := newLog(l.nc, l.js, l.cfg, l.guard)
	other.cfg.Stream = name
	other.origin = cmp.Or(l.origin, l)
	return other
}

// Answers reports whether the log exists, by probing the streams of members. For a missing stream,
// most servers reply "no responders" immediately and some do not reply. A cluster that is starting
// up behaves the same way, and only a party in the log's account can ask which case applies. Any
// other party keeps probing a cluster for several seconds, and gets an error if no log has ever
// replied on this connection.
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
	if !InCluster(l.nc) && l.nc.IsConnected() {
		return false, nil
	}
	origin, timeout := cmp.Or(l.origin, l), electionTime
	if up, _ := origin.probe(ctx, members); up { // a persistent error is reported by the probes below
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

// exists reports whether the common stream exists. A negative result is reliable, because a cluster
// replies "not found" only when it has a leader.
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
