package session

import (
	"errors"
	"slices"
	"time"

	"riskprop/party"
	"riskprop/party/node"
)

// State is a one-word summary of a session's status.
type State string

const (
	Silent  State = "silent"  // no member has sent anything
	Running State = "running" // waiting for members' heads or votes
	Ended   State = "ended"   // finished with a result
	Aborted State = "aborted" // a member aborted the session
	Failed  State = "failed"  // ended with an error, such as an invalid or inconsistent record
)

// Status describes a session's progress. The status command prints it as JSON. Times are log
// timestamps unless stated otherwise.
type Status struct {
	Session  string     `json:"session"`
	Protocol string     `json:"protocol"`
	Members  []string   `json:"members"`
	Settings string     `json:"settings,omitempty"` // method and limits; see Description.Settings
	State    State      `json:"state"`
	EndedBy  string     `json:"ended_by,omitempty"` // the member that aborted
	Culprit  string     `json:"culprit,omitempty"`  // the member blamed for the abort or failure, if any
	Reason   string     `json:"reason,omitempty"`   // cause of an abort, a failure or an inability to start
	Code     string     `json:"code,omitempty"`     // abort code, such as schema.AbortDeadline
	Round    int        `json:"round"`              // number of the current round, from 0
	Name     string     `json:"name"`               // name of the current round
	Awaited  []string   `json:"awaited"`            // members whose head or vote is missing in the current round
	Enough   bool       `json:"enough,omitempty"`   // whether the session can continue without Awaited
	Since    *time.Time `json:"since,omitempty"`    // when the current round began
	Waited   float64    `json:"waited_seconds,omitzero"`
	Deadline *time.Time `json:"deadline,omitempty"`
	Estimate *Estimate  `json:"estimate,omitempty"` // predicted time left; nil unless the session is running
	Rounds   []Round    `json:"rounds"`             // rounds with at least one head
	Now      time.Time  `json:"now"`                // current time on the local clock

	// NextAttempt is the session that replaces this one if a member withdrew before the scores.
	NextAttempt string `json:"next_attempt,omitempty"`

	plan party.Plan // plan of the current round
}

// Round summarizes the log records of one round.
type Round struct {
	Round   int       `json:"round"`
	Name    string    `json:"name"`
	Heads   []Head    `json:"heads"`             // the members' heads, in roster order
	Awaited []string  `json:"awaited,omitempty"` // members still awaited; set only for a round in progress
	Absent  []string  `json:"absent,omitempty"`  // members without a head, or with one that came too late
	Parts   int       `json:"parts"`
	Bytes   int64     `json:"bytes"`
	First   time.Time `json:"first"`          // when the first head was stored
	Last    time.Time `json:"last"`           // when the last head was stored
	Spread  float64   `json:"spread_seconds"` // time between the first and last heads
	Took    float64   `json:"took_seconds"`   // seconds between the previous round's last head and Last

	plan     party.Plan
	excluded []string // members in Absent that are currently excluded from the session
}

// Head is one member's head in a round.
type Head struct {
	Member string    `json:"member"`
	Time   time.Time `json:"time"`
	Parts  int       `json:"parts"`
	Bytes  int64     `json:"bytes"`
	Abort  bool      `json:"abort,omitempty"`
	Left   bool      `json:"left,omitempty"` // the member aborted, but the others continued
	// Software is the member's self-reported program version.
	Software string `json:"software,omitempty"`
}

// NewStatus returns a Status with no rounds and with State unset. deadline is a Unix time in
// seconds; 0 means none.
func NewStatus(session party.Session, deadline uint64, now time.Time) Status {
	s := Status{
		Session: session.ID, Protocol: session.Proto, Members: session.Roster.Names(),
		Awaited: []string{}, Rounds: []Round{}, Now: now.UTC(),
	}
	if deadline != 0 {
		at := time.Unix(int64(deadline), 0).UTC()
		s.Deadline = &at
	}
	return s
}

// Senders returns how many members sent a head other than an abort in the first round of the given
// phase.
func (s Status) Senders(phase string) int {
	for _, r := range s.Rounds {
		if r.plan.Phase == phase {
			return len(slices.DeleteFunc(slices.Clone(r.Heads), func(h Head) bool { return h.Abort }))
		}
	}
	return 0
}

// Status returns the session's current status.
func (t *Tracker) Status(now time.Time) Status {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := NewStatus(t.session, t.deadline, now)
	s.Settings = t.Settings
	s.Round = t.number
	s.Name = t.plan.Name
	s.plan = t.plan
	s.Rounds = t.roundReports()
	var aborted *party.Aborted
	switch {
	case t.plan.Final:
		s.State = Ended
	// If the error also wraps a party.Blame, the next case reports the session as Failed.
	case errors.As(t.failure, &aborted) && party.VerdictOf(t.failure) == party.VerdictAborted:
		s.State = Aborted
		s.EndedBy = aborted.By
		s.Culprit = aborted.Culprit
		s.Reason = aborted.Reason
		s.Code = aborted.Code
		s.NextAttempt = t.successor()
	case t.failure != nil:
		s.State = Failed
		s.Culprit = party.Culprit(t.failure)
		s.Reason = t.failure.Error()
	case len(s.Rounds) == 0:
		s.State = Silent
	default:
		s.State = Running
		s.Awaited = t.awaited
		s.Enough = t.enough
		began := s.began()
		s.Since = &began
		s.Waited = max(0, s.Now.Sub(began).Seconds())
		s.Estimate = newEstimate(s)
	}
	return s
}

// began returns the start time of the current round, which is the time of the previous round's last
// head. The first round starts at its own first head.
func (s *Status) began() time.Time {
	began := s.Rounds[0].First
	for _, r := range s.Rounds {
		if r.Round < s.Round {
			began = r.Last
		}
	}
	return began
}

// roundReports summarizes each round that has at least one head.
func (t *Tracker) roundReports() []Round {
	list := []Round{}
	for _, tracked := range t.rounds {
		if len(tracked.heads) == 0 {
			continue
		}
		r := t.summarize(tracked)
		r.Took = r.Spread
		if len(list) > 0 {
			r.Took = max(0, r.Last.Sub(list[len(list)-1].Last).Seconds())
		}
		list = append(list, r)
	}
	return list
}

func (t *Tracker) summarize(tracked *trackedRound) Round {
	r := Round{Round: tracked.number, Name: tracked.name, Heads: []Head{}, plan: tracked.plan}
	over := tracked.number < t.number || (tracked.number == t.number && t.failure != nil) || t.plan.Final
	for _, member := range t.session.Roster.Names() {
		at := slices.IndexFunc(tracked.heads, func(e node.Event) bool { return e.Party == member })
		if at < 0 {
			excluded := slices.Contains(t.excluded, member)
			if excluded {
				r.excluded = append(r.excluded, member)
			}
			if over || excluded {
				r.Absent = append(r.Absent, member)
			}
			continue
		}
		head := tracked.heads[at]
		left := head.Abort && !t.endedBy(member)
		r.Heads = append(r.Heads, Head{member, head.At, head.Parts, head.Bytes, head.Abort, left, head.Software})
		r.Parts += head.Parts
		r.Bytes += head.Bytes
		if len(r.Heads) == 1 || head.At.Before(r.First) {
			r.First = head.At
		}
		if head.At.After(r.Last) {
			r.Last = head.At
		}
	}
	if tracked.number == t.number && t.failure == nil {
		r.Awaited = t.awaited
	}
	r.Spread = r.Last.Sub(r.First).Seconds()
	return r
}

// endedBy reports whether a member's abort ended the session.
func (t *Tracker) endedBy(member string) bool {
	var aborted *party.Aborted
	return errors.As(t.failure, &aborted) && aborted.By == member
}
