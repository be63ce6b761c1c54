package jet

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus"
)

// quotaExceeded is the text of the server's error when a stream has reached its quota. The text
// must be matched because the error code, codeStoreFailed, has other causes too.
const quotaExceeded = "maximum bytes exceeded"

// Error codes that the server returns for a publish to a subject that already holds a message.
const (
	codeStoreFailed       jetstream.ErrorCode = 10077 // refused by the stream; also sent when the disk is full
	codeWrongSequence     jetstream.ErrorCode = 10071
	codeWrongSequenceRace jetstream.ErrorCode = 10164 // another publish is in progress
)

// ErrFull means that a member has used up the storage quota set by the operator, or that the log's
// NATS account has reached its storage limit.
var ErrFull = errors.New(
	"this member has used up its quota on the log: ask the operator to raise it (riskprop log create --quota)")

// Append implements bus.Log. It refuses subjects that do not match [Subjects], with bus.ErrInvalid.
func (l *Log) Append(ctx context.Context, subject string, data []byte) error {
	if err := bus.CheckRecord(subject, data); err != nil {
		return err
	}
	at, err := l.placeOf(subject)
	if err != nil {
		return err
	}
	if err := l.checkUsable(ctx); err != nil {
		return fmt.Errorf("%s cannot write %s: %w", l.cfg.Party, subject, err)
	}
	select {
	case l.inFlight <- struct{}{}:
		defer func() { <-l.inFlight }()
	case <-ctx.Done():
		return fmt.Errorf("append %s: %w", subject, ctx.Err())
	}
	w := l.writes
	if len(data) <= bus.MaxHead {
		w = nil
	}
	try := func(ctx context.Context) (int, error) { return len(data), l.publish(ctx, at, data) }
	if err := l.transfer(ctx, w, try, at.subject, l.directGet(at)); err != nil {
		return fmt.Errorf("%s cannot write %s: %w", l.cfg.Party, subject, err)
	}
	l.underway.add(subject)
	return nil
}

// publish makes one attempt to publish data. If the subject is already taken, it compares data with
// the stored record.
func (l *Log) publish(ctx context.Context, at place, data []byte) error {
	msg := &nats.Msg{Subject: at.subject, Data: data}
	// Disable nats.go's retries, which do not check that the connection is still up.
	ack, err := l.js.PublishMsg(ctx, msg, jetstream.WithExpectLastSequencePerSubject(0), jetstream.WithRetryAttempts(0))
	switch apiError(err).ErrorCode {
	case codeStoreFailed, codeWrongSequence, codeWrongSequenceRace:
		return l.compare(ctx, at, data, err)
	}
	if err != nil {
		return err
	}
	if ack.Stream != at.stream {
		return fmt.Errorf("%w: the subject belongs to the stream %s, not to %s", bus.ErrInvalid, ack.Stream, at.stream)
	}
	return nil
}

// compare reads the stored record after a rejected publish. It returns nil if the record equals
// data, and bus.ErrTaken if it differs. If the responding replica has no record, it returns ErrFull
// for an exceeded quota and errAgain otherwise.
func (l *Log) compare(ctx context.Context, at place, data []byte, refusal error) error {
	stored, err := l.read(ctx, at)
	switch {
	case errors.Is(err, errIgnored):
		return fmt.Errorf("%w: %w", bus.ErrTaken, err)
	case errors.Is(err, bus.ErrNone) && strings.Contains(refusal.Error(), quotaExceeded):
		return ErrFull
	case errors.Is(err, bus.ErrNone):
		return fmt.Errorf("%w: %w", errAgain, refusal)
	case err != nil:
		return err
	case !bytes.Equal(stored, data):
		return bus.ErrTaken
	}
	return nil
}
