package propagate

import (
	"bytes"
	"encoding/binary"

	"riskprop/party/ledger"
)

// In the agree round, a party's message to itself begins with a header: its ledger digest, with its
// hub limit XORed into the last four bytes (PROTOCOL.md, section 3.1). A restart or replay can thus
// recover the limit from the log, while the message size does not reveal whether a limit is set.

const limitOffset = tagWidth - 4

// newHeader encodes a ledger digest and a hub limit as a header.
func newHeader(digest [32]byte, limit uint32) []byte {
	return binary.BigEndian.AppendUint32(digest[:limitOffset], binary.BigEndian.Uint32(digest[limitOffset:])^limit)
}

// readHeader extracts the hub limit from a party's message to itself. It returns false if the
// header is missing or does not match digest.
func readHeader(message []byte, digest [32]byte) (limit uint32, ok bool) {
	if len(message) < tagWidth || !bytes.HasPrefix(message, digest[:limitOffset]) {
		return 0, false
	}
	return binary.BigEndian.Uint32(message[limitOffset:]) ^ binary.BigEndian.Uint32(digest[limitOffset:]), true
}

// withRules returns a copy of s whose ledger uses rules.
func (s *setup) withRules(rules ledger.Rules) *setup {
	copied := *s
	copied.Ledger = new(*s.Ledger)
	copied.Ledger.Rules = rules
	return &copied
}
