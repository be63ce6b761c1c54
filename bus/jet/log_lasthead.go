package jet

import (
	"context"
	"fmt"
	"strings"

	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus"
)

// LastHead returns member's last head in session, or in any session if session is "*". It reads the
// member's own stream, so the head may not have reached Tail yet. The returned subject comes from a
// header that the member can forge, so the caller must verify the head's signature, and that Get
// finds it. The error wraps bus.ErrNone if there is no head.
//
// LastHead retries at most once, because a request to a nonexistent stream may never get a reply.
func (l *Log) LastHead(ctx context.Context, member, session string) (subject string, data []byte, err error) {
	filter := "risk." + session + ".*.*.all." + member + ".head"
	if err := bus.CheckFilter(filter); err != nil {
		return "", nil, err
	}
	at, err := l.placeOf(filter)
	if err != nil {
		return "", nil, err
	}
	try := func(ctx context.Context) error {
		m, err := l.lastMessage(ctx, at)
		if err != nil {
			return err
		}
		subject, data = strings.TrimPrefix(m.Header.Get(jetstream.SubjectHeader), HeadsPrefix+l.cfg.Stream+"."), m.Data
		if bus.CheckRecord(subject, data) != nil || !bus.Match(filter, subject) {
			return bus.ErrNone
		}
		return nil
	}
	if err = l.once(ctx, try, l.directGet(at)); transient(err) && new(backoff).pause(ctx) {
		err = l.once(ctx, try, l.directGet(at))
	}
	if err != nil {
		return "", nil, fmt.Errorf("read the stream %s: %w", at.stream, err)
	}
	return subject, data, nil
}
