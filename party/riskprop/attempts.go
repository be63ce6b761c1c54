package riskprop

import (
	"context"
	"errors"
	"fmt"
	"time"

	"riskprop/bus"
	"riskprop/party/bank/store"
	"riskprop/schema"
)

// runAttempts runs the session. Whenever a member withdraws before the scores, as one does that was
// restarted during the key generation, it continues with the next attempt. All members read the
// same abort, so they need not agree on that. A [Month] chooses its attempts itself.
func (r *run) runAttempts(ctx context.Context, log bus.Log) error {
	rules, digest := r.ledger.Rules, r.ledger.Digest()
	for number := 1; ; number++ {
		err := r.propagate(ctx, log)
		if !errors.As(err, new(withdrawal)) {
			return err
		}
		if number == schema.MaxAttempts {
			return fmt.Errorf("%s has used all its %d attempts, and in the last one %w. No score was sent: find the "+
				"cause, such as a second copy of a party with its own state folder (see docs/troubleshooting.md), "+
				"then start again with a new session id", r.name, number, err)
		}
		r.session = r.session.Renamed(schema.NextAttempt(r.session.ID))
		r.outcome.Attempt = r.session.ID
		r.Notify(Info, "%v. No score was sent, so the banks begin again as %s.", err, r.session.ID)
		// A later invocation reads all attempts again, so they must have the same data.
		if r.ledger, err = r.reloadLedger(rules, digest); err != nil {
			return fmt.Errorf("%w: restore them, and run the same command to resume", err)
		}
	}
}

// withdrawal wraps the abort that has ended an attempt, if the bank may begin the next attempt.
type withdrawal struct{ error }

func (w withdrawal) Unwrap() error { return w.error }

// lockInterval is how often a waiting copy of a party tries to take the session's lock.
const lockInterval = 100 * time.Millisecond

// lockSession waits until no other copy of the party that shares its state folder is running the
// attempt, and keeps them out until unlock is called. A second copy has not drawn the key's
// secrets, so it would otherwise withdraw from every attempt.
func (r *run) lockSession(ctx context.Context) (unlock func(), err error) {
	for told := false; ; told = true {
		unlock, err := r.Config.Store().LockSession(r.session.ID)
		if errors.Is(err, store.ErrNoLocks) {
			r.Notify(Warning, "%v: run only one copy of this party, or move its state folder", err)
			return func() {}, nil
		}
		if !errors.Is(err, store.ErrLocked) {
			return unlock, err
		}
		if !told {
			r.Notify(Info, "Another copy of %s is running %s, so this one waits until it has ended.",
				r.Config.Name, r.session.ID)
		}
		if err := sleep(ctx, lockInterval); err != nil {
			return nil, err
		}
	}
}
