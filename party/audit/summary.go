package audit

import (
	"slices"

	"riskprop/party"
	"riskprop/party/internal/evidence"
	"riskprop/party/propagate"
	"riskprop/party/session"
	"riskprop/schema"
)

// The statuses of a session in the register and in saved heads.
const (
	statusResult     = "result"
	statusFailed     = "failed"
	statusUnfinished = "unfinished"
	statusUnverified = "unverified" // refuted, or impossible to replay
	statusLost       = "lost"
)

// summary returns what the register needs of a replay.
func (s *Session) summary() evidence.Replay {
	r := evidence.Replay{Name: evidence.Name{Protocol: s.Protocol, Session: s.Session}, Status: statusFailed,
		Outcome: s.Outcome, Transcript: s.History, Without: s.Without,
		Run: s.status.Senders(propagate.Encryption) > s.Threshold}
	switch {
	case s.Unfinished:
		r.Status = statusUnfinished
	case !s.Holds:
		r.Status = statusUnverified
		if s.Problem != "" {
			r.Outcome = "failed verification: " + s.Problem
		}
	case s.State != session.Aborted && s.State != session.Failed:
		r.Status = statusResult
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

func findReplay(replays []evidence.Replay, named party.Session) (evidence.Replay, bool) {
	at := slices.IndexFunc(replays, func(r evidence.Replay) bool {
		return r.Session == named.ID && r.Protocol == named.Proto
	})
	if at < 0 {
		return evidence.Replay{}, false
	}
	return replays[at], true
}
