package propagate

import (
	"bytes"
	"encoding/binary"

	"riskprop/party/ledger"
)

// A party's message to itself in the round agree begins with a header: the digest of its data, with
// its hub limit XORed into the last four bytes; PROTOCOL.md, section 3.1. So a restart or a replay
// finds the limit on the log, and no size tells the other members whether there is one.

const limitOffset = tagWidth - 4

// newHeader returns the header for the digest of a ledger and a hub limit.
func newHeader(digest [32]byte, limit uint32) []byte {
	return binary.BigEndian.AppendUint32(digest[:limitOffset], binary.BigEndian.Uint32(digest[limitOffset:])^limit)
}

// readHeader returns the hub limit in a party's message to itself. It returns false unless the
// message is about the data with this digest.
func readHeader(message []byte, digest [32]byte) (limit uint32, ok bool) {
	if len(message) < tagWidth || !bytes.HasPrefix(message, digest[:limitOffset]) {
		return 0, false
	}
	return binary.BigEndian.Uint32(message[limitOffset:]) ^ binary.BigEndian.Uint32(digest[limitOffset:]), true
}

// withRules returns a copy whose ledger has other rules.
func (s *setup) withRules(rules ledger.Rules) *setup {
	copied := *s
	copied.Ledger = new(*s.Ledger)
	copied.Ledger.Rules = rules
	return &copied
}
