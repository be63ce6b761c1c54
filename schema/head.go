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

// Limits of heads and parts.
const (
	// MaxHead is the size of a head's record in bytes. A message with a head may have 60,000 bytes
	// on the log. That leaves 2,656 for its headers, which need a few hundred.
	MaxHead     = 56 << 10
	MaxRecord   = 512 << 10 // size of a part's record in bytes
	maxReason   = 400       // length of an abort's reason in bytes
	maxSoftware = 64        // length of the version of a program in bytes
)

// PerPage is the number of parts that every page lists. The head lists the rest, up to as many.
// They fit into MaxHead whatever the recipients are called.
const PerPage = 750

// Protocol is the protocol of sessions with a version 1 manifest; see also [Protocol5]. Every head
// begins with its session's protocol, so that parties find a difference before anything else.
const Protocol = 4

// Kind is the kind of a head.
type Kind uint8

// The kinds of heads.
const (
	Regular Kind = iota // ends the sender's contribution to the round, or aborts the session
	Vote                // says without which members the round can be completed
	Page                // lists parts before the head does
	Noted               // holds a [Note] or a [MonthEvent]; from protocol 6 on
)

// Head is the signed record with which a member ends its contribution to a round. It lists all
// parts that the member writes in the round, also those that follow the head. A long list begins in
// pages, which are on the log before the head. A vote lists members instead.
type Head struct {
	Transcript [32]byte // the transcript before the round
	Kind       Kind
	Before     [32]byte // SHA-256 of the record of the page before it; zero if there is none
	First      uint32   // the number of the first part in Parts
	Parts      []Ref    // sorted by recipient, then by the number of the part
	Abort      *Abort   // set if the member aborts the session instead of taking part in the round
	Software   string   // the version of the sender's program, as it says itself; at most 64 bytes
	Absent     []string `msgpack:"-"` // of a vote: the members that are absent for the sender, in the roster's order
	Protocol   uint8    `msgpack:"-"` // 0 means [Protocol]. Of other heads that Open cannot read, it sets only this
	Note       *Note    `msgpack:"-"` // of kind Noted; Open also finds it in an abort of an earlier protocol

	Month *MonthEvent `msgpack:"-"` // of kind Noted, in place of Note
}

// head6 is the encoding of all heads but votes in protocol 6.
type head6 struct {
	Base Head
	Code string // of the abort
	Note *Note
}

// vote is the encoding of a head of kind Vote.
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
	Reason  string // see Printable
	Code    string `msgpack:"-"` // see AbortDeadline; may be empty, and before protocol 6 mostly is
}

// envelope is the record of a head. Payload is the encoded Head.
type envelope struct {
	Protocol  uint8
	Payload   []byte
	Signature [64]byte
}

// Event is a record that passed [Open]. It is a head with a valid signature, of any kind, or a part
// that still has to be verified.
type Event struct {
	Slot   Slot
	Raw    []byte
	Sender int   // the sender's index in the roster
	Head   *Head // nil for a part
}

// Open checks a record from the log and returns it as an Event. For a head, Open verifies the
// signature and, if it is of a known protocol, the contents. For a part, it checks only the
// subject and the size, since [Ref.Verify] compares the part with its sender's head. All errors
// wrap [ErrUntrusted].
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
			return Event{}, untrusted("part of %d bytes", len(raw))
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
		return Event{}, untrusted("protocol 0")
	}
	head, err := decodeHead(signed)
	if err == nil {
		if err = head.validate(slot, sender, roster); err != nil {
			err = untrusted("head of %s: %v", slot.From, err)
		}
	}
	switch {
	case signed.Protocol == Protocol && err != nil:
		return Event{}, err
	case err != nil || !Speaks(int(signed.Protocol)):
		// Not ignored: in a protocol 4 session, parties that cannot read protocol 5 act on this head.
		head = Head{Protocol: signed.Protocol}
	case !ProtocolFeatures(signed.Protocol).TypedHeads && head.Abort != nil:
		head.readProse()
	}
	event.Head = &head
	return event, nil
}

// SignHead signs a head and returns its record. It panics if slot is that of a part. Without a key
// the record has no signature: then it only serves to be compared by [SameHead].
func SignHead(slot Slot, head Head, key ed25519.PrivateKey) []byte {
	if slot.Part != HeadPart {
		panic("schema: a head in the slot of a part")
	}
	signed := envelope{Protocol: cmp.Or(head.Protocol, Protocol), Payload: encodeHead(head)}
	if key != nil {
		signed.Signature = [64]byte(ed25519.Sign(key, signedText(signed.Protocol, slot.Subject(), signed.Payload)))
	}
	return Encode(signed)
}

// SameHead reports whether the records of two heads say the same. Their signatures may differ,
// hence also the digests of the pages before them, and so may the versions of the programs.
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

// DecodeHead decodes the record of a head without verifying its signature or its fields.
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

// decodeHead returns the head in a record. With an error, only its protocol is of use.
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
	if signed.Protocol != Protocol {
		head.Protocol = signed.Protocol
	}
	if err == nil && (head.Kind > Noted || !bytes.Equal(encodeHead(head), signed.Payload)) {
		err = untrusted("head of the unknown kind %d", head.Kind)
	}
	return head, err
}

// decodeTyped decodes a payload of protocol 6 that is no vote.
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

// signedText returns the bytes that a signature covers: a label, the number of the protocol, the
// subject and the payload. Only the payload can contain a line feed, so the text can be split in
// only one way.
func signedText(protocol uint8, subject string, payload []byte) []byte {
	return append(fmt.Appendf(nil, "riskprop head\n%d\n%s\n", protocol, subject), payload...)
}

// validate checks everything in a head that does not depend on the state of the session.
func (h *Head) validate(slot Slot, sender int, roster *Roster) error {
	switch page := h.Kind == Page; {
	case page != (slot.Page > 0):
		return fmt.Errorf("a page and a head have different slots")
	case page && (h.Abort != nil || h.Software != ""):
		return fmt.Errorf("a page that does not only list parts")
	case len(h.Parts) == 0 && (page || h.First > 0 || h.Before != [32]byte{}):
		return fmt.Errorf("a list that goes on without parts")
	case int64(h.First)+int64(len(h.Parts)) > MaxPart+1:
		return fmt.Errorf("%d parts from number %d on, %d is the highest", len(h.Parts), h.First, MaxPart)
	}
	for i, ref := range h.Parts {
		if _, member := roster.Index(ref.To); !member && ref.To != All && !roster.former {
			return fmt.Errorf("part for %.40q, which is not a member", ref.To)
		}
		if ref.Size == 0 || ref.Size > MaxRecord {
			return fmt.Errorf("part of %d bytes", ref.Size)
		}
		if i > 0 && strings.Compare(h.Parts[i-1].To, ref.To) > 0 {
			return fmt.Errorf("parts are not sorted by recipient")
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
		return fmt.Errorf("the version of its program is too long, or not printable")
	}
	if err := h.validateTyped(slot); err != nil || h.Abort == nil {
		return err
	}
	if _, member := roster.Index(h.Abort.Culprit); !member && h.Abort.Culprit != "" {
		return fmt.Errorf("abort blames %.40q, which is not a member", h.Abort.Culprit)
	}
	if len(h.Parts) > 0 || h.Abort.Reason != Printable(h.Abort.Reason) {
		return fmt.Errorf("abort with parts or an invalid reason")
	}
	return nil
}

// For returns the refs of the parts for one recipient, in the order of their numbers.
func (h *Head) For(to string) []Ref {
	first := sort.Search(len(h.Parts), func(i int) bool { return h.Parts[i].To >= to })
	count := sort.Search(len(h.Parts)-first, func(i int) bool { return h.Parts[first+i].To > to })
	return h.Parts[first : first+count]
}

// Follows returns an error unless the list of a head or a page continues that of the pages before
// it, which are given as one. The error means that the sender broke the protocol.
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

// Listed yields the slots of the parts that a head or a page lists itself, in their order, with
// their refs.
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

// NewRef returns the ref of a part's record.
func NewRef(to string, raw []byte) Ref {
	return Ref{To: to, Size: uint32(len(raw)), Digest: sha256.Sum256(raw)}
}

// Verify returns an error unless raw is the record to which the ref belongs. The error wraps
// [ErrUntrusted].
func (r Ref) Verify(raw []byte) error {
	if NewRef(r.To, raw) != r {
		return untrusted("part differs from the digest that its sender signed")
	}
	return nil
}

// Version returns text as the version of a program in a head: printable, and not too long.
func Version(text string) string {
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
