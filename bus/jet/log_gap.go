package jet

import (
	"cmp"
	"errors"
	"fmt"
	"time"
)

// ErrDamaged means that a server cannot deliver a message that it has stored.
var ErrDamaged = errors.New("the log is damaged")

// A delivery can be lost on its way, or preempted by another process of the party. So a message
// counts as damaged only after it was missed this often and this long.
const (
	maxMisses  = 3
	maxMissing = 5 * time.Second
)

// gap is a message that the reader has asked for in vain.
type gap struct {
	since  time.Time
	misses int
}

// damage is the outage caused by a message of the common stream.
type damage struct {
	Outage
	seq uint64
}

// missed notes that the server has gone past the message that the reader needs, and asks for it
// again. skipped says that the server provably never sent it. Readers must not step over a gap:
// they would disagree on the order of the log. missed returns an error after Config.RetryFor.
func (r *reader) missed(skipped bool) error {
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

// intact notes that there is no gap up to a sequence number.
func (r *reader) intact(seq uint64) {
	r.gap = gap{}
	if d := r.log.damage.Load(); d != nil && d.seq <= seq {
		r.log.damage.CompareAndSwap(d, nil)
	}
}
