package schema

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"strconv"
)

// laterAttempt matches the ID of a second or later attempt. The submatches are the first attempt's
// ID and the attempt's number.
var laterAttempt = regexp.MustCompile(`^(.+)-try([2-9]|[1-9][0-9]{1,8})$`)

// NextAttempt returns the ID of the attempt that replaces the session id if a member withdraws from
// it: run is followed by run-try2, and that by run-try3. If the result would be longer than
// [MaxSession], a digest replaces the end of the first attempt's ID.
func NextAttempt(id string) string {
	first, number := id, 1
	if match := laterAttempt.FindStringSubmatch(id); match != nil {
		first = match[1]
		number, _ = strconv.Atoi(match[2]) // the pattern allows only numbers that fit
	}
	suffix := fmt.Sprintf("-try%d", number+1)
	if len(first)+len(suffix) > MaxSession {
		suffix = fmt.Sprintf("_%.8x%s", sha256.Sum256([]byte(first)), suffix)
		first = first[:MaxSession-len(suffix)]
	}
	return first + suffix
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
