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

// A replica keeps answering direct gets through an election, but after a restart it begins only
// once its stream has a leader. nats-server calls an election after 4 to 9 seconds.
const (
	electionTime   = 12 * time.Second
	electionSpread = 3 * time.Second // how much later than another log one may get its first leader
)

// Sibling returns the party's handle on another log, over the same connection.
func (l *Log) Sibling(name string) *Log {
	other := newLog(l.nc, l.js, l.cfg, l.guard)
	other.cfg.Stream = name
	other.origin = cmp.Or(l.origin, l)
	return other
}

// Answers reports whether a log exists, by asking the streams of some members. Most servers answer
// "no responders" at once for a missing stream, and some stay silent. A cluster that is starting
// does the same, and only a party in the log's account can ask it for the cause. So another one
// keeps asking a cluster for some seconds, and gets an error if no log at all has answered on this
// connection.
//
// An invitation can name logs that another consortium in a shared account has. These do not count.
func (l *Log) Answers(ctx context.Context, members []string) (bool, error) {
	found, err := l.answers(ctx, members)
	if !found || !l.cfg.Owner.isInvited() || !l.inSharedAccount() {
		return found, err
	}
	ctx, cancel := context.WithTimeout(ctx, listTimeout) // the caller's next request waits out an outage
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
	origin, patience := cmp.Or(l.origin, l), electionTime
	if up, _ := origin.probe(ctx, members); up { // an error recurs below
		patience = electionSpread
	}
	for pauses := new(backoff); time.Since(begun) < patience; {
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

// probe reports whether the stream of any of some members answers at the moment.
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
	// Silence means nothing after a deadline, or without a connection.
	return false, cmp.Or(ctx.Err(), translate(l.nc.FlushTimeout(tryTimeout)))
}

// exists asks for the common stream. Only a cluster that has a leader says that there is none.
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
