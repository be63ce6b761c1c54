package ledger

import (
	"iter"
	"strings"
)

// Canonical is like [Ledger.Shared], with the ids spelled as two banks compare them. With
// Reconcile that is in ASCII upper case. Ids that differ only in case within the entries with one
// peer may be different accounts, and keep their spelling.
//
// So distinct ids stay distinct, and both banks count the same number of sources on their common
// edges. If they did not, one would blame the other for a message of the wrong length.
func (l *Ledger) Canonical(periods int) iter.Seq2[int, Edge] {
	type account struct{ peer, bank, upper string }
	key := func(e Edge, end Endpoint) account { return account{l.Peer(e), end.Bank, upperASCII(end.ID)} }
	shared := l.Shared(periods)
	if !l.Rules.Reconcile {
		return shared
	}
	sole := make(map[account]string) // the only spelling of an account, if that is not upper case
	for _, e := range shared {
		for _, end := range [2]Endpoint{e.Source, e.Destination} {
			if a := key(e, end); a.upper != end.ID {
				sole[a] = end.ID
			}
		}
	}
	if len(sole) == 0 {
		return shared
	}
	for _, e := range shared {
		for _, end := range [2]Endpoint{e.Source, e.Destination} {
			if a := key(e, end); sole[a] != end.ID {
				delete(sole, a)
			}
		}
	}
	return func(yield func(int, Edge) bool) {
		for i, e := range shared {
			for _, end := range [2]*Endpoint{&e.Source, &e.Destination} {
				if a := key(e, *end); sole[a] != "" {
					end.ID = a.upper
				}
			}
			if !yield(i, e) {
				return
			}
		}
	}
}

// upperASCII leaves other letters alone, so that tags do not depend on the version of Unicode.
func upperASCII(id string) string {
	return strings.Map(func(r rune) rune {
		if 'a' <= r && r <= 'z' {
			return r - 'a' + 'A'
		}
		return r
	}, id)
}
