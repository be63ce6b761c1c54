package riskprop

import (
	"context"
	"sync"
	"time"

	"riskprop/party/client"
	"riskprop/party/human"
	"riskprop/party/month"
	"riskprop/party/month/step"
	"riskprop/schema"
)

// pacemaker schedules a bank's heartbeats. They are sent concurrently with the month's steps, which
// can take hours at a large bank.
type pacemaker struct {
	mu      sync.Mutex
	pulse   month.Pulse
	session string
	setAt   time.Time
}

// set replaces the heartbeat schedule with pulse, which was derived from the log.
func (p *pacemaker) set(pulse month.Pulse, session string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.pulse.Last != 0 { // keep the local value: the log as read so far may not include the latest heartbeat
		pulse.Last = p.pulse.Last
	}
	p.pulse = pulse
	p.session = session
	p.setAt = time.Now()
}

// due reports whether it is time for a heartbeat, and for which session. If the clock jumps
// forward, the first heartbeat is delayed until readLog has rechecked the clock and called p.set.
func (p *pacemaker) due(now int64) (session string, due bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	// leap is how far the wall clock has jumped ahead of the monotonic clock since setAt.
	leap := now - p.setAt.Unix() - int64(time.Since(p.setAt).Seconds())
	return p.session, p.pulse.Due(now) && (p.pulse.From == 0 || leap < month.ClockTolerance)
}

// markSent records the time of the latest heartbeat.
func (p *pacemaker) markSent(now int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pulse.Last = now
}

// startPacemaker publishes heartbeats in the background until the invocation ends. It does nothing
// in a dry run, or if the month requires every bank.
func (w *monthWork) startPacemaker(ctx context.Context) {
	terms := client.MonthTerms(w.terms)
	if terms.Spare == 0 || w.DryRun {
		return
	}
	ctx, cancel := context.WithCancel(ctx)
	var beating sync.WaitGroup
	w.cleanups = append(w.cleanups, beating.Wait, cancel)
	beating.Go(func() {
		for sleep(ctx, minPoll) == nil {
			now := time.Now().Unix()
			if session, due := w.pacemaker.due(now); due {
				_ = w.publish(ctx, terms.Event(schema.MonthAlive, session, now)) // the main loop reports log failures
				w.pacemaker.markSent(time.Now().Unix())
			}
		}
	})
}

// shouldDelayExclusion reports whether the given step would exclude a bank that might not really be
// silent. The bank's heads may have just arrived, or may be missing from the log's common stream. A
// malicious member can keep heads out of that stream.
func (w *monthWork) shouldDelayExclusion(ctx context.Context, next step.Step) (bool, error) {
	silent := next.Event.Absent
	if next.Kind == step.Withdraw {
		silent = next.Absent
	}
	if silent == 0 {
		return false, nil
	}
	// If the session's roster is already fixed, the event excludes nobody new.
	if _, fixed := w.reader.Absent(next.Event.Session); fixed {
		return false, nil
	}
	c := *w.member.client
	c.Hooks = Hooks{} // keep Lags from warning at every poll
	names := silent.Names(c.Consortium.Roster().Names())
	lags, err := c.Lags(ctx, w.member.log, names)
	if lags {
		w.notifier.WarnOnce("%s will not continue without %s, since the log may not deliver all heads: "+
			"ask the operator to run riskprop log watch and log check", w.month, human.List(names))
	}
	if err != nil || lags {
		return lags, err
	}
	unheard := w.reader.Unheard(w.Config.Name)
	err = w.readLog(ctx) // the silent banks' heads may have arrived since the last read
	return w.reader.Unheard(w.Config.Name) != unheard, err
}
