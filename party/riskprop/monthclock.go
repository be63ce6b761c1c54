package riskprop

import (
	"context"
	"time"

	"riskprop/party/client"
)

// clockCheck is the latest comparison of this machine's clock with the log's.
type clockCheck struct {
	at   time.Time     // time of the check, with no monotonic reading, so a clock jump forces a recheck
	skew time.Duration // local time minus log time; 0 if unknown
	text string
}

// refresh compares the clocks, at most once a minute.
func (c *clockCheck) refresh(ctx context.Context, logTime func(context.Context) (time.Time, error)) {
	if time.Since(c.at).Abs() < time.Minute {
		return
	}
	*c = clockCheck{at: time.Now().Round(0)}
	if logNow, err := logTime(ctx); err == nil {
		c.skew, c.text = client.CompareClocks(c.at, logNow, time.Now())
	}
}

// checkClock records whether the local clock is wrong, and warns when its skew rises above
// client.MaxSkew.
func (w *monthWork) checkClock(ctx context.Context) {
	warned := w.clock.skew.Abs() > client.MaxSkew
	w.clock.refresh(ctx, w.member.logTime)
	w.call.Skew = int64(w.clock.skew.Seconds())
	w.call.WrongClock = w.reader.WrongClock(w.Config.Name, w.call.Skew)
	if !warned && w.clock.skew.Abs() > client.MaxSkew {
		w.Hooks.Notify(Warning, "%s: correct whichever is wrong", w.clock.text)
	}
}
