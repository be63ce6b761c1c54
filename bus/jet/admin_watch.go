package jet

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

const (
	// Watch looks every second while heads are missing or something fails, and otherwise less and
	// less often: a look takes three or four requests for each member.
	lookEvery     = time.Second
	idleLookEvery = 10 * time.Second
	// patience is how long heads may be missing in the common stream before Watch mends that. After
	// that it waits at least for recovery, since leaders that change often make the stream take heads
	// twice.
	patience = 5 * time.Second
	recovery = 15 * time.Second
)

// Progress says how far the common stream has come with the heads of a member.
type Progress struct {
	Written uint64 // heads that the member's stream has
	Taken   uint64 // those of them that the common stream has
}

// Missing returns the number of heads that the common stream lacks. It can lack some for a moment.
func (p Progress) Missing() uint64 { return p.Written - min(p.Written, p.Taken) }

// Follow returns the progress for each member.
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
		err := o.each(ctx, HeadsStream(o.want.Name, member), func(ctx context.Context) (err error) {
			all[member], err = o.progress(ctx, member)
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// look returns the progress for the members whose streams answer at once, and why others do not.
func (o *operator) look(ctx context.Context) (map[string]Progress, error) {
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

// Settle waits until the common stream has all heads that were written before the call.
func Settle(ctx context.Context, nc *Conn, cfg LogConfig) error {
	o, err := newOperator(ctx, nc, cfg)
	if err != nil {
		return err
	}
	var wait backoff
	begin, err := o.follow(ctx)
	for now := begin; err == nil; now, err = o.follow(ctx) {
		missing := false
		for member, p := range now {
			missing = missing || p.Taken < begin[member].Written
		}
		if !missing {
			return nil
		}
		wait.pause(ctx)
	}
	return err
}

// progress returns the progress for a member.
func (o *operator) progress(ctx context.Context, member string) (p Progress, err error) {
	var some bool
	if p.Taken, some, err = o.taken(ctx, member); err != nil {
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

// taken finds the last head that the common stream has from a member, and returns its number in the
// member's own stream. Headers also name that number, but a member can forge them.
func (o *operator) taken(ctx context.Context, member string) (seq uint64, found bool, err error) {
	heads := o.heads(member)
	last, err := o.last(ctx, o.want.Name, heads.Subjects[0])
	if err != nil || last.Seq == 0 {
		return 0, false, err
	}
	original, err := o.last(ctx, heads.Name, last.Subject)
	return original.Seq, true, err
}

// position is where a stream has a message.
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

// Watch looks until ctx ends whether the common stream has all heads of the members, and reports
// it. When a server fails, the stream can stop taking the heads of a member for half a minute or
// longer. If it lacks heads and has taken none for some seconds, Watch makes another server lead
// it, which ends that. If that does not help, or there is no other server, it calls [Retake]. It
// reports either as mended. If the account requires a size for the common stream, Watch raises it
// before the stream is full. It returns early if the log is another consortium's.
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
	var here stay
	var pause time.Duration
	var before map[string]Progress
	for {
		begun := time.Now()
		all, err := o.look(ctx)
		if len(all) > 0 {
			here = stay{}
			err = errors.Join(err, o.once(ctx, o.grow))
		} else if err != nil && !errors.Is(err, ErrIncomplete) { // a loss is an answer
			o.noAnswer(&here, err)
		}
		if errors.Is(err, ErrOtherOwner) { // the log was deleted, and its name has been taken
			return err
		}
		mended, failed := o.mend(ctx, w.due(time.Now(), all))
		if ctx.Err() != nil {
			return ctx.Err()
		}
		report(all, mended, errors.Join(err, failed))
		pause = nextLook(pause, before, all, err)
		before = all
		if !sleep(ctx, pause-time.Since(begun)) {
			return ctx.Err()
		}
	}
}

// nextLook returns the time from one look to the next, given the previous one. It doubles while the
// log is complete and nobody writes.
func nextLook(pause time.Duration, before, now map[string]Progress, err error) time.Duration {
	idle := err == nil && maps.Equal(before, now)
	for _, p := range now {
		idle = idle && p.Missing() == 0
	}
	if !idle {
		return lookEvery
	}
	return min(max(2*pause, lookEvery), idleLookEvery)
}

// mend does what is due for members, by the number of the attempt, from 1.
func (o *operator) mend(ctx context.Context, due map[string]int) (mended bool, err error) {
	lead := false
	for member, attempt := range due {
		switch {
		case o.replicas > 1 && attempt%3 != 0:
			lead = true
		case attempt > 1:
			if err := o.retake(ctx, member); err != nil {
				return mended, err
			}
			mended = true
		}
	}
	if lead {
		stepDown := "STREAM.LEADER.STEPDOWN." + o.want.Name
		err = o.once(ctx, func(ctx context.Context) error {
			return o.call(ctx, stepDown, struct{}{}, &struct{}{})
		}, o.api(stepDown))
		mended = mended || err == nil
	}
	return mended, err
}

// Retake makes the common stream take all heads of a member again, from a copy. Readers ignore
// second copies.
//
// This is against a member that keeps the common stream from taking another's heads. The server
// remembers by a header of a stream's messages what it has taken from where. It means to refuse
// this header from members, but overlooks it after certain others. Nobody can forge such a header
// for a copy before it is there, since its name is random. The writer of the forged header is on
// the log.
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
	err := o.each(ctx, copied, func(ctx context.Context) error {
		if _, err := o.inspect(ctx, o.common()); errors.Is(err, ErrRestoring) {
			return err
		}
		heads, err := o.js.Stream(ctx, HeadsStream(o.want.Name, member))
		if err != nil {
			return err
		}
		return o.prepareStream(ctx, o.copied(member, mark, heads.CachedInfo().Config.MaxBytes))
	})
	if err != nil {
		return err
	}
	var before string
	err = o.each(ctx, o.want.Name, func(ctx context.Context) error {
		common, err := o.js.Stream(ctx, o.want.Name)
		if err != nil {
			return err
		}
		config := common.CachedInfo().Config
		for _, source := range config.Sources {
			if o.same(source.Name, HeadsStream(o.want.Name, member)) && source.Name != copied {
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

// watcher knows for each member how long the common stream has taken nothing from it.
type watcher map[string]standing

// standing is the last progress for a member.
type standing struct {
	taken    uint64
	since    time.Time // when it was made, or the last attempt to mend that there is none
	attempts int
}

// due returns the members for which the log must be mended, with the number of the attempt. After a
// few attempts for a member they become rare, since one can write heads that no stream takes over.
func (w watcher) due(now time.Time, all map[string]Progress) map[string]int {
	members := make(map[string]int)
	for member, p := range all {
		s, known := w[member]
		switch {
		case !known || p.Missing() == 0 || p.Taken != s.taken:
			w[member] = standing{taken: p.Taken, since: now}
		case now.Sub(s.since) >= pauseBefore(s.attempts+1):
			members[member] = s.attempts + 1
			w[member] = standing{s.taken, now, s.attempts + 1}
		}
	}
	return members
}

// pauseBefore returns how long to wait before an attempt to mend the log for a member.
func pauseBefore(attempt int) time.Duration {
	switch {
	case attempt == 1:
		return patience
	case attempt <= 6:
		return recovery
	}
	return min(recovery<<min(attempt-6, 20), 24*time.Hour)
}
