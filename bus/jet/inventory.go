package jet

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus"
)

// ErrIncomplete means that the servers have lost, or cannot load, part of a log.
var ErrIncomplete = errors.New("the log is incomplete")

// streams lists the streams of the log, and fails if the servers report one as unavailable. The
// client library discards that report, and a cluster omits such a stream or lists it as empty.
func (o *operator) streams(ctx context.Context) (all []*jetstream.StreamInfo, err error) {
	err = o.persist(ctx, func(ctx context.Context) error {
		all = nil
		for offset := 0; ; {
			var page struct {
				Total, Limit int
				Streams      []*jetstream.StreamInfo
				Missing      []string // includes offline streams
			}
			if err := o.call(ctx, "STREAM.LIST", map[string]int{"offset": offset}, &page); err != nil {
				return err
			}
			for _, name := range page.Missing {
				if belongs(name, o.want.Name) {
					return fmt.Errorf("%w: the stream %s is unavailable: start all servers, and check their output", errAgain, name)
				}
			}
			for _, s := range page.Streams {
				if s != nil && belongs(s.Config.Name, o.want.Name) && find(all, s.Config.Name) == nil {
					all = append(all, s)
				}
			}
			if offset += max(page.Limit, 1); offset >= page.Total {
				return nil
			}
		}
	}, o.api("STREAM.LIST"))
	if err != nil {
		return nil, fmt.Errorf("list the streams: %w", err)
	}
	return all, nil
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
	for prefix, suffix := range map[string]int{HeadsStream(log, ""): 0, PartsStream(log, ""): 0, log + "-COPY-": 1 + markLength} {
		if rest, ok := strings.CutPrefix(stream, prefix); ok && len(rest) > suffix {
			member := rest[:len(rest)-suffix]
			return []string{log, HeadsStream(log, member), PartsStream(log, member)}
		}
	}
	return nil
}

// lostError lists the streams that a log has lost.
type lostError []string

func (e lostError) Error() string {
	return fmt.Sprintf("%v: the servers have lost or cannot load %s: recover what is still on disk with riskprop log create, or restore a backup",
		ErrIncomplete, strings.Join(e, ", "))
}

func (lostError) Unwrap() []error { return []error{ErrIncomplete, bus.ErrNone} }
