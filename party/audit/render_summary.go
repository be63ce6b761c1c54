package audit

import (
	"riskprop/party/audit/internal/heads"
	"riskprop/party/internal/evidence"
	"riskprop/party/propagate"
	"riskprop/party/session"
	"riskprop/schema"
)

// summary returns the session's audit result in the short form used by the register of runs.
func (s *Session) summary() evidence.Replay {
	r := evidence.Replay{Name: evidence.Name{Protocol: s.Protocol, Session: s.Session}, Status: heads.StatusFailed,
		Outcome: s.Outcome, Transcript: s.History, Without: s.Without,
		Run: s.scoreSenders() > s.Threshold}
	switch {
	case s.Unfinished:
		r.Status = heads.StatusUnfinished
	case !s.Holds:
		r.Status = heads.StatusUnverified
		if s.Problem != "" {
			r.Outcome = "failed verification: " + s.Problem
		}
	case s.State != session.Aborted && s.State != session.Failed:
		r.Status = heads.StatusResult
	}
	r.Outcome = schema.Printable(r.Outcome)
	if s.Alerts != nil {
		r.Released = make(map[string]int)
	}
	for _, a := range s.Alerts {
		r.Released[a.Bank] = a.Released
	}
	return r
}

// scoreSenders counts the members that signed a head in the first round that carries scores. If the
// replay stopped in that round, heads logged after the stopping point are included.
func (s *Session) scoreSenders() (n int) {
	if !s.encrypting {
		return s.status.Senders(propagate.Encryption)
	}
	for _, round := range s.signed.reached {
		if round >= s.status.Round {
			n++
		}
	}
	return n
}
