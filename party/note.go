package party

import (
	"fmt"

	"riskprop/schema"
)

// SignNote signs head as a note and returns the record. A note is a statement made outside any
// running session. SignNote sets head.Transcript to the initial transcript for slot.Session.
func (id *Identity) SignNote(roster *schema.Roster, slot schema.Slot, head schema.Head) ([]byte, error) {
	self, ok := roster.Index(id.name)
	if !ok || roster.Member(self) != id.Public() {
		return nil, fmt.Errorf("the consortium does not list %s with the keys of its identity", id.name)
	}
	head.Transcript = schema.InitialTranscript(slot.Proto, slot.Session, roster)
	return schema.SignHead(slot, head, id.sign), slot.Validate()
}

// SignAbort returns a signed abort that blames nobody, for a session of protocol 6 or later. It lets
// a member abort when it no longer has the input needed to rebuild its [Machine]. The caller passes
// the slot after the member's last head, and that head's transcript.
func (id *Identity) SignAbort(slot schema.Slot, transcript [32]byte, reason, software string) []byte {
	head := schema.Head{
		Protocol: schema.Protocol6, Transcript: transcript, Software: schema.SanitizeSoftware(software),
		Abort: &schema.Abort{Reason: schema.Printable(reason)},
	}
	return schema.SignHead(slot, head, id.sign)
}
