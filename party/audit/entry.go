package audit

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/human"
	"riskprop/party/internal/evidence"
	"riskprop/party/session"
	"riskprop/schema"
)

// entry is a session in the register.
type entry struct {
	evidence.Replay
	Log         string    `json:"log,omitempty"`
	Source      string    `json:"source,omitempty"`
	RecordedBy  string    `json:"recorded_by,omitempty"`  // the saver, if the replay is only its record
	ConfirmedBy []string  `json:"confirmed_by,omitempty"` // other savers with the same record
	Began       time.Time `json:"began,omitzero"`
	Members     []string  `json:"members,omitempty"` // that have signed a first head
	Absent      []string  `json:"absent,omitempty"`
	Terms       string    `json:"terms,omitempty"`
	AtMost      bool      `json:"at_most,omitempty"` // Released has upper bounds
	Deviations  texts     `json:"deviations,omitempty"`
	Notes       texts     `json:"notes,omitempty"`

	month     string
	maxRuns   int       // of the terms that it has followed
	joined    time.Time // of the last first head
	source    *source   // nil if it is lost
	named     party.Session
	described *session.Description // nil without a valid manifest
	chain     *chain
}

func newEntry(proto, id, log string) *entry {
	e := &entry{Log: log}
	e.Name = evidence.Name{Protocol: proto, Session: id}
	if proto == schema.Propagate {
		e.month = monthOf(id)
	}
	return e
}

func (e *entry) noteFirstHead(r bus.Record) error {
	e.joined = r.Time.UTC()
	e.Began = cmp.Or(e.Began, e.joined)
	return nil
}

// readHeads fills in what the heads alone say of a session.
func (e *entry) readHeads(ctx context.Context) error {
	c, err := readChain(ctx, e.source.log, e.named)
	if err != nil {
		return err
	}
	e.chain = c
	e.Members = c.names(sendersOf(c.rounds[0]))
	e.Run = c.isMajority(sendersOf(c.votes))
	e.Status, e.Outcome = statusUnfinished, "no end yet: begun by "+human.List(e.Members)
	switch {
	case len(e.Members) == 0:
		e.Status, e.Outcome = statusUnverified, "no key of the invitation has signed its first heads"
	case c.aborts != nil:
		e.Status = statusFailed
		e.Outcome = fmt.Sprintf("no result: %s ended the session, with the words %q",
			c.aborts[0].Slot.From, c.aborts[0].Head.Abort.Reason)
	}
	return nil
}

// isJoint reports whether the session is more than a single member can write.
func (e *entry) isJoint() bool {
	return e.chain.isJoint() || len(e.Members) < 2 && len(e.chain.senders)-len(e.chain.aborts) >= schema.MinMembers
}

// setReplay takes the result of a replay. Where that has no counts, the manifest bounds them.
func (e *entry) setReplay(r evidence.Replay) {
	opened := e.Run || r.Status == statusResult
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

// merge returns one entry for all copies of a session: the longest, and of those the first verified
// one. It keeps what is wrong with the others. Copies whose transcripts diverge are several sessions.
func merge(copies []*entry) (entries []*entry) {
	for _, e := range copies {
		at := slices.IndexFunc(entries, e.isCopyOf)
		if at < 0 {
			entries = append(entries, e)
			continue
		}
		best, other := entries[at], e
		longer := len(e.chain.trail) - len(best.chain.trail)
		if longer > 0 || longer == 0 && e.hasEnded() && !best.hasEnded() {
			best, other = e, best
		}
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

// confirms reports whether two parties have saved the same record of a session.
func (e *entry) confirms(other *entry) bool {
	return e.RecordedBy != "" && other.RecordedBy != "" && e.RecordedBy != other.RecordedBy &&
		e.Status == other.Status && e.Run == other.Run && e.Transcript == other.Transcript &&
		maps.Equal(e.Released, other.Released)
}

func (e *entry) isCopyOf(other *entry) bool {
	return e.Name == other.Name && (e.Log == other.Log || e.Log == "" || other.Log == "") &&
		e.chain.overlaps(other.chain)
}

func (e *entry) hasEnded() bool { return e.Status == statusResult || e.Status == statusFailed }
