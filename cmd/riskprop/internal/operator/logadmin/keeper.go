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
	"riskprop/cmd/riskprop/internal/engine/logspec"
	"riskprop/party/human"
)

const (
	// minPause and maxPause bound the time between two passes of a keeper.
	minPause = time.Second
	maxPause = time.Minute
	// restRatio limits how often new heads trigger keeper.pass. If the last plan took time d to
	// compute, new heads are not acted on for restRatio·d, up to maxPause.
	restRatio = 20
)

// keeper is the main loop of "log watch". It repeatedly computes the desired state of the logs (the
// plan), applies it, and runs jet.Watch on the logs that need monitoring.
type keeper struct {
	site    // a private copy, because reload replaces the configuration in it
	watcher *watcher

	latest      atomic.Pointer[[]logspec.Log]
	hasNewHeads atomic.Bool // set when a past log gets new heads, which may mean that its last run has ended
	rest        time.Duration

	applied   map[string]string // last successfully applied planKey, by log name
	followers map[string]follower
	claimed   *jet.Owner // value of site.owner when site.handle was last opened
}

// follower is a running jet.Watch.
type follower struct {
	planKey string
	stop    func()
}

func newKeeper(s *site) *keeper {
	return &keeper{site: *s, watcher: newWatcher(s.UI), claimed: s.owner(),
		applied: make(map[string]string), followers: make(map[string]follower)}
}

// logs returns the latest plan. It is safe for concurrent use after the first pass.
func (k *keeper) logs() []logspec.Log { return *k.latest.Load() }

// planKey encodes the fields of log that the keeper compares to detect a changed plan.
func planKey(log logspec.Log) string {
	return fmt.Sprint(log.State, log.Past, log.Members, log.Auditors)
}

// run reapplies the plan until ctx is done. failed is the error from the caller's initial pass.
func (k *keeper) run(ctx context.Context, failed error) {
	defer k.follow(ctx, nil)
	var text []byte // contents of the invitation or consortium file
	for reported := ""; ctx.Err() == nil; {
		if failed != nil && failed.Error() != reported {
			k.Warn("the logs are not up to date (retrying every minute): %s", human.OneLine(failed))
		}
		reported = fmt.Sprint(failed)
		k.follow(ctx, k.logs())
		text = k.await(ctx, text)
		failed = k.reload()
		// Update the logs even if reload failed, because the previously loaded invitation may
		// require a log for a new period.
		failed = errors.Join(failed, k.pass(ctx))
	}
}

// await blocks until the next pass should run, and returns the contents of the invitation or
// consortium file.
func (k *keeper) await(ctx context.Context, known []byte) []byte {
	for begun := time.Now(); ; {
		select {
		case <-time.After(minPause):
		case <-ctx.Done():
			return known
		}
		text, _ := disk.ReadText(k.party.Consortium) // reload reports the error
		waited := time.Since(begun)
		if !bytes.Equal(text, known) || waited >= maxPause || (waited >= k.rest && k.hasNewHeads.Swap(false)) {
			return text
		}
	}
}

func (k *keeper) reload() error {
	s, err := loadSite(k.UI, k.logger, k.file)
	if err != nil {
		return err
	}
	k.party, k.consortium = s.party, s.consortium
	return nil
}

// renewClaims updates the owner recorded on the watched logs if the consortium's keys or
// invitations have changed.
func (k *keeper) renewClaims(ctx context.Context) error {
	owner := k.owner()
	sameKeys := slices.EqualFunc(owner.Keys, k.claimed.Keys, slices.Equal)
	if sameKeys && slices.Equal(owner.Invitations, k.claimed.Invitations) {
		return nil
	}
	if err := k.openHandle(ctx); err != nil {
		return err
	}
	k.claimed = owner
	for _, log := range k.logs() {
		if _, followed := k.followers[log.Name]; followed {
			k.forLog(log).claim(ctx)
		}
	}
	return nil
}

// pass recomputes the plan and updates the logs that differ from it.
func (k *keeper) pass(ctx context.Context) error {
	if err := k.renewClaims(ctx); err != nil {
		return err
	}
	begun := time.Now()
	plan, err := k.plan(ctx)
	if err != nil {
		return err
	}
	k.rest = restRatio * time.Since(begun)
	k.latest.Store(&plan)
	logs, retired := k.live(plan)
	empty := !slices.ContainsFunc(logs, func(log logspec.Log) bool { return log.Stored != nil })
	restoring := slices.ContainsFunc(logs, func(log logspec.Log) bool {
		return log.Stored != nil && errors.Is(log.Stored.Err, jet.ErrRestoring)
	})
	logs = slices.DeleteFunc(logs, func(log logspec.Log) bool { return (restoring && log.Past) || !k.needsUpdate(log) })
	k.report = report{Log: k.party.Log}
	return errors.Join(retired, k.each(ctx, inApplyOrder(logs), func(s *site, log logspec.Log) error {
		// If the servers have no logs, data may have been lost. Warn about this for the current
		// log.
		log.MaybeLost = log.MaybeLost || (empty && log.Name == k.party.Log)
		if err := s.apply(ctx, log, false); err != nil {
			return err
		}
		k.applied[log.Name] = planKey(log)
		return nil
	}))
}

// needsUpdate reports whether log must be created or reconfigured to match the plan. A log or
// stream that is lost while being watched is left for jet.Watch to report, because an empty
// replacement would hide the loss. As an exception, a sole log is recreated if its plan changes.
func (k *keeper) needsUpdate(log logspec.Log) bool {
	applied, existed := k.applied[log.Name]
	switch {
	case log.Stored == nil:
		return !existed || (!k.several() && applied != planKey(log))
	case log.Stored.Err != nil:
		return false
	case log.State == logspec.Finished:
		return applied != planKey(log) || slices.ContainsFunc(log.Stored.Streams, jet.StreamState.Reserves)
	}
	return applied != planKey(log) || log.Shrunk()
}

// follow starts and stops the jet.Watch goroutines to match plan. A finished log is watched only
// while it has an error or its common stream may be missing heads.
func (k *keeper) follow(ctx context.Context, plan []logspec.Log) {
	wanted := make(map[string]logspec.Log)
	for _, log := range plan {
		_, existed := k.applied[log.Name]
		if log.Clash != nil && !existed {
			continue
		}
		vanished := log.State == logspec.Skipped && existed
		finishedButSuspect := log.State == logspec.Finished && (log.Stored.Err != nil || mayLag(log))
		if log.State == logspec.Due || vanished || finishedButSuspect {
			wanted[log.Name] = log
		}
	}
	for name, f := range k.followers {
		if f.planKey != planKey(wanted[name]) {
			f.stop()
			k.watcher.forget(name)
			delete(k.followers, name)
		}
	}
	for name, log := range wanted {
		if _, running := k.followers[name]; !running {
			k.followers[name] = k.start(ctx, log)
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

func (k *keeper) start(ctx context.Context, log logspec.Log) follower {
	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan struct{})
	s := k.forLog(log)
	k.watcher.add(log.Name, k.several())
	var before map[string]jet.Progress
	report := func(all map[string]jet.Progress, mended bool, err error) {
		if log.Past && !maps.Equal(all, before) {
			k.hasNewHeads.Store(true)
		}
		before = all
		if retired, _ := s.party.HasHeads(log.Name); !retired && ctx.Err() == nil {
			k.watcher.report(time.Now(), log.Name, all, mended, err)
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
