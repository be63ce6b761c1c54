package step_test

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"riskprop/party/month/step"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

var (
	years = flag.Int("years", long.Count(60), "number of years that TestSimulation runs")
	seed  = flag.Int("seed", -1, "run only this year of TestSimulation, and print its steps")
)

// TestSimulation runs month.Fold and step.Next through simulated years of random faults, one year
// per seed.
func TestSimulation(t *testing.T) { simulate(t, newWorld, *years) }

// TestSimulationOfAbsence adds start_by, banks that die, and servers that withhold events.
func TestSimulationOfAbsence(t *testing.T) { simulate(t, newAbsenceWorld, *years) }

// TestSimulationOfClocks adds clock skew at the banks and the log. It simulates a fifth as many
// years.
func TestSimulationOfClocks(t *testing.T) { simulate(t, newSkewedWorld, max(4, *years/5)) }

type worldMaker func(seed int, d defect, counts map[string]int) *world

func simulate(t *testing.T, newWorld worldMaker, years int) {
	long.NoRace(t)
	counts := make(map[string]int)
	for year := range years {
		w := newWorld(year, "", counts)
		if *seed >= 0 {
			w = newWorld(*seed, "", counts)
			w.trace = t.Logf
		}
		if v := w.runYear(); v != nil {
			t.Errorf("-seed %d: %s: %s", max(year, *seed), v.invariant, v.detail)
		}
		if *seed >= 0 {
			return
		}
	}
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		t.Logf("%12d %s", counts[name], name)
	}
	if 2*counts["months finished"] < 12*years || counts["withdrawals"] < years {
		t.Error("the faults leave too few months that can finish, or disturb too few attempts")
	}
}

// These seeds exposed bugs that the default seeds miss.
func TestSimulationRegressions(t *testing.T) {
	long.NoRace(t)
	for _, year := range []int{152, 347, 683, 777, 1519, 3187} {
		if v := newWorld(year, "", make(map[string]int)).runYear(); v != nil {
			t.Errorf("-seed %d: %s: %s", year, v.invariant, v.detail)
		}
	}
}

// A defect is an injected design flaw that the simulation must detect.
type defect string

const (
	labelsReadOnce     defect = "labels and settings are read only when a call starts"
	dryRunIsReady      defect = "a dry run counts as readiness"
	readyForEver       defect = "readiness never lapses"
	codesNotCompared   defect = "bank codes are not compared"
	runsCountedByName  defect = "a renamed session runs the month again"
	noteOnEveryCall    defect = "every call writes a note"
	historyNotCompared defect = "an earlier month is prepared without a comparison"
	trustedEditions    defect = "one bank's claim of an edition is believed"

	nobodySpared    defect = "a month waits for every bank"
	startByIgnored  defect = "banks are left out before start_by"
	silentWhileBusy defect = "a long round has no heartbeats"
	disjointSubsets defect = "any 2t+1 banks may run"

	clocksNotCompared defect = "a bank with a wrong clock says that it is ready"
)

// finding holds the invariant that a defect violates and the first seed to try. An outdated seed
// only slows the search; -v prints the seed that worked.
type finding struct {
	invariant string
	seed      int
}

func TestSimulationFindsDefects(t *testing.T) {
	long.NoRace(t)
	findDefects(t, newWorld, map[defect]finding{
		labelsReadOnce:     {"inputs", 0},
		dryRunIsReady:      {"readiness", 0},
		readyForEver:       {"readiness", 14},
		codesNotCompared:   {"terms", 24},
		runsCountedByName:  {"runs", 7},
		noteOnEveryCall:    {"retries", 1},
		historyNotCompared: {"alarms", 5},
		trustedEditions:    {"blame", 34},
	})
	findDefects(t, newAbsenceWorld, map[defect]finding{
		nobodySpared:    {"liveness", 0},
		startByIgnored:  {"exclusion", 0},
		silentWhileBusy: {"exclusion", 14},
		disjointSubsets: {"quorum", 124},
	})
	findDefects(t, newSkewedWorld, map[defect]finding{clocksNotCompared: {"liveness", 1}})
}

func findDefects(t *testing.T, newWorld worldMaker, findings map[defect]finding) {
	const seeds = 200
	for defect, want := range findings {
		t.Run(string(defect), func(t *testing.T) {
			for i := range seeds {
				seed := (want.seed + i) % seeds
				v := newWorld(seed, defect, make(map[string]int)).runYear()
				if v != nil && v.invariant == want.invariant {
					t.Logf("seed %d: %s", seed, v.detail)
					return
				}
			}
			t.Errorf("no year violates the invariant %s", want.invariant)
		})
	}
}

// newWorld returns a world of 3 to 7 banks. Malicious banks are a minority of any roster.
func newWorld(seed int, d defect, counts map[string]int) *world {
	w := &world{Rand: rand.New(rand.NewPCG(uint64(seed), 0)), defect: d, now: 1 << 30, counts: counts}
	w.IntN(5) // the seeds in this file depend on this draw
	w.editions = []map[*period]agreement{{}}
	n := 3 + w.IntN(5)
	liars := w.IntN(1 + max(1, (n-2)/2))
	for i := range n {
		name := string(rune('a' + i))
		w.banks = append(w.banks, &bank{name: name, edition: 1, malicious: i < liars, months: make(map[*period]*bankMonth)})
	}
	return w
}

func (w *world) runYear() (found *violation) {
	defer func() {
		switch v := recover().(type) {
		case nil:
		case violation:
			found = &v
		default:
			panic(v)
		}
	}()
	for m := 1; m <= 12; m++ {
		w.openMonth(fmt.Sprintf("2030-%02d", m))
		pace := (1 + w.IntN(12)) * len(w.banks)
		for range w.IntN(40) {
			w.fault()
			for turns := w.IntN(pace); turns > 0 && len(w.running) > 0; turns-- {
				pick(w, w.running).turn()
			}
		}
		if m == 12 || w.IntN(4) > 0 { // otherwise the month overlaps with the next
			w.finishMonths()
		}
	}
	return nil
}

func (w *world) openMonth(name string) {
	p := &period{name: name, sessions: make(map[string]*session)}
	p.first.manifest = manifest{run: 1, maxRuns: 1, deadline: w.now + 20*day}
	if w.IntN(20) == 0 {
		p.first.deadline = w.now + 6*hour
	}
	if w.threshold > 0 {
		p.first.startBy = w.now + pick(w, []int64{-day, 4 * hour, day})
	}
	w.open = append(w.open, p)
	for _, b := range w.banks {
		own := &bankMonth{accepted: make(map[string]bool), waited: make(map[string]bool)}
		own.released = make(map[export]bool)
		own.export.missing = w.IntN(12) == 0
		own.disks = [2]disk{{kept: make(map[string]folder)}, {kept: make(map[string]folder)}}
		b.months[p] = own
	}
}

// fault injects one random event: a human action, a system event or a malicious message.
func (w *world) fault() {
	b, p := pick(w, w.banks), pick(w, w.open)
	if w.skewed && w.IntN(8) == 0 {
		w.clockFault(b)
		return
	}
	if w.threshold > 0 && w.IntN(3) == 0 {
		w.absenceFault(b, p)
		return
	}
	own := b.months[p]
	kind := pick(w, []string{
		"timer", "timer", "timer", "timer", "time", "status", "retries", "join", "all join", "repair", "invite",
		"dry run", "history", "twin", "kill", "kill", "stop", "labels", "reports", "export", "mapping", "lie", "lie",
	})
	if w.trace != nil {
		w.trace("== %s: %s %s", kind, b.name, p.name)
	}
	switch kind {
	case "timer":
		w.fireTimers()
	case "time":
		w.tick(w.Int64N(10 * hour))
	case "status":
		w.settle()
		w.checkStatus(p)
	case "retries":
		if w.IntN(3) == 0 {
			w.checkRetries(p)
		}
	case "join":
		b.edition += w.IntN(1 + len(w.editions) - b.edition)
	case "all join":
		w.joinAll()
	case "repair":
		w.repair(p)
	case "invite":
		w.invite(p, b)
	case "dry run":
		w.start(b, p, step.DryRun, 0)
	case "history":
		w.start(b, p, step.History, 0)
	case "twin":
		w.start(b, p, step.Run, 1)
	case "kill", "stop":
		w.interrupt(kind == "stop")
	case "labels":
		b.labels++
	case "reports":
		b.visible = !b.visible
	case "export":
		own.export = export{own.export.version + 1, w.IntN(4) == 0, w.IntN(4) == 0, w.IntN(4) == 0}
	case "mapping":
		own.broken = w.IntN(3) == 0
	case "lie":
		w.misbehave(pick(w, w.banks[:2]), p)
	}
}

func (w *world) fireTimers() {
	for _, p := range w.open {
		for _, b := range w.banks {
			w.start(b, p, step.Run, 0)
		}
	}
}

func (w *world) joinAll() {
	for _, b := range w.banks {
		b.edition = len(w.editions)
	}
}

func (w *world) interrupt(gently bool) {
	if len(w.running) == 0 {
		return
	}
	c := pick(w, w.running)
	if gently && c.memory.Loaded && !c.inSession {
		c.memory.Stopping = true
	} else {
		w.kill(c)
	}
}

// invite issues a new edition that randomly changes p's terms. Some banks adopt it immediately.
func (w *world) invite(p *period, b *bank) {
	d := w.latest(p)
	switch w.IntN(8) {
	case 0, 1:
		d.parameters++
	case 2, 3:
		d.codes++
	case 4:
		if len(w.banks) > 3 {
			d.without = pick(w, []string{"", b.name})
		}
	case 5: // rename the session, or restore its previous name
		d.run = max(1, d.run+pick(w, []int{-1, 1}))
	default: // schedule a repeat run
		d.run++
		d.maxRuns++
		d.deadline = w.now + 20*day
	}
	edition := maps.Clone(w.editions[len(w.editions)-1])
	edition[p] = d
	w.editions = append(w.editions, edition)
	for _, b := range w.banks {
		if w.IntN(3) > 0 {
			b.edition = len(w.editions)
		}
	}
}

// misbehave makes b, if malicious, publish a random event or abort an attempt without cause.
func (w *world) misbehave(b *bank, p *period) {
	if !b.malicious {
		return
	}
	w.counts["lies"]++
	view, _ := w.status(p)
	terms := w.terms(p, len(w.editions))
	id := pick(w, []string{view.Session, view.Session, terms.SessionOf(1 + w.IntN(4))})
	if w.IntN(4) == 0 {
		p.abort(id, b.name, p.session(id).seat(b.name).slots, pick(w, []string{"", "refused", "blame"}))
		return
	}
	event := schema.MonthEvent{
		Month: p.name, Session: id, Edition: pick(w, []uint32{1, terms.Edition, 1 << 20}),
		Terms: pick(w, [][32]byte{terms.Digest, terms.Digest, {}}), Time: pick(w, []int64{1, w.now, w.now + 999*day}),
		State: pick(w, []schema.MonthState{schema.MonthChecked, schema.MonthReady, schema.MonthStarting,
			schema.MonthPaused, schema.MonthFailed, schema.MonthSent, schema.MonthDone, schema.MonthSpent}),
	}
	if w.threshold > 0 && w.IntN(2) == 0 {
		event.State = pick(w, []schema.MonthState{schema.MonthStarting, schema.MonthAlive, schema.MonthAbsent})
	}
	if w.threshold > 0 && event.State == schema.MonthStarting {
		event.Absent = 1<<w.IntN(9) | schema.Members(w.IntN(2)*w.IntN(256))
	}
	w.publish(p, b, event)
}

// repair simulates manual fixes at each bank: correcting the mapping, replacing a bad export or
// accepting its alarms.
func (w *world) repair(p *period) {
	for _, b := range w.banks {
		own := b.months[p]
		own.broken = false
		record := &own.disks[0].record
		locked := slices.ContainsFunc(w.running, func(c *invocation) bool { return c.disk == &own.disks[0] })
		shown := record.Alarms != nil && record.Export == fmt.Sprint(own.export.version, "/", w.latest(p).codes)
		switch {
		case own.export.missing, own.export.misfit, own.export.alarms && (!shown || locked):
			own.export = export{version: own.export.version + 1}
		case own.export.alarms:
			record.Accepted = "now"
			own.accepted[record.Export] = true
		}
	}
}

// settle runs all invocations until each is waiting or has exited.
func (w *world) settle() {
	for range 2000 {
		moved := false
		calls := w.running
		for _, i := range w.Perm(len(calls)) {
			moved = calls[i].turn() || moved
		}
		if !moved {
			return
		}
	}
	violate("liveness", "some calls never come to rest")
}

// livenessTimeout is how long a month may take to finish once faults have stopped.
const livenessTimeout = 8 * day

// finishMonths stops the faults and checks that the daily timers alone finish every open month that
// can still finish.
func (w *world) finishMonths() {
	if w.trace != nil {
		w.trace("== calm")
	}
	for _, c := range w.running {
		if c.disk != &c.own.disks[0] {
			w.kill(c)
		} else if c.pending != nil {
			c.turn()
		}
	}
	w.endAbsenceFaults()
	w.endClockFaults()
	w.joinAll()
	obstacles := make(map[*period]string)
	for _, p := range w.open {
		w.repair(p)
		obstacles[p] = w.obstacle(p)
	}
	mustFinish := func(p *period) bool { return obstacles[p] == "" && !w.finished(p) }
	keepWaiting := func(waited int64) bool { return waited < livenessTimeout && slices.ContainsFunc(w.open, mustFinish) }
	for waited := int64(0); waited == 0 || keepWaiting(waited); waited += 2 * hour {
		if waited%day == 0 {
			w.fireTimers()
		}
		w.settle()
		w.tick(2 * hour)
	}
	for _, p := range w.open {
		switch view, _ := w.status(p); {
		case w.finished(p):
			w.counts["months finished"]++
			w.counts["of them without a bank"] += min(1, len(view.Banks)-len(w.participants(p)))
		case mustFinish(p):
			violate("liveness", "%s does not finish: %+v", p.name, view)
		default:
			w.counts[fmt.Sprintf("months stopped by %s", obstacles[p])]++
		}
	}
	w.revive()
	w.open = nil
	w.deceived = false
	w.running = nil
}
