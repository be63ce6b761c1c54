package step_test

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"riskprop/party/month"
	"riskprop/party/month/alarm"
	"riskprop/party/month/step"
	"riskprop/schema"
)

// invocation simulates a "riskprop monthly" process for one month. It chooses and performs a step
// in separate turns, so faults can occur in between.
type invocation struct {
	*world
	bank   *bank
	period *period
	own    *bankMonth
	disk   *disk
	mode   step.Mode

	edition int
	terms   month.Terms
	fold    *month.Fold
	read    int
	memory  step.Call
	// inSession is set while the bank takes part in a session. Once all banks have begun, it reads
	// events only to detect silent banks.
	inSession bool
	pending   *step.Step
	source    data   // inputs at the time of the last snapshot
	training  string // Inputs.Training from the first snapshot
	end       step.Kind

	withheld []entry // entries that the servers have not yet delivered
	pulse    month.Pulse
	beating  bool // whether heartbeats have started
}

// start launches an invocation. It returns nil if b is down or another invocation holds the month's
// lock.
func (w *world) start(b *bank, p *period, mode step.Mode, twin int) *invocation {
	c := &invocation{world: w, bank: b, period: p, own: b.months[p], disk: &b.months[p].disks[twin], mode: mode}
	if mode == step.DryRun {
		c.disk = new(*c.disk)
		c.disk.kept = maps.Clone(c.disk.kept)
	}
	if (b.dead && !b.runsWithWrongClock) || slices.ContainsFunc(w.running, func(other *invocation) bool { return other.disk == c.disk }) {
		return nil
	}
	w.running = append(w.running, c)
	return c
}

func (w *world) kill(c *invocation) {
	w.running = slices.DeleteFunc(slices.Clone(w.running), func(other *invocation) bool { return other == c })
}

// inputs returns b's current inputs for month p.
func (w *world) inputs(b *bank, p *period) data {
	return data{b.months[p].export, w.agreement(p, b.edition).codes, b.labels, b.visible}
}

func (c *invocation) snapshot() step.Snapshot {
	if c.edition != c.bank.edition { // reload the changed invitation
		c.edition = c.bank.edition
		c.terms = c.world.terms(c.period, c.edition)
		c.fold = nil
		c.beating = false
		c.memory = step.Call{}
		c.inSession = false
	}
	d := c.agreement(c.period, c.edition)
	listens := c.terms.Spare > 0 && c.disk.record.Announced.State != schema.MonthSent
	if c.fold != nil && (!c.inSession || listens || c.fold.View(c.clock()).Phase == month.PhaseWaiting) {
		c.readLog()
	}
	c.source = c.inputs(c.bank, c.period)
	in := step.Inputs{Codes: strconv.Itoa(d.codes), Visible: c.source.visible}
	in.Training = strconv.Itoa(c.source.labels) + strconv.FormatBool(in.Visible)
	if !c.source.export.missing {
		in.Export = strconv.Itoa(c.source.export.version) + "/" + in.Codes
	}
	s := step.Snapshot{
		Self: c.bank.name, Mode: c.mode, Now: c.clock(), Late: c.late(d), Terms: c.terms, MaxRuns: d.maxRuns,
		Inputs: in, Record: c.disk.record, Sent: c.disk.sent, Fold: c.fold, Call: c.memory,
		Results: slices.Contains(c.disk.results, c.disk.record.Session),
	}
	s.Broken = s.Broken || c.own.broken
	for session := range c.disk.kept {
		if c.terms.Owns(session) {
			s.Kept = max(s.Kept, session)
		}
	}
	c.training = cmp.Or(c.training, in.Training)
	switch c.defect {
	case labelsReadOnce:
		s.Inputs.Training = c.training
	case runsCountedByName:
		s.Sent = slices.DeleteFunc(slices.Clone(s.Sent), func(id string) bool { return !c.terms.Owns(id) })
	}
	return s
}

// turn chooses or performs one step, and reports whether the invocation made progress.
func (c *invocation) turn() bool {
	if c.mode == step.Run {
		c.own.lastActive = max(c.own.lastActive, c.clock())
	}
	if next := c.pending; next != nil {
		c.pending = nil
		c.perform(*next)
		return true
	}
	next := step.Next(c.snapshot())
	c.counts["steps"]++
	if c.trace != nil {
		c.trace("%s %s mode %d twin %t edition %d: %s %s%s %s%s %b", c.period.name, c.bank.name, c.mode,
			c.disk == &c.own.disks[1], c.edition, next.Kind, next.Session, next.Record.Session,
			next.Event.State, next.Event.Session, next.Absent|next.Event.Absent)
	}
	if next.Kind == step.Announce || next.Kind == step.Withdraw {
		c.checkExclusion(next)
	}
	informs := next.Kind == step.Announce || (next.Kind == step.Save && next.Record.Session == c.disk.record.Session)
	switch {
	case next.Kind == step.TakePart:
		return !c.busy() && c.takePart(next)
	case c.inSession && !informs:
		c.leave()
	case next.Kind == step.Wait:
		return false
	case next.Kind.Ends():
		c.finish(next.Kind)
	default:
		c.pending = &next
	}
	return true
}

func (c *invocation) leave() {
	c.inSession = false
	c.memory.Loaded = false
}

func (c *invocation) finish(end step.Kind) {
	c.end = end
	c.kill(c)
	if end == step.Usable && c.disk.data.export.alarms && !c.own.accepted[c.disk.record.Export] {
		violate("alarms", "%s compares with %s, whose alarms nobody has accepted", c.bank.name, c.period.name)
	}
}

func (c *invocation) perform(next step.Step) {
	p := c.period
	switch next.Kind {
	case step.Prepare, step.Reuse:
		c.build(next)
	case step.Restore:
		c.replace(c.disk.kept[next.Session])
		delete(c.disk.kept, next.Session)
	case step.Save:
		c.disk.record = next.Record
	case step.Load:
		c.connect()
		c.memory.Broken = c.twinHasRun(c.fold.View(c.clock()).Session)
		c.memory.Loaded = !c.memory.Broken
	case step.Connect, step.TryConnect:
		c.connect()
	case step.Announce:
		c.announce(next.Event)
	case step.Withdraw:
		c.counts["withdrawals"]++
		p.abort(next.Session, c.bank.name, c.fold.Seat(next.Session, c.bank.name).Heads, "")
	default:
		violate("steps", "%s is unknown", next.Kind)
	}
}

func (c *invocation) announce(event schema.MonthEvent) {
	c.memory.Announced = event
	if c.mode == step.Run && event.State == schema.MonthStarting {
		c.own.waited[event.Session] = true
	}
	if c.defect == dryRunIsReady && event.State == schema.MonthChecked {
		event.State = schema.MonthStarting
	}
	c.counts["events"]++
	c.publish(c.period, c.bank, event)
}

func (c *invocation) connect() {
	if c.fold != nil {
		return
	}
	c.fold = month.New(c.terms)
	c.read = 0
	c.withheld = nil
	c.readLog()
	if last := c.fold.Last(c.bank.name); c.defect == noteOnEveryCall && last.State != "" {
		c.announce(last)
	}
}

func (c *invocation) build(next step.Step) {
	if next.Session != "" {
		c.memory.Refused = ""
		c.memory.Unusable = ""
	}
	made := c.source
	if next.Kind == step.Reuse {
		made.export = c.disk.data.export
		made.codes = c.disk.data.codes
	}
	var alarms alarm.List
	if made.export.alarms && (c.defect != historyNotCompared || c.mode != step.History) {
		alarms = alarm.List{{Kind: alarm.Change, Figure: "amounts"}}
	}
	c.replace(folder{c.disk.record.Rebuilt(next.Inputs, alarms), made})
}

func (c *invocation) replace(with folder) {
	if session := c.disk.record.Session; session != "" {
		c.disk.kept[session] = c.disk.folder
	}
	c.disk.folder = with
	c.memory.Loaded = false
}

// twinHasRun reports whether the log shows that max_runs is used up, including a run unknown to
// this disk. It models the party's own check; other cases are left to the step function.
func (c *invocation) twinHasRun(session string) bool {
	others := slices.DeleteFunc(slices.Clone(c.own.scored), func(id string) bool { return id == session })
	unknown := slices.ContainsFunc(others, func(id string) bool { return !slices.Contains(c.disk.sent, id) })
	return unknown && len(others) >= c.agreement(c.period, c.edition).maxRuns
}

// takePart advances the simulated session by at most one head, and reports whether it made
// progress.
func (c *invocation) takePart(next step.Step) bool {
	p, id := c.period, next.Session
	d := c.agreement(p, cmp.Or(int(next.Edition), c.edition))
	s, members := p.session(id), c.roster(d, next.Absent)
	own := s.seat(c.bank.name)
	complete, aborted := s.progress(members, c.bank.hiddenSenders...)
	differs := func(o *seat) bool { return o.agreement.manifest != d.manifest || o.absent != next.Absent }
	some := func(is func(*seat) bool) bool {
		return slices.ContainsFunc(members, func(b *bank) bool { return is(s.seat(b.name)) })
	}
	c.inSession = true
	switch {
	case own.heads > 0 && (own.data != c.disk.data || differs(own)):
		c.memory.Unusable = id
		if !differs(own) {
			c.memory.Refused = id
		}
		c.leave()
	case aborted:
		c.memory.Ended = id
		c.leave()
	case complete == rounds && !slices.Contains(c.disk.results, id):
		c.disk.results = append(c.disk.results, id)
		c.recordRun(id) // stored results count towards max_runs
	case complete == rounds:
		c.disk.record.Labels = "digest"
		c.leave()
	case c.late(d) && own.heads == 0:
		c.finish(step.Late)
	case own.heads > complete && c.late(d):
		p.abort(id, c.bank.name, own.slots, schema.AbortDeadline)
	case own.heads > complete:
		c.memory.Sending = false
		return false
	case own.heads == matchRound && some(differs):
		p.abort(id, c.bank.name, own.slots, "disagree")
	case own.heads == acceptRound && some(func(o *seat) bool { return o.data.export.misfit }):
		p.abort(id, c.bank.name, own.slots, "refused")
	case own.heads == scoresRound && !c.memory.Sending:
		c.memory.Sending = true
	case own.heads == scoresRound && c.twinHasRun(id):
		c.finish(step.Fail)
	case own.heads == scoresRound && !slices.Contains(c.disk.sent, id):
		c.recordRun(id)
	default:
		c.writeHead(id, d, next.Absent)
	}
	return true
}

func (c *invocation) recordRun(id string) {
	c.own.released[c.disk.data.export] = true
	if !slices.Contains(c.disk.sent, id) {
		c.disk.sent = append(c.disk.sent, id)
	}
}

func (c *invocation) writeHead(id string, d agreement, absent schema.Members) {
	p := c.period
	own := p.session(id).seat(c.bank.name)
	switch own.heads {
	case agreeRound:
		own.agreement = d
		own.data = c.disk.data
		own.absent = absent
		c.checkBegin(id, c.roster(d, absent))
	case scoresRound:
		own.scoreAt = len(p.log)
		c.own.scored = append(c.own.scored, id)
		c.memory.Sending = false
		c.checkScores(id)
	}
	p.log = append(p.log, entry{month.Record{From: c.bank.name, Session: id, Round: own.heads}, d.manifest, absent})
	own.heads++
	own.slots++
}
