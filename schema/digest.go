package schema

import (
	"crypto/sha256"
	"encoding/binary"
)

// Digest returns the SHA-256 digest of a label and parts. Each of them follows its length in 8
// bytes, so that different lists have different inputs.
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

// NextTranscript returns the transcript after a round. It is a hash of the transcript before the
// round, the number of the round, and the digests of its heads in the order of the roster. The
// digest of a member without which the round was completed is zero.
func NextTranscript(transcript [32]byte, round int, heads [][32]byte) [32]byte {
	parts := [][]byte{transcript[:], binary.BigEndian.AppendUint64(nil, uint64(round))}
	for i := range heads {
		parts = append(parts, heads[i][:])
	}
	return Digest("riskprop/v1 round", parts...)
}
