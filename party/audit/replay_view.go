package audit

import (
	"fmt"
	"time"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/session"
	"riskprop/schema"
)

// View receives the replay of each audited session while it happens, one call at a time. It sees
// what an auditor sees, whoever's keys the audit has. Nothing is final before the [Report].
type View interface {
	Begin(*session.Description)
	Event(Event)
	Stage(Stage) // follows the stage's events
}

// Event is a record of the log, and the reducer's state after it. The command replay prints it as
// JSON.
type Event struct {
	Session  string `json:"session"`
	Protocol string `json:"protocol"`
	Phase    string `json:"phase"`
	Round    int    `json:"round"` // that the reducer was in; the subject of a vote has a number of its own
	Name     string `json:"name"`  // of the round
	Purpose  string `json:"-"`     // of the round

	// Kind is head, page, vote or abort for a signed record; part for a part of a broadcast, and sealed
	// for one that is for a single member; unsigned; or fault, which only points to a record or a round.
	Kind     string    `json:"kind"`
	From     string    `json:"from,omitempty"`
	To       string    `json:"to,omitempty"`
	Subject  string    `json:"subject,omitempty"`
	Bytes    int       `json:"bytes"`
	Sequence uint64    `json:"sequence,omitempty"` // of a head, in the log's order
	Time     time.Time `json:"time,omitzero"`      // of a head, by the log's clock

	Content string       `json:"content,omitempty"` // what a part holds, in plain words
	Head    *DecodedHead `json:"head,omitempty"`
	Part    *DecodedPart `json:"part,omitempty"`

	Note      string      `json:"note,omitempty"`      // why it does not count, or why a member has left
	Fault     string      `json:"fault,omitempty"`     // why the session cannot go on, or fails verification
	Completes bool        `json:"completes,omitempty"` // the round: State is that of the next one
	State     party.State `json:"state"`
}

// DecodedHead is the content of a record whose signature is valid. Digests are in hex.
type DecodedHead struct {
	Transcript string       `json:"transcript"` // that the sender has signed
	Software   string       `json:"software,omitempty"`
	Parts      []ListedPart `json:"parts,omitempty"`
	Absent     []string     `json:"absent,omitempty"`  // of a vote
	Reason     string       `json:"reason,omitempty"`  // of an abort, in the sender's words
	Culprit    string       `json:"culprit,omitempty"` // whom it blames
}

// ListedPart is a part as a head lists it.
type ListedPart struct {
	To     string `json:"to"`
	Bytes  int    `json:"bytes"`
	SHA256 string `json:"sha256"`
}

// DecodedPart is the content of a part of a broadcast: a list of numbers, or a manifest.
type DecodedPart struct {
	First    int         `json:"first"` // index of its first number in the message
	Count    int         `json:"count"`
	Width    int         `json:"width"`            // of a number, in bytes
	Values   []string    `json:"values,omitempty"` // the first few, in hex and shortened
	Manifest []Parameter `json:"manifest,omitempty"`
}

// The kinds of events that are not those of a head.
const (
	kindPart     = "part"
	kindSealed   = "sealed"
	kindUnsigned = "unsigned"
	kindFault    = "fault"
)

// addressed returns the event with a subject, and with its sender and recipient if it is valid.
func (e Event) addressed(subject string) Event {
	e.Subject = subject
	if slot, err := schema.ParseSubject(subject); err == nil {
		e.From, e.To = slot.From, slot.To
	}
	return e
}

// setHead fills in a signed record.
func (e *Event) setHead(record bus.Record, head *schema.Head) {
	e.Sequence, e.Time = record.Seq, record.Time.UTC()
	e.Head = &DecodedHead{Transcript: fmt.Sprintf("%x", head.Transcript), Software: head.Software, Absent: head.Absent}
	for _, ref := range head.Parts {
		e.Head.Parts = append(e.Head.Parts, ListedPart{ref.To, int(ref.Size), fmt.Sprintf("%x", ref.Digest)})
	}
	switch {
	case head.Abort != nil:
		e.Kind = "abort"
		e.Head.Reason, e.Head.Culprit = head.Abort.Reason, head.Abort.Culprit
	case head.Kind == schema.Vote:
		e.Kind = "vote"
	case head.Kind == schema.Page:
		e.Kind = "page"
	default:
		e.Kind = "head"
	}
}

// decodePart returns the content of a part of a broadcast, or nil if it is malformed.
func decodePart(raw []byte) *DecodedPart {
	const shown, edge = 3, 4 // numbers, and bytes at either end of one
	body, err := schema.Decode[schema.PartBody](raw, schema.MaxRecord)
	width := int(body.Width)
	if err != nil || width <= 0 {
		return nil
	}
	count, err := body.Count(width)
	if err != nil {
		return nil
	}
	part := &DecodedPart{First: int(body.First), Count: count, Width: width}
	for i := range min(count, shown) {
		number := body.Data[i*width:][:width]
		if width <= 2*edge {
			part.Values = append(part.Values, fmt.Sprintf("%x", number))
		} else {
			part.Values = append(part.Values, fmt.Sprintf("%x…%x", number[:edge], number[width-edge:]))
		}
	}
	return part
}
