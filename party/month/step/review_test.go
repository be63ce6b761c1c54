package step_test

import (
	"testing"

	"riskprop/party/month"
	"riskprop/party/month/step"
	"riskprop/schema"
)

// reviewer is a bank with loaded data, in a month whose attempts member d keeps ending.
type reviewer struct{ step.Snapshot }

func newReviewer(spare int) *reviewer {
	terms := month.Terms{Month: "2030-01", Session: "run", Members: []string{"a", "b", "c", "d"}, Threshold: 1,
		Retries: true, VerifiedKey: true, Spare: spare, Grace: 60}
	in := step.Inputs{Export: "export", Training: "labels"}
	return &reviewer{step.Snapshot{Self: "a", Now: day, Terms: terms, Inputs: in, Fold: month.New(terms),
		Record: step.Record{}.Rebuilt(in, nil), Call: step.Call{Loaded: true}}}
}

// abandon ends the current attempt during its key generation, with an abort that has code.
func (r *reviewer) abandon(code string) {
	const rounds = 9
	id := r.Fold.View(r.Now).Session
	for round := range rounds {
		for _, name := range r.Terms.Members {
			r.Fold.Apply(month.Record{From: name, Session: id, Round: round})
		}
	}
	r.Fold.Apply(month.Record{From: "d", Session: id, Round: rounds, Abort: &schema.Abort{Code: code}})
}

// want performs steps until the bank waits or exits, and checks that step and the bank's last
// event.
func (r *reviewer) want(t *testing.T, kind step.Kind, state schema.MonthState) {
	t.Helper()
	for {
		switch next := step.Next(r.Snapshot); next.Kind {
		case step.Save:
			r.Record = next.Record
		case step.Prepare:
			r.Record = r.Record.Rebuilt(next.Inputs, nil)
		case step.Announce:
			r.Fold.Apply(month.Record{From: r.Self, Event: &next.Event})
		default:
			if got := r.Fold.Last(r.Self).State; next.Kind != kind || got != state {
				t.Fatalf("the step is %s after the event %s, want %s after %s", next.Kind, got, kind, state)
			}
			return
		}
	}
}

// No abort code evades the review. A bank that could be omitted announces a pause instead of an
// alarm, so that the others wait for its review.
func TestAbandonedKeysRaiseAlarms(t *testing.T) {
	for spare, stopped := range []schema.MonthState{schema.MonthAlarm, schema.MonthPaused} {
		for _, code := range []string{"", "blame", "deadline", "unfit"} {
			r := newReviewer(spare)
			if code != "unfit" {
				for range month.FreeAttempts {
					r.abandon(code)
				}
				r.want(t, step.Wait, schema.MonthReady)
			}
			for range 2 { // an acceptance does not cover later attempts
				r.abandon(code)
				r.want(t, step.Alarm, stopped)
				r.Inputs.Export += " changed"
				r.want(t, step.Alarm, stopped)
				r.Record = step.Record{} // the data folder is lost
				r.want(t, step.Alarm, stopped)
				r.Record.Accepted = "today"
				r.want(t, step.Wait, schema.MonthReady)
				r.Inputs.Training += " changed"
				r.want(t, step.Wait, schema.MonthReady)
			}
		}
	}
}
