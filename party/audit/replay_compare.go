package audit

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"riskprop/party"
	"riskprop/party/client"
	"riskprop/party/human"
	"riskprop/schema"
)

// Comparison is the JSON result of comparing two copies of a log.
type Comparison struct {
	Version int        `json:"version"`
	Result  comparison `json:"result"` // worst result among shared sessions: identical, beginning or different
	Text    string     `json:"text"`   // human-readable result, with each session's first difference
}

// comparison classifies how two copies of a log relate.
type comparison string

const (
	identical comparison = "identical"
	beginning comparison = "beginning" // one copy is a prefix of the other
	different comparison = "different" // a record is missing, or the copies diverge
)

// headInfo identifies a head when comparing two copies of a log.
type headInfo struct {
	sequence uint64
	subject  string
	digest   [32]byte
}

// Compare compares the sessions that two evidence files share, record by record. If the copies of a
// session differ and neither is a prefix of the other, it returns the comparison and [ErrRefuted].
func Compare(ctx context.Context, file1, file2 string, hooks client.Hooks) (*Comparison, error) {
	a := newAudit(Options{Files: []string{file1, file2}, Hooks: hooks})
	defer a.close()
	if err := a.openFiles(ctx, nil); err != nil {
		return nil, markDamaged(err)
	}
	one, other := a.sources.list[0], a.sources.list[1]
	result := &Comparison{Version: reportVersion}
	for _, session := range one.sessions {
		if other.has(session) {
			result.add(compareSession(ctx, one, other, session))
		}
	}
	if result.Result == "" {
		return nil, fmt.Errorf("%s and %s have no session in common", one.name, other.name)
	}
	result.addUnshared(one, other)
	result.addUnshared(other, one)
	if result.Result == different {
		return result, ErrRefuted
	}
	return result, nil
}

// add appends one session's text and keeps the worst result so far.
func (c *Comparison) add(result comparison, text string) {
	order := []comparison{"", identical, beginning, different}
	if slices.Index(order, result) > slices.Index(order, c.Result) {
		c.Result = result
	}
	if c.Text != "" {
		c.Text += "\n"
	}
	c.Text += human.Inline(text)
}

// addUnshared lists the sessions that are in src but not in other. They do not affect c.Result.
func (c *Comparison) addUnshared(src, other *source) {
	for _, session := range src.sessions {
		if !other.has(session) {
			c.Text += fmt.Sprintf("\n%s: only %s has it, so it was not compared.", session.ID, human.Inline(src.name))
		}
	}
}

// compareSession compares the copies of session in a and b: first the heads in log order, then the
// parts and timestamps.
func compareSession(ctx context.Context, a, b *source, session party.Session) (comparison, string) {
	inA, inB := a.index.heads(session), b.index.heads(session)
	for i := range min(len(inA), len(inB)) {
		if inA[i] != inB[i] {
			return different, headDifference(ctx, a, b, session, inA[i], inB[i])
		}
	}
	shorter, longer := a, b
	if len(inB) < len(inA) {
		shorter, longer = b, a
	}
	common := inA[:min(len(inA), len(inB))]
	more := max(len(inA), len(inB)) - len(common)
	same, text := compareParts(shorter, longer, session, common, more > 0)
	if text == "" {
		text = timeDifference(a, b, session, common)
	}
	switch {
	case text != "":
		return different, text
	case more == 0:
		return identical, fmt.Sprintf("%s: the two copies are identical, with %d public records.",
			session.ID, len(common)+same)
	}
	return beginning, fmt.Sprintf("%s: %s is the beginning of %s, and is missing the last %s.",
		session.ID, shorter.name, longer.name, human.Count(more, "head"))
}

// timeDifference describes the first of the common heads whose timestamp differs between a and b,
// or returns "".
func timeDifference(a, b *source, session party.Session, common []headInfo) string {
	for _, head := range common {
		if one, other := a.index.records[head.subject].stored, b.index.records[head.subject].stored; !one.Equal(other) {
			return fmt.Sprintf("%s: the signed records are the same, "+
				"but head %d (%s) has a different time in %s than in %s: %s and %s.",
				session.ID, head.sequence, head.subject, a.name, b.name,
				one.Format(time.RFC3339Nano), other.Format(time.RFC3339Nano))
		}
	}
	return ""
}

// compareParts compares the parts in two copies of a session, given their common heads. It returns
// the number of identical broadcast parts and a description of the first difference, if any. If
// isCut is set, the shorter copy ends early. It may then omit a part if it also omits the part's
// head, or if the part belongs to the copy's last round or a later one.
func compareParts(
	shorter, longer *source, session party.Session, common []headInfo, isCut bool,
) (same int, text string) {
	var last schema.Slot
	if len(common) > 0 {
		last, _ = schema.ParseSubject(common[len(common)-1].subject)
	}
	missing := func(without, with *source, slot schema.Slot) string {
		return fmt.Sprintf("%s: %s is missing a part (%s), which %s has. Either it was lost, or %s wrote it late.",
			session.ID, without.name, slot.Subject(), with.name, slot.From)
	}
	subjects := slices.Concat(shorter.index.subjects(session), longer.index.subjects(session))
	slices.Sort(subjects)
	for _, subject := range slices.Compact(subjects) {
		slot, err := schema.ParseSubject(subject)
		if err != nil || slot.Part == schema.HeadPart {
			continue
		}
		head := slot
		head.Part = schema.HeadPart
		one, other := shorter.index.records[subject], longer.index.records[subject]
		switch {
		case one != other && one != record{} && other != record{}:
			return same, fmt.Sprintf("%s: %s is not the same in %s and %s.",
				session.ID, subject, shorter.name, longer.name)
		case slot.To != schema.All: // sealed parts are not included in every copy
		case one == other:
			same++
		case one != record{}:
			return same, missing(longer, shorter, slot)
		case !isCut || (slot.Round < last.Round && shorter.index.Has(head.Subject())):
			return same, missing(shorter, longer, slot)
		}
	}
	return same, ""
}

// headDifference describes the mismatch between inA and inB, the first heads at which a and b
// differ.
func headDifference(ctx context.Context, a, b *source, session party.Session, inA, inB headInfo) string {
	switch {
	case inA.sequence < inB.sequence:
		return fmt.Sprintf("%s: %s is missing head %d (%s), which %s has.",
			session.ID, b.name, inA.sequence, inA.subject, a.name)
	case inA.sequence > inB.sequence:
		return headDifference(ctx, b, a, session, inB, inA)
	}
	text := fmt.Sprintf("%s: the two copies diverge. The first difference is head %d: %s in %s, and %s in %s.",
		session.ID, inA.sequence, inA.subject, a.name, inB.subject, b.name)
	if inA.subject != inB.subject || !a.hasSignedHead(ctx, inA.subject) || !b.hasSignedHead(ctx, inB.subject) {
		return text
	}
	slot, _ := schema.ParseSubject(inA.subject)
	return text + fmt.Sprintf(" %s signed both: either it sent conflicting messages, "+
		"or the log was rolled back and it started again.", slot.From)
}

// heads returns the heads of a session, in the log's order.
func (x *index) heads(session party.Session) []headInfo {
	var lines []headInfo
	for subject, record := range x.records {
		if inSession(subject, session) && record.sequence > 0 {
			lines = append(lines, headInfo{record.sequence, subject, record.ref.Digest})
		}
	}
	slices.SortFunc(lines, func(a, b headInfo) int { return cmp.Compare(a.sequence, b.sequence) })
	return lines
}

// hasSignedHead reports whether s holds a validly signed head under subject.
func (s *source) hasSignedHead(ctx context.Context, subject string) bool {
	raw, err := s.log.Get(ctx, subject)
	if err != nil {
		return false
	}
	event, err := schema.Open(subject, raw, s.consortium.Roster())
	return err == nil && event.Head != nil
}
