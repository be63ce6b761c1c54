package jet

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus"
)

// checkContents infers the owner of a log that an earlier release has created without recording
// one. It uses the best evidence that the log has: the signatures of its sessions, or else those of
// each member's first record, or else the members' names.
func (l *Log) checkContents(ctx context.Context, streams []jetstream.StreamConfig) error {
	members := membersOf(l.cfg.Stream, streams)
	sessions, err := l.listSessions(ctx, members)
	if err != nil {
		return err
	}
	var own, foreign []string
	for _, session := range slices.Sorted(maps.Keys(sessions)) {
		if len(sessions[session]) < 2 { // a note, or something that a single member has made up
			continue
		}
		isOwn, err := l.areOwnHeads(ctx, sessions[session])
		switch {
		case err != nil:
			return err
		case isOwn:
			own = append(own, session)
		default:
			foreign = append(foreign, session)
		}
	}
	switch {
	case foreign != nil && own != nil:
		cause := fmt.Sprintf("the log %s also has another consortium's session %.64q, so it is neither claimed nor "+
			"deleted", l.cfg.Stream, foreign[0])
		return warning(cause, l.cfg.Owner.renameAdvice(), ErrTwoOwners)
	case foreign != nil:
		return l.errOtherOwner(fmt.Sprintf("unknown keys have signed its session %.64q", foreign[0]))
	case own != nil, members == nil:
		return nil
	}
	return l.checkUnusedContents(ctx, members)
}

// checkUnusedContents is checkContents for a log on which no two members have begun a session.
func (l *Log) checkUnusedContents(ctx context.Context, members []string) error {
	known := l.cfg.Owner.Members
	if !l.isSameConsortium(countCommon(members, known), min(len(members), len(known))) {
		return l.errOtherOwner(fmt.Sprintf("its members are %.64q", members))
	}
	if !inSharedAccount(l.nc) { // one member's invalid record must not lock the operator out
		return nil
	}
	first := make(headQueries)
	for _, member := range members {
		first[member] = messageQuery{Seq: 1}
	}
	if isOwn, err := l.areOwnHeads(ctx, first); isOwn || err != nil {
		return err
	}
	return l.errOtherOwner("unknown keys have signed its first records")
}

// membersOf returns the members that streams and their sources are named after, sorted.
func membersOf(log string, streams []jetstream.StreamConfig) (members []string) {
	add := func(stream string) {
		if names := related(log, stream); names != nil {
			members = append(members, ownerOf(log, names[1]))
		}
	}
	for _, c := range streams {
		add(c.Name)
		for _, source := range c.Sources {
			add(source.Name)
		}
	}
	slices.Sort(members)
	return slices.Compact(members)
}

// headQueries selects one head from the stream of each of some members.
type headQueries map[string]messageQuery

// listSessions returns the first heads of members, by session. It reads the members' own streams,
// so it also works if the common stream is lost.
func (l *Log) listSessions(ctx context.Context, members []string) (map[string]headQueries, error) {
	sessions := make(map[string]headQueries)
	prefix := HeadsPrefix + l.cfg.Stream + ".risk."
	request := map[string]string{"subjects_filter": prefix + "*.*.0.>"}
	for _, member := range members {
		var info jetstream.StreamInfo
		call := "STREAM.INFO." + HeadsStream(l.cfg.Stream, member)
		err := l.persist(ctx, func(ctx context.Context) error { return l.call(ctx, call, request, &info) }, l.api(call))
		if err != nil && !errors.Is(err, jetstream.ErrStreamNotFound) {
			return nil, fmt.Errorf("list the sessions of %s: %w", member, err)
		}
		for subject := range info.State.Subjects {
			session, _, _ := strings.Cut(strings.TrimPrefix(subject, prefix), ".")
			if sessions[session] == nil {
				sessions[session] = make(headQueries)
			}
			sessions[session][member] = messageQuery{LastOf: subject}
		}
	}
	return sessions, nil
}

// areOwnHeads reports whether enough of the selected heads are signed by the owner's members.
// Missing heads are no evidence either way.
func (l *Log) areOwnHeads(ctx context.Context, heads headQueries) (bool, error) {
	var signed, found int
	for member, query := range heads {
		head, err := l.messageOf(ctx, HeadsStream(l.cfg.Stream, member), query)
		if errors.Is(err, bus.ErrNone) || errors.Is(err, jetstream.ErrStreamNotFound) {
			continue
		}
		if err != nil {
			return false, fmt.Errorf("read a head of %s: %w", member, err)
		}
		found++
		if l.cfg.Owner.Signed(head) {
			signed++
		}
	}
	return found == 0 || l.isSameConsortium(signed, found), nil
}
