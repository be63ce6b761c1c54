package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/engine/headorder"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/schema"
)

const (
	latestHeads = 64 // number of recent heads that checkLatest examines
	// minProgress is how many bytes must arrive to count as progress. Heartbeats and retries alone
	// stay below it.
	minProgress = 8 << 10
	slowLine    = 0.5 // upload rate in Mbit/s below which checkLine warns

	findDamage = "ask the operator to run riskprop log check, which identifies the damaged server and how to repair it"
)

// checkServer checks a server's version and max_payload, and reports whether the party can use it.
func (c *checker) checkServer(server string, connection *jet.Conn) bool {
	size, failed := schema.MaxRecord, c.Failed
	if c.id.Role == config.Auditor { // max_payload does not limit reading
		size = 0
	}
	problems := jet.CheckServer(connection, size)
	if p, old := errors.AsType[*jet.Problem](jet.CheckSnapshots(connection)); old && c.id.Role == config.Operator {
		p.Warning = true
		problems = append(problems, p)
	}
	for _, p := range problems {
		p.Cause = server + ": " + p.Cause
		c.report("server", "", p)
	}
	if len(problems) == 0 {
		var unchecked string
		if jet.MayForward(connection) {
			unchecked = "; if it is a leaf node, those of its hub are not checked"
		}
		c.ok("server", "%s runs nats-server %s, with a max_payload of %s%s", server,
			human.Printable(connection.ConnectedServerVersion()), human.Size(connection.MaxPayload()), unchecked)
	}
	return c.Failed == failed
}

// watchedLog wraps a log so that Tail tolerates a slow connection but fails if the transfer stalls.
type watchedLog struct {
	*jet.Log
	reader     *jet.Log // handle with a longer retry period, used by Tail
	connection *jet.Conn
	idle       time.Duration
}

func (c *checker) openLog(ctx context.Context, connection *jet.Conn) (l *watchedLog, err error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	l = &watchedLog{connection: connection, idle: 3 * c.timeout}
	handle := jet.Config{Stream: c.party.Log, Party: c.id.Name, Auditor: c.id.Role == config.Auditor,
		APIPrefix: client.APIPrefix(c.party), RetryFor: c.timeout}
	if c.party.SharedAccount {
		handle.Owner = client.Owner(c.consortium)
	}
	if l.Log, err = jet.New(ctx, connection, handle); err != nil {
		return nil, err
	}
	handle.RetryFor = 5 * time.Minute
	l.reader, err = jet.New(ctx, connection, handle)
	return l, err
}

// Tail implements bus.Log.
func (l *watchedLog) Tail(ctx context.Context, after uint64, filter string,
	record func(bus.Record) error, caughtUp func() error,
) error {
	ctx, cancel := context.WithCancelCause(ctx)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel(nil)
	running.Go(func() { cancel(l.waitForStall(ctx)) })
	limit := 8 * l.idle // maximum wait for a new head, even if data keeps arriving
	headTimer := time.AfterFunc(limit, func() {
		cancel(fmt.Errorf("the server has sent only duplicate heads for %v", limit))
	})
	defer headTimer.Stop()
	err := l.reader.Tail(ctx, after, filter, func(r bus.Record) error {
		headTimer.Reset(limit)
		return record(r)
	}, caughtUp)
	if errors.Is(err, context.Canceled) {
		return context.Cause(ctx)
	}
	return err
}

// waitForStall blocks until the reader stops making progress or finds damage, or ctx is done. It
// returns the cause.
func (l *watchedLog) waitForStall(ctx context.Context) error {
	received, moved := l.connection.Stats().InBytes, time.Now()
	for ticks := time.Tick(100 * time.Millisecond); ; {
		select {
		case <-ticks:
		case <-ctx.Done():
			return ctx.Err()
		}
		if now := l.connection.Stats().InBytes; now >= received+minProgress {
			received, moved = now, time.Now()
		}
		outage, out := l.reader.Outage()
		switch idle := time.Since(moved) >= l.idle; {
		case errors.Is(outage.Err, jet.ErrDamaged), idle && out:
			return outage.Err
		case idle:
			return fmt.Errorf("timed out after %v waiting for the next head", l.idle)
		}
	}
}

// checkLine measures upload speed by sending a request as large as the largest record. The server
// does not store it.
func (c *checker) checkLine(ctx context.Context, l *watchedLog) {
	remedy := "check the network between this machine and the servers: sessions need 1 Mbit/s or more"
	if jet.MayForward(l.connection) {
		remedy += "; behind a leaf node they need 4 Mbit/s, and the hub's max_payload must admit such a part"
	}
	ctx, cancel := context.WithTimeout(ctx, 4*c.timeout)
	defer cancel()
	sent, took, err := l.TimeUpload(ctx, c.roster.Names()[0], schema.MaxRecord)
	rate := 8 * float64(sent) / float64(max(1, took.Microseconds()))
	detail := fmt.Sprintf("%.1f Mbit/s: sending a part of %s took %v, including one round trip",
		rate, human.Size(int64(sent)), took.Round(time.Millisecond))
	switch {
	case err != nil:
		c.warn("line", remedy, "sending a part of %s failed after %v: %v",
			human.Size(int64(sent)), took.Round(time.Second), err)
	case rate < slowLine:
		c.warn("line", remedy, "%s", detail)
	default:
		c.ok("line", "%s", detail)
	}
}

// checkLatest looks for damaged records, which a server reports as missing. It fetches each recent
// head from its sender's stream, and then the parts that the head lists for this party. It stops
// after l.timeout.
//
// A missing part causes only a warning unless another member has read it, since its sender may
// never have written it. In a key generation, and from protocol 6 on, a sender may publish a
// broadcast later than the head that lists it. In such sessions, broadcasts are checked only once
// their sender has begun a later round.
func (l *logCheck) checkLatest(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, l.timeout)
	defer cancel()
	type seat struct{ session, sender string }
	reached := make(map[seat]int) // highest round seen
	var confirmed, unconfirmed []string
	for _, head := range slices.Backward(l.latest) {
		event, err := schema.Open(head.Subject, head.Data, l.roster)
		if err != nil {
			continue
		}
		at := event.Slot
		s := seat{at.Session, at.From}
		if event.Head.Abort == nil {
			reached[s] = max(reached[s], at.Round)
		}
		published := !headorder.Withholds(event) || at.Round < reached[s]
		confirmed = append(confirmed, head.Subject)
		for slot := range event.Listed() {
			switch {
			case slot.To != l.id.Name && (slot.To != schema.All || !published):
			case l.receipts.Confirm(head.Subject, slot):
				confirmed = append(confirmed, slot.Subject())
			default:
				unconfirmed = append(unconfirmed, slot.Subject())
			}
		}
	}
	switch subject, err := l.firstMissing(ctx, slices.Concat(confirmed, unconfirmed)); {
	case err != nil:
		l.unknown("store", "not all of the latest records were checked: %v", err)
	case slices.Contains(confirmed, subject):
		l.fail("store", findDamage,
			"the server cannot read %s, which its sender has signed: a store may be damaged", subject)
	case subject != "":
		l.warn("store", "ask the operator to run riskprop log check, which detects a damaged store",
			"the server cannot read %s, which its sender has signed but may never have written", subject)
	}
}

// firstMissing returns the first of subjects under which the log has no record, or "" if it finds
// none. In that case, it returns an error if it could not check them all.
func (l *logCheck) firstMissing(ctx context.Context, subjects []string) (_ string, failure error) {
	for _, subject := range subjects {
		if ctx.Err() != nil {
			return "", ctx.Err()
		}
		_, err := l.log.Get(ctx, subject)
		if errors.Is(err, bus.ErrNone) { // try again, in case a replica was lagging
			time.Sleep(500 * time.Millisecond)
			_, err = l.log.Get(ctx, subject)
		}
		if errors.Is(err, bus.ErrNone) {
			return subject, nil
		}
		failure = cmp.Or(failure, err)
	}
	return "", failure
}
