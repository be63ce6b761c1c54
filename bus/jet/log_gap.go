package jet

import (
	"cmp"
	"errors"
	"fmt"
	"time"
)

// ErrDamaged means that a server cannot deliver a message that it has stored.
var ErrDamaged = errors.New("the log is damaged")

// A delivery can be lost in transit or preempted by another process of the same party, so a missing
// message is reported as damaged only after maxMisses misses over at least maxMissing.
const (
	maxMisses  = 3
	maxMissing = 5 * time.Second
)

// gap tracks the reader's failed attempts to receive a missing message.
type gap struct {
	since  time.Time
	misses int
}

// damage is an outage caused by the undeliverable message seq of the common stream.
type damage struct {
	Outage
	seq uint64
}

// recordMiss records that the message the reader needs was not delivered, and schedules a consumer
// reset to request it again. skipped means that the server provably never sent it. Readers must not
// skip a gap, or they would disagree on the order of the log. recordMiss returns an error once the
// damage has lasted for Config.RetryFor.
func (r *reader) recordMiss(skipped bool) error {
	r.synced = false
	r.gap.misses++
	if r.gap.misses == 1 {
		r.gap.since = time.Now()
	}
	if !skipped && (r.gap.misses < maxMisses || time.Since(r.gap.since) < maxMissing) {
		return nil
	}
	seq := r.last
	if r.verified {
		seq++
	}
	remedy := "follow its advice on keeping newer sessions and keys before any riskprop log restore"
	if r.replicated {
		remedy = "restart that server with an empty store, if the others are intact"
	}
	err := fmt.Errorf(
		"%w: server %.64q skips message %d of stream %s: ask the operator to run riskprop log check and to %s",
		ErrDamaged, cmp.Or(r.leader, r.log.nc.ConnectedServerName()), seq, r.log.cfg.Stream, remedy)
	r.log.damage.Store(&damage{Outage{Err: err, Since: r.gap.since}, seq})
	if time.Since(r.gap.since) >= r.log.cfg.RetryFor {
		return err
	}
	return nil
}

// markIntact clears the reader's gap and any damage recorded at or before seq.
func (r *reader) markIntact(seq uint64) {
	r.gap = gap{}
	if d := r.log.damage.Load(); d != nil && d.seq <= seq {
		r.log.damage.CompareAndSwap(d, nil)
	}
}
