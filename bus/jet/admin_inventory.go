package jet

import (
	"cmp"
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

// listTimeout is the timeout for fetching one page of the stream list. A cluster waits four seconds
// for unresponsive streams, including those of other applications.
const listTimeout = 4*time.Second + tryTimeout

// streams lists the streams of the log, and fails if the servers report one as unavailable. It
// avoids the client library's listing, which discards that report and would make an unavailable
// stream in a cluster look missing or empty.
func (o *operator) streams(ctx context.Context) ([]*jetstream.StreamInfo, error) {
	all, err := o.accountStreams(ctx)
	return o.ownStreams(all), err
}

// accountStreams lists all streams in the account, including those of other logs and applications.
// It fails if one of this log's streams is unavailable.
func (o *operator) accountStreams(ctx context.Context) ([]*jetstream.StreamInfo, error) {
	return o.listStreams(ctx, func(name string) error {
		if belongsToLog(name, o.want.Name) {
			return o.advise(name, errUnavailable(name))
		}
		return nil
	})
}

// ownStreams returns the streams in all that belong to the log.
func (o *operator) ownStreams(all []*jetstream.StreamInfo) []*jetstream.StreamInfo {
	return slices.DeleteFunc(slices.Clone(all), func(s *jetstream.StreamInfo) bool {
		return !belongsToLog(s.Config.Name, o.want.Name) || isForeign(s.Config)
	})
}

// listStreams lists the account's streams. It calls unavailable for each unresponsive stream, and
// requests the page again if the callback returns a transient error.
func (l *Log) listStreams(ctx context.Context, unavailable func(name string) error) ([]*jetstream.StreamInfo, error) {
	var all []*jetstream.StreamInfo
	for offset := 0; ; {
		var page streamPage
		err := l.retry(ctx, nil, listTimeout, func(ctx context.Context) (int, error) {
			page = streamPage{}
			err := l.call(ctx, "STREAM.LIST", map[string]int{"offset": offset}, &page)
			for _, name := range page.Missing {
				err = cmp.Or(err, unavailable(name))
			}
			return 0, err
		}, l.api("STREAM.LIST"))
		if err != nil {
			return nil, fmt.Errorf("list the streams: %w", err)
		}
		for _, s := range page.Streams {
			if s != nil && find(all, s.Config.Name) == nil {
				all = append(all, s)
			}
		}
		offset += max(page.Limit, 1)
		if offset >= page.Total {
			return all, nil
		}
	}
}

// streamPage is one page of the response to STREAM.LIST.
type streamPage struct {
	Total, Limit int
	Streams      []*jetstream.StreamInfo
	Missing      []string // names of unresponsive or offline streams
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

// checkComplete returns an error wrapping ErrIncomplete and bus.ErrNone if any of the given streams
// depends on a missing stream. A stream can be missing because a server silently skips streams with
// unreadable metadata. The function [related] defines the dependencies. Empty heads and parts
// streams, such as those left by an interrupted Prepare, have none.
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

// related returns the streams on which a member's stream depends: the common stream and that
// member's heads and parts streams. It returns nil unless stream is a heads, parts or copy stream.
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

// deleteCopy deletes the named copy of member's heads stream. If the copy's last head is missing
// from the original stream, it returns an error instead.
func (o *operator) deleteCopy(ctx context.Context, member, name string) error {
	err := o.retryStream(ctx, name, func(ctx context.Context) error {
		if seq, found, err := o.lastCopied(ctx, name, member); err != nil || !found || seq > 0 {
			return err
		}
		return fmt.Errorf("%w: this copy was kept, since %s has lost heads: %s",
			ErrIncomplete, HeadsStream(o.want.Name, member), RestoreAdvice())
	})
	if err != nil {
		return err
	}
	return o.deleteStream(ctx, name)
}

// WrittenSince looks up a head by its subject in the log cfg.Name. It reports whether the same
// author later wrote a head to the log named other, according to the servers' clocks. It requires
// the operator's NATS permissions.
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
	err = o.retryStream(ctx, at.stream, func(ctx context.Context) error {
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
	remedy := "or use a backup: " + RestoreAdvice()
	if len(e) == 1 && !strings.Contains(e[0], HeadsStream("", "")) && !strings.Contains(e[0], PartsStream("", "")) {
		remedy = "or, " + commonAdvice
	}
	return fmt.Sprintf(
		"%v: the servers have lost or cannot load %s: recover what is still on disk with riskprop log create, %s",
		ErrIncomplete, strings.Join(e, ", "), remedy)
}

func (lostError) Unwrap() []error { return []error{ErrIncomplete, bus.ErrNone} }
