package replaytest

import (
	"errors"
	"fmt"

	"riskprop/party"
	"riskprop/party/keygen"
	"riskprop/party/propagate"
)

// errWaiting means that the log ended before the session did.
var errWaiting = errors.New("the log ends before the session")

// outcome describes how a session ended for one reader.
type outcome struct {
	verdict party.Verdict
	culprit string
	history string // on success, the transcript and the excluded members
	result  string // on success, the reader's output, including secrets
	err     error

	withheld bool // the reader stopped while waiting for withheld parts
}

func outcomeOf(m *party.Machine, err error) outcome {
	if !m.Done() {
		if err == nil {
			err = errWaiting
		}
		return outcome{verdict: party.VerdictOf(err), culprit: party.Culprit(err), err: err,
			withheld: m.HeadsComplete() && len(m.Waiting()) > 0}
	}
	_, transcript := m.Position()
	o := outcome{verdict: party.VerdictDone, history: fmt.Sprintf("%x without %v", transcript, m.Excluded())}
	for _, reason := range m.LeaveReasons() {
		o.culprit += party.Culprit(reason)
	}
	switch done := m.Round().(type) {
	case *keygen.Done:
		o.result = fmt.Sprint(done.ID, done.Share)
	case *propagate.Done:
		o.result = fmt.Sprint(done.Scores, done.Err, done.Report.Alerts)
	}
	return o
}

func (o outcome) String() string {
	return fmt.Sprintf("{%s %q %s %.200s: %v}", o.verdict, o.culprit, o.history, o.result, o.err)
}

func (o outcome) equal(other outcome) bool {
	return o.verdict == other.verdict && o.culprit == other.culprit &&
		o.history == other.history && o.result == other.result
}

// confirms reports whether the auditor's outcome o agrees with the publicly verifiable part of own,
// a party's outcome.
func (o outcome) confirms(own outcome) bool {
	blame, blames := errors.AsType[*party.Blame](own.err)
	if (blames && blame.Private) || own.verdict == party.VerdictRefused {
		return o.culprit == "" || o.culprit == own.culprit
	}
	// An abort takes effect without waiting for withheld parts. The auditor may therefore see an
	// abort that blames a member, but not the parts that prove the fault.
	unverifiedAbort := o.verdict == party.VerdictAborted && o.withheld
	return (o.verdict == own.verdict || unverifiedAbort) && o.culprit == own.culprit && o.history == own.history
}
