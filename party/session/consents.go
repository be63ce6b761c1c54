package session

import "riskprop/schema"

// Consents holds, by member, the verified consents to deleting a log that are on that log.
type Consents map[string]Consent

// Consent says what a member has done on a log since it last consented to its deletion.
type Consent struct {
	Stands  bool            // it has started no session, so the consent covers all its data
	Resumed map[string]bool // months for which it has announced an event, and so has not forgotten
}

// Add records e, which is the next entry of the named log.
func (c Consents) Add(log string, e Entry) {
	consent, given := c[e.Slot.From]
	note, claimed := schema.Note{Topic: schema.NoteRetire, Name: log}, e.Claimed()
	isText := claimed.Abort != nil && claimed.Abort.Reason == note.Text() // as in protocols 4 and 5
	consents := isText || (claimed.Note != nil && *claimed.Note == note)
	follows := given && (claimed.Month != nil || len(claimed.Parts) > 0)
	if !consents && !follows { // e changes nothing, so its signature need not be verified
		return
	}
	switch head, _ := e.Verified(); {
	case head.Note != nil && *head.Note == note:
		c[e.Slot.From] = Consent{Stands: true, Resumed: make(map[string]bool)}
	case given && head.Month != nil:
		consent.Resumed[head.Month.Month] = true
	case given && len(head.Parts) > 0:
		c[e.Slot.From] = Consent{Resumed: consent.Resumed}
	}
}
