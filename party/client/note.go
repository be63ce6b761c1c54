package client

import (
	"crypto/rand"
	"encoding/hex"
	"strings"

	"riskprop/party/config"
	"riskprop/schema"
)

// NoteSession returns the name of a session for a note, which no other one has.
func NoteSession() string {
	random := make([]byte, 6)
	rand.Read(random) // never fails
	return "note-" + hex.EncodeToString(random)
}

// Note returns a record with which a member signs a text, in the form that every release reads: an
// abort, in the first round of a key generation that nobody takes part in. See [schema.Note.Text].
func Note(id *config.Identity, roster *schema.Roster, session, text string) (schema.Slot, []byte, error) {
	return signNote(id, roster, session, schema.Head{Abort: &schema.Abort{Reason: schema.Printable(text)}})
}

// TypedNote returns the record of a note in protocol 6.
func TypedNote(id *config.Identity, roster *schema.Roster, session string,
	note schema.Note) (schema.Slot, []byte, error) {
	return signNote(id, roster, session, schema.Head{Protocol: schema.Protocol6, Kind: schema.Noted, Note: &note})
}

// MonthEvent returns the record of an event of a month.
func MonthEvent(id *config.Identity, roster *schema.Roster, event schema.MonthEvent) (schema.Slot, []byte, error) {
	head := schema.Head{Protocol: schema.Protocol6, Kind: schema.Noted, Month: &event}
	return signNote(id, roster, NoteSession(), head)
}

// Outline has four digits for each field of a manifest, which differ where the fields do. It fits into
// a note.
func Outline(manifest []schema.Field) string {
	var digits strings.Builder
	for _, f := range manifest {
		digest := schema.Digest("riskprop/v1 outline", []byte(f.Name), []byte(f.Value))
		digits.WriteString(hex.EncodeToString(digest[:2]))
	}
	return digits.String()
}

func signNote(id *config.Identity, roster *schema.Roster, session string,
	head schema.Head) (schema.Slot, []byte, error) {
	slot := NoteSlot(session, id.Name)
	identity, err := id.Party()
	if err != nil {
		return slot, nil, err
	}
	head.Software = schema.Version(config.Build())
	data, err := identity.SignNote(roster, slot, head)
	return slot, data, err
}

// NoteSlot returns where a member's note is.
func NoteSlot(session, from string) schema.Slot {
	return schema.Slot{Session: session, Proto: schema.Keygen, To: schema.All, From: from, Part: schema.HeadPart}
}
