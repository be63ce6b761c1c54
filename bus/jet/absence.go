package jet

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"riskprop/bus"
)

// errAbsent marks an outage that concerns one part. Its sender may be at fault, so the log still
// counts as connected, and deadlines keep running.
var errAbsent = errors.New("a store is damaged, or its sender has not written it: ask the operator to run riskprop log check")

// absence tracks a part that Get is asked for again and again, and does not find: that is how a
// server reports a damaged one. It is safe for concurrent use.
type absence struct {
	mu          sync.Mutex
	subject     string
	first, last time.Time
}

// note records the result of a Get. Records for all are ignored, since readers poll for those.
func (a *absence) note(now time.Time, subject string, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	absent := errors.Is(err, bus.ErrNone) && strings.Split(subject, ".")[4] != "all"
	switch {
	case absent && now.Sub(a.last) > maxSilence:
		a.subject, a.first, a.last = subject, now, now
	case absent && subject == a.subject:
		a.last = now
	case subject == a.subject:
		a.last = time.Time{}
	}
}

// outage reports a part that has been absent for longer than a replica usually lags.
func (a *absence) outage(now time.Time) (Outage, bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if now.Sub(a.last) > maxSilence || a.last.Sub(a.first) < maxMissing {
		return Outage{}, false
	}
	return Outage{Err: fmt.Errorf("the server does not return %s: %w", a.subject, errAbsent), Since: a.first}, true
}
