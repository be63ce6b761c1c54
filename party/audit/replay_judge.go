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

// judge says how the session ended, and whether it holds.
func (s *Session) judge(e *end, now time.Time) {
	where := fmt.Sprintf("round %d (%s)", s.status.Round, s.status.Name)
	_, history := e.machine.Position()
	s.History = fmt.Sprintf("%x", history)
	over := s.status.Deadline != nil && now.After(*s.status.Deadline)
	switch {
	case s.State == session.Ended:
		s.Holds, s.Outcome = true, s.result()
	case s.State == session.Aborted && !errors.Is(e.failure, party.ErrSplit):
		s.setAborted(where)
		s.enders = s.endedHere(history)
		s.Holds = slices.Contains(s.enders, s.status.EndedBy)
		if !s.Holds {
			s.Outcome = unknownOutcome
			s.Problem = fmt.Sprintf("records are missing: the log leads to %s, and when %s ended the session, "+
				"it had signed another history", where, s.status.EndedBy) + s.gap()
		}
	case e.failure != nil:
		s.fail(where, e.failure, history)
	case e.alone && over:
		s.Holds, s.Outcome = true, "no common end, but enough is on the log to open the scores"
	default:
		s.Unfinished = true
		s.Outcome = "no end yet: it waits for " + s.awaited()
		s.Problem = "the log ends before the session does, which waits for " + s.awaited()
	}
	if later := s.beyondEnd(); s.Holds && 2*len(later) > len(s.members) {
		s.Holds, s.Outcome = false, unknownOutcome
		s.Problem = fmt.Sprintf("the log has an end in %s, and yet %s have signed later rounds",
			where, human.List(later))
	}
	unconfirmed := e.machine.Done() || (s.voting && party.VerdictOf(e.failure) != party.VerdictUnfit)
	if finders := s.signed.unfit(); unconfirmed && s.Outcome != unknownOutcome && 2*len(finders) >= len(s.members) {
		s.Outcome = unknownOutcome
		s.refute(fmt.Sprintf("records are missing: %s have signed that the messages of a round do not fit "+
			"together, and the log does not lead there", human.List(finders)))
	}
	for _, f := range s.Findings {
		if f.Serious && (s.Holds || s.Unfinished) {
			s.refute(f.where() + " " + f.Text)
			if f.unsigned { // the replay has taken a lost head for an absent member
				s.Outcome = unknownOutcome
			}
		}
	}
}

// refute records why the session does not hold, whatever may follow on the log.
func (s *Session) refute(problem string) {
	s.Holds, s.Unfinished = false, false
	s.Problem = problem
}

// beyondEnd returns the members that have taken part in a round to which nobody can have come if
// the session ended where the replay did. In a key generation and in protocol 6 an honest member may
// be one round ahead: it has read withheld parts before another one ended the session.
func (s *Session) beyondEnd() []string {
	last := s.status.Round
	if s.Protocol == schema.Keygen || s.manifest.OwnKey() {
		last++
	}
	return slices.DeleteFunc(slices.Clone(s.members), func(name string) bool { return s.signed.reached[name] <= last })
}

// result says what a session has led to that ended well.
func (s *Session) result() string {
	if s.Protocol == schema.Keygen {
		return "a key was generated"
	}
	if s.manifest.AlertShare > 0 {
		return "the alerts were opened"
	}
	return "the scores were opened"
}

// setAborted sets the outcome to who ended the session, and why.
func (s *Session) setAborted(where string) {
	by, culprit := s.status.EndedBy, s.status.Culprit
	s.Outcome = fmt.Sprintf("no result: %s ended the session in %s, with the words %q", by, where, s.status.Reason)
	if s.manifest.OwnKey() && s.Code != "" {
		s.Outcome += " and the code " + s.Code
	}
	if culprit != "" {
		s.accusation = fmt.Sprintf("%s. %s blames %s. ", s.Outcome, by, culprit)
		s.Outcome = s.accusation + "This replay has not come to the error; one of the side of " + by + " can"
	}
}

// endedHere returns the members that have ended the session where the replay did. They sign the
// transcript before their round, which is the last one on the log or the one before. Before the
// first round there is nothing to sign.
func (s *Session) endedHere(history [32]byte) (members []string) {
	known := slices.Concat([][32]byte{history},
		s.signed.transcripts[s.status.Round], s.signed.transcripts[s.status.Round-1])
	for _, event := range s.signed.aborts {
		if event.Slot.Round == 0 || slices.Contains(known, event.Head.Transcript) {
			members = append(members, event.Slot.From)
		}
	}
	return members
}

// fail judges an error that the replay has found. If a member has ended the session there as well, the
// members came to the same, and the session holds.
func (s *Session) fail(where string, failure error, history [32]byte) {
	s.Outcome = fmt.Sprintf("no result: %v", failure)
	s.enders = s.endedHere(history)
	switch {
	case errors.Is(failure, party.ErrSplit): // also as one of the reasons why too few are left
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
	case s.enders == nil:
		reason := strings.TrimPrefix(fmt.Sprint(failure), where+": ")
		s.Problem = fmt.Sprintf("in %s: %s, and no member has said so", where, reason)
	default:
		s.Holds = true
	}
}

// unknownOutcome is the outcome of a session whose records do not lead to its end.
const unknownOutcome = "unknown, as the log failed verification"

// gap names the heads of the last round of the replay that are nowhere on the log, although somebody has
// signed a later round.
func (s *Session) gap() string {
	var missing []string
	wentOn := false
	for head := range s.signed.heads {
		wentOn = wentOn || head.Round > s.status.Round
	}
	for _, r := range s.Rounds {
		for _, name := range r.Absent {
			head := party.Session{Proto: s.Protocol, ID: s.Session}.HeadSlot(r.Round, name)
			if wentOn && r.Round == s.status.Round && !s.signed.heads[head] && !s.votedAbsent(name) {
				missing = append(missing, head.Subject())
			}
		}
	}
	if missing == nil {
		return ""
	}
	return ". Nothing valid is there under " + human.List(missing)
}
