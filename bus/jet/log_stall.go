package jet

import (
	"context"
	"slices"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// After a server fails, the common stream's leader can stop copying a member's heads for 40
// seconds, because it waits for a reply that was lost while the member's stream had no leader. A
// new leader asks again at once. In a shared account, the member may request that change itself.

// leaderGrace is how long a party watches a stalled leader before asking it to step down. It gives
// a new leader, perhaps one that another party has just requested, time to start copying.
const leaderGrace = 2 * heartbeat

// stallRepair decides when a party asks the common stream's leader to step down.
type stallRepair struct {
	leader    string    // server that was stalled at the last check; empty if none was
	since     time.Time // when leader was first found stalled
	attempts  int       // never reset, so that a lasting fault causes few leader changes
	notBefore time.Time // earliest time of the next check
}

// observe records the result of a check, and reports whether leader has been stalled for
// leaderGrace. An empty leader means that the check found no stall.
func (s *stallRepair) observe(now time.Time, leader string) bool {
	if leader != s.leader {
		s.leader, s.since = leader, now
	}
	return leader != "" && now.Sub(s.since) >= leaderGrace
}

// backOff records an attempt and postpones the next check. Each attempt doubles the delay.
func (s *stallRepair) backOff(now time.Time) {
	s.leader = ""
	s.notBefore = now.Add(repairInterval << min(s.attempts, 12))
	s.attempts++
}

// repairStall forces a leader change if the common stream has stopped copying this party's heads.
// written is when the oldest missing head was written, or the zero time if none is missing. Errors
// are not returned, because the servers resume copying by themselves, only later.
func (r *reader) repairStall(ctx context.Context, written, now time.Time) {
	l := r.log
	if written.IsZero() || now.Sub(written) < heartbeat {
		r.stall.observe(now, "")
		return
	}
	if !l.inSharedAccount() || !l.clustered.Load() || now.Before(r.stall.notBefore) || r.sub.hasPending() {
		return
	}
	leader, err := l.stalledLeader(ctx)
	if r.stall.observe(now, leader) {
		err = l.stepDown(ctx)
	} else if err == nil {
		return
	}
	if !transient(err) {
		r.stall.backOff(now)
	}
}

// stalledLeader returns the name of the common stream's leader if it hears nothing from this
// party's heads stream, although both streams are available. A working source sends a heartbeat
// every second, however far the copying lags. A leader that is slow to reply is not reported.
func (l *Log) stalledLeader(ctx context.Context) (leader string, err error) {
	name := HeadsStream(l.cfg.Stream, l.cfg.Party)
	isSilent := func(s *jetstream.StreamSourceInfo) bool {
		return s.Name == name && (s.Active < 0 || s.Active > maxSilence) // negative if never heard from
	}
	err = l.attempt(ctx, heartbeat, func(ctx context.Context) error {
		common, err := l.commonInfo(ctx)
		if err != nil || common.Config.Replicas <= 1 || !hasQuorum(common) ||
			!slices.ContainsFunc(common.Sources, isSilent) {
			return err
		}
		heads, err := l.js.Stream(ctx, name)
		if err == nil && hasQuorum(heads.CachedInfo()) {
			leader = common.Cluster.Leader
		}
		return err
	}, l.api("STREAM.INFO."+l.cfg.Stream), l.api("STREAM.INFO."+name))
	return leader, err
}

// stepDown asks the common stream's leader to step down, unless the stream belongs to another
// application.
func (l *Log) stepDown(ctx context.Context) error {
	if err := l.checkNames(ctx, l.cfg.Stream); err != nil {
		return err
	}
	call := "STREAM.LEADER.STEPDOWN." + l.cfg.Stream
	request := func(ctx context.Context) error { return l.call(ctx, call, struct{}{}, &struct{}{}) }
	return l.once(ctx, request, l.api(call))
}
