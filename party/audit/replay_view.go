package audit

import (
	"fmt"
	"time"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/session"
	"riskprop/schema"
)

// View receives each session's replay as it progresses. Calls are never concurrent. A View gets
// only the data visible to an auditor, even if the audit has a member's keys. Results are
// provisional until the [Report] is complete.
type View interface {
	Begin(*session.Description)
	Event(Event)
	Stage(Stage) // called after the stage's events
}

// Event describes a log record and the state machine's state after it. The replay command prints it
// as JSON.
type Event struct {
	Session  string `json:"session"`
	Protocol string `json:"protocol"`
	Phase    string `json:"phase"`
	Round    int    `json:"round"` // the state machine's round; may differ from the round in Subject
	Name     string `json:"name"`  // round name
	Purpose  string `json:"-"`     // purpose of the round

	// Kind is "head", "page", "vote" or "abort" for a signed record, "part" for a broadcast part,
	// "sealed" for a part sent to one member, or "unsigned" for an invalid head. It is "fault" for
	// an extra event that reports a problem with a record or round.
	Kind     string    `json:"kind"`
	From     string    `json:"from,omitempty"`
	To       string    `json:"to,omitempty"`
	Subject  string    `json:"subject,omitempty"`
	Bytes    int       `json:"bytes"`
	Sequence uint64    `json:"sequence,omitempty"` // position in the log (heads only)
	Time     time.Time `json:"time,omitzero"`      // log timestamp (heads only)

	Content string       `json:"content,omitempty"` // human-readable description of a part
	Head    *DecodedHead `json:"head,omitempty"`
	Part    *DecodedPart `json:"part,omitempty"`

	Note      string      `json:"note,omitempty"`      // why the record was ignored or a member left
	Fault     string      `json:"fault,omitempty"`     // why the session cannot continue or fails verification
	Completes bool        `json:"completes,omitempty"` // the record completed its round, so State is for the next round
	State     party.State `json:"state"`
}

// DecodedHead is the content of a record whose signature is valid. Digests are in hex.
type DecodedHead struct {
	Transcript string       `json:"transcript"` // transcript hash signed by the sender
	Software   string       `json:"software,omitempty"`
	Parts      []ListedPart `json:"parts,omitempty"`
	Absent     []string     `json:"absent,omitempty"`  // members that a vote declares absent
	Reason     string       `json:"reason,omitempty"`  // sender's stated reason for an abort
	Culprit    string       `json:"culprit,omitempty"` // member blamed by an abort
}

// ListedPart is an entry in a head's list of parts.
type ListedPart struct {
	To     string `json:"to"`
	Bytes  int    `json:"bytes"`
	SHA256 string `json:"sha256"`
}

// DecodedPart is the content of a part of a broadcast: a list of numbers, or a manifest.
type DecodedPart struct {
	First    int         `json:"first"` // index in the message of the part's first number
	Count    int         `json:"count"`
	Width    int         `json:"width"`            // bytes per number
	Values   []string    `json:"values,omitempty"` // first few numbers, in abbreviated hex
	Manifest []Parameter `json:"manifest,omitempty"`
}

// Values of Event.Kind for events other than signed records.
const (
	kindPart     = "part"
	kindSealed   = "sealed"
	kindUnsigned = "unsigned"
	kindFault    = "fault"
)

// withSubject returns e with Subject set, and also From and To if subject is valid.
func (e Event) withSubject(subject string) Event {
	e.Subject = subject
	if slot, err := schema.ParseSubject(subject); err == nil {
		e.From, e.To = slot.From, slot.To
	}
	return e
}

// setHead fills in e from a signed record.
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
	const shown, edge = 3, 4 // how many numbers to show, and how many bytes from each end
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
