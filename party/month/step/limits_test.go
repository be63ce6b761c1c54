package step_test

import (
	"slices"
	"testing"

	"riskprop/party/month"
	"riskprop/party/month/step"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// quietWorld returns a world with one open month and valid exports. The first bank is malicious.
func quietWorld() (*world, *period) {
	w := newWorld(0, "", make(map[string]int))
	w.banks[0].malicious = true
	w.openMonth("2030-01")
	p := w.open[0]
	p.first.deadline = w.now + 20*day
	w.repair(p)
	return w, p
}

// The limits match docs/monthly.md and party/SECURITY.md. They assume a 20-day month in which
// exited invocations are restarted within an hour.
func TestLastingFaultsDoNotFillTheLog(t *testing.T) {
	for name, c := range map[string]struct {
		fault            func(*world, *period)
		attempts, events int
	}{
		"a missing export":        {func(w *world, p *period) { w.banks[0].months[p].export.missing = true }, 0, 120},
		"exports that do not fit": {func(w *world, p *period) { w.banks[0].months[p].export.misfit = true }, 8, 30},
		"a member that keeps aborting": {func(w *world, p *period) {
			view, _ := w.status(p)
			if s := p.session(view.Session); s.seat("b").heads > 0 {
				p.abort(view.Session, "a", s.seat("a").slots, "")
			}
		}, 21, 70},
	} {
		t.Run(name, func(t *testing.T) {
			long.NoRace(t)
			w, p := quietWorld()
			for ; w.now < p.first.deadline; w.now += hour {
				w.fireTimers()
				for moved := true; moved; {
					c.fault(w, p)
					moved = false
					for _, call := range w.running {
						moved = call.turn() || moved
					}
				}
			}
			events := 0
			for _, e := range p.log {
				if e.From == "b" && e.Event != nil {
					events++
				}
			}
			if view, _ := w.status(p); len(view.Closed) != c.attempts || events > c.events {
				t.Errorf("%d attempts, and %d events of a bank", len(view.Closed), events)
			}
		})
	}
}

// Without beginning a session, a malicious bank cannot make honest banks exit or appear to be
// delaying the month.
func TestFalseEventsDoNotStopOrBlameHonestBanks(t *testing.T) {
	w, p := quietWorld()
	w.banks[0].months[p].export.missing = true
	terms := w.terms(p, 1)
	say := func(state schema.MonthState, id string) {
		event := schema.MonthEvent{Month: p.name, State: state, Session: id, Edition: 1, Terms: terms.Digest}
		event.Time = w.now
		p.log = append(p.log, entry{Record: month.Record{From: "a", Event: &event}})
		w.settle()
		view, _ := w.status(p)
		awaited := slices.ContainsFunc(view.Banks[1:], func(b month.Bank) bool { return b.Awaited })
		if awaited || len(w.running) != len(w.banks)-1 {
			t.Fatalf("%d calls after %s: %+v", len(w.running), state, view)
		}
	}
	w.fireTimers()
	for attempt := 1; attempt < 50; attempt++ {
		id := terms.SessionOf(attempt)
		say(schema.MonthSpent, id)
		say(schema.MonthReady, id)
		p.abort(id, "a", 0, "")
	}
}

// quietAbsenceWorld returns a world with four banks and one month past its start_by. The first bank
// may be malicious.
func quietAbsenceWorld() (*world, *period) {
	w := newAbsenceWorld(0, "", make(map[string]int))
	w.banks = w.banks[:4]
	w.threshold = 1
	w.openMonth("2030-01")
	p := w.open[0]
	p.first.startBy = w.now - day
	p.first.deadline = w.now + 20*day
	w.repair(p)
	return w, p
}

// A malicious bank makes all invocations exit, then becomes ready while one bank has yet to
// restart. That bank must not be excluded.
func TestExitedBankIsNotExcluded(t *testing.T) {
	for _, lie := range []string{"a failure", "scores"} {
		w, p := quietAbsenceWorld()
		terms := w.terms(p, 1)
		say := func(state schema.MonthState, id string) {
			event := terms.Event(state, id, w.now)
			p.log = append(p.log, entry{Record: month.Record{From: "a", Event: &event}})
		}
		liar := p.session(terms.Session).seat("a")
		for w.fireTimers(); liar.heads < acceptRound; {
			pick(w, w.running).turn()
		}
		if lie == "scores" {
			say(schema.MonthSent, terms.Session)
		}
		w.die(w.banks[0])
		p.abort(terms.Session, "a", liar.slots, "refused")
		w.settle()
		if len(w.running) > 0 {
			t.Fatalf("%s: %d calls go on", lie, len(w.running))
		}
		say(schema.MonthReady, terms.SessionOf(2))
		w.banks[0].dead = false
		for _, b := range w.banks[:3] {
			w.start(b, p, step.Run, 0)
		}
		for range 48 {
			w.settle()
			w.tick(hour / 2)
		}
		w.fireTimers()
		w.settle()
		if view, _ := w.status(p); len(view.Names(month.Done)) != len(w.banks) {
			t.Errorf("%s: %+v", lie, view)
		}
	}
}

// A malicious bank makes another exhaust its event quota. The victim must not be excluded after it
// restarts.
func TestThrottledBankIsNotLeftOut(t *testing.T) {
	w, p := quietAbsenceWorld()
	c := w.start(w.banks[3], p, step.Run, 0)
	for attempt := 1; attempt <= 40; attempt++ {
		p.abort(w.terms(p, 1).SessionOf(attempt), "a", 0, "")
		w.settle()
	}
	c.memory.Stopping = true
	w.settle()
	w.fireTimers()
	for range 24 {
		w.settle()
		w.tick(hour / 2)
	}
	if view, _ := w.status(p); len(view.Names(month.Done)) != len(w.banks) {
		t.Errorf("%+v", view.Banks)
	}
}

// Heartbeats must continue during loading, which at a large bank can outlast the grace period.
func TestRestartedBankSendsHeartbeatsWhileLoading(t *testing.T) {
	w, p := quietAbsenceWorld()
	w.start(w.banks[3], p, step.Run, 0)
	w.settle()
	w.running = nil
	c := w.start(w.banks[3], p, step.Run, 0)
	for c.pending == nil || c.pending.Kind != step.Load {
		c.turn()
	}
	w.tick(hour)
	if !c.beating {
		t.Error("it has no heartbeats")
	}
}

// A late bank must learn that it missed the first run, even after a repeat was scheduled and
// cancelled.
func TestLatecomerAfterAnUndoneRepeat(t *testing.T) {
	w, p := quietAbsenceWorld()
	w.die(w.banks[3])
	repeat := p.first
	repeat.run++
	repeat.maxRuns++
	for _, d := range []agreement{p.first, repeat, p.first} {
		w.editions = append(w.editions, map[*period]agreement{p: d})
		w.joinAll()
		w.fireTimers()
		for range 8 {
			w.settle()
			w.tick(hour / 2)
		}
	}
	w.banks[3].dead = false
	late := w.start(w.banks[3], p, step.Run, 0)
	w.settle()
	if late.end != step.LeftOut {
		t.Errorf("its call ends with %q", late.end)
	}
}

// An aborted attempt stays current if a bank claims to have sent scores. A silent member must not
// then trigger another abort.
func TestClosedAttemptGetsNoMoreAborts(t *testing.T) {
	w, p := quietAbsenceWorld()
	terms := w.terms(p, 1)
	s := p.session(terms.Session)
	for w.fireTimers(); s.seat("a").heads < acceptRound; {
		pick(w, w.running).turn()
	}
	w.die(w.banks[3])
	p.abort(terms.Session, "b", s.seat("b").slots, "")
	w.settle()
	for range 8 {
		w.tick(hour / 2)
	}
	claim := terms.Event(schema.MonthSpent, terms.Session, w.now)
	p.log = append(p.log, entry{Record: month.Record{From: "a", Event: &claim}})
	w.settle()
	if len(s.aborts) != 1 {
		t.Errorf("%+v", s.aborts)
	}
}
