package propagate

import (
	"io"
	"math/big"

	"riskprop/crypto/modular"
	"riskprop/crypto/paillier"
	"riskprop/party"
)

// RerandomizeWith re-randomizes v with the manifest's randomizer, using stream(i) for element i.
func RerandomizeWith(c Config, stream func(i int) io.Reader, v *modular.Vector) *modular.Vector {
	return c.rerandomize(stream, v)
}

// NonceStream returns the randomness for a partial decryption proof made with the given key share.
func NonceStream(s *party.Secrets, share *big.Int, statement [32]byte) io.Reader {
	return nonceStream(s, share, statement)
}

// RandomizerStream returns the randomness that re-randomizes the ciphertext with the given number.
func RandomizerStream(s *party.Secrets, number int) io.Reader {
	return randomizerStreams(s, func(int) int { return number })(0)
}

// MaskOf returns a helper's mask for member 0's packed ciphertext with the given number.
func MaskOf(s *party.Secrets, key *paillier.Key, number int) *big.Int {
	a := &agreed{setup: &setup{Config: Config{Key: key}}}
	return a.maskOf(s, s.Transcript(), 0, number)
}
