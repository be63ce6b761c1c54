package party

import (
	"encoding/binary"
	"fmt"
	"io"

	"riskprop/crypto/sample"
	"riskprop/crypto/seal"
)

// Secrets gives [Round.Send] what a party needs besides the round itself: its randomness, the keys
// that it shares with each member, the transcript, and what it wrote in this round before a
// restart.
//
// Every stream follows from the root of the party's [SessionKeys], the round and the transcript,
// and from round 1 on also from what the party sent itself in round 0. So a party draws the same
// values after a restart, and unrelated ones with another input, another transcript or other fresh
// randomness. No random value ever serves two different messages, unless the log is rolled back in the
// middle of a session.
type Secrets struct {
	self       int
	transcript [32]byte
	keys       SessionKeys
	number     []byte // of the round
	restored   map[int][]byte
}

// Format writes the type's name, whatever the verb, so that printing Secrets shows none.
func (s *Secrets) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "party.Secrets") }

// Self returns the index of the party in the roster.
func (s *Secrets) Self() int { return s.self }

// Transcript returns the transcript before the round. It is public, the same for all members, and
// nobody could know it earlier.
func (s *Secrets) Transcript() [32]byte { return s.transcript }

// Stream returns the pseudorandom stream with the given label. Each call with a label returns the
// stream from its beginning, so a round must use every label only once.
func (s *Secrets) Stream(label string) io.Reader {
	return sample.Stream(seal.Derive(s.keys.root[:], "riskprop/v1 stream "+label, s.number, s.transcript[:]))
}

// SessionStream is like [Secrets.Stream], but a label gives the same stream in all rounds after
// round 0.
func (s *Secrets) SessionStream(label string) io.Reader {
	return sample.Stream(seal.Derive(s.keys.root[:], "riskprop/v1 session stream "+label))
}

// Restored returns the beginning of this party's message to a member, as far as the log holds it
// from before a restart: whole elements, or nothing. Nobody else can have written it.
func (s *Secrets) Restored(to int) []byte { return s.restored[to] }

// Shared returns a key for this session that only this party and the given member can derive.
func (s *Secrets) Shared(member int, label string) [32]byte { return s.keys.pairs[member].Key(label) }

// secrets returns the randomness of the current round.
func (m *Machine) secrets() *Secrets {
	return &Secrets{
		self:       m.self,
		transcript: m.heads.transcript,
		keys:       m.keys,
		number:     binary.BigEndian.AppendUint64(nil, uint64(m.number)),
		restored:   m.restored,
	}
}

// nextKeys returns the party's keys after the current round. The root is a new one after round 0:
// from then on all randomness also depends on what the party sent itself in that round.
func (m *Machine) nextKeys(inbox Inbox) SessionKeys {
	keys := m.keys
	switch {
	case m.self < 0:
	case m.plan.hybrid:
		return keys.hybrid(inbox)
	case m.number == 0:
		keys.root = seal.Derive(keys.root[:], "riskprop/v1 refreshed root", inbox.Private[m.self])
	}
	return keys
}
