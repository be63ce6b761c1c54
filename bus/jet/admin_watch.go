package jet

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

const (
	// Watch polls every checkInterval while the log is active, heads are missing or requests fail.
	// While the log is idle, it backs off to idleCheckInterval, because each poll costs three or
	// four requests per member.
	checkInterval     = time.Second
	idleCheckInterval = 10 * time.Second
	// firstRepairDelay is how long the common stream may stall before Watch attempts a repair.
	// Further attempts are at least repairInterval apart, because frequent leader changes make the
	// stream copy heads twice.
	firstRepairDelay = 5 * time.Second
	repairInterval   = 15 * time.Second
)

// Progress describes how many of a member's heads have been copied to the common stream.
type Progress struct {
	Written uint64 // number of heads in the member's own stream
	Taken   uint64 // number of heads copied to the common stream
}

// Missing returns the number of heads not yet copied to the common stream. A brief lag is normal.
func (p Progress) Missing() uint64 { return p.Written - min(p.Written, p.Taken) }

// Follow returns the current [Progress] of each member, keyed by name.
func Follow(ctx context.Context, nc *Conn, cfg LogConfig) (map[string]Progress, error) {
	o, err := newOperator(ctx, nc, cfg)
	if err != nil {
		return nil, err
	}
	return o.follow(ctx)
}

func (o *operator) follow(ctx context.Context) (map[string]Progress, error) {
	all := make(map[string]Progress)
	for _, member := range o.want.Members {
		err := o.retryStream(ctx, HeadsStream(o.want.Name, member), func(ctx context.Context) (err error) {
			all[member], err = o.progress(ctx, member)
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// checkProgress queries each member's streams once, without retrying. It returns the progress it
// could read, together with any errors.
func (o *operator) checkProgress(ctx context.Context) (map[string]Progress, error) {
	all := make(map[string]Progress)
	var errs []error
	var lost error
	for _, member := range o.want.Members {
		err := o.once(ctx, func(ctx context.Context) error {
			p, err := o.progress(ctx, member)
			if err == nil {
				all[member] = p
				_, err = o.js.Stream(ctx, PartsStream(o.want.Name, member))
			}
			return err
		})
		if errors.Is(err, jetstream.ErrStreamNotFound) {
			lost = problem("the servers do not have the log "+o.want.Name+", or one of its streams",
				"if their stores were lost, run riskprop log restore before any session; "+
					"otherwise run riskprop log check",
				ErrIncomplete, err)
		} else if err != nil {
			errs = append(errs, fmt.Errorf("the streams of %s: %w", member, err))
		}
	}
	return all, errors.Join(append(errs, lost)...)
}

// Settle waits until the common stream has all heads that were written before the call. If ctx ends
// first, the error names the members whose heads are missing.
func Settle(ctx context.Context, nc *Conn, cfg LogConfig) error {
	o, err := newOperator(ctx, nc, cfg)
	if err != nil {
		return err
	}
	var wait backoff
	var lagging []string
	begin, err := o.follow(ctx)
	for now := begin; err == nil; now, err = o.follow(ctx) {
		lagging = slices.DeleteFunc(slices.Sorted(maps.Keys(now)), func(member string) bool {
			return now[member].Taken >= begin[member].Written
		})
		if len(lagging) == 0 {
			return nil
		}
		wait.pause(ctx)
	}
	if len(lagging) > 0 && ctx.Err() != nil { // err names whichever stream was being polled
		return fmt.Errorf("waiting for the heads of %s: %w", strings.Join(lagging, ", "), ctx.Err())
	}
	return err
}

// progress returns how many heads member has written and how many have reached the common stream.
func (o *operator) progress(ctx context.Context, member string) (p Progress, err error) {
	var some bool
	if p.Taken, some, err = o.lastCopied(ctx, o.want.Name, member); err != nil {
		return p, err
	}
	own, err := o.js.Stream(ctx, HeadsStream(o.want.Name, member))
	if err != nil {
		return p, err
	}
	p.Written = own.CachedInfo().State.LastSeq
	if some && p.Written == 0 {
		return p, fmt.Errorf("%w: the stream has lost the heads of %s: %s", ErrIncomplete, member, RestoreAdvice())
	}
	return p, nil
}

// lastCopied finds member's last head in stream, which is the common stream or a copy. It returns
// the head's sequence number in the member's own stream, or 0 if it is not there. It looks the
// number up instead of reading it from the message headers, which a member can forge.
func (o *operator) lastCopied(ctx context.Context, stream, member string) (seq uint64, found bool, err error) {
	heads := o.headsConfig(member)
	last, err := o.last(ctx, stream, heads.Subjects[0])
	if err != nil || last.Seq == 0 {
		return 0, false, err
	}
	// Try the member's newest head first. A subject that is not valid UTF-8 cannot be looked up,
	// because JSON changes it.
	original, err := o.last(ctx, heads.Name, heads.Subjects[0])
	if err == nil && original.Subject != last.Subject {
		original, err = o.last(ctx, heads.Name, last.Subject)
	}
	return original.Seq, true, err
}

// position identifies a message within a stream.
type position struct {
	Subject string
	Seq     uint64
}

// last returns the position of a stream's last message under a subject, or the zero value. Unlike
// the client library, it ignores the message's headers, which can be malformed.
func (o *operator) last(ctx context.Context, stream, subject string) (position, error) {
	var answer struct{ Message position }
	err := o.call(ctx, "STREAM.MSG.GET."+stream, map[string]string{"last_by_subj": subject}, &answer)
	if apiError(err).ErrorCode == jetstream.JSErrCodeMessageNotFound {
		return position{}, nil
	}
	return answer.Message, err
}

// Watch periodically checks that the members' heads reach the common stream, and passes each result
// to report. It runs until ctx is done or it finds that the log belongs to another consortium.
//
// After a server failure, the common stream can stop copying a member's heads for half a minute or
// longer. If copying stalls for several seconds, Watch forces a leader change to restart it. If
// that does not help, or there is no other server, it acts like [Retake]. After either repair,
// report is called with mended set. If the account requires a size limit on the common stream,
// Watch raises the limit before the stream is full.
func Watch(
	ctx context.Context, nc *Conn, cfg LogConfig, report func(all map[string]Progress, mended bool, err error),
) error {
	o, err := newOperator(ctx, nc, cfg)
	if err != nil {
		return err
	}
	if err := o.CheckOwner(ctx); errors.Is(err, ErrOtherOwner) { // other failures are reported below
		return err
	}
	w := make(watcher)
	var silence silenceTimer
	var pause time.Duration
	var before map[string]Progress
	for {
		begun := time.Now()
		all, err := o.checkProgress(ctx)
		if len(all) > 0 {
			silence = silenceTimer{}
			err = errors.Join(err, o.once(ctx, o.grow))
		} else if err != nil && !errors.Is(err, ErrIncomplete) { // ErrIncomplete means that the server did respond
			o.failOverIfSilent(&silence, err)
		}
		if errors.Is(err, ErrOtherOwner) { // the log was deleted and another consortium reused its name
			return err
		}
		mended, failed := o.repair(ctx, w.dueRepairs(time.Now(), all))
		if ctx.Err() != nil {
			return ctx.Err()
		}
		report(all, mended, errors.Join(err, failed))
		pause = nextCheckInterval(pause, before, all, err)
		before = all
		if !sleep(ctx, pause-time.Since(begun)) {
			return ctx.Err()
		}
	}
}

// nextCheckInterval returns the interval until Watch's next check. If the log is idle, no heads are
// missing and err is nil, it doubles the previous pause, up to idleCheckInterval. Otherwise it
// returns checkInterval.
func nextCheckInterval(pause time.Duration, before, now map[string]Progress, err error) time.Duration {
	idle := err == nil && maps.Equal(before, now)
	for _, p := range now {
		idle = idle && p.Missing() == 0
	}
	if !idle {
		return checkInterval
	}
	return min(max(2*pause, checkInterval), idleCheckInterval)
}

// repair tries to restart the copying of heads to the common stream. The map due gives each stalled
// member's repair attempt number, starting at 1. With several replicas, every third attempt calls
// retake and the others force a leader change. With one replica, the first attempt does nothing and
// the others call retake.
func (o *operator) repair(ctx context.Context, due map[string]int) (mended bool, err error) {
	changeLeader := false
	for member, attempt := range due {
		switch {
		case o.replicas > 1 && attempt%3 != 0:
			changeLeader = true
		case attempt > 1:
			if err := o.retake(ctx, member); err != nil {
				return mended, err
			}
			mended = true
		}
	}
	if changeLeader {
		if err := o.checkNames(ctx, o.want.Name); err != nil {
			return mended, err
		}
		err = o.stepDown(ctx)
		mended = mended || err == nil
	}
	return mended, err
}

// Retake makes the common stream fetch all of member's heads again, from a new copy of the member's
// heads stream. Readers ignore the duplicates.
//
// This defends against a malicious member that blocks another member's heads. The server uses a
// message header to track how far it has copied each source stream, and a defect lets a member
// forge that header. The new copy has a random name, so nobody can forge a header for it in
// advance. The log shows who wrote a forged header.
func Retake(ctx context.Context, nc *Conn, cfg LogConfig, member string) error {
	o, err := newOperator(ctx, nc, cfg)
	if err != nil {
		return err
	}
	return o.retake(ctx, member)
}

func (o *operator) retake(ctx context.Context, member string) error {
	if err := o.checkNames(ctx, o.want.Name, HeadsStream(o.want.Name, member)); err != nil {
		return err
	}
	random := make([]byte, markLength/2)
	rand.Read(random) // never fails
	mark := hex.EncodeToString(random)
	copied := CopyStream(o.want.Name, member, mark)
	err := o.retryStream(ctx, copied, func(ctx context.Context) error {
		if _, err := o.inspect(ctx, o.commonConfig()); errors.Is(err, ErrRestoring) {
			return err
		}
		heads, err := o.js.Stream(ctx, HeadsStream(o.want.Name, member))
		if err != nil {
			return err
		}
		return o.prepareStream(ctx, o.copyConfig(member, mark, heads.CachedInfo().Config.MaxBytes))
	})
	if err != nil {
		return err
	}
	var before string
	err = o.retryStream(ctx, o.want.Name, func(ctx context.Context) error {
		common, err := o.js.Stream(ctx, o.want.Name)
		if err != nil {
			return err
		}
		config := common.CachedInfo().Config
		for _, source := range config.Sources {
			if o.isHeadsOrCopy(source.Name, HeadsStream(o.want.Name, member)) && source.Name != copied {
				before, source.Name = source.Name, copied
			}
		}
		_, err = o.js.UpdateStream(ctx, config)
		return err
	})
	if err != nil || before == "" || before == HeadsStream(o.want.Name, member) {
		return err
	}
	return o.deleteCopy(ctx, member, before)
}

// watcher tracks, for each member, how long the copying of its heads to the common stream has been
// stalled.
type watcher map[string]stallState

// stallState records a member's last observed progress and the repair attempts made since.
type stallState struct {
	taken    uint64
	since    time.Time // when copying last advanced or was up to date, or a repair was last tried
	attempts int
}

// dueRepairs updates w and returns the members that need a repair now, each with its attempt
// number. Repeated attempts back off, because a member can write heads that will never be copied.
func (w watcher) dueRepairs(now time.Time, all map[string]Progress) map[string]int {
	members := make(map[string]int)
	for member, p := range all {
		s, known := w[member]
		switch {
		case !known || p.Missing() == 0 || p.Taken != s.taken:
			w[member] = stallState{taken: p.Taken, since: now}
		case now.Sub(s.since) >= repairDelay(s.attempts+1):
			members[member] = s.attempts + 1
			w[member] = stallState{s.taken, now, s.attempts + 1}
		}
	}
	return members
}

// repairDelay returns how long to wait before the given repair attempt, counting from 1.
func repairDelay(attempt int) time.Duration {
	switch {
	case attempt == 1:
		return firstRepairDelay
	case attempt <= 6:
		return repairInterval
	}
	return min(repairInterval<<min(attempt-6, 20), 24*time.Hour)
}
