package audit

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"riskprop/party"
	"riskprop/party/human"
	"riskprop/party/session"
	"riskprop/schema"
)

// judge sets the session's outcome and decides whether it passes verification.
func (s *Session) judge(e *replayEnd, now time.Time) {
	where := fmt.Sprintf("round %d (%s)", s.status.Round, s.status.Name)
	_, history := e.machine.Position()
	s.History = fmt.Sprintf("%x", history)
	pastDeadline := s.status.Deadline != nil && now.After(*s.status.Deadline)
	switch {
	case s.State == session.Ended:
		s.Holds, s.Outcome = true, s.result()
	case s.State == session.Aborted && !errors.Is(e.failure, party.ErrSplit):
		s.setAborted(where)
		s.aborters = s.abortersAt(history)
		s.Holds = slices.Contains(s.aborters, s.status.EndedBy)
		if !s.Holds {
			s.Outcome = unknownOutcome
			s.Problem = fmt.Sprintf("records are missing: the log leads to %s, and when %s ended the session, "+
				"it had signed another history", where, s.status.EndedBy) + s.gap()
		}
	case e.failure != nil:
		s.judgeFailure(where, e.failure, history)
	case e.alone && pastDeadline:
		s.Holds, s.Outcome = true, "no common end, but enough is on the log to open the scores"
	default:
		s.Unfinished = true
		s.Outcome = "no end yet: it waits for " + s.awaited()
		s.Problem = "the log ends before the session does, which waits for " + s.awaited()
	}
	if later := s.membersPastEnd(); s.Holds && 2*len(later) > len(s.members) {
		s.Holds, s.Outcome = false, unknownOutcome
		s.Problem = fmt.Sprintf("the log has an end in %s, and yet %s have signed later rounds",
			where, human.List(later))
	}
	unconfirmed := e.machine.Done() || (s.voting && party.VerdictOf(e.failure) != party.VerdictUnfit)
	finders := s.signed.unfitReporters()
	if unconfirmed && s.Outcome != unknownOutcome && 2*len(finders) >= len(s.members) {
		s.Outcome = unknownOutcome
		s.refute(fmt.Sprintf("records are missing: %s have signed that the messages of a round do not fit "+
			"together, and the log does not lead there", human.List(finders)))
	}
	for _, f := range s.Findings {
		if f.Serious && (s.Holds || s.Unfinished) {
			s.refute(f.where() + " " + f.Text)
			if f.unsigned { // a head was lost from the file, so the replay wrongly took its sender for absent
				s.Outcome = unknownOutcome
			}
		}
	}
}

// refute marks the session as having failed verification, rather than as verified or unfinished.
func (s *Session) refute(problem string) {
	s.Holds, s.Unfinished = false, false
	s.Problem = problem
}

// membersPastEnd returns the members that signed a round after the one in which the replay stopped.
// One extra round is tolerated in key generations and protocol 6, which withhold some parts until
// all heads are on the log. An honest member may have read those parts and advanced before another
// member aborted.
func (s *Session) membersPastEnd() []string {
	last := s.status.Round
	if s.Protocol == schema.Keygen || s.manifest.OwnKey() {
		last++
	}
	return slices.DeleteFunc(slices.Clone(s.members), func(name string) bool { return s.signed.reached[name] <= last })
}

// result describes the outcome of a successful session.
func (s *Session) result() string {
	if s.Protocol == schema.Keygen {
		return "a key was generated"
	}
	if s.manifest.AlertShare > 0 {
		return "the alerts were opened"
	}
	return "the scores were opened"
}

// setAborted sets Outcome to say who aborted the session and why.
func (s *Session) setAborted(where string) {
	by, culprit := s.status.EndedBy, s.status.Culprit
	s.Outcome = fmt.Sprintf("no result: %s ended the session in %s, with the words %q", by, where, s.status.Reason)
	if s.manifest.OwnKey() && s.Code != "" {
		s.Outcome += " and the code " + s.Code
	}
	if s.NextAttempt != "" {
		s.Outcome += ". If the banks try again, the next attempt is " + s.NextAttempt
	}
	if culprit != "" {
		s.accusation = fmt.Sprintf("%s. %s blames %s. ", s.Outcome, by, culprit)
		s.Outcome = s.accusation + "This replay has not come to the error; one of the side of " + by + " can"
	}
}

// abortersAt returns the members that aborted at the point where the replay stopped. The history
// parameter is the transcript hash at that point. An abort carries the hash from the start of its
// sender's round, so hashes from the last two replayed rounds also match. Aborts in round 0 always
// match, since there is no transcript yet.
func (s *Session) abortersAt(history [32]byte) (members []string) {
	known := slices.Concat([][32]byte{history},
		s.signed.transcripts[s.status.Round], s.signed.transcripts[s.status.Round-1])
	for _, event := range s.signed.aborts {
		if event.Slot.Round == 0 || slices.Contains(known, event.Head.Transcript) {
			members = append(members, event.Slot.From)
		}
	}
	return members
}

// judgeFailure sets the outcome of a replay that ended in an error. The session still passes
// verification if a member aborted at the same point, unless the error indicates missing records or
// diverging logs.
func (s *Session) judgeFailure(where string, failure error, history [32]byte) {
	s.Outcome = fmt.Sprintf("no result: %v", failure)
	s.aborters = s.abortersAt(history)
	switch {
	// This case also applies if dropping members because of ErrSplit left too few to continue.
	case errors.Is(failure, party.ErrSplit):
		s.Outcome = unknownOutcome
		s.Problem = fmt.Sprintf("in %s records are missing, or the members have seen different logs, "+
			"or one has signed what it had not read", where)
		if gap := s.gap(); gap != "" {
			s.Problem += gap
		} else {
			s.Problem += fmt.Sprintf(": %v", failure)
		}
	case party.VerdictOf(failure) == party.VerdictMissing:
		s.Outcome, s.Problem = unknownOutcome, fmt.Sprintf("in %s: %v", where, failure)
	case s.aborters == nil:
		reason := strings.TrimPrefix(fmt.Sprint(failure), where+": ")
		s.Problem = fmt.Sprintf("in %s: %s, and no member has said so", where, reason)
	default:
		s.Holds = true
	}
}

// unknownOutcome is reported when the records do not establish how a session ended.
const unknownOutcome = "unknown, as the log failed verification"

// gap returns a sentence listing the heads missing from the last replayed round, ignoring members
// that were voted absent. It returns "" if none is missing or nobody signed a later round.
func (s *Session) gap() string {
	var missing []string
	hasLaterRound := false
	for head := range s.signed.heads {
		hasLaterRound = hasLaterRound || head.Round > s.status.Round
	}
	for _, r := range s.Rounds {
		for _, name := range r.Absent {
			head := party.Session{Proto: s.Protocol, ID: s.Session}.HeadSlot(r.Round, name)
			if hasLaterRound && r.Round == s.status.Round && !s.signed.heads[head] && !s.votedAbsent(name) {
				missing = append(missing, head.Subject())
			}
		}
	}
	if missing == nil {
		return ""
	}
	return ". Nothing valid is there under " + human.List(missing)
}
