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

// maxFindings is how many records are listed that count for nothing. Any member can write such
// records.
const maxFindings = 1000

// signed is what the members have signed besides what counts for the result.
type signed struct {
	aborts      []schema.Event
	transcripts map[int][][32]byte   // that heads have, by round
	heads       map[schema.Slot]bool // all that are valid
	reached     map[string]int       // by member: its last round, without votes and aborts
	votes       []vote
}

// vote is when a member has voted, under which number, and without whom.
type vote struct {
	number int
	at     time.Time
	absent []string
}

// add notes a head.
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

// unfit returns the members that have aborted because the messages of a round do not fit together.
// Every reader of the same records finds that too.
func (s *signed) unfit() (members []string) {
	for _, event := range s.aborts {
		if event.Head.Abort.Code == string(party.VerdictUnfit) && !slices.Contains(members, event.Slot.From) {
			members = append(members, event.Slot.From)
		}
	}
	return members
}

// votedAbsent reports whether the replay has stopped in a round that votes decide, and one of that
// round's votes lists a member as absent. They have the numbers after it, one for each member.
func (s *Session) votedAbsent(member string) bool {
	round := s.status.Round
	return s.voting && slices.ContainsFunc(s.signed.votes, func(v vote) bool {
		return v.number > round && v.number <= round+len(s.members) && slices.Contains(v.absent, member)
	})
}

// isLatePage reports whether a slot is that of a page whose head has been noted already.
func (s *signed) isLatePage(slot schema.Slot) bool {
	head := slot
	head.Page = 0
	return slot.Page > 0 && s.heads[head]
}

// inspect reads all heads of a session that was replayed, and compares the parts in the index with
// them. The reader could read what is sealed for it. Without an index, only the heads are looked
// at. Parts that no member has signed are only found in a file: on a log, there is no way to come
// to them.
func (s *Session) inspect(ctx context.Context, log bus.Log, session party.Session, x *index, reader string) error {
	listed := make(map[string]bool)
	s.signed = signed{transcripts: make(map[int][][32]byte), heads: make(map[schema.Slot]bool),
		reached: make(map[string]int)}
	err := bus.ReadAll(ctx, log, 0, schema.HeadFilter(session.ID, session.Proto), func(r bus.Record) error {
		event, err := schema.Open(r.Subject, r.Data, session.Roster)
		if err != nil {
			s.find(Finding{Sequence: r.Seq, Subject: r.Subject,
				Text: fmt.Sprintf("is ignored: %v", err), unsigned: true})
			return nil
		}
		if s.signed.isLatePage(event.Slot) {
			s.find(Finding{Sequence: r.Seq, Subject: r.Subject,
				Text: "is ignored: it lists parts after its sender had ended that list"})
			return nil
		}
		s.signed.add(event, r.Time)
		if x != nil && x.Has(r.Subject) { // a log may have grown since
			s.inspectParts(event, x, reader, listed)
		}
		return nil
	})
	if x == nil || err != nil {
		return err
	}
	s.tolerate()
	for _, subject := range x.subjects(session) {
		s.Contents.Records++
		s.Contents.Bytes += int64(x.records[subject].ref.Size)
		if !listed[subject] && !bus.Match(bus.Heads, subject) {
			s.findUnlisted(session, subject)
		}
	}
	return nil
}

// findUnlisted adds the finding for a part that no head lists. An export finds parts through their
// heads, so a part without any head shows that the file has lost one. Nothing signed may show that,
// if the sender left after its head, or the session ended in its round.
func (s *Session) findUnlisted(named party.Session, subject string) {
	f := Finding{Subject: subject, Text: "is ignored: no member has signed it", unsigned: true}
	slot, err := schema.ParseSubject(subject)
	head := named.HeadSlot(slot.Round, slot.From)
	reached := slot.Round <= s.status.Round && slices.Contains(s.members, slot.From)
	if err == nil && reached && !s.signed.heads[head] && (s.State != session.Running || s.opening) {
		f.Text += ", since " + head.Subject() + " is missing or changed"
		f.Serious = true
	}
	s.find(f)
}

// inspectParts compares the parts that a head lists with those that are there.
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
			s.find(Finding{Subject: slot.Subject(), Text: flaw, Serious: s.counts(slot)})
		}
	}
}

// flaw says what is wrong with the reader's copy of a part that a head lists, or returns "".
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

// find adds a finding. Those that are not serious are listed up to a number.
func (s *Session) find(f Finding) {
	if !f.Serious && len(s.Findings) >= maxFindings {
		s.MoreFindings++
		return
	}
	if slot, err := schema.ParseSubject(f.Subject); err == nil {
		f.Party = slot.From
	}
	s.Findings = append(s.Findings, f)
}

// counts reports whether it matters that a part is missing or wrong: if the session went on with a
// sealed one, or has ended without a result for want of a broadcast that no vote reports as missing.
// An auditor's machine reads all other parts that count itself. A member whose head came too late,
// or after it had left, may have written anything.
func (s *Session) counts(slot schema.Slot) bool {
	at := slices.IndexFunc(s.Rounds, func(r session.Round) bool { return r.Round == slot.Round })
	if at < 0 || !sentIn(s.Rounds[at], slot.From) {
		return false
	}
	if slot.To == schema.All {
		return s.voting && s.State != session.Running && slot.Round == s.status.Round && !s.votedAbsent(slot.From)
	}
	return slot.Round < s.status.Round || s.State == session.Ended
}

// tolerate finds nothing serious in a part of the last complete round whose recipient has ended the
// session: it may have done so because the part is missing.
func (s *Session) tolerate() {
	for i := range s.Findings {
		slot, err := schema.ParseSubject(s.Findings[i].Subject)
		ended := func(abort schema.Event) bool { return abort.Slot.From == slot.To }
		if err == nil && s.State == session.Aborted && slot.Round == s.status.Round-1 &&
			slices.ContainsFunc(s.signed.aborts, ended) {
			s.Findings[i].Serious = false
		}
	}
}

// where says in words which record is meant, and names it.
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
