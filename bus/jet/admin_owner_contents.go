package jet

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus"
)

// ownerEvidence holds the data used to infer who owns a log. It is needed because earlier releases
// did not record the owner.
type ownerEvidence struct {
	members  []string
	sessions map[string][]bus.Record // the heads of round 0, by session
	first    []bus.Record            // the first head of each member
}

// checkEvidence returns an error if e shows that a consortium other than r.owner has used the log.
// It checks who signed each session's round 0 heads. If that is inconclusive, it checks the
// members' names and the signatures on their first heads.
func (r ownerRules) checkEvidence(e ownerEvidence) error {
	var own bool
	var foreign string // describes what another consortium has signed
	for _, id := range slices.Sorted(maps.Keys(e.sessions)) {
		// A session with a single head proves nothing: it may be a standalone note, or one member
		// may have fabricated it.
		if len(e.sessions[id]) < 2 {
			continue
		}
		isOwn, isForeign := r.classify(e.sessions[id])
		own = own || isOwn
		if isForeign {
			foreign = fmt.Sprintf("its session %.64q", id)
		}
	}
	if known := r.owner.Members; !own && foreign == "" && e.members != nil {
		if !r.isSameConsortium(countCommon(e.members, known), min(len(e.members), len(known))) {
			return r.errOtherOwner(fmt.Sprintf("its members are %.64q", e.members))
		}
		// In a shared account, attribute an unverifiable head to another consortium. Do not do so
		// with per-party accounts, where one member's invalid head must not lock the operator out.
		signed := r.countSigned(e.first)
		own = signed > 0
		if signed < len(e.first) && r.shared {
			foreign = "one of its first records"
		}
	}
	switch {
	case foreign == "":
		return nil
	case own:
		cause := fmt.Sprintf("another consortium has used the log %s too (unknown keys have signed %s), "+
			"so it will not be claimed or deleted", r.log, foreign)
		return warning(cause, r.owner.renameAdvice(), ErrTwoOwners)
	}
	return r.errOtherOwner("unknown keys have signed " + foreign)
}

// classify reports whether a session's round 0 heads show use by the owner, and whether they show
// use by another consortium. Both can be true, since consortia with different banks can use the
// same session id.
func (r ownerRules) classify(heads []bus.Record) (own, foreign bool) {
	signed := r.countSigned(heads)
	if !r.shared {
		return signed > 0, signed == 0
	}
	// A single known signer is inconclusive, since that bank may be in both consortia. A single
	// unknown signer may be a member using a former key. That can be ruled out if the owner has an
	// invitation, because the invitation lists all former keys.
	unknown := len(heads) - signed
	return signed > 1, unknown > 1 || (unknown == 1 && signed > 1 && r.owner.isInvited())
}

func (r ownerRules) countSigned(heads []bus.Record) (n int) {
	for _, head := range heads {
		if r.owner.Signed(head) {
			n++
		}
	}
	return n
}

// checkContents reads ownership evidence from the servers and passes it to checkEvidence.
func (l *Log) checkContents(ctx context.Context, streams []jetstream.StreamConfig) error {
	e := ownerEvidence{members: membersOf(l.cfg.Stream, streams), sessions: make(map[string][]bus.Record)}
	sessions, err := l.listSessions(ctx, e.members)
	if err != nil {
		return err
	}
	maps.DeleteFunc(sessions, func(_ string, heads headQueries) bool { return len(heads) < 2 })
	for id, heads := range sessions {
		if e.sessions[id], err = l.readHeads(ctx, heads); err != nil {
			return err
		}
	}
	first := make(headQueries)
	for _, member := range e.members {
		first[member] = messageQuery{Seq: 1}
	}
	if e.first, err = l.readHeads(ctx, first); err != nil {
		return err
	}
	return l.rules().checkEvidence(e)
}

// checkSavedOwner is like CheckOwner, but examines a backup. The check applies only in a shared
// account.
func (r ownerRules) checkSavedOwner(streams []Saved) error {
	if r.owner == nil || !r.shared {
		return nil
	}
	if isMarked(streams[0].Owner) {
		return r.checkMark(streams[0].Owner)
	}
	e := ownerEvidence{sessions: make(map[string][]bus.Record)}
	add := func(head bus.Record) error {
		head.Data = bytes.Clone(head.Data)
		if head.Seq == 1 {
			e.first = append(e.first, head)
		}
		if bus.Match("risk.*.*.0.*.*.*", head.Subject) {
			id := strings.Split(head.Subject, ".")[1]
			e.sessions[id] = append(e.sessions[id], head)
		}
		return nil
	}
	for _, s := range streams {
		member, hasHeads := strings.CutPrefix(s.Name, HeadsStream(r.log, ""))
		if !hasHeads {
			continue
		}
		e.members = append(e.members, member)
		file, err := s.Open()
		if err != nil {
			return err
		}
		_, err = ReadSnapshot(file, r.log, s.Name, add)
		if err := errors.Join(err, file.Close()); err != nil {
			return err
		}
	}
	return r.checkEvidence(e)
}

// membersOf returns the sorted member names that appear in the names of streams and their sources.
func membersOf(log string, streams []jetstream.StreamConfig) (members []string) {
	add := func(stream string) {
		if names := related(log, stream); names != nil {
			members = append(members, memberOfStream(log, names[1]))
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

// headQueries maps a member's name to a query for one head in that member's stream.
type headQueries map[string]messageQuery

// listSessions returns queries for the members' round 0 heads, keyed by session id. It reads the
// members' own streams, so it works even if the common stream is lost.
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
			if bus.CheckSubject(subject) != nil { // the server may refuse to look it up
				continue
			}
			session, _, _ := strings.Cut(strings.TrimPrefix(subject, prefix), ".")
			if sessions[session] == nil {
				sessions[session] = make(headQueries)
			}
			sessions[session][member] = messageQuery{LastOf: subject}
		}
	}
	return sessions, nil
}

// readHeads fetches the heads selected by queries, skipping any that do not exist.
func (l *Log) readHeads(ctx context.Context, queries headQueries) (heads []bus.Record, err error) {
	for member, query := range queries {
		head, err := l.messageOf(ctx, HeadsStream(l.cfg.Stream, member), query)
		if err == nil {
			heads = append(heads, head)
		} else if !errors.Is(err, bus.ErrNone) && !errors.Is(err, jetstream.ErrStreamNotFound) {
			return nil, fmt.Errorf("read a head of %s: %w", member, err)
		}
	}
	return heads, nil
}
