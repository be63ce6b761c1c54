package audit

import (
	"context"
	"fmt"
	"slices"
	"time"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/internal/evidence"
	"riskprop/party/session"
	"riskprop/schema"
)

// maxFindings is the number of findings after which only serious ones are listed. The limit is
// needed because any member can write records that cause findings.
const maxFindings = 1000

// signed summarizes a session's validly signed heads, including those that did not affect the
// result.
type signed struct {
	aborts      []schema.Event
	transcripts map[int][][32]byte   // distinct transcript hashes in heads, by round
	heads       map[schema.Slot]bool // slots of all valid heads
	reached     map[string]int       // last round signed by each member, ignoring votes and aborts
	votes       []vote
}

// vote records a vote's round number, its time and the members it lists as absent.
type vote struct {
	number int
	at     time.Time
	absent []string
}

// add records a validly signed head stored at the given time.
func (s *signed) add(event schema.Event, at time.Time) {
	round := event.Slot.Round
	s.heads[event.Slot] = true
	switch {
	case event.Head.Abort != nil:
		s.aborts = append(s.aborts, event)
	case event.Head.Kind == schema.Vote:
		s.votes = append(s.votes, vote{round, at, event.Head.Absent})
	default:
		s.reached[event.Slot.From] = max(s.reached[event.Slot.From], round)
		if !slices.Contains(s.transcripts[round], event.Head.Transcript) {
			s.transcripts[round] = append(s.transcripts[round], event.Head.Transcript)
		}
	}
}

// unfitReporters returns the members that aborted because a round's messages were inconsistent.
// Anyone reading the same records would detect the same inconsistency.
func (s *signed) unfitReporters() (members []string) {
	for _, event := range s.aborts {
		if event.Head.Abort.Code == string(party.VerdictUnfit) && !slices.Contains(members, event.Slot.From) {
			members = append(members, event.Slot.From)
		}
	}
	return members
}

// votedAbsent reports whether member is listed as absent by a vote on the round in which the replay
// stopped. With n members, votes on round r have the round numbers r+1 to r+n.
func (s *Session) votedAbsent(member string) bool {
	round := s.status.Round
	return s.voting && slices.ContainsFunc(s.signed.votes, func(v vote) bool {
		return v.number > round && v.number <= round+len(s.members) && slices.Contains(v.absent, member)
	})
}

// isLatePage reports whether slot is a page that arrived after the head it should precede.
func (s *signed) isLatePage(slot schema.Slot) bool {
	head := slot
	head.Page = 0
	return slot.Page > 0 && s.heads[head]
}

// inspect reads all heads of a replayed session and checks the parts in x against them. If x is
// nil, it checks only the heads. reader names the member whose sealed parts should be present.
// Parts that no head lists are detected only in exported files, since parts on a live log are
// located through their heads.
func (s *Session) inspect(ctx context.Context, log bus.Log, session party.Session, x *index, reader string) error {
	listed := make(map[string]bool)
	s.signed = signed{transcripts: make(map[int][][32]byte), heads: make(map[schema.Slot]bool),
		reached: make(map[string]int)}
	err := bus.ReadAll(ctx, log, 0, schema.HeadFilter(session.ID, session.Proto), func(r bus.Record) error {
		event, err := schema.Open(r.Subject, r.Data, session.Roster)
		if err != nil {
			s.addFinding(Finding{Sequence: r.Seq, Subject: r.Subject,
				Text: fmt.Sprintf("is ignored: %v", err), unsigned: true})
			return nil
		}
		if s.signed.isLatePage(event.Slot) {
			s.addFinding(Finding{Sequence: r.Seq, Subject: r.Subject,
				Text: "is ignored: it lists parts after its sender had ended that list"})
			return nil
		}
		s.signed.add(event, r.Time)
		if x != nil && x.Has(r.Subject) { // a live log may have grown since it was indexed
			s.inspectParts(event, x, reader, listed)
		}
		return nil
	})
	if x == nil || err != nil {
		return err
	}
	s.downgradeFindings()
	for _, subject := range x.subjects(session) {
		s.Contents.Records++
		s.Contents.Bytes += int64(x.records[subject].ref.Size)
		if !listed[subject] && !bus.Match(bus.Heads, subject) {
			s.reportUnlisted(session, subject)
		}
	}
	return nil
}

// reportUnlisted adds a finding for a part that no head lists. An export finds parts through their
// heads, so a part without its head shows that the head was lost from the file. There may be no
// other sign of the loss if the sender then left the session, or if the session ended in that
// round.
func (s *Session) reportUnlisted(named party.Session, subject string) {
	f := Finding{Subject: subject, Text: "is ignored: no member has signed it", unsigned: true}
	slot, err := schema.ParseSubject(subject)
	head := named.HeadSlot(slot.Round, slot.From)
	reached := slot.Round <= s.status.Round && slices.Contains(s.members, slot.From)
	headMissing := err == nil && reached && !s.signed.heads[head]
	if headMissing && (s.State != session.Running || s.opening) {
		f.Text += ", since " + head.Subject() + " is missing or changed"
		f.Serious = true
	}
	s.addFinding(f)
}

// inspectParts checks each part that event lists against x, and adds findings for missing or
// altered parts. It sets listed[subject] to whether the part is present.
func (s *Session) inspectParts(event schema.Event, x *index, reader string, listed map[string]bool) {
	for slot, ref := range event.Listed() {
		_, there := x.records[slot.Subject()]
		listed[slot.Subject()] = there
		if !there && !evidence.MayRead(slot, reader) {
			s.Contents.Sealed++
			s.Contents.SealedBytes += int64(ref.Size)
		}
		if !there && s.withholding && slot.Round == s.status.Round && slot.To == schema.All {
			continue
		}
		if flaw := x.flaw(slot, ref, reader); flaw != "" {
			s.addFinding(Finding{Subject: slot.Subject(), Text: flaw, Serious: s.isRequired(slot)})
		}
	}
}

// flaw describes how the part in slot is missing or differs from ref, its signed digest and size,
// or returns "". A missing part is not a flaw if it is sealed for someone other than reader.
func (x *index) flaw(slot schema.Slot, ref schema.Ref, reader string) string {
	record, there := x.records[slot.Subject()]
	switch {
	case !there && evidence.MayRead(slot, reader):
		return "is missing, although its sender signed it"
	case there && (record.ref.Digest != ref.Digest || record.ref.Size != ref.Size):
		return "differs from what its sender signed"
	}
	return ""
}

// addFinding records f. Beyond maxFindings, non-serious findings are only counted.
func (s *Session) addFinding(f Finding) {
	if !f.Serious && len(s.Findings) >= maxFindings {
		s.MoreFindings++
		return
	}
	if slot, err := schema.ParseSubject(f.Subject); err == nil {
		f.Party = slot.From
	}
	s.Findings = append(s.Findings, f)
}

// isRequired reports whether the part in slot must be present and unaltered for the session to pass
// verification. A sealed part is required if its round was completed. A broadcast part is required
// if the session stopped in the part's round, that round is decided by votes, and no vote lists the
// sender as absent. The auditor's state machine checks the other broadcasts. Parts from a member
// that was too late or had left are never required, since it may have written anything.
func (s *Session) isRequired(slot schema.Slot) bool {
	at := slices.IndexFunc(s.Rounds, func(r session.Round) bool { return r.Round == slot.Round })
	if at < 0 || !sentIn(s.Rounds[at], slot.From) {
		return false
	}
	if slot.To == schema.All {
		return s.voting && s.State != session.Running && slot.Round == s.status.Round && !s.votedAbsent(slot.From)
	}
	return slot.Round < s.status.Round || s.State == session.Ended
}

// downgradeFindings marks a finding as not serious if it concerns a part in the last complete round
// and the part's recipient aborted the session. The missing or altered part may have caused the
// abort.
func (s *Session) downgradeFindings() {
	for i := range s.Findings {
		slot, err := schema.ParseSubject(s.Findings[i].Subject)
		ended := func(abort schema.Event) bool { return abort.Slot.From == slot.To }
		if err == nil && s.State == session.Aborted && slot.Round == s.status.Round-1 &&
			slices.ContainsFunc(s.signed.aborts, ended) {
			s.Findings[i].Serious = false
		}
	}
}

// where returns a human-readable description of the affected record, including its subject.
func (f *Finding) where() string {
	slot, err := schema.ParseSubject(f.Subject)
	if err != nil {
		return fmt.Sprintf("the record %q", f.Subject)
	}
	what := "a part"
	if slot.Part == schema.HeadPart {
		what = "the signed head"
	}
	name := f.Subject
	if f.Sequence > 0 {
		name = fmt.Sprintf("head %d, %s", f.Sequence, f.Subject)
	}
	if f.unsigned {
		return fmt.Sprintf("a record under the name of %s in round %d (%s)", slot.From, slot.Round, name)
	}
	return fmt.Sprintf("%s from %s to %s in round %d (%s)", what, slot.From, slot.To, slot.Round, name)
}
