package jet

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus"
)

// ErrIncomplete means that the servers have lost, or cannot load, part of a log.
var ErrIncomplete = errors.New("the log is incomplete")

// streams lists the streams of the log, and fails if the servers report one as unavailable. The
// client library discards that report, and a cluster omits such a stream or lists it as empty.
func (o *operator) streams(ctx context.Context) (all []*jetstream.StreamInfo, err error) {
	err = o.persist(ctx, func(ctx context.Context) error {
		listed, unavailable, err := o.listStreams(ctx)
		for _, name := range unavailable {
			if belongs(name, o.want.Name) {
				return o.advise(name, errUnavailable(name))
			}
		}
		all = slices.DeleteFunc(listed, func(s *jetstream.StreamInfo) bool {
			return !belongs(s.Config.Name, o.want.Name)
		})
		return err
	}, o.api("STREAM.LIST"))
	if err != nil {
		return nil, fmt.Errorf("list the streams: %w", err)
	}
	return all, nil
}

// listStreams makes one attempt to list the streams of the account.
func (l *Log) listStreams(ctx context.Context) (all []*jetstream.StreamInfo, unavailable []string, err error) {
	for offset := 0; ; {
		var list struct {
			Total, Limit int
			Streams      []*jetstream.StreamInfo
			Missing      []string // includes offline streams
		}
		if err := l.call(ctx, "STREAM.LIST", map[string]int{"offset": offset}, &list); err != nil {
			return nil, nil, err
		}
		unavailable = append(unavailable, list.Missing...)
		for _, s := range list.Streams {
			if s != nil && find(all, s.Config.Name) == nil {
				all = append(all, s)
			}
		}
		offset += max(list.Limit, 1)
		if offset >= list.Total {
			return all, unavailable, nil
		}
	}
}

func errUnavailable(stream string) error {
	return fmt.Errorf("%w: the stream %s is unavailable: start all servers, and check their output", errAgain, stream)
}

// find returns the named stream, or nil.
func find(all []*jetstream.StreamInfo, name string) *jetstream.StreamInfo {
	for _, s := range all {
		if s.Config.Name == name {
			return s
		}
	}
	return nil
}

// checkComplete fails if the listed streams imply one that is not listed: a server silently skips
// a stream whose metadata it cannot read. The error wraps ErrIncomplete and bus.ErrNone. The empty
// streams of an interrupted Prepare imply nothing.
func checkComplete(log string, all []*jetstream.StreamInfo) error {
	var lost []string
	need := func(stream string) {
		for _, name := range related(log, stream) {
			if find(all, name) == nil && !slices.Contains(lost, name) {
				lost = append(lost, name)
			}
		}
	}
	for _, s := range all {
		if s.State.LastSeq > 0 {
			need(s.Config.Name)
		}
		for _, source := range s.Config.Sources {
			need(source.Name)
		}
	}
	if len(lost) > 0 {
		return lostError(lost)
	}
	return nil
}

// related returns the streams that must exist if a member's stream is in use.
func related(log, stream string) []string {
	for prefix, suffix := range map[string]int{
		HeadsStream(log, ""): 0,
		PartsStream(log, ""): 0,
		log + "-COPY-":       1 + markLength,
	} {
		if rest, ok := strings.CutPrefix(stream, prefix); ok && len(rest) > suffix {
			member := rest[:len(rest)-suffix]
			return []string{log, HeadsStream(log, member), PartsStream(log, member)}
		}
	}
	return nil
}

// deleteCopy deletes a copy of a member's heads, unless the original lacks its last head.
func (o *operator) deleteCopy(ctx context.Context, member, name string) error {
	heads := o.heads(member)
	err := o.each(ctx, name, func(ctx context.Context) error {
		last, err := o.last(ctx, name, heads.Subjects[0])
		if err != nil || last.Seq == 0 {
			return err
		}
		if original, err := o.last(ctx, heads.Name, last.Subject); err != nil || original.Seq > 0 {
			return err
		}
		return fmt.Errorf("%w: this copy was kept, since %s has lost heads: %s",
			ErrIncomplete, heads.Name, RestoreAdvice())
	})
	if err != nil {
		return err
	}
	return o.js.DeleteStream(ctx, name)
}

// WrittenSince reports whether the sender of a head on this log has later written a head to another
// log, by the servers' clocks. Only the operator can call it.
func WrittenSince(ctx context.Context, nc *Conn, cfg LogConfig, head, other string) (bool, error) {
	o, err := newOperator(ctx, nc, cfg)
	if err != nil {
		return false, err
	}
	at, err := o.placeOf(head)
	if err != nil {
		return false, err
	}
	var answer struct{ Message struct{ Time time.Time } }
	err = o.each(ctx, at.stream, func(ctx context.Context) error {
		return o.call(ctx, "STREAM.MSG.GET."+at.stream, map[string]string{"last_by_subj": at.subject}, &answer)
	})
	if err != nil {
		return false, err
	}
	o.want.Name = other
	all, err := o.streams(ctx)
	heads := find(all, other+strings.TrimPrefix(at.stream, cfg.Name))
	return heads != nil && heads.State.Msgs > 0 && heads.State.LastTime.After(answer.Message.Time), err
}

// lostError lists the streams that a log has lost.
type lostError []string

func (e lostError) Error() string {
	remedy := "or else use a backup: " + RestoreAdvice()
	if len(e) == 1 && !strings.Contains(e[0], HeadsStream("", "")) && !strings.Contains(e[0], PartsStream("", "")) {
		remedy = "or, " + commonAdvice
	}
	return fmt.Sprintf(
		"%v: the servers have lost or cannot load %s: recover what is still on disk with riskprop log create, %s",
		ErrIncomplete, strings.Join(e, ", "), remedy)
}

func (lostError) Unwrap() []error { return []error{ErrIncomplete, bus.ErrNone} }
