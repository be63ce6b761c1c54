package audit

import (
	"riskprop/party/internal/evidence"
	"riskprop/party/internal/heads"
	"riskprop/party/propagate"
	"riskprop/party/session"
	"riskprop/schema"
)

// summary returns what the register needs of a replay.
func (s *Session) summary() evidence.Replay {
	r := evidence.Replay{Name: evidence.Name{Protocol: s.Protocol, Session: s.Session}, Status: heads.StatusFailed,
		Outcome: s.Outcome, Transcript: s.History, Without: s.Without,
		Run: s.status.Senders(propagate.Encryption) > s.Threshold}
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
