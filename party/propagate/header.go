package propagate

import (
	"bytes"
	"encoding/binary"
	"slices"

	"riskprop/party/ledger"
)

// header holds the local choices that a restart or a replay must repeat. In the agree round, a
// party's message to itself begins with its ledger digest, into which they are XORed (PROTOCOL.md,
// section 3.1). The size of the message thus reveals nothing about them.
type header struct {
	limit uint32 // hub limit, stored in the last four bytes
	// blend gives reported and withheld accounts the alert value [agreed.fillerValue]. Without it
	// they have 0, as in releases up to 0.9.0. It is stored in the bit before the limit.
	blend bool
}

const limitOffset = tagWidth - 4

// newHeader returns the party's choices for a session that it has not begun.
func (s *setup) newHeader() (h header) {
	if s.Manifest.Neighbourhood {
		h.limit = s.Ledger.Rules.HubLimit
	}
	hasReports := slices.ContainsFunc(s.Ledger.Accounts, func(a ledger.Account) bool { return a.Score == 1 })
	h.blend = opensOnlyAlerts(s.Manifest) && (hasReports || s.Manifest.MinSources > 1)
	return h
}

// encode combines h with a ledger digest.
func (h header) encode(digest [32]byte) []byte {
	if h.blend {
		digest[limitOffset-1] ^= 1
	}
	return binary.BigEndian.AppendUint32(digest[:limitOffset], binary.BigEndian.Uint32(digest[limitOffset:])^h.limit)
}

// readHeader decodes the start of a party's message to itself. It returns false if the header is
// missing or does not match digest.
func readHeader(message []byte, digest [32]byte) (h header, ok bool) {
	if len(message) < tagWidth {
		return header{}, false
	}
	h.blend = message[limitOffset-1] != digest[limitOffset-1]
	h.limit = binary.BigEndian.Uint32(message[limitOffset:]) ^ binary.BigEndian.Uint32(digest[limitOffset:])
	return h, bytes.HasPrefix(message, h.encode(digest))
}

// withRules returns a copy of s whose ledger uses rules.
func (s *setup) withRules(rules ledger.Rules) *setup {
	copied := *s
	copied.Ledger = new(*s.Ledger)
	copied.Ledger.Rules = rules
	return &copied
}
