package logadmin

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"riskprop/bus/disk"
	"riskprop/bus/jet"
	"riskprop/party/human"
	"riskprop/party/logspec"
)

const (
	// minPause and maxPause bound the time between two passes of a reconciler.
	minPause = time.Second
	maxPause = time.Minute
	// restRatio limits how often new heads trigger reconciler.pass. If the last plan took time d to
	// compute, new heads are not acted on for restRatio·d, up to maxPause.
	restRatio = 20
)

// reconciler is the main loop of "log watch". It repeatedly computes the desired state of the logs
// (the plan), applies it, and runs jet.Watch on the logs that need monitoring.
type reconciler struct {
	commandState // a private copy, because reload replaces the configuration in it
	watcher      *watcher

	latest      atomic.Pointer[[]logspec.Log]
	hasNewHeads atomic.Bool // set when a past log gets new heads, which may mean that its last run has ended
	rest        time.Duration

	applied   map[string]string // last successfully applied planKey, by log name
	followers map[string]follower
	claimed   *jet.Owner // result of owner() when handle was last opened
}

// follower is a running jet.Watch.
type follower struct {
	planKey string
	stop    func()
}

func newReconciler(s *commandState) *reconciler {
	return &reconciler{commandState: *s, watcher: newWatcher(s.UI), claimed: s.owner(),
		applied: make(map[string]string), followers: make(map[string]follower)}
}

// logs returns the latest plan. It is safe for concurrent use after the first pass.
func (r *reconciler) logs() []logspec.Log { return *r.latest.Load() }

// planKey encodes the fields of log that the reconciler compares to detect a changed plan.
func planKey(log logspec.Log) string {
	return fmt.Sprint(log.State, log.Past, log.Members, log.Auditors)
}

// run reapplies the plan until ctx is done. failed is the error from the caller's initial pass.
func (r *reconciler) run(ctx context.Context, failed error) {
	defer r.follow(ctx, nil)
	var text []byte // contents of the invitation or consortium file
	for reported := ""; ctx.Err() == nil; {
		if failed != nil && failed.Error() != reported {
			r.Warn("the logs are not up to date (retrying every minute): %s", human.OneLine(failed))
		}
		reported = fmt.Sprint(failed)
		r.follow(ctx, r.logs())
		text = r.await(ctx, text)
		failed = r.reload()
		// Update the logs even if reload failed, because the previously loaded invitation may
		// require a log for a new period.
		failed = errors.Join(failed, r.pass(ctx))
	}
}

// await blocks until the next pass should run, and returns the contents of the invitation or
// consortium file.
func (r *reconciler) await(ctx context.Context, known []byte) []byte {
	for begun := time.Now(); ; {
		select {
		case <-time.After(minPause):
		case <-ctx.Done():
			return known
		}
		text, _ := disk.ReadText(r.party.Consortium) // reload reports the error
		waited := time.Since(begun)
		if !bytes.Equal(text, known) || waited >= maxPause || (waited >= r.rest && r.hasNewHeads.Swap(false)) {
			return text
		}
	}
}

func (r *reconciler) reload() error {
	s, err := loadState(r.UI, r.logger, r.file)
	if err != nil {
		return err
	}
	r.party, r.consortium = s.party, s.consortium
	return nil
}

// renewClaims updates the owner recorded on the watched logs if the consortium's keys or
// invitations have changed.
func (r *reconciler) renewClaims(ctx context.Context) error {
	owner := r.owner()
	sameKeys := slices.EqualFunc(owner.Keys, r.claimed.Keys, slices.Equal)
	if sameKeys && slices.Equal(owner.Invitations, r.claimed.Invitations) {
		return nil
	}
	if err := r.openHandle(ctx); err != nil {
		return err
	}
	r.claimed = owner
	for _, log := range r.logs() {
		if _, followed := r.followers[log.Name]; followed {
			r.forLog(log).claim(ctx)
		}
	}
	return nil
}

// pass recomputes the plan and updates the logs that differ from it.
func (r *reconciler) pass(ctx context.Context) error {
	if err := r.renewClaims(ctx); err != nil {
		return err
	}
	begun := time.Now()
	plan, err := r.plan(ctx)
	if err != nil {
		return err
	}
	r.rest = restRatio * time.Since(begun)
	first := r.latest.Swap(&plan) == nil
	logs, retired := r.live(plan)
	empty := !slices.ContainsFunc(logs, func(log logspec.Log) bool { return log.Stored != nil })
	restoring := slices.ContainsFunc(logs, func(log logspec.Log) bool {
		return log.Stored != nil && errors.Is(log.Stored.Err, jet.ErrRestoring)
	})
	logs = slices.DeleteFunc(logs, func(log logspec.Log) bool { return (restoring && log.Past) || !r.needsUpdate(log) })
	r.report = report{Log: r.party.Log}
	err = errors.Join(retired, r.each(ctx, inApplyOrder(logs), func(s *commandState, log logspec.Log) error {
		if !first && log.Stored != nil && quotaOf(s.log, log.Stored.Streams) > s.log.Quota {
			s.log.Quota = 0 // "log create" may have raised the quota since the first pass
		}
		// If the servers have no logs, data may have been lost. Warn about this for the current
		// log.
		log.MaybeLost = log.MaybeLost || (empty && log.Name == r.party.Log)
		if err := s.apply(ctx, log, false); err != nil {
			return err
		}
		r.applied[log.Name] = planKey(log)
		return nil
	}))
	if err == nil {
		// --quota has been applied, so stop enforcing it. A log created later inherits the latest
		// log's quota, which "log create" may have changed in the meantime.
		r.log.Quota = 0
	}
	return err
}

// needsUpdate reports whether log must be created or reconfigured to match the plan. A log or
// stream that is lost while being watched is left for jet.Watch to report, because an empty
// replacement would hide the loss. As an exception, a sole log is recreated if its plan changes.
func (r *reconciler) needsUpdate(log logspec.Log) bool {
	applied, existed := r.applied[log.Name]
	switch {
	case log.Stored == nil:
		return !existed || (!r.several() && applied != planKey(log))
	case log.Stored.Err != nil:
		return false
	case log.State == logspec.Finished:
		return applied != planKey(log) || slices.ContainsFunc(log.Stored.Streams, jet.StreamState.Reserves)
	}
	return applied != planKey(log) || log.Shrunk()
}

// follow starts and stops the jet.Watch goroutines to match plan. A finished log is watched only
// while it has an error or its common stream may be missing heads.
func (r *reconciler) follow(ctx context.Context, plan []logspec.Log) {
	wanted := make(map[string]logspec.Log)
	for _, log := range plan {
		_, existed := r.applied[log.Name]
		if log.Clash != nil && !existed {
			continue
		}
		vanished := log.State == logspec.Skipped && existed
		finishedButSuspect := log.State == logspec.Finished && (log.Stored.Err != nil || mayLag(log))
		if log.State == logspec.Due || vanished || finishedButSuspect {
			wanted[log.Name] = log
		}
	}
	for name, f := range r.followers {
		if f.planKey != planKey(wanted[name]) {
			f.stop()
			r.watcher.forget(name)
			delete(r.followers, name)
		}
	}
	for name, log := range wanted {
		if _, running := r.followers[name]; !running {
			r.followers[name] = r.start(ctx, log)
		}
	}
}

// mayLag reports whether the members' streams have more heads, or a newer head, than the common
// stream.
func mayLag(log logspec.Log) bool {
	common := log.Stored.Stream(log.Name)
	var written uint64
	for _, member := range log.Stored.Members {
		heads := log.Stored.Stream(jet.HeadsStream(log.Name, member))
		written += heads.Messages
		if heads.Messages > 0 && heads.Last.After(common.Last) {
			return true
		}
	}
	return written > common.Messages
}

func (r *reconciler) start(ctx context.Context, log logspec.Log) follower {
	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan struct{})
	s := r.forLog(log)
	r.watcher.add(log.Name, r.several())
	var before map[string]jet.Progress
	report := func(all map[string]jet.Progress, mended bool, err error) {
		if log.Past && !maps.Equal(all, before) {
			r.hasNewHeads.Store(true)
		}
		before = all
		if retired, _ := s.party.HasHeads(log.Name); !retired && ctx.Err() == nil {
			r.watcher.report(time.Now(), log.Name, all, mended, err)
		}
	}
	go func() {
		defer close(ended)
		for ctx.Err() == nil { // retry, because Watch cannot start during an outage
			report(nil, false, jet.Watch(ctx, s.connection, s.log, report))
			select {
			case <-time.After(minPause):
			case <-ctx.Done():
			}
		}
	}()
	return follower{planKey(log), func() {
		cancel()
		<-ended
	}}
}
