package riskprop

import (
	"cmp"
	"context"
	"errors"

	"riskprop/party/bank/store"
	"riskprop/party/month/step"
	"riskprop/schema"
)

// recoverPrevious recovers the previous month's scores from the log if they are lost, so that this
// month can be compared with them. A timer never runs a finished month again. Call it only when
// this month has nothing left to do, since the other banks must not wait for it.
func (w *monthWork) recoverPrevious(ctx context.Context) {
	month := w.reports.LostBefore(w.month)
	if month == "" {
		return
	}
	if record, _ := w.folders.Record(month); !record.Finished() { // a repeat will bring new scores
		return
	}
	m, err := LoadMonth(w.configFile, string(month))
	if err == nil {
		m.Conn = w.Conn
		m.Hooks = w.Hooks
		m.Program = w.Program
		m.Detailed = w.Detailed
		err = newMonthWork(m, w.folders.CacheFailed).recoverScores(ctx)
	}
	if err != nil && !errors.Is(err, store.ErrLocked) {
		w.Hooks.Notify(Warning, "cannot recover the scores of %s: %v. The next run will retry. If the log no longer "+
			"has that month, restore its %s from a backup", month, err, store.ScoresFile)
	}
}

// recoverScores replays the month's finished session. Unlike run, it does not wait for the servers
// to come up or for other banks, begins no session, and changes neither the report nor the cases.
func (w *monthWork) recoverScores(ctx context.Context) error {
	if err := w.setUp(); err != nil {
		return err
	}
	w.scoresOnly = true
	return w.withLock(func() error {
		if err := w.open(ctx); err != nil {
			return err
		}
		if err := w.dial(ctx, shortWait); err != nil {
			return err
		}
		s, err := w.snapshot()
		if err != nil || s.Results {
			return err
		}
		next, last := step.Next(s), s.Fold.Last(s.Self)
		if next.Kind != step.TakePart || last.Session != next.Session || last.State != schema.MonthDone {
			return errors.New("its latest session is not finished on the log")
		}
		err = w.takePart(ctx, next)
		return cmp.Or(err, w.sessionErr)
	})
}
