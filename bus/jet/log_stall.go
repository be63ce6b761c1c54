package jet

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// After a server fails, the common stream's leader can stop copying a member's heads for 40
// seconds, because it waits for a reply that was lost while the member's stream had no leader. A
// new leader asks again at once. In a shared account, the member may request that change itself.

// stallRepair decides when a party asks the common stream's leader to step down. The first leader
// that the party finds stalled has two seconds to recover, and each further one twice as long,
// whoever replaced the previous one. A slow cluster or a lasting fault thus causes few changes.
type stallRepair struct {
	mu         sync.Mutex
	leader     string    // last server that was found stalled; empty after this party's request
	since      time.Time // start of the checks that have all found leader stalled; zero if the last did not
	leaders    int       // number of stalled leaders so far
	isDisabled bool      // the server has denied a request, and would log each further one
}

// observe records the result of a check, and reports whether the party should ask leader to step
// down. An empty leader means that the check found no stall.
func (s *stallRepair) observe(now time.Time, leader string) bool {
	switch {
	case leader == "":
		s.since = time.Time{}
	case leader != s.leader:
		s.leader, s.since = leader, now
		s.leaders++
	case s.since.IsZero():
		s.since = now
	case now.Sub(s.since) >= time.Second<<min(s.leaders, 16):
		s.leader = ""
		return true
	}
	return false
}

// repairStall forces a leader change if the common stream has stopped copying this party's heads.
// written is when the oldest missing head was written, or the zero time if none is missing. Errors
// are not returned, because the servers resume copying by themselves, only later.
func (r *reader) repairStall(ctx context.Context, written, now time.Time) {
	l, s := r.log, &r.log.stall
	if !s.mu.TryLock() { // a concurrent Tail is checking
		return
	}
	defer s.mu.Unlock()
	if written.IsZero() || now.Sub(written) < heartbeat {
		s.observe(now, "")
		return
	}
	if !l.inSharedAccount() || !l.clustered.Load() || s.isDisabled || r.sub.hasPending() {
		return
	}
	l.idleOn.Store(0) // heads may arrive unread during the requests
	leader, err := l.stalledLeader(ctx)
	if s.observe(now, leader) {
		err = l.stepDown(ctx)
	}
	s.isDisabled = errors.Is(err, ErrDenied)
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
		heads, err := l.js.Stream(ctx, name)
		if err != nil || !hasQuorum(heads.CachedInfo()) {
			return err
		}
		// Ask for the leader last, so that a request to step down rarely reaches its successor.
		common, err := l.commonInfo(ctx)
		if err != nil || isForeign(common.Config) || common.Config.Replicas <= 1 {
			return err
		}
		if hasQuorum(common) && slices.ContainsFunc(common.Sources, isSilent) {
			leader = common.Cluster.Leader
		}
		return nil
	}, l.api("STREAM.INFO."+l.cfg.Stream), l.api("STREAM.INFO."+name))
	return leader, err
}

// stepDown asks the common stream's leader to step down. The caller must have checked that the
// stream does not belong to another application.
func (l *Log) stepDown(ctx context.Context) error {
	call := "STREAM.LEADER.STEPDOWN." + l.cfg.Stream
	request := func(ctx context.Context) error { return l.call(ctx, call, struct{}{}, &struct{}{}) }
	return l.once(ctx, request, l.api(call))
}
