package riskprop

import (
	"context"
	"fmt"
	"sync"
	"time"

	"riskprop/bus/jet"
	"riskprop/party/config"
	"riskprop/party/internal/store"
	"riskprop/party/ledger"
	"riskprop/party/session"
)

// hasBegun reports whether this member has begun the session, by its watermark or else by the log.
// It does not wait long for the log, since a refusal needs none.
func (r *run) hasBegun(ctx context.Context) bool {
	if store.Exists(r.watermarkFile().Path) {
		return true
	}
	log, done, err := r.Connect(ctx, jet.Config{RetryFor: 3 * time.Second})
	if err != nil {
		return false
	}
	defer done()
	_, err = session.SignedBy(ctx, log, r.named(), r.Config.Name)
	return err == nil
}

// checkFresh returns an error if the session is about a month and the data are of another one: by
// their dates, or because a session about another month has used them.
func (r *run) checkFresh() error {
	if !config.IsMonth(r.covers) {
		return nil
	}
	if err := r.ledger.CheckMonth(r.covers); err != nil || r.Config.Scores == "" {
		return err
	}
	earlier, _ := store.Runs(r.Config.Scores) // max_runs reports the error
	// The digest depends on the protocol, and last month's run may have had the other one.
	other := r.ledger.Rules
	other.Reconcile = !other.Reconcile
	readAgain := sync.OnceValues(func() (*ledger.Ledger, error) { return r.loadLedger(other) })
	for _, run := range earlier {
		var err error
		l := r.ledger
		about := run.Covers()
		if !config.IsMonth(about) || about == r.covers {
			continue
		}
		// Data whose dates are not of the run's month are not worth a second reading.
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
