package jet

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// Stored describes a log as it exists on the servers.
type Stored struct {
	Bytes   int64             // total size per replica
	Streams []StreamState     // states of the common, heads and parts streams
	Members []string          // sorted member names, including members whose streams are lost
	Owner   map[string]string // stream metadata identifying the owner; nil if none is recorded

	// Err is non-nil if Streams is incomplete. It either wraps ErrRestoring or ErrIncomplete, or
	// reports a stream that is unavailable or belongs to another application.
	Err error

	// placement selects the cluster servers that store the log. It comes from the common stream or,
	// if unset there, from another of the log's streams.
	placement *jetstream.Placement
}

// Logs returns the logs on the servers, including incomplete ones, keyed by name. Another
// application's stream in the account appears as a log without members. Logs requires permission to
// list streams, which the operator has.
func (l *Log) Logs(ctx context.Context) (map[string]Stored, error) {
	var unavailable []string
	all, err := l.listStreams(ctx, func(name string) error {
		unavailable = append(unavailable, name)
		return nil
	})
	if err != nil {
		return nil, err
	}
	logs := make(map[string]Stored)
	byLog := make(map[string][]*jetstream.StreamInfo)
	for _, s := range all {
		name := s.Config.Name
		if isForeign(s.Config) {
			logs[name] = Stored{Bytes: int64(s.State.Bytes), Err: errForeign(name)}
			continue
		}
		byLog[logOf(name)] = append(byLog[logOf(name)], s)
	}
	for name, streams := range byLog {
		logs[name] = storedOf(name, streams)
	}
	for _, stream := range unavailable {
		log := logs[logOf(stream)]
		log.Err = errUnavailable(stream)
		logs[logOf(stream)] = log
	}
	return logs, nil
}

// logOf returns the log to which a stream belongs.
func logOf(stream string) string {
	for i := range stream {
		if belongsToLog(stream, stream[:i]) {
			return stream[:i]
		}
	}
	return stream
}

// memberOfStream returns the member whose heads or parts are stored in stream, or "" if there is
// none.
func memberOfStream(log, stream string) string {
	for _, prefix := range []string{HeadsStream(log, ""), PartsStream(log, "")} {
		if member, ok := strings.CutPrefix(stream, prefix); ok {
			return member
		}
	}
	return ""
}

func storedOf(log string, streams []*jetstream.StreamInfo) Stored {
	stored := Stored{Err: checkComplete(log, streams)}
	for _, s := range streams {
		member := memberOfStream(log, s.Config.Name)
		if isMarked(s.Config.Metadata) && (stored.Owner == nil || s.Config.Name == log) {
			stored.Owner = ownerMetadata(s.Config.Metadata)
		}
		stored.Bytes += int64(s.State.Bytes)
		stored.Members = append(stored.Members, member)
		for _, source := range s.Config.Sources {
			stored.Members = append(stored.Members, memberOfStream(log, source.Name))
		}
		if member != "" || s.Config.Name == log {
			stored.Streams = append(stored.Streams, stateOf(member, s))
		}
		if s.Config.Placement != nil && (stored.placement == nil || s.Config.Name == log) {
			stored.placement = s.Config.Placement
		}
		if isRestoring(s.Config) {
			stored.Err = ErrRestoring
		}
	}
	slices.Sort(stored.Members)
	stored.Members = slices.DeleteFunc(slices.Compact(stored.Members), func(name string) bool { return name == "" })
	return stored
}

// Stream returns the state of the named stream, or the zero value if it is not found.
func (s Stored) Stream(name string) StreamState {
	for _, state := range s.Streams {
		if state.Name == name {
			return state
		}
	}
	return StreamState{}
}

// LastWrite returns when the latest message was stored, by the servers' clocks.
func (s Stored) LastWrite() (last time.Time) {
	for _, state := range s.Streams {
		if state.Messages > 0 && state.Last.After(last) {
			last = state.Last
		}
	}
	return last
}
