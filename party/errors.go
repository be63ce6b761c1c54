package party

import (
	"errors"
	"fmt"
	"strings"

	"riskprop/schema"
)

// ErrStale is returned for an event that was applied before, or belongs to an earlier round or
// another session.
var ErrStale = errors.New("event is stale")

// ErrSplit is wrapped when a member signs another transcript than ours: either the log has shown
// the parties different records, or the member signs what it has not read.
var ErrSplit = errors.New("split view: the parties have different transcripts of the session")

// ErrInput is wrapped when the log holds something of this party that does not follow from what it
// brings now: it was started again with another input, manifest or identity. With the old input it
// can go on, so the others are told nothing.
var ErrInput = errors.New("this party has already published different records, based on other input or terms")

// ErrMissing is wrapped when the log does not hold a part as a member's head lists it. Either the
// log has lost the part, or the member never wrote it.
var ErrMissing = errors.New("the log does not hold what was signed")

// ErrDeadline is wrapped when the session's deadline has passed. Its text begins that sentence.
var ErrDeadline = errors.New("the deadline")

// Blame names the member whose signed data break the protocol.
type Blame struct {
	Party   string
	Slot    schema.Slot
	Private bool // only the recipient can see what is wrong
	Err     error
}

func (b *Blame) Error() string {
	return fmt.Sprintf("%s broke the protocol in %s: %v", b.Party, b.Slot.Subject(), b.Err)
}

func (b *Blame) Unwrap() error { return b.Err }

// Aborted is a member's abort.
type Aborted struct {
	By      string
	Culprit string // the member that it blames, or empty
	Reason  string
	Code    string // see schema.AbortDeadline; may be empty
}

func (a *Aborted) Error() string {
	if a.Culprit == "" {
		return fmt.Sprintf("%s aborted the session: %s", a.By, a.Reason)
	}
	return fmt.Sprintf("%s aborted the session and blames %s: %s", a.By, a.Culprit, a.Reason)
}

// RoundError is an error of the computation in a round. The messages are inconsistent, and it
// cannot be told whose fault that is. Every honest party comes to the same error.
type RoundError struct {
	Round int
	Name  string
	Err   error
}

func (e *RoundError) Error() string { return fmt.Sprintf("round %d (%s): %v", e.Round, e.Name, e.Err) }

func (e *RoundError) Unwrap() error { return e.Err }

// Fault is an error of Next that names a culprit. The machine turns it into a [Blame].
type Fault struct {
	Member  int  // index in the roster
	Private bool // only this party can see what is wrong
	Err     error
}

func (f *Fault) Error() string { return f.Err.Error() }

func (f *Fault) Unwrap() error { return f.Err }

// Refusal is an error with which a party ends the session for a reason whose details it keeps to
// itself.
type Refusal struct {
	Reason string // for the other members
	Err    error  // for this party's operator
}

func (r *Refusal) Error() string { return r.Err.Error() }

func (r *Refusal) Unwrap() error { return r.Err }

// roundError returns the error that ends the session after an error of Next.
func (m *Machine) roundError(err error) error {
	var fault *Fault
	if !errors.As(err, &fault) {
		return &RoundError{m.number, m.plan.Name, err}
	}
	to := Everybody
	if fault.Private {
		to = m.self
	}
	return m.blame(Message{From: fault.Member, To: to}, fault.Err)
}

// blame returns the error for a message that its sender got wrong. A disagreement about the
// manifest is nobody's fault and stays what it is. A party does not blame itself: what it sent
// earlier does not fit what it brings now.
func (m *Machine) blame(message Message, err error) error {
	if message.From == m.self {
		return fmt.Errorf("%w: %w", ErrInput, err)
	}
	if errors.Is(err, schema.ErrDisagree) {
		return err
	}
	if errors.Is(err, schema.ErrUntrusted) {
		err = errors.New(err.Error()) // a member has signed it, so it must not be ignored
	}
	return &Blame{
		Party:   m.session.Roster.Member(message.From).Name,
		Slot:    m.slot(message.From, recipient(m.session.Roster, message.To), schema.HeadPart),
		Private: message.To != Everybody,
		Err:     err,
	}
}

// errTooFew returns the error for a session that too many members have left, from the reasons of
// all that have. The last one comes first.
func errTooFew(reasons []error) error {
	err := reasons[len(reasons)-1]
	for i := len(reasons) - 2; i >= 0; i-- {
		err = fmt.Errorf("%w; before that, %w", err, reasons[i])
	}
	return err
}

// blameHead returns the error for a head that its sender got wrong. It is private if the others may
// not see what is wrong.
func (m *Machine) blameHead(event schema.Event, private bool, err error) error {
	if event.Sender == m.self {
		return fmt.Errorf("%w: %w", ErrInput, err)
	}
	return &Blame{Party: event.Slot.From, Slot: event.Slot, Private: private, Err: err}
}

// errOtherProtocol returns the error for a head of a program that speaks another protocol.
func (m *Machine) errOtherProtocol(event schema.Event) error {
	cause, remedy := "program", "upgrade the older program first"
	if schema.Speaks(int(event.Head.Protocol)) {
		cause, remedy = "session file", "use session files with the same version"
	}
	if event.Sender == m.self {
		return fmt.Errorf("%w: it started this session with protocol %d but now runs %d: resume with the original %s",
			ErrInput, event.Head.Protocol, m.protocol, cause)
	}
	return fmt.Errorf("%w: %s runs protocol %d, this party runs %d: %s",
		schema.ErrDisagree, event.Slot.From, event.Head.Protocol, m.protocol, remedy)
}

// errOtherTranscript returns the error for a head that signs another transcript than ours. In round
// 0 the reason can only be another roster.
func (m *Machine) errOtherTranscript(event schema.Event) error {
	ours, theirs := m.heads.transcript, event.Head.Transcript
	where := fmt.Sprintf("round %d (%s)", m.number, m.plan.Name)
	switch {
	case event.Sender == m.self:
		return fmt.Errorf("%w: in %s it signed the transcript hash %x, but the hash is now %x",
			ErrInput, where, theirs[:6], ours[:6])
	case event.Slot.Round == 0:
		return fmt.Errorf("%w: %s has another roster than this party", schema.ErrDisagree, event.Slot.From)
	}
	text := fmt.Sprintf("in %s %s signs the transcript %x, ours is %x", where, event.Slot.From, theirs[:6], ours[:6])
	if same := Set(1<<len(m.heads.byMember) - 1).Without(m.heads.missing()); same != 0 {
		text += ", like that of " + strings.Join(m.names(same), ", ")
	}
	return fmt.Errorf("%w: %s", ErrSplit, text)
}

// errOutOfOrder returns the error for a head that comes before one that it must follow. Either its
// sender does not wait, or the log hides a record from this party. That cannot be told apart, so
// nobody is blamed.
func (m *Machine) errOutOfOrder(event schema.Event, what string) error {
	err := fmt.Errorf("in round %d a head of %s is there, while here %s: "+
		"it is too early, or the log hides a record from this party",
		event.Slot.Round, event.Slot.From, what)
	if event.Sender == m.self {
		return fmt.Errorf("%w: %w", ErrInput, err)
	}
	return fmt.Errorf("%w: %w", ErrSplit, err)
}
