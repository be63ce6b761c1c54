// Package month is the reducer for a consortium's month. A [Fold] takes the banks' events and the
// heads of the month's sessions, in the order of the log. Its [View] says who is ready, who is
// behind, and which attempt may begin. party/PROTOCOL.md specifies it.
//
// The package reads no log and no clock. All times are Unix times in seconds.
//
// It is exported for riskprop's own commands. Programs should start at [riskprop/party/riskprop].
package month

import (
	"strconv"
	"strings"

	"riskprop/schema"
)

// Lease is the number of seconds for which an event makes a bank ready.
const Lease = 6 * 60 * 60

// FreeAttempts is the number of closed attempts after which banks pause before every further one.
const FreeAttempts = 8

const (
	maxEvents     = 32 // within a lease: see [Fold.Throttled]
	attemptSuffix = "-try"
	maxAttempts   = 9999
)

// Terms are what the reader's invitation says about a month.
type Terms struct {
	Month     string
	Session   string // the first attempt
	Members   []string
	Threshold int      // the most members that may lie
	Deadline  int64    // 0: none
	Retries   bool     // further attempts follow the first, as from version 2 of the invitation
	Edition   uint32   // of the invitation
	Digest    [32]byte // of all terms of the month

	// One Grace after StartBy, the month may run without up to Spare members.
	Spare          int
	StartBy, Grace int64
}

// Allows reports whether a bank may, at some time, propose to begin without some members.
func (t Terms) Allows(absent schema.Members, now int64) bool {
	return absent == 0 || absent.Within(len(t.Members)) && absent.Len() <= t.Spare && now >= t.StartBy+t.Grace
}

// Event returns an event on these terms.
func (t Terms) Event(state schema.MonthState, session string, now int64) schema.MonthEvent {
	return schema.MonthEvent{
		Month: t.Month, State: state, Session: session, Edition: t.Edition, Terms: t.Digest, Time: now,
	}
}

// SessionOf returns the session of an attempt, counted from 1.
func (t Terms) SessionOf(attempt int) string {
	if attempt == 1 {
		return t.Session
	}
	return t.Session + attemptSuffix + strconv.Itoa(attempt)
}

// Owns reports whether a session is an attempt under these terms. Those of an earlier run of a
// repeated month are not.
func (t Terms) Owns(session string) bool { return t.attemptOf(session) > 0 }

// attemptOf is the inverse of SessionOf. It returns 0 for any other session.
func (t Terms) attemptOf(session string) int {
	attempt := 1
	if number, found := strings.CutPrefix(session, t.Session+attemptSuffix); found {
		attempt, _ = strconv.Atoi(number) // or 0
		attempt = max(attempt, 1)
	}
	if attempt > t.lastAttempt() || session != t.SessionOf(attempt) {
		return 0
	}
	return attempt
}

func (t Terms) lastAttempt() int {
	if t.Retries {
		return maxAttempts
	}
	return 1
}
