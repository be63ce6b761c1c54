package riskprop

import (
	"context"
	"sync"
	"time"

	"riskprop/party/client"
	"riskprop/party/month"
	"riskprop/schema"
)

// pacemaker publishes a bank's heartbeats beside the steps, any of which can take a large bank hours.
type pacemaker struct {
	mu      sync.Mutex
	pulse   month.Pulse
	session string
}

// set replaces the schedule by that of the latest fold.
func (p *pacemaker) set(pulse month.Pulse, session string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.pulse.Last != 0 { // the fold may lack the latest heartbeat
		pulse.Last = p.pulse.Last
	}
	p.pulse = pulse
	p.session = session
}

// take reports whether a heartbeat is due, and counts it.
func (p *pacemaker) take(now int64) (session string, due bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	due = p.pulse.Due(now)
	if due {
		p.pulse.Last = now
	}
	return p.session, due
}

// startPacemaker publishes heartbeats until the call ends, if the month can spare a bank.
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
			if session, due := w.pacemaker.take(now); due {
				_ = w.publish(ctx, terms.Event(schema.MonthAlive, session, now)) // the steps report a broken log
			}
		}
	})
}
