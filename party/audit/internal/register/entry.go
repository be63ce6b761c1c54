package register

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"riskprop/party"
	"riskprop/party/audit/internal/heads"
	"riskprop/party/human"
	"riskprop/party/internal/evidence"
	"riskprop/party/session"
	"riskprop/schema"
)

// Entry is a session in the register. Before [merge], each copy of a session has a separate Entry.
type Entry struct {
	evidence.Replay
	Log         string    `json:"log,omitempty"`
	Source      string    `json:"source,omitempty"`
	RecordedBy  string    `json:"recorded_by,omitempty"`  // party whose saved heads supplied the outcome, if any
	ConfirmedBy []string  `json:"confirmed_by,omitempty"` // other parties that saved the same outcome
	Began       time.Time `json:"began,omitzero"`
	Members     []string  `json:"members,omitempty"` // members that signed a head in round 0
	Absent      []string  `json:"absent,omitempty"`
	Terms       string    `json:"terms,omitempty"`   // a constant such as TermsAgreed; empty if not compared
	AtMost      bool      `json:"at_most,omitempty"` // whether the counts in Released are only upper bounds
	Deviations  texts     `json:"deviations,omitempty"`
	Notes       texts     `json:"notes,omitempty"`

	month       string
	signedTerms [32]byte             // digest of the terms in the members' starting events; zero if unknown
	breached    bool                 // verification failed because the session violates its signed terms
	starts      map[string]time.Time // when each member sent its first head
	maxRuns     int                  // run limit in the terms that the session followed
	joined      time.Time            // when the last member sent its first head
	source      *Source              // log or file that holds this copy; nil if the session is lost
	named       party.Session
	described   *session.Description // description from the manifest; nil if there is no valid manifest
	chain       *heads.Chain
}

// texts is a list of messages, such as deviations or notes.
type texts []string

func (t *texts) addf(format string, args ...any) { *t = append(*t, fmt.Sprintf(format, args...)) }

func (v *Survey) newEntry(proto, id, log string) *Entry {
	e := &Entry{Log: log, starts: make(map[string]time.Time)}
	e.Name = evidence.Name{Protocol: proto, Session: id}
	if proto == schema.Propagate {
		e.month = v.known.Invitation.MonthOf(id)
	}
	return e
}

func (e *Entry) recordFirstHead(head session.Entry) error {
	e.joined = head.Time.UTC()
	e.starts[head.Slot.From] = e.joined
	e.Began = cmp.Or(e.Began, e.joined)
	return nil
}

// readHeads sets e's chain, members and provisional status from the session's heads.
func (e *Entry) readHeads(ctx context.Context) error {
	c, err := heads.ReadChain(ctx, e.source.Log, e.named)
	if err != nil {
		return err
	}
	e.chain = c
	e.Members = c.Starters()
	e.Run = c.ReachedVoting()
	e.Status, e.Outcome = heads.StatusUnfinished, "no end yet: begun by "+human.List(e.Members)
	switch {
	case len(e.Members) == 0:
		e.Status, e.Outcome = heads.StatusUnverified, "no key of the invitation has signed its first heads"
	case c.Aborts != nil:
		e.Status = heads.StatusFailed
		e.Outcome = fmt.Sprintf("no result: %s ended the session, with the words %q",
			c.Aborts[0].Slot.From, c.Aborts[0].Head.Abort.Reason)
	}
	return nil
}

// isJoint reports whether several members took part, so that no single member could have fabricated
// the session. If fewer than two members have a valid first head, as with an unknown roster, it
// relies on the sender names in the subjects.
func (e *Entry) isJoint() bool {
	return e.chain.IsJoint() || (len(e.Members) < 2 && len(e.chain.Senders)-len(e.chain.Aborts) >= schema.MinMembers)
}

// setReplay records the replay result r. If the session reached decryption but r has no counts of
// released scores, it derives upper bounds from the announced accounts and alert_share.
func (e *Entry) setReplay(r evidence.Replay) {
	opened := e.Run || r.Status == heads.StatusResult
	r.Run = e.Protocol == schema.Propagate && (r.Run || opened)
	e.Replay = r
	if r.Released != nil || !r.Run || !opened || e.described == nil {
		return
	}
	e.AtMost = true
	e.Released = maps.Clone(e.described.Accounts)
	if m := e.described.Propagate; m.AlertShare > 0 {
		for name, accounts := range e.Released {
			e.Released[name] = m.Budget(accounts)
		}
	}
}

// isSpoiled reports whether e, which failed verification, stopped before scores were sent. One
// member's invalid head can cause this, for example.
func (e *Entry) isSpoiled() bool {
	prefix := evidence.Replay{Status: heads.StatusUnfinished, Transcript: e.Transcript}
	return !e.Run && e.chain.StopsAt(e.Transcript) && e.chain.Contradiction(prefix, e.described) == ""
}

// merge combines the copies of each session into one entry with all their deviations. It keeps the
// longest copy. Among equally long copies, it prefers the first with a verified outcome. Copies
// whose transcripts diverge are treated as separate sessions.
func merge(copies []*Entry) (entries []*Entry) {
	places := make(map[evidence.Name][]int) // each session's indices in entries
	for _, e := range copies {
		found := slices.IndexFunc(places[e.Name], func(at int) bool { return e.isCopyOf(entries[at]) })
		if found < 0 {
			places[e.Name] = append(places[e.Name], len(entries))
			entries = append(entries, e)
			continue
		}
		at := places[e.Name][found]
		best, other := entries[at], e
		longer := e.chain.Len() - best.chain.Len()
		if longer > 0 || (longer == 0 && e.hasEnded() && !best.hasEnded()) {
			best, other = e, best
		}
		best.signedTerms = cmp.Or(best.signedTerms, other.signedTerms)
		best.breached = best.breached || other.breached
		best.Log = cmp.Or(best.Log, other.Log)
		best.Deviations = append(best.Deviations, other.Deviations...)
		if best.hasEnded() && other.hasEnded() && !other.AtMost && !maps.Equal(best.Released, other.Released) {
			best.Deviations.addf("%s and %s disagree on the released scores", best.Source, other.Source)
		}
		if other.confirms(best) && !slices.Contains(best.ConfirmedBy, other.RecordedBy) {
			best.ConfirmedBy = append(best.ConfirmedBy, other.RecordedBy)
		}
		entries[at] = best
	}
	return entries
}

// confirms reports whether e and other were saved by different parties and record the same outcome.
func (e *Entry) confirms(other *Entry) bool {
	return e.RecordedBy != "" && other.RecordedBy != "" && e.RecordedBy != other.RecordedBy &&
		e.Status == other.Status && e.Run == other.Run && e.Transcript == other.Transcript &&
		maps.Equal(e.Released, other.Released)
}

func (e *Entry) isCopyOf(other *Entry) bool {
	logsCompatible := e.Log == other.Log || e.Log == "" || other.Log == ""
	return e.Name == other.Name && logsCompatible &&
		(e.chain.Contains(other.chain) || other.chain.Contains(e.chain))
}

func (e *Entry) hasEnded() bool {
	return e.Status == heads.StatusResult || e.Status == heads.StatusFailed
}
