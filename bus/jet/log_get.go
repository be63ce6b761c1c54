package jet

import (
	"context"
	"errors"
	"fmt"

	"github.com/nats-io/nats.go"

	"riskprop/bus"
)

// When a direct get returns no message, the server gives the reason in a status header.
const (
	statusHeader   = "Status"
	statusNotFound = "404"
)

// errIgnored means that the subject holds a message that this module cannot have written.
var errIgnored = errors.New("ignored a message of invalid size")

// Get implements bus.Log. It also returns bus.ErrNone if the stored message has an invalid size. It
// makes a single attempt if ctx is [bus.Speculative].
func (l *Log) Get(ctx context.Context, subject string) (data []byte, err error) {
	if err := bus.CheckSubject(subject); err != nil {
		return nil, err
	}
	at, err := l.placeOf(subject)
	if err != nil {
		return nil, err
	}
	w := l.reads
	if bus.Match(bus.Heads, subject) {
		w = nil
	}
	try := func(ctx context.Context) (size int, err error) {
		data, err = l.read(ctx, at)
		return len(data), err
	}
	if bus.IsSpeculative(ctx) {
		err = l.transferOnce(ctx, w, try, l.directGet(at))
	} else {
		err = l.transfer(ctx, w, try, l.directGet(at))
		if errors.Is(err, bus.ErrNone) && !errors.Is(err, errIgnored) && l.needsQuorum(subject) {
			if err = l.awaitQuorum(ctx); err == nil {
				err = l.transfer(ctx, w, try, l.directGet(at))
			}
		}
	}
	if err != nil {
		return nil, fmt.Errorf("%s cannot read %s: %w", l.cfg.Party, subject, err)
	}
	return data, nil
}

// read makes one attempt to fetch a record's data. If there is no record, the error wraps
// bus.ErrNone. If the stored message has an invalid size, the error wraps both bus.ErrNone and
// errIgnored.
//
// The server's reply includes the message's stored headers, so a writer can hide its own message by
// making it look like a status reply. A status of 404 makes the record look missing, and any other
// makes the servers look unavailable.
func (l *Log) read(ctx context.Context, at place) ([]byte, error) {
	m, err := l.lastMessage(ctx, at)
	if err != nil {
		return nil, err
	}
	if !bus.ReadableSize(at.record, len(m.Data)) {
		return nil, fmt.Errorf("%w: %w", bus.ErrNone, errIgnored)
	}
	return m.Data, nil
}

// lastMessage fetches the last message that matches at.subject, which may contain wildcards, with a
// single direct get.
func (l *Log) lastMessage(ctx context.Context, at place) (*nats.Msg, error) {
	m, err := l.nc.RequestWithContext(ctx, l.directGet(at), nil)
	if err != nil {
		return nil, err
	}
	switch status := m.Header.Get(statusHeader); {
	case len(m.Data) == 0 && status == statusNotFound:
		return nil, bus.ErrNone
	case len(m.Data) == 0 && status != "":
		return nil, fmt.Errorf("%w: direct get has status %s", errAgain, status)
	}
	return m, nil
}
