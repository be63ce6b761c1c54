package bus

import (
	"fmt"
	"strings"
)

// maxSubject is the maximum length of a subject or filter, in bytes. It is well above the length of
// any slot's subject, and well below the 4096-byte limit of a NATS protocol line.
const maxSubject = 512

// wildcard matches exactly one token of a subject.
const wildcard = "*"

// Heads is the filter that matches all heads, the records to which a log assigns sequence numbers.
const Heads = "risk.*.*.*.all.*.head"

// CheckSubject returns an error that wraps ErrInvalid unless subject consists of one or more tokens
// of [A-Za-z0-9_-]+, separated by dots, and has at most 512 bytes.
func CheckSubject(subject string) error {
	return checkTokens("subject", subject, false)
}

// CheckFilter returns an error wrapping ErrInvalid if filter is malformed or could match records
// other than heads. A filter has the syntax of a subject, except that any token may be "*", which
// matches exactly one token. There is no multi-token wildcard.
func CheckFilter(filter string) error {
	if err := checkTokens("filter", filter, true); err != nil {
		return err
	}
	if !Match(Heads, filter) {
		return fmt.Errorf("%w: the filter %s is not within %s", ErrInvalid, filter, Heads)
	}
	return nil
}

// CheckRecord returns an error wrapping ErrInvalid if subject is malformed, or if data is empty or
// longer than MaxRecord bytes (MaxHead for a head). Empty records are refused because some stores
// cannot distinguish them from missing ones.
func CheckRecord(subject string, data []byte) error {
	if err := CheckSubject(subject); err != nil {
		return err
	}
	if !ReadableSize(subject, len(data)) {
		return fmt.Errorf("%w: record %s has %d bytes, want 1 to %d", ErrInvalid, subject, len(data), maxSize(subject))
	}
	return nil
}

// ReadableSize reports whether n bytes is a valid data size for a record under subject. Readers
// ignore records of invalid size.
func ReadableSize(subject string, n int) bool {
	return 0 < n && n <= maxSize(subject)
}

// maxSize returns the maximum size of the record under subject.
func maxSize(subject string) int {
	if Match(Heads, subject) {
		return MaxHead
	}
	return MaxRecord
}

// Match reports whether subject matches filter, token by token. Any token of filter may be "*". The
// caller must have validated both arguments.
func Match(filter, subject string) bool {
	for {
		want, filterRest, filterMore := strings.Cut(filter, ".")
		have, subjectRest, subjectMore := strings.Cut(subject, ".")
		if (want != wildcard && want != have) || filterMore != subjectMore {
			return false
		}
		if !filterMore {
			return true
		}
		filter, subject = filterRest, subjectRest
	}
}

// checkTokens validates the syntax of s, a subject or filter. kind describes s in error messages.
func checkTokens(kind, s string, allowWildcard bool) error {
	if len(s) > maxSubject {
		return fmt.Errorf("%w: %s has %d bytes, want at most %d", ErrInvalid, kind, len(s), maxSubject)
	}
	for token := range strings.SplitSeq(s, ".") {
		if allowWildcard && token == wildcard {
			continue
		}
		if token == "" || strings.ContainsFunc(token, notTokenRune) {
			return fmt.Errorf("%w: %s %q has the token %q, want only letters, digits, _ and -",
				ErrInvalid, kind, s, token)
		}
	}
	return nil
}

func notTokenRune(r rune) bool {
	switch {
	case 'a' <= r && r <= 'z', 'A' <= r && r <= 'Z', '0' <= r && r <= '9', r == '_', r == '-':
		return false
	}
	return true
}
