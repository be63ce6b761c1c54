package propagate

import (
	"bytes"

	"riskprop/party/ledger"
)

// Change describes how a ledger's interbank edges differ from the ones that the party used in a
// session.
type Change int

// Possible results of [CompareEdges].
const (
	Unchanged Change = iota
	Added            // an edge is new since the session
	Altered          // an edge's amount has changed
	Removed          // an edge used in the session is missing
)

// CompareEdges reports how l's interbank edges have changed since a session. It compares two
// versions of the party's message to itself in the agree round: "now" is recomputed from l, and
// "then" is the original.
//
// It also returns the first added or altered edge, whose amount is zero if it is a margin entry. A
// removed edge cannot be identified, because the log holds only tags.
func CompareEdges(l *ledger.Ledger, now, then []byte) (Change, ledger.Edge) {
	now, then = now[tagWidth:], then[min(tagWidth, len(then)):] // skip the headers
	known := make(map[[tagWidth / 2]byte][]byte)
	for at := 0; at+tagWidth <= len(then); at += tagWidth {
		known[[tagWidth / 2]byte(then[at:])] = then[at : at+tagWidth]
	}
	at := 0
	for _, edge := range l.Shared(ledger.MaxPeriod + 1) {
		if at == len(now) { // the remaining entries are margin entries for periods after the session
			break
		}
		tags := now[at : at+tagWidth]
		at += tagWidth
		was, there := known[[tagWidth / 2]byte(tags)]
		switch {
		case !there:
			return Added, edge
		case !bytes.Equal(was, tags):
			return Altered, edge
		}
	}
	if len(now) < len(then) {
		return Removed, ledger.Edge{}
	}
	return Unchanged, ledger.Edge{}
}
