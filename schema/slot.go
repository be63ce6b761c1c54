package schema

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// Protocol names, used as the third token of a subject.
const (
	Keygen    = "keygen"
	Propagate = "propagate"
)

// All is the recipient of a broadcast, which everybody may read. No member can have this name.
const All = "all"

// Limits of a slot's fields.
const (
	MaxName    = 32     // maximum length of a member name
	MaxSession = 64     // maximum length of a session ID
	MaxRound   = 999999 // highest round number
	MaxPart    = 99999  // highest part number
	MaxPage    = 9999   // highest page number
)

// ErrUntrusted is wrapped by errors about malformed or unauthenticated records. Anybody could have
// written an unauthenticated record, so a running party counts it and otherwise ignores it.
var ErrUntrusted = errors.New("untrusted record")

// untrusted returns an error that wraps [ErrUntrusted].
func untrusted(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrUntrusted, fmt.Sprintf(format, args...))
}

// Part is the zero-based index of a part (a chunk of a message), or [HeadPart].
type Part int

// HeadPart is the Part value that identifies a head. A member normally writes its parts before its
// head. Withheld parts are published afterwards, once the head has committed to them (see
// party.Message).
const HeadPart Part = -1

// Slot is the address of one record.
type Slot struct {
	Session, Proto string
	Round          int
	// Page is the page number, starting at 1, or 0 if the record is not a page. Pages hold a list
	// of parts that is too long for a head.
	Page     int
	To, From string
	Part     Part
}

// Subject returns the subject of the slot.
func (s Slot) Subject() string {
	round, part := strconv.Itoa(s.Round), "head"
	if s.Page != 0 {
		round += "-" + strconv.Itoa(s.Page)
	}
	if s.Part != HeadPart {
		part = strconv.Itoa(int(s.Part))
	}
	return strings.Join([]string{"risk", s.Session, s.Proto, round, s.To, s.From, part}, ".")
}

// Prefix returns the prefix shared by all subjects of the given session and protocol.
func Prefix(session, proto string) string { return "risk." + session + "." + proto + "." }

// HeadFilter returns a filter that matches a session's heads and their pages, but not its parts.
func HeadFilter(session, proto string) string { return Prefix(session, proto) + "*." + All + ".*.head" }

// FirstHeads is a filter that matches the round 0 heads of all sessions, but not their pages.
const FirstHeads = "risk.*.*.0." + All + ".*.head"

// ParseSubject is the inverse of [Slot.Subject]. It accepts only the subjects that Subject returns
// for valid slots. Its errors wrap [ErrUntrusted].
func ParseSubject(subject string) (Slot, error) {
	if len(subject) > 256 {
		return Slot{}, untrusted("subject must have at most 256 bytes, got %d", len(subject))
	}
	tokens := strings.Split(subject, ".")
	if len(tokens) != 7 || tokens[0] != "risk" {
		return Slot{}, untrusted("subject %q is not risk.<session>.<protocol>.<round>.<to>.<from>.<part>", subject)
	}
	slot := Slot{Session: tokens[1], Proto: tokens[2], To: tokens[4], From: tokens[5], Part: HeadPart}
	round, page, paged := strings.Cut(tokens[3], "-")
	var ok bool
	if slot.Round, ok = parseNumber(round, MaxRound); !ok {
		return Slot{}, untrusted("subject %q: round must be between 0 and %d", subject, MaxRound)
	}
	if slot.Page, ok = parseNumber(page, MaxPage); paged && (!ok || slot.Page == 0) {
		return Slot{}, untrusted("subject %q: page must be between 1 and %d", subject, MaxPage)
	}
	if tokens[6] != "head" {
		part, ok := parseNumber(tokens[6], MaxPart)
		if !ok {
			return Slot{}, untrusted("subject %q: part must be head, or between 0 and %d", subject, MaxPart)
		}
		slot.Part = Part(part)
	}
	if err := slot.Validate(); err != nil {
		return Slot{}, untrusted("subject %q: %v", subject, err)
	}
	return slot, nil
}

// Validate returns an error if a field is invalid.
func (s Slot) Validate() error {
	switch {
	case ValidateSession(s.Session) != nil:
		return ValidateSession(s.Session)
	case s.Proto != Keygen && s.Proto != Propagate:
		return fmt.Errorf("protocol %q is neither %s nor %s", s.Proto, Keygen, Propagate)
	case s.Round < 0 || s.Round > MaxRound:
		return fmt.Errorf("round %d is not between 0 and %d", s.Round, MaxRound)
	case s.Page < 0 || s.Page > MaxPage:
		return fmt.Errorf("page %d is not between 0 and %d", s.Page, MaxPage)
	case s.Page > 0 && s.Part != HeadPart:
		return fmt.Errorf("part %d has a page, which only heads have", s.Part)
	case s.To != All && ValidateName(s.To) != nil:
		return ValidateName(s.To)
	case ValidateName(s.From) != nil:
		return ValidateName(s.From)
	case s.Part < HeadPart || s.Part > MaxPart:
		return fmt.Errorf("part %d is not between 0 and %d", s.Part, MaxPart)
	case s.Part == HeadPart && s.To != All:
		return fmt.Errorf("a head must be addressed to %s, got %q", All, s.To)
	}
	return nil
}

// ValidateName checks a member's name. It must have 1 to 32 characters, which are ASCII letters,
// digits, "-" or "_", and must not be "all".
func ValidateName(name string) error {
	if name == All {
		return fmt.Errorf("the name %q is reserved", All)
	}
	return validateToken("name", name, MaxName)
}

// ValidateSession checks a session's ID. It must have 1 to 64 characters, which are ASCII letters,
// digits, "-" or "_".
func ValidateSession(id string) error { return validateToken("session", id, MaxSession) }

func validateToken(kind, token string, limit int) error {
	if token == "" || len(token) > limit {
		return fmt.Errorf("%s %.40q must have 1 to %d characters", kind, token, limit)
	}
	const alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
	if strings.TrimLeft(token, alphabet) != "" {
		return fmt.Errorf("%s %.40q may hold only letters, digits, - and _", kind, token)
	}
	return nil
}

// parseNumber parses a decimal number of at most max, without a sign or leading zeros.
func parseNumber(token string, max int) (int, bool) {
	n, err := strconv.Atoi(token)
	return n, err == nil && 0 <= n && n <= max && strconv.Itoa(n) == token
}
