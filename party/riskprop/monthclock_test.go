package riskprop

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/month"
)

func TestCheckClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := &monthWork{
			Month: &Month{Party: Party{Config: &config.Party{Name: "a"}}}, member: new(member),
			reader: &client.MonthReader{Fold: month.New(month.Terms{Members: []string{"a", "b", "c"}})},
		}
		for _, c := range []struct {
			name        string
			skew, delay time.Duration
			err         error
			wrong       bool
		}{
			{name: "ahead", skew: 3 * time.Hour, wrong: true},
			{name: "another time zone", skew: 2 * time.Hour},
			{name: "behind", skew: -24 * time.Hour, wrong: true},
			{name: "no answer", skew: -24 * time.Hour, err: errors.New("denied")},
			{name: "a slow answer", delay: 4 * time.Hour},
		} {
			asked := 0
			w.member.logTime = func(context.Context) (time.Time, error) {
				asked++
				time.Sleep(c.delay)
				return time.Now().Add(-c.skew), c.err
			}
			w.checkClock(t.Context())
			w.checkClock(t.Context())
			if w.call.WrongClock != c.wrong || (asked != 1 && c.delay == 0) {
				t.Errorf("%s: wrong is %t after %d requests", c.name, w.call.WrongClock, asked)
			}
			w.clock.at = w.clock.at.Add(time.Hour) // as if the clock were set back
		}
	})
}

func TestClockJumpDoesNotStartHeartbeats(t *testing.T) {
	const day = 24 * 60 * 60
	now := time.Now().Unix()
	for from, want := range map[int64]bool{now + day: false, 0: true} {
		var p pacemaker
		p.set(month.Pulse{From: from, Interval: 1}, "run")
		if _, due := p.due(now + 2*day); due != want {
			t.Errorf("from %d: due is %t", from, due)
		}
	}
}
