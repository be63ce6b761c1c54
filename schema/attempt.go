package schema

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
)

// NextAttempt returns the ID of the attempt that replaces the session id if a member withdraws from
// it: run is followed by run-try2, and that by run-try3. If the result would be longer than
// [MaxSession], a digest replaces the end of the first attempt's ID.
func NextAttempt(id string) string {
	first, number := splitAttempt(id)
	suffix := fmt.Sprintf("-try%d", number+1)
	if len(first)+len(suffix) > MaxSession {
		suffix = fmt.Sprintf("_%.8x%s", sha256.Sum256([]byte(first)), suffix)
		first = first[:MaxSession-len(suffix)]
	}
	return first + suffix
}

// splitAttempt returns the ID of the first attempt and the number of the attempt id, from 1.
func splitAttempt(id string) (first string, number int) {
	if at := strings.LastIndex(id, "-try"); at > 0 {
		if number, ok := parseNumber(id[at+len("-try"):], 999_999_999); ok && number > 1 {
			return id[:at], number
		}
	}
	return id, 1
}

// MaxAttempts is the number of attempts that the members make from one session file. Each has a
// new key, and so gives a cheat another try at the key's verification.
const MaxAttempts = 9

// Attempts returns the IDs of the [MaxAttempts] attempts that begin with the session id, in order.
func Attempts(id string) []string {
	ids := []string{id}
	for len(ids) < MaxAttempts {
		id = NextAttempt(id)
		ids = append(ids, id)
	}
	return ids
}

// IsAttempt reports whether id is the session first or one of the attempts that follow it, also
// beyond [MaxAttempts], as in a month.
func IsAttempt(first, id string) bool {
	base, from := splitAttempt(first)
	other, number := splitAttempt(id)
	return other == first || (other == base && number >= from) || slices.Contains(Attempts(first), id)
}
