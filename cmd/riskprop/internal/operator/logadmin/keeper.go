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
	// restRatio is how much longer than planning took a keeper rests while banks write.
	restRatio = 20
)

// keeper applies the plan whenever it changes, and runs jet.Watch on the logs that need it.
type keeper struct {
	site    // a copy, whose configuration is read again
	watcher *watcher

	latest  atomic.Pointer[[]logspec.Log]
	stirred atomic.Bool // a past log has new heads, so it may be finished
	rest    time.Duration

	applied   map[string]string // by log that has existed: the outline that it was last given
	followers map[string]follower
	claimed   *jet.Owner // the consortium for which the handle was opened
}

// follower is a running jet.Watch.
type follower struct {
	outline string
	stop    func()
}

func newKeeper(s *site) *keeper {
	return &keeper{site: *s, watcher: newWatcher(s.UI), claimed: s.owner(),
		applied: make(map[string]string), followers: make(map[string]follower)}
}

// logs returns the latest plan. It is safe for concurrent use after the first pass.
func (k *keeper) logs() []logspec.Log { return *k.latest.Load() }

// outline has all that a keeper must act on when it changes.
func outline(log logspec.Log) string {
	return fmt.Sprint(log.State, log.Past, log.Members, log.Auditors)
}

// run makes passes until ctx ends. failed is the result of the first one.
func (k *keeper) run(ctx context.Context, failed error) {
	defer k.follow(ctx, nil)
	var text []byte // of the invitation or consortium
	for reported := ""; ctx.Err() == nil; {
		if failed != nil && failed.Error() != reported {
			k.Warn("the logs are not up to date (retrying every minute): %s", human.OneLine(failed))
		}
		reported = fmt.Sprint(failed)
		k.follow(ctx, k.logs())
		text = k.await(ctx, text)
		failed = k.reload()
		failed = errors.Join(failed, k.pass(ctx)) // a period also begins under the last readable edition
	}
}

// await returns the text of the invitation when it is time for a pass.
func (k *keeper) await(ctx context.Context, known []byte) []byte {
	for begun := time.Now(); ; {
		select {
		case <-time.After(minPause):
		case <-ctx.Done():
			return known
		}
		text, _ := disk.ReadText(k.party.Consortium) // reload reports the error
		waited := time.Since(begun)
		if !bytes.Equal(text, known) || waited >= maxPause || (waited >= k.rest && k.stirred.Swap(false)) {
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

// renewClaims records changed keys on the logs that the keeper follows.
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
			k.on(log).claim(ctx)
		}
	}
	return nil
}

// pass prepares the logs that differ from the plan.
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
	logs = slices.DeleteFunc(logs, func(log logspec.Log) bool { return (restoring && log.Past) || !k.differs(log) })
	k.report = report{Log: k.party.Log}
	return errors.Join(retired, k.each(ctx, byNeed(logs), func(s *site, log logspec.Log) error {
		log.MaybeLost = log.MaybeLost || (empty && log.Name == k.party.Log) // one warning is enough
		if err := s.apply(ctx, log, false); err != nil {
			return err
		}
		k.applied[log.Name] = outline(log)
		return nil
	}))
}

// differs reports whether a live log must be prepared. One that has vanished or lost a stream is
// left to its follower, which reports that: an empty log would hide the loss.
func (k *keeper) differs(log logspec.Log) bool {
	applied, existed := k.applied[log.Name]
	switch {
	case log.Stored == nil:
		return !existed || (!k.several() && applied != outline(log))
	case log.Stored.Err != nil:
		return false
	case log.State == logspec.Finished:
		return applied != outline(log) || slices.ContainsFunc(log.Stored.Streams, jet.StreamState.Reserves)
	}
	return applied != outline(log) || log.Shrunk()
}

// follow starts and stops followers. A finished log has one only while something seems wrong.
func (k *keeper) follow(ctx context.Context, plan []logspec.Log) {
	wanted := make(map[string]logspec.Log)
	for _, log := range plan {
		_, existed := k.applied[log.Name]
		if log.Clash != nil && !existed {
			continue
		}
		if log.State == logspec.Due || (log.State == logspec.Skipped && existed) ||
			(log.State == logspec.Finished && (log.Stored.Err != nil || mayLag(log))) {
			wanted[log.Name] = log
		}
	}
	for name, f := range k.followers {
		if f.outline != outline(wanted[name]) {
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

// mayLag reports whether the common stream has fewer heads than the members, or older ones.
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
	s := k.on(log)
	k.watcher.add(log.Name, k.several())
	var before map[string]jet.Progress
	report := func(all map[string]jet.Progress, mended bool, err error) {
		if log.Past && !maps.Equal(all, before) {
			k.stirred.Store(true)
		}
		before = all
		if retired, _ := s.party.HasHeads(log.Name); !retired && ctx.Err() == nil {
			k.watcher.report(time.Now(), log.Name, all, mended, err)
		}
	}
	go func() {
		defer close(ended)
		for ctx.Err() == nil { // Watch cannot begin during an outage
			report(nil, false, jet.Watch(ctx, s.connection, s.log, report))
			select {
			case <-time.After(minPause):
			case <-ctx.Done():
			}
		}
	}()
	return follower{outline(log), func() {
		cancel()
		<-ended
	}}
}
