package step_test

import (
	"maps"
	"slices"

	"riskprop/party/month"
	"riskprop/schema"
)

// checkBegin checks that attempt id begins only after every honest member has announced "starting"
// outside a dry run.
func (c *invocation) checkBegin(id string, roster []*bank) {
	for _, b := range roster {
		if !b.malicious && !b.months[c.period].waited[id] {
			violate("readiness", "%s begins %s, for which %s has never waited", c.bank.name, id, b.name)
		}
	}
}

// outdated reports whether the data or terms in s are stale, so that b must not send scores.
func (w *world) outdated(b *bank, p *period, s *seat) bool {
	want := w.inputs(b, p)
	if want.export.missing && b.months[p].released[s.data.export] { // an export may be deleted after a run
		want.export = s.data.export
	}
	if s.agreement != w.agreement(p, b.edition) {
		return true
	}
	return s.data != want || b.months[p].broken
}

// checkScores checks that scores are sent only with current inputs and terms, and at most max_runs
// times.
func (c *invocation) checkScores(id string) {
	s, d := c.period.session(id), c.agreement(c.period, c.bank.edition)
	own := s.seat(c.bank.name)
	if c.outdated(c.bank, c.period, own) {
		violate("inputs", "%s sends %+v in %s, and has %+v", c.bank.name, own, id, c.inputs(c.bank, c.period))
	}
	if own.data.export.alarms && !c.own.accepted[c.disk.record.Export] {
		violate("alarms", "%s sends scores in %s with alarms that nobody has accepted", c.bank.name, id)
	}
	c.checkSubset(id, d, own.absent)
	for _, b := range c.roster(d, own.absent) {
		if other := s.seat(b.name); !b.malicious && !c.bank.malicious && (other.agreement != d || other.absent != own.absent) {
			violate("terms", "%s sends scores in %s on %+v, and %s has %+v", c.bank.name, id, d, b.name, other.agreement)
		}
	}
	if len(c.own.scored) > d.maxRuns {
		violate("runs", "%s has sent scores in %v, with max_runs %d", c.bank.name, c.own.scored, d.maxRuns)
	}
}

// checkStatus checks that the operator's view of every honest bank is accurate. All invocations
// must be idle.
func (w *world) checkStatus(p *period) {
	if w.deceived {
		return
	}
	view, fold := w.status(p)
	undone := func(b *bank) bool { return !b.malicious && fold.Last(b.name).State != schema.MonthDone }
	if w.finished(p) && !slices.ContainsFunc(w.participants(p), undone) && view.Phase != month.PhaseDone {
		violate("finality", "all honest banks have announced the results of %s, which is %+v", p.name, view)
	}
	for i, b := range w.members(w.latest(p)) {
		shown, own := view.Banks[i], b.months[p]
		if b.malicious {
			continue
		}
		if (shown.Standing == month.Ready || shown.Standing == month.Starting) && w.now >= own.lastActive+month.Lease {
			violate("readiness", "%s counts as ready for %s, long after its last call", b.name, p.name)
		}
		calls := slices.DeleteFunc(slices.Clone(w.running), func(c *invocation) bool { return c.own != own })
		doesItsPart := len(calls) == 1 && b.edition == len(w.editions) && !own.disks[1].record.Exists()
		// A new invocation sends no heartbeat until the next tick.
		audible := doesItsPart && (calls[0].beating || !calls[0].pulse.Due(calls[0].clock()))
		if audible && !calls[0].busy() && shown.Awaited {
			violate("blame", "%s waits for %s with the latest invitation, and is shown as %+v", b.name, p.name, shown)
		}
	}
}

// checkRetries checks that, without new faults, repeatedly killing and restarting invocations soon
// stops adding log records.
func (w *world) checkRetries(p *period) {
	const maxRounds = 8 // restarts allowed for earlier faults to settle
	for range maxRounds {
		before := len(p.log)
		w.running = nil
		w.fireTimers()
		w.settle()
		if len(p.log) == before {
			return
		}
	}
	violate("retries", "every call adds records to %s", p.name)
}

// obstacle returns a legitimate reason why p might not finish even without further faults, or "" if
// there is none.
func (w *world) obstacle(p *period) string {
	d, terms := w.latest(p), w.terms(p, len(w.editions))
	terms.Retries = true
	members := w.members(d)
	if d.deadline < w.now+livenessTimeout {
		return "its deadline"
	}
	for _, b := range members {
		own := b.months[p]
		runs := slices.Compact(slices.Sorted(slices.Values(slices.Concat(own.disks[0].sent, own.disks[1].sent))))
		if len(slices.DeleteFunc(runs, terms.Owns)) >= d.maxRuns {
			return "max_runs"
		}
	}
	for _, id := range slices.Sorted(maps.Keys(p.sessions)) {
		if terms.Owns(id) && w.spoiled(p, id) {
			return "a fault after the point of no return"
		}
	}
	view, fold := w.status(p)
	claims := func(b *bank) bool {
		last := fold.Last(b.name)
		scores := []schema.MonthState{schema.MonthSent, schema.MonthDone, schema.MonthSpent}
		return b.malicious && terms.Owns(last.Session) && slices.Contains(scores, last.State)
	}
	missed := func(b *bank) bool { return b.dead && view.StandingOf(b.name) != month.Absent }
	if slices.ContainsFunc(members, claims) && slices.ContainsFunc(members, missed) {
		return "a false claim of scores while a bank is dead"
	}
	return ""
}

// spoiled reports whether attempt id can neither finish nor be replaced. A bank is committed once
// it writes its last head before the scores.
func (w *world) spoiled(p *period, id string) bool {
	s, members := p.session(id), w.members(w.latest(p))
	_, aborted := s.progress(members)
	recorded := slices.ContainsFunc(members, func(b *bank) bool {
		own := b.months[p]
		return slices.Contains(own.disks[0].sent, id) || slices.Contains(own.disks[1].sent, id)
	})
	if aborted {
		return recorded
	}
	return slices.ContainsFunc(members, func(b *bank) bool {
		own, disk := s.seat(b.name), b.months[p].disks[0]
		passed := own.heads >= scoresRound
		if own.heads == rounds && disk.data == own.data && slices.Contains(disk.sent, id) {
			return own.agreement.without != w.latest(p).without
		}
		byTwin := (disk.record.Session != id && own.data != w.inputs(b, p)) ||
			(disk.record.Session == id && disk.data != own.data)
		return passed && (b.dead || w.outdated(b, p, own) || own.data.export.misfit || byTwin)
	})
}

// finished reports whether every living participant has the results of the month's latest run.
func (w *world) finished(p *period) bool {
	terms := w.terms(p, len(w.editions))
	return !slices.ContainsFunc(w.participants(p), func(b *bank) bool {
		record := b.months[p].disks[0].record
		return !b.dead && (!record.Finished() || !terms.Owns(record.Session))
	})
}
