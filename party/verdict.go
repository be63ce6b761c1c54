package party

import (
	"errors"

	"riskprop/schema"
)

// Verdict classifies the outcome of a session for one party.
type Verdict string

// Possible verdicts. All except VerdictFailed and VerdictInput mean that the session is over.
// Honest parties can reach different verdicts: for example, one party's refusal appears to the
// others as an abort.
const (
	VerdictDone     Verdict = "done"     // the session produced a result
	VerdictBlame    Verdict = "blame"    // a member broke the protocol; see Blame
	VerdictAborted  Verdict = "aborted"  // a member aborted; see Aborted
	VerdictRefused  Verdict = "refused"  // this party refused to continue; see Refusal
	VerdictSplit    Verdict = "split"    // the members' transcripts differ; see ErrSplit
	VerdictDisagree Verdict = "disagree" // the members' manifests, rosters or protocols differ
	VerdictMissing  Verdict = "missing"  // a part is missing from the log; see ErrMissing
	VerdictUnfit    Verdict = "unfit"    // a round's computation failed; see RoundError

	VerdictInput  Verdict = "input"  // this party's input changed (see ErrInput); the session can be resumed
	VerdictFailed Verdict = "failed" // this party failed or was stopped; the session can be resumed
)

// VerdictOf returns the verdict of a party whose run ended with err, which may be nil.
func VerdictOf(err error) Verdict {
	var blame *Blame
	var aborted *Aborted
	var refusal *Refusal
	var round *RoundError
	switch {
	case err == nil:
		return VerdictDone
	case errors.Is(err, ErrInput):
		return VerdictInput
	case errors.As(err, &blame):
		return VerdictBlame
	case errors.As(err, &aborted):
		return VerdictAborted
	case errors.As(err, &refusal):
		return VerdictRefused
	case errors.Is(err, ErrSplit):
		return VerdictSplit
	case errors.Is(err, schema.ErrDisagree):
		return VerdictDisagree
	case errors.Is(err, ErrMissing):
		return VerdictMissing
	case errors.As(err, &round):
		return VerdictUnfit
	}
	return VerdictFailed
}

// Ended reports whether the session is over. If it is not, restarting the party resumes it.
func (v Verdict) Ended() bool { return v != VerdictInput && v != VerdictFailed }

// IsWithdrawal reports whether a session has ended with err because a member has withdrawn; see
// [schema.Abort.IsWithdrawal]. Before protocol 6 no abort has a code, so the result is then
// meaningless.
func IsWithdrawal(err error) bool {
	aborted, ok := errors.AsType[*Aborted](err)
	if !ok || VerdictOf(err) != VerdictAborted {
		return false
	}
	return schema.Abort{Culprit: aborted.Culprit, Code: aborted.Code}.IsWithdrawal()
}

// Culprit returns the member that an error blames, or "".
func Culprit(err error) string {
	var blame *Blame
	var aborted *Aborted
	switch {
	case errors.As(err, &blame):
		return blame.Party
	case errors.As(err, &aborted):
		return aborted.Culprit
	}
	return ""
}
