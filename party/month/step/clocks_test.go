package step_test

import (
	"fmt"
	"testing"

	"riskprop/party/month"
	"riskprop/party/month/step"
	"riskprop/schema"
)

// newSkewedWorld returns a world in which bank and log clocks jump. Three seeds in four also enable
// start_by.
func newSkewedWorld(seed int, d defect, counts map[string]int) *world {
	w := newAbsenceWorld(seed, d, counts)
	if seed%4 == 3 {
		w = newWorld(seed, d, counts)
	}
	w.skewed = true
	return w
}

func (c *invocation) clock() int64 { return c.now + c.bank.skew }

// late reports whether d's deadline has passed on the bank's clock and, if connected, on the log's
// clock too.
func (c *invocation) late(d agreement) bool {
	return c.clock() > d.deadline && (c.fold == nil || c.now+c.logSkew > d.deadline)
}

func (w *world) publish(p *period, b *bank, event schema.MonthEvent) {
	p.log = append(p.log, entry{Record: month.Record{From: b.name, Event: &event, Stored: w.now + w.logSkew}})
}

// clockFault gives b's clock or the log's clock a random skew.
func (w *world) clockFault(b *bank) {
	skew := pick(w, []int64{-1, 1}) * pick(w, []int64{0, 600, hour, month.ClockTolerance - 1, 4 * hour, day, 400 * day})
	if w.IntN(6) == 0 {
		w.logSkew = skew
	} else {
		b.skew = skew
	}
	if w.trace != nil {
		w.trace("== clocks: %s %d, the log %d", b.name, b.skew, w.logSkew)
	}
}

// endClockFaults corrects the log's clock and any bank clock outside the tolerance. In a skewed
// world, dead banks then resume running, each with a different wrong clock.
func (w *world) endClockFaults() {
	w.logSkew = 0
	for i, b := range w.banks {
		if max(b.skew, -b.skew) >= month.ClockTolerance {
			b.skew = 0
		}
		if b.dead && w.skewed {
			b.skew = pick(w, []int64{-day, day}) * int64(2+i)
			b.runsWithWrongClock = true
		}
	}
}

// clockWorld returns a world of five honest banks, and a month that may run without one of them
// after a day.
func clockWorld() (*world, *period) {
	w := newWorld(0, "", make(map[string]int))
	w.threshold = 1
	w.banks = nil
	for _, name := range "abcde" {
		w.banks = append(w.banks, &bank{name: string(name), edition: 1, months: make(map[*period]*bankMonth)})
	}
	w.openMonth("2030-01")
	p := w.open[0]
	p.first.deadline = w.now + 20*day
	p.first.startBy = w.now + day
	w.repair(p)
	return w, p
}

// runFor simulates the given number of seconds, restarting exited invocations every half hour.
func (w *world) runFor(seconds int64) {
	for end := w.now + seconds; w.now < end; w.tick(hour / 2) {
		w.fireTimers()
		w.settle()
	}
}

func TestClocks(t *testing.T) {
	wantResults := func(t *testing.T, w *world, p *period, banks int) {
		t.Helper()
		if view, _ := w.status(p); !w.finished(p) || len(w.participants(p)) != banks {
			t.Errorf("want results at %d banks: %+v", banks, view)
		}
	}
	for _, skew := range []int64{month.ClockTolerance, -month.ClockTolerance, 2 * day, -2 * day, 400 * day} {
		run := func(name string, story func(*testing.T, *world, *period, *bank)) {
			t.Run(fmt.Sprint(name, " ", skew), func(t *testing.T) {
				w, p := clockWorld()
				story(t, w, p, w.banks[0])
			})
		}
		run("told, then corrected", func(t *testing.T, w *world, p *period, b *bank) {
			b.skew = skew
			for _, mode := range []step.Mode{step.DryRun, step.Run, step.Run} {
				c := w.start(b, p, mode, 0)
				w.settle()
				if c.end != step.Clock {
					t.Errorf("mode %d ends with %q", mode, c.end)
				}
			}
			if len(p.log) != 1 || p.log[0].Event.State != schema.MonthFailed {
				t.Errorf("the log has %+v", p.log)
			}
			b.skew = 0
			w.runFor(1)
			wantResults(t, w, p, 5)
		})
		run("jump while waiting", func(t *testing.T, w *world, p *period, b *bank) {
			w.start(b, p, step.Run, 0)
			w.settle()
			b.skew = skew
			w.runFor(day + grace + hour)
			wantResults(t, w, p, 4)
		})
		run("jump in a session", func(t *testing.T, w *world, p *period, b *bank) {
			w.fireTimers()
			for p.session("run-2030-01-1").seat(b.name).heads == 0 {
				pick(w, w.running).turn()
			}
			b.skew = skew
			w.running = nil
			w.runFor(1)
			wantResults(t, w, p, 5)
		})
		run("the log's is wrong", func(t *testing.T, w *world, p *period, _ *bank) {
			w.logSkew = skew
			w.runFor(hour)
			wantResults(t, w, p, 5)
		})
		run("and the first caller returns a day later", func(t *testing.T, w *world, p *period, b *bank) {
			w.logSkew = skew
			w.tick(day)
			w.start(b, p, step.Run, 0)
			w.settle()
			b.dead = true
			w.runFor(day)
			b.dead = false
			w.runFor(hour)
			wantResults(t, w, p, 5)
		})
	}
	w, p := clockWorld()
	w.banks[0].skew = month.ClockTolerance - 1
	w.banks[1].skew = 1 - month.ClockTolerance
	w.runFor(1)
	wantResults(t, w, p, 5)
}

func TestBankWithSlowClockStaysReady(t *testing.T) {
	w, p := clockWorld()
	w.banks[0].skew = 1 - month.ClockTolerance
	w.banks[1].dead = true
	for range 20 {
		w.runFor(1)
		if view, _ := w.status(p); view.StandingOf("a") != month.Ready {
			t.Fatalf("%+v", view)
		}
	}
}
