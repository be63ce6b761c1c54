package jet

import (
	"context"
	"errors"
	"fmt"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus"
)

// When a direct get returns no message, the server gives the reason in a status header.
const (
	statusHeader     = "Status"
	statusNotFound   = "404"
	statusBadRequest = "408"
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
	bare := false
	try := func(ctx context.Context) (size int, err error) {
		if !bare {
			data, err = l.read(ctx, at)
		} else if data, err = l.lastData(ctx, at); err == nil {
			err = checkSize(at, data)
		}
		// Stored headers can also keep a server from forwarding the reply, so every second attempt
		// omits them.
		bare = !bare && err != nil && !errors.Is(err, bus.ErrNone)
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
func (l *Log) read(ctx context.Context, at place) ([]byte, error) {
	m, err := l.lastMessage(ctx, at)
	if err != nil {
		return nil, err
	}
	return m.Data, checkSize(at, m.Data)
}

func checkSize(at place, data []byte) error {
	if !bus.ReadableSize(at.record, len(data)) {
		return fmt.Errorf("%w: %w", bus.ErrNone, errIgnored)
	}
	return nil
}

// lastMessage fetches the last message that matches at.subject, which may contain wildcards.
//
// The server's reply includes the message's stored headers, so an empty message can look exactly
// like a status reply. A false 404 only hides the writer's own message. Any other status would make
// the caller retry forever, so lastMessage checks whether the stored message is empty.
func (l *Log) lastMessage(ctx context.Context, at place) (*nats.Msg, error) {
	m, err := l.nc.RequestWithContext(ctx, l.directGet(at), nil)
	if err == nil {
		err = statusError(m)
	}
	if errors.Is(err, errAgain) || errors.Is(err, nats.ErrNoResponders) {
		if data, err := l.lastData(ctx, at); err == nil && len(data) == 0 {
			return new(nats.Msg), nil
		}
	}
	return m, err
}

// lastData fetches the data of the last message that matches at.subject. The reply has none of the
// stored headers, so any status in it is the server's.
func (l *Log) lastData(ctx context.Context, at place) ([]byte, error) {
	m, err := l.nc.RequestWithContext(ctx, l.directGet(at), []byte(`{"no_hdr":true}`))
	if err != nil {
		return nil, err
	}
	if m.Header.Get(statusHeader) != statusBadRequest || l.cfg.APIPrefix != DefaultAPIPrefix {
		return m.Data, statusError(m)
	}
	// Servers before 2.12 refuse no_hdr. They work only with a shared account, in which every party
	// may ask the stream's leader instead.
	var answer struct{ Message bus.Record }
	err = l.call(ctx, "STREAM.MSG.GET."+at.stream, messageQuery{LastOf: at.subject}, &answer)
	if apiError(err).ErrorCode == jetstream.JSErrCodeMessageNotFound {
		err = bus.ErrNone
	}
	return answer.Message.Data, err
}

// statusError converts m, the reply to a direct get, to an error if it looks like a status reply.
func statusError(m *nats.Msg) error {
	switch status := m.Header.Get(statusHeader); {
	case len(m.Data) > 0 || status == "":
		return nil
	case status == statusNotFound:
		return bus.ErrNone
	default:
		return fmt.Errorf("%w: direct get has status %s", errAgain, status)
	}
}
