package riskprop

import (
	"context"
	"fmt"
	"sync"
	"time"

	"riskprop/bus/jet"
	"riskprop/party/bank/store"
	"riskprop/party/dates"
	"riskprop/party/ledger"
	"riskprop/party/session"
)

// hasBegun reports whether the watermark file or the log shows that this member has begun the
// session. It uses a short connection timeout, so that an unreachable log does not hold up the
// caller's rejection of stale data.
func (r *run) hasBegun(ctx context.Context) bool {
	if store.Exists(r.watermarkFile().Path) {
		return true
	}
	log, done, err := r.Connect(ctx, jet.Config{RetryFor: 3 * time.Second})
	if err != nil {
		return false
	}
	defer done()
	_, err = session.SignedBy(ctx, log, r.logSession(), r.Config.Name)
	return err == nil
}

// checkFresh returns an error if the session covers a month but the data belong to a different one,
// judging by their dates or by their use in an earlier run.
func (r *run) checkFresh() error {
	if !dates.IsMonth(r.covers) {
		return nil
	}
	if err := r.ledger.CheckMonth(r.covers); err != nil || r.Config.Scores == "" {
		return err
	}
	earlier, _ := store.Runs(r.Config.Scores) // the max_runs check reports this error
	// The digest depends on Rules.Reconcile, which an earlier run may have set differently.
	other := r.ledger.Rules
	other.Reconcile = !other.Reconcile
	readAgain := sync.OnceValues(func() (*ledger.Ledger, error) { return r.loadLedger(other) })
	for _, run := range earlier {
		var err error
		l := r.ledger
		about := run.Covers()
		if !dates.IsMonth(about) || about == r.covers {
			continue
		}
		// Reread the data with the earlier run's setting, unless the dates already rule out that
		// run's month.
		if run.Rules.Reconcile == other.Reconcile && l.CheckMonth(about) == nil {
			l, err = readAgain()
		}
		if err == nil && run.Data.Digest == fmt.Sprintf("%x", l.Digest()) {
			return fmt.Errorf("the data in %s were already used by %s for %s: replace them with the files for %s",
				r.dataName(), run.Session, about, r.covers)
		}
	}
	return nil
}
