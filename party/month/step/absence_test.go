package step_test

import (
	"fmt"
	"maps"
	"slices"

	"riskprop/party/month"
	"riskprop/party/month/step"
	"riskprop/schema"
)

const grace = 2 * hour

// newAbsenceWorld returns a world with start_by, 4 to 8 banks, and a threshold low enough for some
// to be absent.
func newAbsenceWorld(seed int, d defect, counts map[string]int) *world {
	w := newWorld(seed, d, counts)
	w.banks = append(w.banks, &bank{name: "z", edition: 1, months: make(map[*period]*bankMonth)})
	w.threshold = 1 + w.IntN((len(w.banks)-2)/2)
	for _, b := range w.banks[w.threshold:] {
		b.malicious = false
	}
	return w
}

// withAbsence returns t with the settings that allow absent banks after start_by.
func (w *world) withAbsence(t month.Terms, d agreement) month.Terms {
	n := len(t.Members)
	t.Threshold = w.threshold
	t.Spare = n - schema.Quorum(n, w.threshold)
	t.StartBy, t.Grace = d.startBy, grace
	switch w.defect {
	case disjointSubsets:
		t.Spare = n - (2*w.threshold + 1)
	case startByIgnored:
		t.StartBy = 1
	case nobodySpared:
		t.Spare = 0
	}
	return t
}

// roster returns the members of d that are not in absent.
func (w *world) roster(d agreement, absent schema.Members) (present []*bank) {
	for i, b := range w.members(d) {
		if !absent.Has(i) {
			present = append(present, b)
		}
	}
	return present
}

// absenceFault injects a random fault or recovery that is specific to months with start_by.
func (w *world) absenceFault(b *bank, p *period) {
	kind := pick(w, []string{
		"grace", "grace", "grace", "die", "die in a session", "return", "long round", "withhold", "partition", "heal",
	})
	if w.trace != nil {
		w.trace("== %s: %s %s", kind, b.name, p.name)
	}
	switch kind {
	case "grace":
		w.passGrace()
	case "die":
		w.die(b)
	case "die in a session":
		w.fireTimers()
		inSession := func(c *invocation) bool { return c.bank == b && c.inSession }
		for turns := 0; turns < 300 && len(w.running) > 0 && !slices.ContainsFunc(w.running, inSession); turns++ {
			pick(w, w.running).turn()
		}
		w.die(b)
	case "return":
		b.dead = false
	case "long round":
		b.busyUntil = w.now + w.Int64N(6*grace)
	case "withhold":
		w.withhold(pick(w, w.banks), b)
	case "partition": // malicious banks stay connected to both sides
		split := w.IntN(len(w.banks))
		for _, one := range w.banks[:split] {
			for _, other := range w.banks[split:] {
				if !one.malicious && !other.malicious {
					w.withhold(one, other)
					w.withhold(other, one)
				}
			}
		}
		w.passGrace()
	case "heal":
		w.heal()
	}
}

// passGrace advances time by more than the grace period while running random invocations.
func (w *world) passGrace() {
	w.fireTimers()
	pace := 1 + w.IntN(4)
	for range 10 {
		w.tick(hour / 2)
		for turns := pace * len(w.running); turns > 0 && len(w.running) > 0; turns-- {
			pick(w, w.running).turn()
		}
	}
}

func (w *world) die(b *bank) {
	b.dead = true
	w.running = slices.DeleteFunc(slices.Clone(w.running), func(c *invocation) bool { return c.bank == b })
}

// withhold makes the servers hide one bank's events and aborts from another.
func (w *world) withhold(from, to *bank) {
	if from != to {
		to.hiddenSenders = append(to.hiddenSenders, from.name)
		w.deceived = true
	}
}

// heal makes the servers deliver the withheld records, so banks may see records in different
// orders.
func (w *world) heal() {
	for _, b := range w.banks {
		b.hiddenSenders = nil
	}
}

// readLog applies unread log entries to c.fold and updates the heartbeat schedule.
func (c *invocation) readLog() {
	unread := slices.Concat(c.withheld, c.period.log[c.read:])
	c.read = len(c.period.log)
	c.withheld = nil
	for _, e := range unread {
		if slices.Contains(c.bank.hiddenSenders, e.From) && (e.Event != nil || e.Abort != nil) {
			c.withheld = append(c.withheld, e)
		} else {
			e.apply(c.fold, c.agreement(c.period, c.edition).manifest)
		}
	}
	c.memory.Skew = c.bank.skew - c.logSkew
	c.memory.WrongClock = c.defect != clocksNotCompared && c.fold.WrongClock(c.bank.name, c.memory.Skew)
	if c.mode == step.Run && c.terms.Spare > 0 {
		c.pulse = c.memory.Pulse(c.fold, c.bank.name, c.fold.View(c.clock()))
		c.beating = c.beating && c.pulse.Interval > 0
	}
}

// tick advances time and publishes scheduled heartbeats, even for busy invocations.
func (w *world) tick(seconds int64) {
	w.now += seconds
	for _, c := range w.running {
		if c.fold == nil || !c.pulse.Due(c.clock()) || (w.defect == silentWhileBusy && c.busy()) {
			continue
		}
		event := c.terms.Event(schema.MonthAlive, c.terms.Session, c.clock())
		w.publish(c.period, c.bank, event)
		c.pulse.Last = c.clock()
		c.beating = true
		w.counts["heartbeats"]++
	}
}

func (c *invocation) busy() bool { return c.inSession && c.now < c.bank.busyUntil }

// checkExclusion checks that a bank excludes nobody before start_by plus the grace period, or in
// its second run. Unless the servers withheld records, it also must not exclude an honest bank that
// is sending heartbeats.
func (c *invocation) checkExclusion(next step.Step) {
	absent := next.Event.Absent
	if _, fixed := c.fold.Absent(next.Event.Session); fixed {
		absent = 0
	}
	if next.Kind == step.Withdraw {
		absent = next.Absent
	}
	if absent != 0 && c.clock() < c.agreement(c.period, c.edition).startBy+grace {
		violate("exclusion", "%s leaves out a bank too early: %+v", c.bank.name, next)
	}
	if absent != 0 && len(c.disk.sent) > 0 {
		violate("exclusion", "%s leaves out a bank after %v", c.bank.name, c.disk.sent)
	}
	for _, other := range c.running {
		alive := other.period == c.period && other.beating && other.terms.Digest == c.terms.Digest
		if alive && !c.deceived && !other.bank.malicious && absent.Has(slices.Index(c.terms.Members, other.bank.name)) {
			violate("exclusion", "%s leaves out %s: %+v", c.bank.name, other.bank.name, next)
		}
	}
}

// checkSubset checks that scores are sent only to a quorum, and that at most max_runs attempts
// receive scores from all their honest members.
func (c *invocation) checkSubset(id string, d agreement, absent schema.Members) {
	n, s := len(c.members(d)), len(c.roster(d, absent))
	t := c.threshold
	if c.defect != disjointSubsets && (s < 2*t+1 || 2*s-n <= t) {
		violate("quorum", "%s sends scores to %d of %d banks, with the threshold %d", c.bank.name, s, n, t)
	}
	scored := make(map[string]bool)
	for _, other := range slices.Sorted(maps.Keys(c.period.sessions)) {
		for _, b := range c.members(d) {
			own := c.period.session(other).seat(b.name)
			owes := func(m *bank) bool {
				sent := slices.Contains(m.months[c.period].scored, other)
				return !m.malicious && !(sent && c.period.session(other).seat(m.name).absent == own.absent)
			}
			if own.heads > 0 && own.agreement == d && !slices.ContainsFunc(c.roster(d, own.absent), owes) {
				scored[fmt.Sprint(other, " without ", own.absent)] = true
			}
		}
	}
	if len(scored) > d.maxRuns {
		violate("quorum", "with %s, these attempts have all their scores: %v", id, scored)
	}
}

// endAbsenceFaults delivers withheld records and revives banks. Honest banks stay dead as long as
// every open month can run without them.
func (w *world) endAbsenceFaults() {
	w.heal()
	if w.deceived { // restart invocations, which may have read the log out of order
		w.running = nil
	}
	spare := len(w.banks)
	for _, p := range w.open {
		n := len(w.members(w.latest(p)))
		spare = min(spare, n-schema.Quorum(n, w.threshold))
		terms := w.terms(p, len(w.editions))
		for _, b := range w.banks {
			if slices.ContainsFunc(b.months[p].disks[0].sent, func(id string) bool { return !terms.Owns(id) }) {
				spare = 0 // a second run requires every bank
			}
		}
	}
	for _, b := range w.banks {
		b.busyUntil = 0
		b.dead = b.dead && !b.malicious && spare > 0
		if b.dead {
			spare--
		}
	}
}

// revive restarts dead banks. In months that finished without them, their invocations must exit
// without sending scores.
func (w *world) revive() {
	for _, b := range w.banks {
		wasDead := b.dead
		finished := slices.DeleteFunc(slices.Clone(w.open), func(p *period) bool {
			return !wasDead || !w.finished(p) || slices.Contains(w.participants(p), b)
		})
		b.dead = false
		b.skew = 0
		if b.runsWithWrongClock {
			b.runsWithWrongClock = false
			w.running = slices.DeleteFunc(w.running, func(c *invocation) bool { return c.bank == b })
		}
		for _, p := range finished {
			scored := len(b.months[p].scored)
			c := w.start(b, p, step.Run, 0)
			w.settle()
			w.counts["latecomers that end with "+string(c.end)]++
			if c.end == "" || len(b.months[p].scored) > scored {
				violate("latecomers", "%s is not told of %s, or sends scores: %q", b.name, p.name, c.end)
			}
		}
	}
}

// participants returns the members of the month's latest run, excluding absent banks.
func (w *world) participants(p *period) []*bank {
	terms := w.terms(p, len(w.editions))
	members := w.members(w.latest(p))
	for _, b := range members {
		if record := b.months[p].disks[0].record; record.Finished() && terms.Owns(record.Session) {
			absent := record.Attempt.Absent.Names(w.terms(p, int(record.Attempt.Edition)).Members)
			return slices.DeleteFunc(members, func(m *bank) bool { return slices.Contains(absent, m.name) })
		}
	}
	return members
}
