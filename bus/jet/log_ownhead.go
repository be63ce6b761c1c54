package jet

import (
	"bytes"
	"context"
	"errors"
	"strconv"
	"strings"

	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus"
)

// ownHead identifies the last head that this party wrote before Tail started.
type ownHead struct {
	subject  string // subject of the head, according to its headers; empty if the party has written none
	data     []byte
	seq      uint64 // sequence number in this party's head stream
	seen     bool   // the reader has received the head, or there is none
	seenData bool   // the reader has received the same data, under any subject
}

// observe records that the reader has received r.
func (o *ownHead) observe(r bus.Record) {
	o.seen = o.seen || r.Subject == o.subject
	o.seenData = o.seenData || bytes.Equal(r.Data, o.data)
}

// ownHeads returns the filter that matches this party's heads.
func (l *Log) ownHeads() string { return "risk.*.*.*.all." + l.cfg.Party + ".head" }

// findOwnHead stores this party's last published head in r.own. Tail does not call caughtUp until
// it has received that head. Otherwise the party could overlook the head, because a restarted
// server may briefly report an outdated end of the log.
//
// The lookup is repeated before each consumer reset until the reader has handled a message, because
// a partitioned server can return stale heads for several seconds.
func (r *reader) findOwnHead(ctx context.Context) error {
	l := r.log
	if (r.last > 0 && r.cached == nil) || l.cfg.Auditor {
		r.own.seen = r.own.seen || r.own.subject == ""
		return nil
	}
	at, err := l.placeOf(l.ownHeads())
	if err != nil {
		return err
	}
	try := func(ctx context.Context) error {
		m, err := l.lastMessage(ctx, at)
		if err != nil {
			return err
		}
		if seq, _ := strconv.ParseUint(m.Header.Get(jetstream.SequenceHeader), 10, 64); seq >= r.own.seq {
			r.own.seq = seq
			r.own.data = m.Data
			r.own.subject, _ = strings.CutPrefix(m.Header.Get(jetstream.SubjectHeader), HeadsPrefix+l.cfg.Stream+".")
		}
		return nil
	}
	if err := l.once(ctx, try, l.directGet(at)); err != nil && !errors.Is(err, bus.ErrNone) {
		return err
	}
	r.own.seen = r.own.subject == ""
	return nil
}

// dropForgedOwnHead stops waiting for this party's last head if its data has arrived under another
// subject, and the party's stream has no head under the subject that the headers named.
// Anyone with the party's login can store false headers, and the reader would wait forever.
func (r *reader) dropForgedOwnHead(ctx context.Context) {
	if r.own.seen || !r.own.seenData || r.last < r.end {
		return
	}
	if bus.CheckSubject(r.own.subject) != nil || !bus.Match(r.log.ownHeads(), r.own.subject) {
		r.own.seen = true
		return
	}
	if _, err := r.log.Get(ctx, r.own.subject); errors.Is(err, bus.ErrNone) {
		r.own.seen = true
	}
}
