package keygen

import (
	"encoding/binary"
	"math/big"

	"riskprop/crypto/paillier"
	"riskprop/party"
	"riskprop/schema"
)

// Done is the final state of a key generation, and holds its result.
type Done struct {
	party.Ended
	Key   *paillier.Key
	ID    [32]byte // digest of Key and the roster; see KeyID
	Share *big.Int // this party's secret share of the decryption key; nil for an auditor
	Stats Stats
}

// KeyID returns the digest of the public key and the roster.
func KeyID(key *paillier.Key, roster *schema.Roster) [32]byte {
	digest := roster.Digest()
	var numbers []byte
	for _, number := range []int{key.Parties, key.Threshold, key.Kappa} {
		numbers = binary.BigEndian.AppendUint32(numbers, uint32(number))
	}
	parts := [][]byte{digest[:], numbers, key.N.Bytes(), key.HS.Bytes(), key.Y.Bytes()}
	for _, v := range key.Verification {
		parts = append(parts, v.Bytes())
	}
	return schema.Digest("riskprop/v1 key", parts...)
}
