package jet

import (
	"cmp"
	"errors"
	"fmt"
	"time"
)

// ErrDamaged means that a server cannot deliver a message that it has stored.
var ErrDamaged = errors.New("the log is damaged")

// The log is reported as damaged after maxMisses failed attempts to receive a message, spread over
// at least maxMissing. One miss is not enough unless the server provably skipped the message: it
// may have been lost in transit, or another process of this party may have moved the consumer.
const (
	maxMisses  = 3
	maxMissing = 5 * time.Second
)

// gap tracks the reader's failed attempts to receive a missing message.
type gap struct {
	since  time.Time
	misses int
}

// damage is an outage caused by a message of the common stream that the server cannot deliver. seq
// is that message's sequence number.
type damage struct {
	Outage
	seq uint64
}

// recordMiss records that the message the reader needs was not delivered, and schedules a consumer
// reset to request it again. Readers must not skip a message, or they would disagree on the order
// of the log.
//
// If skipped is true, the server is known to have skipped the message, and the log is marked as
// damaged at once. recordMiss returns an error when the damage has lasted for Config.RetryFor.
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
	server := fmt.Sprintf("server %.64q", cmp.Or(r.leader, r.log.nc.ConnectedServerName()))
	if r.leader == "" && MayForward(r.log.nc) {
		server = "the log's server"
	}
	err := fmt.Errorf("%w: %s skips message %d of stream %s: ask the operator to run riskprop log check and to %s",
		ErrDamaged, server, seq, r.log.cfg.Stream, remedy)
	r.log.damage.Store(&damage{Outage{Err: err, Since: r.gap.since}, seq})
	if time.Since(r.gap.since) >= r.log.cfg.RetryFor {
		return err
	}
	return nil
}

// markIntact resets the reader's count of missed deliveries. If the log is marked as damaged at or
// before message seq, it also clears that mark.
func (r *reader) markIntact(seq uint64) {
	r.gap = gap{}
	if d := r.log.damage.Load(); d != nil && d.seq <= seq {
		r.log.damage.CompareAndSwap(d, nil)
	}
}
