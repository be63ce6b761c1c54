package party

import (
	"fmt"

	"riskprop/schema"
)

// SignNote returns the record of a note: a head outside any session, which gets the transcript of
// the slot's first round.
func (id *Identity) SignNote(roster *schema.Roster, slot schema.Slot, head schema.Head) ([]byte, error) {
	self, ok := roster.Index(id.name)
	if !ok || roster.Member(self) != id.Public() {
		return nil, fmt.Errorf("the consortium does not list %s with the keys of its identity", id.name)
	}
	head.Transcript = schema.InitialTranscript(slot.Proto, slot.Session, roster)
	return schema.SignHead(slot, head, id.sign), slot.Validate()
}

// SignAbort returns the record of an abort in protocol 6 that blames nobody, for a member that no
// longer has the input with which its [Machine] began. The slot follows that of the member's last
// head, and the transcript is that head's. It is exported for riskprop's own commands.
func (id *Identity) SignAbort(slot schema.Slot, transcript [32]byte, reason, software string) []byte {
	head := schema.Head{
		Protocol: schema.Protocol6, Transcript: transcript, Software: schema.Version(software),
		Abort: &schema.Abort{Reason: schema.Printable(reason)},
	}
	return schema.SignHead(slot, head, id.sign)
}
