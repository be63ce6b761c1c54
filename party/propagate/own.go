package propagate

import (
	"bytes"
	"math/big"

	"riskprop/crypto/paillier"
	"riskprop/party/ledger"
)

// Change says how the edges with other banks differ from those with which a party has taken part.
type Change int

// The kinds of changes.
const (
	Unchanged Change = iota
	Added            // an edge was not there then
	Altered          // an edge had another amount then
	Removed          // an edge that was there then is missing
)

// CompareEdges compares two messages of a party to itself in agree: the one that follows from a
// ledger, and the one that the party has sent. It returns the first edge of the ledger that was
// added or altered. The log has only tags of the edges, so it does not tell which one was removed.
// An entry of the margin has a zero amount.
func CompareEdges(l *ledger.Ledger, now, then []byte) (Change, ledger.Edge) {
	now, then = now[tagWidth:], then[min(tagWidth, len(then)):] // without the digests of the data
	known := make(map[[tagWidth / 2]byte][]byte)
	for at := 0; at+tagWidth <= len(then); at += tagWidth {
		known[[tagWidth / 2]byte(then[at:])] = then[at : at+tagWidth]
	}
	at := 0
	for _, edge := range l.Shared(ledger.MaxPeriod + 1) {
		if at == len(now) { // the rest is the margin of periods after the session's last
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

// InitialScores returns the scores in a party's message to itself in the first round of scores of
// protocol 4, in units of 2^-score_bits. They are encrypted without randomness, as 1 + N·score.
func InitialScores(key *paillier.Key, own []byte) []*big.Int {
	width := key.Ring().Width()
	scores := make([]*big.Int, len(own)/width)
	for i := range scores {
		score := new(big.Int).SetBytes(own[i*width : (i+1)*width])
		scores[i] = score.Div(score, key.N)
	}
	return scores
}
