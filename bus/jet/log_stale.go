package jet

import (
	"context"
	"sync"
	"time"
)

// absences records when Get first found each subject empty since the last quorum check. It is safe
// for concurrent use.
type absences struct {
	mu    sync.Mutex
	since map[string]time.Time
}

// observe records that subject is empty and reports whether it has been for at least maxMissing. If
// so, it clears all recorded absences.
func (a *absences) observe(subject string) bool {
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

// needsQuorum reports whether Get should check for a quorum before trusting that subject is empty.
// A server that is cut off from its cluster keeps serving direct gets from its stale replica.
func (l *Log) needsQuorum(subject string) bool {
	hasConsumer := l.lastReceived.Load() != nil
	return hasConsumer && InCluster(l.nc) && l.absences.observe(subject)
}

// awaitQuorum waits until the connected server is part of a quorum, switching servers if necessary.
// Unless the handle uses polling, it tests this by resetting the party's consumer to its current
// position, a no-op that must be replicated.
func (l *Log) awaitQuorum(ctx context.Context) error {
	if l.usesPolling() {
		_, err := l.currentInfo(ctx)
		return err
	}
	return l.persist(ctx, func(ctx context.Context) error {
		_, err := l.moveConsumer(ctx, 0)
		return err
	})
}
