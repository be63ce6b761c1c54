package schema

import (
	"crypto/sha256"
	"encoding/binary"
)

// Digest returns the SHA-256 digest of label and parts. Each is prefixed with its 8-byte length, so
// the encoding is unambiguous.
func Digest(label string, parts ...[]byte) [32]byte {
	h := sha256.New()
	for _, part := range append([][]byte{[]byte(label)}, parts...) {
		var length [8]byte
		binary.BigEndian.PutUint64(length[:], uint64(len(part)))
		h.Write(length[:])
		h.Write(part)
	}
	return [32]byte(h.Sum(nil))
}

// InitialTranscript returns the transcript before round 0. It depends on the protocol, the
// session and the roster.
func InitialTranscript(proto, session string, roster *Roster) [32]byte {
	digest := roster.Digest()
	return Digest("riskprop/v1 transcript", []byte(proto), []byte(session), digest[:])
}

// NextTranscript returns the transcript after a round: a hash of the previous transcript, the round
// number and the head digests in roster order. Members omitted from the round have a zero digest.
func NextTranscript(transcript [32]byte, round int, heads [][32]byte) [32]byte {
	parts := [][]byte{transcript[:], binary.BigEndian.AppendUint64(nil, uint64(round))}
	for i := range heads {
		parts = append(parts, heads[i][:])
	}
	return Digest("riskprop/v1 round", parts...)
}
