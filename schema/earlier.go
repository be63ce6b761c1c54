package schema

// This file has the code that only records of protocols 4 and 5 need. It stays so that stored
// sessions can be replayed and their results recovered. Their wire formats are in version.go.

import (
	"errors"
	"fmt"
	"strings"
)

// Fields returns the fields of the manifest, with the names that a configuration file uses.
func (m KeygenManifest) Fields() []Field {
	return []Field{
		{"version", decimal(uint32(m.Version))}, {"session", m.Session}, {"roster", hexText(m.Roster)},
		{"key_bits", decimal(m.KeyBits)}, {"threshold", decimal(m.Threshold)}, {"kappa", decimal(m.Kappa)},
		{"batch", decimal(m.Batch)}, {"trial_to", decimal(m.TrialTo)}, {"deadline", deadlineText(m.Deadline)},
	}
}

// validateKeySession checks the fields that name the key of a separate session.
func (m PropagateManifest) validateKeySession() error {
	if m.KeyBits > 0 || m.Threshold > 0 {
		return errors.New("key_bits and threshold of a propagation need version: 5")
	}
	if err := ValidateSession(m.KeySession); err != nil {
		return fmt.Errorf("key_session: %w", err)
	}
	return nil
}

// parseLegacyAbort derives h.Abort.Code and h.Note from the abort's reason text, since protocols 4
// and 5 have no fields for them. They write a note as an abort with the reason [Note.Text].
func (h *Head) parseLegacyAbort() {
	if strings.Contains(h.Abort.Reason, "the deadline ") {
		h.Abort.Code = AbortDeadline
	}
	for _, topic := range []string{NoteReady, NoteProbe, NoteRetire} {
		first, second := noteWords(topic)
		rest, begins := strings.CutPrefix(h.Abort.Reason, first)
		if name, digest, found := strings.Cut(rest, second); begins && found {
			h.Note = &Note{topic, name, digest}
		}
	}
}
