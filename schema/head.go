package schema

import (
	"bytes"
	"cmp"
	"crypto/ed25519"
	"crypto/sha256"
	"fmt"
	"iter"
	"sort"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Size limits for heads and parts.
const (
	// MaxHead is the maximum size of a head record in bytes. A NATS message that carries a head is
	// limited to 60,000 bytes. That leaves 2,656 bytes for its headers, which need only a few
	// hundred.
	MaxHead     = 56 << 10
	MaxRecord   = 512 << 10 // maximum size of a part record in bytes
	maxReason   = 400       // maximum length of Abort.Reason in bytes
	maxSoftware = 64        // maximum length of Head.Software in bytes
)

// PerPage is the number of parts that a party lists in each page, and the most that it lists in a
// head. A list of this length fits in MaxHead bytes even with the longest recipient names.
const PerPage = 750

// Kind is the kind of a head.
type Kind uint8

// The kinds of heads.
const (
	Regular Kind = iota // ends the sender's contribution to the round, or aborts the session
	Vote                // proposes to complete the round without the listed members
	Page                // lists parts that do not fit in the head that follows
	Noted               // holds a [Note] or a [MonthEvent]
)

// Head is the signed record that ends a member's turn in a round. It lists all parts the member
// writes in the round, including any that are withheld until all heads are on the log. If the list
// is too long, its beginning goes into pages, which precede the head. Pages, votes and notes also
// use this type; see [Kind].
type Head struct {
	Transcript [32]byte // transcript at the start of the round
	Kind       Kind
	Before     [32]byte // SHA-256 of the preceding page's record; zero if there is none
	First      uint32   // part number of Parts[0] within its message
	Parts      []Ref    // the sender's parts, sorted by recipient and then by part number
	Abort      *Abort   // why the sender aborts the session; nil if it does not
	Software   string   // sender's self-reported program version; at most 64 bytes
	Absent     []string `msgpack:"-"` // members that a vote proposes to omit, in roster order
	// Protocol is the head's protocol version; 0 means [Protocol4]. When [Open] returns a head that
	// it could not decode or validate, all other fields are zero.
	Protocol uint8 `msgpack:"-"`
	// Note is the content of a head of kind Noted; see also parseLegacyAbort.
	Note *Note `msgpack:"-"`

	Month *MonthEvent `msgpack:"-"` // month event that a Noted head carries instead of a Note, or nil
}

// head6 is the wire format of heads other than votes and month events.
type head6 struct {
	Base Head
	Code string // value of Abort.Code, which Base does not encode
	Note *Note
}

// vote is the wire format of a head of kind Vote.
type vote struct {
	Transcript [32]byte
	Kind       Kind
	Absent     []string
}

// Ref identifies the record of one part.
type Ref struct {
	To     string
	Size   uint32
	Digest [32]byte // SHA-256 of the record
}

// Abort says why a member aborts a session.
type Abort struct {
	Culprit string // the member that broke the protocol, or empty
	Reason  string // human-readable explanation, sanitized by Printable
	Code    string `msgpack:"-"` // optional cause, such as AbortDeadline
}

// IsWithdrawal reports whether a has neither a code nor a culprit, so that its sender leaves
// without a complaint. Before protocol 6 no abort has a code; see [Head.IsWithdrawal].
func (a Abort) IsWithdrawal() bool { return a.Code == "" && a.Culprit == "" }

// IsWithdrawal reports whether h is a withdrawal. Protocols before 6 have none.
func (h *Head) IsWithdrawal() bool {
	return h.Protocol >= Protocol6 && h.Abort != nil && h.Abort.IsWithdrawal()
}

// envelope is the signed wrapper in which a head is stored on the log. Payload is the encoded Head.
// Protocol comes first, so a reader can detect a mismatch without understanding the payload.
type envelope struct {
	Protocol  uint8
	Payload   []byte
	Signature [64]byte
}

// Event is a record accepted by [Open]: either a head of any kind with a valid signature, or a part
// that has yet to be checked with [Ref.Verify].
type Event struct {
	Slot   Slot
	Raw    []byte
	Sender int   // the sender's index in the roster
	Head   *Head // the decoded head, or nil if the record is a part
}

// Open checks a record from the log and returns it as an Event. All errors wrap [ErrUntrusted].
//
// For a head, Open verifies the signature and validates the contents. It rejects protocol 0, and
// invalid contents in protocol 4. For other versions, if the contents are invalid or the version is
// unsupported, Open returns a head with only Protocol set.
//
// For a part, Open checks only the subject and the size. Use [Ref.Verify] to compare the part with
// its sender's head.
func Open(subject string, raw []byte, roster *Roster) (Event, error) {
	slot, err := ParseSubject(subject)
	if err != nil {
		return Event{}, err
	}
	sender, ok := roster.Index(slot.From)
	if !ok {
		return Event{}, untrusted("%q is not a member", slot.From)
	}
	event := Event{Slot: slot, Raw: raw, Sender: sender}
	if slot.Part != HeadPart {
		if len(raw) == 0 || len(raw) > MaxRecord {
			return Event{}, untrusted("part must have 1 to %d bytes, got %d", MaxRecord, len(raw))
		}
		return event, nil
	}
	signed, err := Decode[envelope](raw, MaxHead)
	if err != nil {
		return Event{}, err
	}
	text := signedText(signed.Protocol, subject, signed.Payload)
	if !ed25519.Verify(roster.members[sender].Sign[:], text, signed.Signature[:]) {
		return Event{}, untrusted("no valid signature of %s", slot.From)
	}
	if signed.Protocol == 0 {
		return Event{}, untrusted("head of %s has the invalid protocol version 0", slot.From)
	}
	head, err := decodeHead(signed)
	if err == nil {
		if err = head.validate(slot, sender, roster); err != nil {
			err = untrusted("head of %s: %v", slot.From, err)
		}
	}
	switch {
	case signed.Protocol == Protocol4 && err != nil:
		return Event{}, err
	case err != nil || !Speaks(int(signed.Protocol)):
		// Return an empty head, because an error would make callers ignore the record. A program
		// that supports only protocol 4 cannot validate this head, and treats it as a version
		// mismatch. Newer programs in the same session must do the same.
		head = Head{Protocol: signed.Protocol}
	case !ProtocolFeatures(signed.Protocol).TypedHeads && head.Abort != nil:
		head.parseLegacyAbort()
	}
	event.Head = &head
	return event, nil
}

// SignHead signs head and returns its record. It panics if slot addresses a part. If key is nil,
// the record is unsigned and useful only for comparison with [SameHead].
func SignHead(slot Slot, head Head, key ed25519.PrivateKey) []byte {
	if slot.Part != HeadPart {
		panic("schema: a head in the slot of a part")
	}
	signed := envelope{Protocol: cmp.Or(head.Protocol, Protocol4), Payload: encodeHead(head)}
	if key != nil {
		signed.Signature = [64]byte(ed25519.Sign(key, signedText(signed.Protocol, slot.Subject(), signed.Payload)))
	}
	return Encode(signed)
}

// SameHead reports whether the head records a and b have the same content. It ignores the
// signature, the program version and the preceding page's digest, which depends on that page's
// signature.
func SameHead(a, b []byte) bool {
	one, err := DecodeHead(a)
	if err != nil {
		return false
	}
	other, err := DecodeHead(b)
	one.Software, other.Software = "", ""
	one.Before, other.Before = [32]byte{}, [32]byte{}
	return err == nil && one.Protocol == other.Protocol && bytes.Equal(encodeHead(one), encodeHead(other))
}

// DecodeHead decodes a head record without verifying its signature or validating its fields.
func DecodeHead(raw []byte) (Head, error) {
	signed, err := Decode[envelope](raw, MaxHead)
	if err != nil {
		return Head{}, err
	}
	return decodeHead(signed)
}

// encodeHead returns the payload of a head's record.
func encodeHead(head Head) []byte {
	if head.Kind == Vote {
		return Encode(vote{head.Transcript, head.Kind, head.Absent})
	}
	if !ProtocolFeatures(head.Protocol).TypedHeads {
		return Encode(head)
	}
	if head.Month != nil {
		return Encode(monthHead{head.Transcript, Noted, head.Software, *head.Month})
	}
	wire := head6{Base: head, Note: head.Note}
	if head.Abort != nil {
		wire.Code = head.Abort.Code
	}
	return Encode(wire)
}

// decodeHead decodes the payload of signed. On error, only head.Protocol is meaningful.
func decodeHead(signed envelope) (head Head, err error) {
	v, err := Decode[vote](signed.Payload, MaxHead)
	var wire head6
	switch {
	case err == nil && v.Kind == Vote:
		wire.Base = Head{Transcript: v.Transcript, Kind: Vote, Absent: v.Absent}
	case ProtocolFeatures(signed.Protocol).TypedHeads:
		wire, err = decodeTyped(signed.Payload)
	default:
		wire.Base, err = Decode[Head](signed.Payload, MaxHead)
	}
	head = wire.Base
	head.Note = wire.Note
	if head.Abort != nil {
		head.Abort.Code = wire.Code
	}
	if signed.Protocol != Protocol4 {
		head.Protocol = signed.Protocol
	}
	if err == nil && (head.Kind > Noted || !bytes.Equal(encodeHead(head), signed.Payload)) {
		err = untrusted("head of kind %d: unknown kind, or fields that the kind does not allow", head.Kind)
	}
	return head, err
}

// decodeTyped decodes a head6 or a monthHead.
func decodeTyped(payload []byte) (head6, error) {
	wire, err := Decode[head6](payload, MaxHead)
	if err == nil {
		return wire, nil
	}
	if m, other := Decode[monthHead](payload, MaxHead); other == nil {
		return head6{Base: Head{Transcript: m.Transcript, Kind: m.Kind, Software: m.Software, Month: &m.Event}}, nil
	}
	return wire, err
}

// signedText returns the bytes a signature covers: a label, the protocol version, the subject and
// the payload. Only the payload can contain a line feed, so the encoding is unambiguous.
func signedText(protocol uint8, subject string, payload []byte) []byte {
	return append(fmt.Appendf(nil, "riskprop head\n%d\n%s\n", protocol, subject), payload...)
}

// validate checks everything in a head that does not depend on the state of the session.
func (h *Head) validate(slot Slot, sender int, roster *Roster) error {
	switch page := h.Kind == Page; {
	case page != (slot.Page > 0):
		return fmt.Errorf("kind %d does not match page number %d: only pages have a number", h.Kind, slot.Page)
	case page && (h.Abort != nil || h.Software != ""):
		return fmt.Errorf("page %d has an abort or a program version, but may only list parts", slot.Page)
	case len(h.Parts) == 0 && (page || h.First > 0 || h.Before != [32]byte{}):
		return fmt.Errorf("page or continued head lists no parts (page %d, first part %d)", slot.Page, h.First)
	case int64(h.First)+int64(len(h.Parts)) > MaxPart+1:
		return fmt.Errorf("%d parts starting at %d exceed the highest part number, %d", len(h.Parts), h.First, MaxPart)
	}
	for i, ref := range h.Parts {
		if _, isMember := roster.Index(ref.To); !isMember && ref.To != All && !roster.allowFormer {
			return fmt.Errorf("part for %.40q, which is not a member", ref.To)
		}
		if ref.Size == 0 || ref.Size > MaxRecord {
			return fmt.Errorf("part for %.40q must have 1 to %d bytes, got %d", ref.To, MaxRecord, ref.Size)
		}
		if i > 0 && strings.Compare(h.Parts[i-1].To, ref.To) > 0 {
			return fmt.Errorf("parts are not sorted by recipient: %.40q precedes %.40q", h.Parts[i-1].To, ref.To)
		}
	}
	last := -1
	for _, name := range h.Absent {
		member, ok := roster.Index(name)
		if !ok || member <= last || member == sender {
			return fmt.Errorf("the vote lists %.40q, which is not another member, or not in the roster's order", name)
		}
		last = member
	}
	if len(h.Software) > maxSoftware || h.Software != Printable(h.Software) {
		return fmt.Errorf("program version %.40q must be at most %d bytes of printable text", h.Software, maxSoftware)
	}
	if err := h.validateTyped(slot); err != nil || h.Abort == nil {
		return err
	}
	if _, isMember := roster.Index(h.Abort.Culprit); !isMember && h.Abort.Culprit != "" {
		return fmt.Errorf("abort blames %.40q, which is not a member", h.Abort.Culprit)
	}
	if len(h.Parts) > 0 {
		return fmt.Errorf("abort must list no parts, got %d", len(h.Parts))
	}
	if h.Abort.Reason != Printable(h.Abort.Reason) {
		return fmt.Errorf("abort reason %.40q must be at most %d bytes of printable text", h.Abort.Reason, maxReason)
	}
	return nil
}

// For returns the refs of the parts addressed to the given recipient, ordered by part number.
func (h *Head) For(to string) []Ref {
	first := sort.Search(len(h.Parts), func(i int) bool { return h.Parts[i].To >= to })
	count := sort.Search(len(h.Parts)-first, func(i int) bool { return h.Parts[first+i].To > to })
	return h.Parts[first : first+count]
}

// Follows checks that h.Parts continues pages.Parts, the combined part list of the pages before h.
// An error means that the sender violated the protocol.
func (h *Head) Follows(pages *Head) error {
	if len(h.Parts) == 0 {
		return nil
	}
	to, last := h.Parts[0].To, len(pages.Parts)-1
	if int(h.First) != len(pages.For(to)) || (last >= 0 && pages.Parts[last].To > to) {
		return fmt.Errorf("its list begins with part %d for %s, and does not continue that of the pages before",
			h.First, to)
	}
	return nil
}

// Listed yields, in order, the slot and ref of each part listed in e's head or page. It does not
// include parts listed in earlier pages.
func (e Event) Listed() iter.Seq2[Slot, Ref] {
	return func(yield func(Slot, Ref) bool) {
		slot := e.Slot
		slot.Page = 0
		slot.Part = Part(e.Head.First) - 1
		for i, ref := range e.Head.Parts {
			slot.Part++
			if i > 0 && ref.To != slot.To {
				slot.Part = 0
			}
			slot.To = ref.To
			if !yield(slot, ref) {
				return
			}
		}
	}
}

// NewRef returns the Ref for the part record raw, addressed to the given recipient.
func NewRef(to string, raw []byte) Ref {
	return Ref{To: to, Size: uint32(len(raw)), Digest: sha256.Sum256(raw)}
}

// Verify checks raw against r's size and digest. The error wraps [ErrUntrusted].
func (r Ref) Verify(raw []byte) error {
	if NewRef(r.To, raw) != r {
		return untrusted("part differs from the digest that its sender signed")
	}
	return nil
}

// SanitizeSoftware makes a program version valid as Head.Software: printable, and at most 64 bytes.
func SanitizeSoftware(text string) string {
	text = Printable(text)
	return strings.ToValidUTF8(text[:min(len(text), maxSoftware)], "")
}

// Printable returns text as one line of at most 400 bytes. Longer texts are cut off. Control
// characters, other unprintable characters and invalid UTF-8 are replaced by dots.
func Printable(text string) string {
	clean := []rune{}
	size := 0
	for _, r := range text {
		if r == utf8.RuneError || !unicode.IsPrint(r) {
			r = '.'
		}
		size += utf8.RuneLen(r)
		if size > maxReason {
			break
		}
		clean = append(clean, r)
	}
	return string(clean)
}
