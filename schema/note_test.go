package schema

import (
	"crypto/ed25519"
	"reflect"
	"strings"
	"testing"
)

var (
	sampleNote   = Head{Protocol: Protocol6, Kind: Noted, Note: &Note{NoteReady, "p1", "00ff"}}
	sampleAbort6 = Head{Protocol: Protocol6, Abort: &Abort{Reason: "too late", Code: AbortDeadline}}
	noteSlot     = Slot{Session: "note-1", Proto: Keygen, To: All, From: "alice", Part: HeadPart}
)

// signAndOpen signs payload as alice and returns the head that Open decodes from it.
func signAndOpen(t *testing.T, slot Slot, protocol uint8, payload []byte) Head {
	t.Helper()
	signature := ed25519.Sign(signer("alice"), signedText(protocol, slot.Subject(), payload))
	event, err := Open(slot.Subject(), Encode(envelope{protocol, payload, [64]byte(signature)}), testRoster(t))
	if err != nil {
		t.Fatal(err)
	}
	return *event.Head
}

// The text forms must match the notes written by releases 0.1.0 and 0.2.0.
func TestNotesInBothForms(t *testing.T) {
	for text, note := range map[string]Note{
		"ready for p1, which this does not begin: 00ff":             {NoteReady, "p1", "00ff"},
		"a test by riskprop doctor: this is not a session, 12ab 34": {NoteProbe, "", "12ab 34"},
		"the log RISK may be deleted":                               {NoteRetire, "RISK", ""},
	} {
		if note.Text() != text {
			t.Errorf("%+v has the text %q", note, note.Text())
		}
		for protocol, head := range map[uint8]Head{
			Protocol4: {Abort: &Abort{Reason: text}},
			Protocol6: {Protocol: Protocol6, Kind: Noted, Note: &note},
			Protocol7: {Protocol: Protocol7, Kind: Noted, Note: &note},
		} {
			if got := signAndOpen(t, noteSlot, protocol, encodeHead(head)); got.Note == nil || *got.Note != note {
				t.Errorf("protocol %d: %q is read as %+v", protocol, text, got.Note)
			}
		}
	}
}

func TestAbortCodes(t *testing.T) {
	const late = "the deadline 2026-12-31T18:00:00Z has passed"
	for _, c := range []struct {
		protocol           uint8
		reason, code, want string
	}{
		{Protocol4, late, "", AbortDeadline},
		{Protocol5, "deadline is none here and 1 at bob", "disagree", ""},
		{Protocol6, "no words", AbortDeadline, AbortDeadline},
		{Protocol6, late, "blame", "blame"},
		{Protocol6, "the log RISK may be deleted", "", ""},
		{Protocol7, late, "blame", "blame"},
	} {
		head := Head{Protocol: c.protocol, Abort: &Abort{Reason: c.reason, Code: c.code}}
		if got := signAndOpen(t, noteSlot, c.protocol, encodeHead(head)); got.Abort.Code != c.want || got.Note != nil {
			t.Errorf("%+v: %+v, %+v", c, got.Abort, got.Note)
		}
	}
}

func TestInvalidHeadsOfProtocol6(t *testing.T) {
	note, noted := sampleNote.Note, Head{Kind: Noted}
	long := Note{Topic: NoteProbe, Name: strings.Repeat("a", maxReason)}
	inSession, later := noteSlot, noteSlot
	inSession.Proto, later.Round = Propagate, 1
	for name, c := range map[string]struct {
		slot     Slot
		protocol uint8
		payload  []byte
	}{
		"unknown code":       {noteSlot, 6, Encode(head6{Base: sampleAbort, Code: "tired"})},
		"code without abort": {noteSlot, 6, Encode(head6{Code: AbortDeadline})},
		"earlier layout":     {noteSlot, 6, Encode(sampleAbort)},
		"vote as a head":     {noteSlot, 6, Encode(head6{Base: Head{Kind: Vote}})},
		"no note":            {noteSlot, 6, Encode(head6{Base: noted})},
		"regular note":       {noteSlot, 6, Encode(head6{Note: note})},
		"unknown topic":      {noteSlot, 6, Encode(head6{Base: noted, Note: &Note{Topic: "hello"}})},
		"escape":             {noteSlot, 6, Encode(head6{Base: noted, Note: &Note{NoteProbe, "", "\x1b"}})},
		"long":               {noteSlot, 6, Encode(head6{Base: noted, Note: &long})},
		"note with parts": {noteSlot, 6, Encode(head6{Base: Head{Kind: Noted, Parts: sampleHead.Parts},
			Note: note})},
		"note with abort":    {noteSlot, 6, Encode(head6{Base: Head{Kind: Noted, Abort: &Abort{}}, Note: note})},
		"note in a session":  {inSession, 6, encodeHead(sampleNote)},
		"note in round 1":    {later, 6, encodeHead(sampleNote)},
		"note in protocol 5": {noteSlot, 5, encodeHead(sampleNote)},
		"kind in protocol 5": {noteSlot, 5, Encode(noted)},
		"code in protocol 5": {noteSlot, 5, encodeHead(sampleAbort6)},
	} {
		if got := signAndOpen(t, c.slot, c.protocol, c.payload); !reflect.DeepEqual(got, Head{Protocol: c.protocol}) {
			t.Errorf("%s is read as %+v", name, got)
		}
	}
}
