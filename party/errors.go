package party

import (
	"errors"
	"fmt"
	"strings"

	"riskprop/schema"
)

// ErrStale is returned for an event that the machine does not need, such as a duplicate, a record
// from an earlier round or another session, or a head from a member that has left.
var ErrStale = errors.New("event is stale")

// ErrSplit indicates that a member's head does not match this party's view of the log: it has a
// different transcript or arrives out of order. Either the log showed the two parties different
// records, or the member signed a history it did not read.
var ErrSplit = errors.New("split view: the parties have different transcripts of the session")

// ErrInput indicates that this party was restarted with an input, manifest or identity that does
// not match its records on the log. It can still resume with the original input, so the other
// members are not told.
var ErrInput = errors.New("this party has already published different records, based on other input or terms")

// ErrMissing indicates that a head refers to a part or page that is missing from the log or has
// different content. Either the log lost the record, or the head's sender never wrote it.
var ErrMissing = errors.New("the log does not hold what was signed")

// ErrDeadline indicates that the session's deadline has passed. Its text is a fragment that the
// wrapping error completes, as in "the deadline ... has passed".
var ErrDeadline = errors.New("the deadline")

// Blame is an error that names a member whose signed data violates the protocol.
type Blame struct {
	Party   string
	Slot    schema.Slot
	Private bool // whether only the recipient can see the violation
	Err     error
}

func (b *Blame) Error() string {
	return fmt.Sprintf("%s broke the protocol in %s: %v", b.Party, b.Slot.Subject(), b.Err)
}

func (b *Blame) Unwrap() error { return b.Err }

// Aborted is the error reported when a member aborts the session.
type Aborted struct {
	By      string
	Culprit string // member blamed for the abort, if any
	Reason  string
	Code    string // machine-readable cause, such as schema.AbortDeadline; may be empty
}

func (a *Aborted) Error() string {
	if a.Culprit == "" {
		return fmt.Sprintf("%s aborted the session: %s", a.By, a.Reason)
	}
	return fmt.Sprintf("%s aborted the session and blames %s: %s", a.By, a.Culprit, a.Reason)
}

// RoundError reports that a round's computation failed without an identifiable culprit, typically
// because the messages are inconsistent. If the cause is public, every honest party gets the same
// error.
type RoundError struct {
	Round int
	Name  string
	Err   error
}

func (e *RoundError) Error() string { return fmt.Sprintf("round %d (%s): %v", e.Round, e.Name, e.Err) }

func (e *RoundError) Unwrap() error { return e.Err }

// Fault is returned by [Round.Next] to name a culprit. The machine converts it to a [Blame].
type Fault struct {
	Member  int  // culprit's roster index
	Private bool // whether only this party can see the violation
	Err     error
}

func (f *Fault) Error() string { return f.Err.Error() }

func (f *Fault) Unwrap() error { return f.Err }

// Refusal is the error reported when this party refuses to continue. It ends the session without
// disclosing the details to the other members.
type Refusal struct {
	Reason string // explanation published to the other members
	Err    error  // full error, shown to this party's operator
}

func (r *Refusal) Error() string { return r.Err.Error() }

func (r *Refusal) Unwrap() error { return r.Err }

// roundError converts an error from Round.Next into the error that ends the session.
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

// blame attributes err to the sender of message, normally as a [Blame]. If the message is this
// party's own, blame assumes that the party's input has changed and wraps [ErrInput] instead. A
// manifest disagreement with another member is nobody's fault and is returned unchanged.
func (m *Machine) blame(message Message, err error) error {
	if message.From == m.self {
		return fmt.Errorf("%w: %w", ErrInput, err)
	}
	if errors.Is(err, schema.ErrDisagree) {
		return err
	}
	if errors.Is(err, schema.ErrUntrusted) {
		// Remove ErrUntrusted from the chain, or the caller would ignore a signed violation.
		err = errors.New(err.Error())
	}
	return &Blame{
		Party:   m.session.Roster.Member(message.From).Name,
		Slot:    m.slot(message.From, recipient(m.session.Roster, message.To), schema.HeadPart),
		Private: message.To != Everybody,
		Err:     err,
	}
}

// errTooFew returns the error that ends a session after too many members have left. It wraps their
// reasons, most recent first.
func errTooFew(reasons []error) error {
	err := reasons[len(reasons)-1]
	for i := len(reasons) - 2; i >= 0; i-- {
		err = fmt.Errorf("%w; before that, %w", err, reasons[i])
	}
	return err
}

// blameHead attributes err to the sender of the head in event. The private argument indicates that
// other members may be unable to see the violation.
func (m *Machine) blameHead(event schema.Event, private bool, err error) error {
	if event.Sender == m.self {
		return fmt.Errorf("%w: %w", ErrInput, err)
	}
	return &Blame{Party: event.Slot.From, Slot: event.Slot, Private: private, Err: err}
}

// errOtherProtocol returns the error for a head with a different protocol version.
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

// errOtherTranscript returns the error for a head whose transcript differs from this party's. In
// round 0 this means that the rosters differ.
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

// errOutOfOrder returns the error for a head that arrives before a record it must follow. Either
// its sender did not wait, or the log is hiding a record from this party. The two cases are
// indistinguishable, so nobody is blamed.
func (m *Machine) errOutOfOrder(event schema.Event, what string) error {
	err := fmt.Errorf("a head of %s for round %d arrived while %s: "+
		"it was sent too early, or the log hides a record from this party",
		event.Slot.From, event.Slot.Round, what)
	if event.Sender == m.self {
		return fmt.Errorf("%w: %w", ErrInput, err)
	}
	return fmt.Errorf("%w: %w", ErrSplit, err)
}
