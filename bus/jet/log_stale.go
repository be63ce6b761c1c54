package jet

import (
	"context"
	"sync"
	"time"
)

// absences holds when Get first found each subject empty, since the last confirmation. It is safe
// for concurrent use.
type absences struct {
	mu    sync.Mutex
	since map[string]time.Time
}

// lasting notes an absence, and reports whether it has lasted for maxMissing. Then it starts anew.
func (a *absences) lasting(subject string) bool {
	const maxSubjects = 1 << 14
	a.mu.Lock()
	defer a.mu.Unlock()
	since, known := a.since[subject]
	lasting := known && time.Since(since) >= maxMissing
	if lasting || a.since == nil || len(a.since) == maxSubjects {
		a.since = make(map[string]time.Time)
	}
	if !known {
		a.since[subject] = time.Now()
	}
	return lasting
}

// needsQuorum reports whether an empty subject needs the confirmation of a quorum. A server that
// is cut off from its cluster keeps answering direct gets from its stale replica.
func (l *Log) needsQuorum(subject string) bool {
	hasConsumer := l.heard.Load() != nil
	return hasConsumer && InCluster(l.nc) && l.absences.lasting(subject)
}

// awaitQuorum returns when the connected server is part of a quorum, and tries other servers
// meanwhile. It resets the party's consumer in place, which is replicated and changes nothing.
func (l *Log) awaitQuorum(ctx context.Context) error {
	if l.polls() {
		_, err := l.currentInfo(ctx)
		return err
	}
	return l.persist(ctx, func(ctx context.Context) error {
		_, err := l.moveConsumer(ctx, 0)
		return err
	})
}
