package logspec

import (
	"context"
	"time"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/month"
)

// Planner determines the state of each log. It caches the progress of a log's months until the log
// or the invitation changes. It is not safe for concurrent use.
type Planner struct {
	handle *jet.Log
	cache  map[revision]map[string]progress
}

// revision is a cache key that identifies a log's contents and the invitation used to read them.
type revision struct {
	log, invitation string
	heads           uint64
	last            int64
}

// NewPlanner returns a Planner that reaches the servers through handle, which may be any log opened
// by the operator.
func NewPlanner(handle *jet.Log) *Planner { return &Planner{handle: handle} }

// Several reports whether p names multiple logs, or a single log with an end month.
func Several(p *config.Party, now time.Time) bool {
	logs := p.Logs(now)
	return len(logs) > 1 || (len(logs) == 1 && logs[0].Until != "")
}

// Offline is like [Planner.Plan], but assumes that no logs exist instead of querying the servers.
func Offline(p *config.Party, c *config.Consortium, now time.Time) ([]Log, error) {
	if !Several(p, now) {
		return []Log{{LogConfig: Describe(p, c), State: Due}}, nil
	}
	retired, err := retiredLogs(p, now)
	return decide(p.Invitation, now, facts{retired: retired}), err
}

func retiredLogs(p *config.Party, now time.Time) (retired map[string]bool, err error) {
	retired = make(map[string]bool)
	for _, log := range p.Logs(now.Add(leadTime)) {
		retired[log.Name], err = p.HasHeads(log.Name)
		if err != nil {
			return nil, err
		}
	}
	return retired, nil
}

// Plan returns the operator's logs and their states, oldest first. If [Several] is false for p,
// Plan returns one log. Its State is Due or Retired, and its Stored field is nil.
func (r *Planner) Plan(ctx context.Context, p *config.Party, c *config.Consortium, now time.Time) ([]Log, error) {
	if !Several(p, now) {
		log, err := r.single(ctx, p, c, now)
		return []Log{log}, err
	}
	stored, err := r.handle.Logs(ctx)
	if err != nil {
		return nil, err
	}
	clashes := r.findClashes(ctx, p.Logs(now.Add(leadTime)), stored)
	for name := range clashes {
		delete(stored, name)
	}
	// Look for retired logs only after listing the stored ones. Retirement is recorded before
	// deletion, so a concurrently deleted log is seen as retired rather than lost.
	retired, err := retiredLogs(p, now)
	if err != nil {
		return nil, err
	}
	f := facts{stored, retired, make(map[string]map[string]progress)}
	v := p.Invitation
	digest, repeated := v.Digest(), v.Repeated()
	read := make(map[revision]map[string]progress)
	for _, log := range v.Logs(now.Add(leadTime)) {
		if !f.exists(log) || f.retired[log.Name] || stored[log.Name].Err != nil || !log.Over(now) {
			continue
		}
		common := stored[log.Name].Stream(log.Name)
		at := revision{log.Name, digest, common.Messages, common.Last.UnixNano()}
		read[at] = r.cache[at]
		if read[at] == nil {
			read[at] = readMonths(ctx, client.Reader(r.handle.Sibling(log.Name)), runnable(v, log, now, repeated), now)
		}
		f.months[log.Name] = read[at]
	}
	r.cache = read
	plan := decide(v, now, f)
	for i, log := range plan {
		plan[i].Clash = clashes[log.Name]
		if plan[i].Clash != nil && log.Past && Renamed(p, log.Name) {
			plan[i].State = Unneeded
		}
	}
	return plan, ctx.Err()
}

// single returns the plan for p.Log when p uses no other log. The invitation may still list p.Log
// among several logs. In that case, unless p.Log was replaced, the members come from the invitation
// and the quota from the latest existing log.
func (r *Planner) single(ctx context.Context, p *config.Party, c *config.Consortium, now time.Time) (Log, error) {
	log := Log{LogConfig: Describe(p, c), State: Due}
	log.NewQuota = firstQuota
	retired, err := p.HasHeads(p.Log)
	if retired {
		log.State = Retired
	}
	if err != nil || p.Invitation == nil {
		return log, err
	}
	logs := p.Invitation.Logs(now.Add(leadTime))
	for _, named := range logs {
		if named.Name == p.Log && !named.Replaced && len(logs) > 1 {
			stored, err := r.handle.Logs(ctx)
			log.LogConfig = describeFromInvitation(p.Invitation, named, dates.Month(now))
			log.Previous, log.NewQuota = inherited(logs, stored)
			return log, err
		}
	}
	return log, nil
}

// OpenMonths returns the months of a past log that may still get a result.
func OpenMonths(ctx context.Context, v *config.Invitation, log config.Log, live bus.Log, now time.Time) []string {
	repeated := v.Repeated()
	months := readMonths(ctx, client.Reader(live), runnable(v, log, now, repeated), now)
	return openMonths(v, log, now, repeated, months)
}

// readMonths returns the progress of each month, or nil if log cannot be read. An unreadable log
// keeps its state, and the command that next operates on it reports the error.
func readMonths(ctx context.Context, log bus.Log, months []config.Terms, now time.Time) map[string]progress {
	all := make(map[string]progress)
	for _, terms := range months {
		fold := client.NewMonthReader(terms)
		if fold.Read(ctx, log) != nil {
			return nil
		}
		all[terms.Month] = progressOf(fold.View(now.Unix()))
	}
	return all
}

func progressOf(v month.View) progress {
	switch {
	case v.Phase == month.PhaseDone && len(v.Names(month.Done)) > 1:
		return done
	case len(v.Names(month.Running, month.Aborted, month.Sent, month.Spent, month.Done)) > 1:
		return begun
	case len(v.Names(month.Silent, month.Checked)) < len(v.Banks):
		return mentioned
	}
	return untouched
}
