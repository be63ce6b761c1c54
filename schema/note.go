package schema

import (
	"fmt"
	"slices"
)

// Note is a statement that a member makes outside any session. It is stored as a head of kind
// Noted, in round 0 of a key generation session that is never run.
type Note struct {
	Topic  string
	Name   string
	Digest string
}

// The topics of notes.
const (
	NoteReady  = "ready"  // the member is ready for session Name; Digest holds short hashes of the manifest fields
	NoteProbe  = "probe"  // a test write to the log; Digest is the sender's consortium fingerprint
	NoteRetire = "retire" // the log identified by Name may be deleted
)

// AbortDeadline is the Abort.Code used when the session's deadline has passed. The other codes are
// the party.Verdict values that can cause an abort.
const AbortDeadline = "deadline"

// noteWords returns the fixed phrases that [Note.Text] puts before Name and before Digest. Both are
// empty for an unknown topic.
func noteWords(topic string) (first, second string) {
	switch topic {
	case NoteReady:
		return "ready for ", ", which this does not begin: "
	case NoteProbe:
		return "a test by riskprop doctor: this is not a session", ", "
	case NoteRetire:
		return "the log ", " may be deleted"
	}
	return "", ""
}

// Text returns the note as one line, which must be [Printable].
func (n Note) Text() string {
	first, second := noteWords(n.Topic)
	return first + n.Name + second + n.Digest
}

// validateTyped checks the abort code, note and month event.
func (h *Head) validateTyped(slot Slot) error {
	codes := []string{"", AbortDeadline, "blame", "refused", "split", "disagree", "missing", "unfit", "failed"}
	switch {
	case h.Abort != nil && !slices.Contains(codes, h.Abort.Code):
		return fmt.Errorf("unknown abort code %.40q", h.Abort.Code)
	case h.Month != nil:
		return h.Month.validate(slot)
	case (h.Kind == Noted) != (h.Note != nil):
		return fmt.Errorf("head of kind %d (note: %t): a note needs kind %d, and that kind needs a note",
			h.Kind, h.Note != nil, Noted)
	case h.Note == nil:
		return nil
	}
	switch words, _ := noteWords(h.Note.Topic); {
	case words == "":
		return fmt.Errorf("unknown note topic %.40q", h.Note.Topic)
	case h.Note.Text() != Printable(h.Note.Text()):
		return fmt.Errorf("note on %.40q with digest %.40q is too long or not printable", h.Note.Name, h.Note.Digest)
	case slot.Proto != Keygen || slot.Round > 0:
		return fmt.Errorf("note must be in round 0 of %s, got round %d of %s", Keygen, slot.Round, slot.Proto)
	case h.Abort != nil || len(h.Parts) > 0:
		return fmt.Errorf("note must have no abort or parts (abort: %t, parts: %d)", h.Abort != nil, len(h.Parts))
	}
	return nil
}
