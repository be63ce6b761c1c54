package month

import "riskprop/party/month/alarm"

const (
	// keygenRound is the first round of an attempt's key generation. It follows agree, seal-keys,
	// seal-secrets, match and accept.
	keygenRound = 5
	// freeKeys is the number of keys that a run may abandon without a review, unless a check fails.
	// Each restart during a key generation abandons one, so the review begins where the pauses do.
	freeKeys = FreeAttempts
	// abortUnfit is the abort code of a failed check.
	abortUnfit = "unfit"
)

// markAbandonedKeys marks the attempts in v.Closed that have abandoned a key, and sets v.Alarms and
// v.Review.
//
// Each such attempt may have been a malicious member's try to pass the verification. That member
// can withdraw with any abort code once it sees the challenge, or fall silent so that an honest
// member withdraws. So an attempt is counted whoever ended it, and for whatever reason.
func (f *Fold) markAbandonedKeys(v *View) {
	for i := range v.Closed {
		a := &v.Closed[i]
		if !f.terms.VerifiedKey || !f.beganKeygen(a.Session) || f.hasScores(a.Session) {
			continue
		}
		a.KeyRound = a.round
		abort := alarm.Abort{By: a.EndedBy, Session: a.Session, Round: a.round, Unfit: a.unfit}
		a.Warning = abort.String()
		v.Alarms = append(v.Alarms, alarm.NewKey(abort, a.Reason))
		v.Review = v.Review || a.unfit || len(v.Alarms) > freeKeys
	}
}

// beganKeygen reports whether more than Threshold banks, and so an honest one, have sent in the key
// generation of session.
func (f *Fold) beganKeygen(session string) bool {
	senders := 0
	for _, bank := range f.terms.Members {
		seat := f.Seat(session, bank)
		if seat.Heads > keygenRound+1 || (seat.Heads > keygenRound && !seat.Aborted) {
			senders++
		}
	}
	return senders > f.terms.Threshold
}
