package jet

import (
	"context"
	"sync"
	"time"
)

// absences tracks how long Get has been finding no record under each subject. It is cleared
// whenever Get checks that the server has a quorum, and is safe for concurrent use.
type absences struct {
	mu    sync.Mutex
	since map[string]time.Time
}

// observe records that Get found nothing under subject. It reports whether that record has been
// missing for at least maxMissing, and if so forgets all recorded absences.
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

// needsQuorum is called when Get finds no record under subject. It reports whether Get should check
// that the server has a quorum. A server that is cut off from its cluster keeps serving direct gets
// from its stale replica.
func (l *Log) needsQuorum(subject string) bool {
	return l.clustered.Load() && l.absences.observe(subject)
}

// awaitQuorum waits, for up to Config.RetryFor, until the server that answers is part of a quorum.
// It may switch servers. To test for a quorum, it resets the party's consumer to its current
// position, which changes nothing but fails without a quorum. On servers older than 2.14 it calls
// currentInfo instead.
func (l *Log) awaitQuorum(ctx context.Context) error {
	return l.persist(ctx, func(ctx context.Context) (err error) {
		if l.usesPolling() {
			_, err = l.currentInfo(ctx)
		} else {
			_, err = l.moveConsumer(ctx, 0)
		}
		return err
	})
}
