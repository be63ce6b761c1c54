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
		return nil, fmt.Errorf("the roster does not list %s with the keys of its identity", id.name)
	}
	head.Transcript = schema.InitialTranscript(slot.Proto, slot.Session, roster)
	return schema.SignHead(slot, head, id.sign), slot.Validate()
}
