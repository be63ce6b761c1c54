package riskprop

import (
	"cmp"
	"context"
	"slices"

	"riskprop/bus"
	"riskprop/party/human"
	"riskprop/party/riskprop/internal/sent"
)

// This file has all that a bank does differently in an outdated session: one of versions 1 to 3,
// one of version 4 with alerts, or one under an invitation of version 1. The rule is that a bank
// never sends its first score in such a session. It may still read how the session ended. A bank
// that has sent scores or recorded the run may finish, because another run would disclose more.

// outdatedError is returned if an outdated session cannot end without the bank's first score.
type outdatedError string

func (e outdatedError) Error() string { return string(e) }

func (r *run) errOutdated() error { return outdatedError(r.session.Notice()) }

func (r *run) isOutdated() bool { return r.outdated || !r.session.CanStart() }

// adoptSignedVersion reopens a session that the bank began when [Parameters] had another default
// version.
func (r *run) adoptSignedVersion(ctx context.Context) error {
	signed, err := r.SignedManifest(ctx, r.log, r.session.ID, r.Consortium)
	r.session = r.session.AsBegun(signed.Version)
	return err
}

// mayOnlyRead reports whether the bank must not write to the session. It fails if the session is
// outdated and the bank has not begun it, or if the log has lost the bank's records.
func (r *run) mayOnlyRead(ctx context.Context, log bus.Log) (bool, error) {
	if !r.isOutdated() {
		return false, nil
	}
	hasSent, err := r.limit().HasSent(ctx, log)
	if err != nil || hasSent {
		return false, err
	}
	signed, err := r.SignedManifest(ctx, log, r.session.ID, r.Consortium)
	if err == nil && signed.Version == 0 {
		err = cmp.Or(sent.CheckWatermark(ctx, r.Client, r.session, log), r.errOutdated())
	}
	return true, err
}

// checkFirstScore refuses the first score of an outdated session, unless the bank has recorded this
// very run. mayOnlyRead is not enough: it trusts parts, which are unsigned, and a log that was
// rolled back can lead to another key under the same session id.
func (r *run) checkFirstScore(h sent.History, own sent.Run) error {
	if r.isOutdated() && !slices.ContainsFunc(h.Runs, own.Is) {
		return r.errOutdated()
	}
	return nil
}

// warnOfOutdatedWait warns that the first scores of the awaited banks may never come.
func (r *run) warnOfOutdatedWait(awaited []string) {
	if r.isOutdated() {
		r.Notify(Warning, "with this release of riskprop, %s cannot send a first score in %s: "+
			"riskprop status names the step", human.List(awaited), r.session.ID)
	}
}
